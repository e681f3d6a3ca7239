package io.bowline.raft.storage.directory;

import io.bowline.raft.disk.Fields;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.NewerFormatException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.zip.CRC32C;

/**
 * Tells a small file that a newer version has written from one whose version has rotted: in every
 * format the version stands at byte 8 and the checksum at the end.
 */
final class NewerFormatDetector {
  private NewerFormatDetector() {}

  /** Throws if the first {@code size} bytes are whole and of a version above {@code known}. */
  static void refuse(Path file, ByteBuffer in, int size, int known) throws StorageException {
    if (in.getInt(8) > known
        && size >= 16
        && size <= in.limit()
        && in.getInt(size - 4) == Fields.checksum(in, 0, size - 4, new CRC32C())) {
      throw new StorageException(
          new NewerFormatException(file + ": format version " + in.getInt(8)));
    }
  }
}
