package io.bowline.raft.grpc.internal.wire;

import com.google.protobuf.CodedInputStream;
import java.io.IOException;

/// The bytes of one received request or reply batch, as a range of an array.
public final class EncodedBatch {
  final byte[] array;
  private final int offset;
  private final int length;

  EncodedBatch(byte[] array, int offset, int length) {
    this.array = array;
    this.offset = offset;
    this.length = length;
  }

  public static EncodedBatch of(byte[] array) {
    return new EncodedBatch(array, 0, array.length);
  }

  public int length() {
    return length;
  }

  /// Returns a reader whose count of bytes read is an offset into the array.
  CodedInputStream reader() throws IOException {
    CodedInputStream in = CodedInputStream.newInstance(array, 0, offset + length);
    in.skipRawBytes(offset);
    return in;
  }
}
