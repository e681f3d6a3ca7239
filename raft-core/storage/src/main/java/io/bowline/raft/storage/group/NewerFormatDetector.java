package io.bowline.raft.storage.group;

import io.bowline.raft.disk.StorageException;
import io.bowline.raft.disk.internal.FieldCodec;
import io.bowline.raft.model.NewerFormatException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.zip.CRC32C;

/// Distinguishes a small file written by a newer release from one whose version field is corrupt.
/// Every format keeps the version at byte 8 and the checksum at the end.
final class NewerFormatDetector {
  private NewerFormatDetector() {}

  /// Throws if the first `size` bytes have a valid checksum and a version above `known`.
  static void rejectIfNewer(Path file, ByteBuffer in, int size, int known) throws StorageException {
    if (in.getInt(8) > known
        && size >= 16
        && size <= in.limit()
        && in.getInt(size - 4) == FieldCodec.checksum(in, 0, size - 4, new CRC32C())) {
      throw new StorageException(
          new NewerFormatException(file + ": format version " + in.getInt(8)));
    }
  }
}
