package io.bowline.raft.storage.common;

import io.bowline.raft.disk.StorageException;
import io.bowline.raft.disk.internal.FieldCodec;
import io.bowline.raft.model.NewerFormatException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.zip.CRC32C;

/// Tells corruption from other faults in a small file that ends with a CRC32C of its content.
public final class TrailingChecksum {
  private TrailingChecksum() {}

  /// Returns the decoding failure, marked as [corruption][StorageException#isCorrupt] if the
  /// checksum is wrong. The decoder may have stopped earlier, for example at the magic number.
  public static StorageException classify(StorageException failure, byte[] file) {
    ByteBuffer in = ByteBuffer.wrap(file).order(ByteOrder.LITTLE_ENDIAN);
    int end = file.length - Integer.BYTES;
    boolean isIntact = end > 0 && in.getInt(end) == FieldCodec.checksum(in, 0, end, new CRC32C());
    return isIntact || NewerFormatException.caused(failure)
        ? failure
        : StorageException.corrupt(String.valueOf(failure.getMessage()));
  }
}
