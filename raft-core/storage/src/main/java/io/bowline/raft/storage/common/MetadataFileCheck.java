package io.bowline.raft.storage.common;

import io.bowline.raft.disk.Completion;
import io.bowline.raft.disk.CorruptFileException;
import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.DiskFile;
import io.bowline.raft.disk.internal.FieldCodec;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.storage.StoredFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Map;
import java.util.zip.CRC32C;

/// Verifies a small file that is replaced atomically and ends with the CRC32C of its other bytes.
///
/// @param rewrite replaces the file with the content that the storage holds in memory
public record MetadataFileCheck(Disk disk, Path path, Completion.Action rewrite)
    implements StoredFile {
  @Override
  public Verified verify(long offset) throws IOException {
    try (DiskFile file = disk.open(path)) {
      ByteBuffer bytes = FieldCodec.buffer(Math.clamp(file.size(), MIN_READ_BYTES, STEP_BYTES));
      int size = file.read(bytes, 0);
      int end = size - Integer.BYTES;
      if (end <= 0 || bytes.getInt(end) != FieldCodec.checksum(bytes, 0, end, new CRC32C())) {
        throw new CorruptFileException("checksum mismatch");
      }
      return new Verified(size, true);
    }
  }

  @Override
  public Map<GroupId, Long> repair() throws IOException {
    rewrite.run();
    return Map.of();
  }
}
