package io.bowline.raft.grpc.internal.wire;

import com.google.protobuf.CodedInputStream;

/// The bytes of one received request or reply batch, which are the end of an array. It can be
/// decoded once.
public final class EncodedBatch {
  final byte[] array;

  /// Starts at the batch. Its count of bytes read is an offset into the array.
  final CodedInputStream reader;

  private final int length;

  EncodedBatch(byte[] array, CodedInputStream reader) {
    this.array = array;
    this.reader = reader;
    this.length = array.length - reader.getTotalBytesRead();
  }

  public static EncodedBatch of(byte[] array) {
    return new EncodedBatch(array, CodedInputStream.newInstance(array));
  }

  public int length() {
    return length;
  }
}
