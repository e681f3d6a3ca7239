package io.bowline.raft.runtime.scrub;

import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.storage.StoredFile;
import io.bowline.raft.storage.snapshot.SnapshotFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;

/// Verifies one snapshot file. A corrupt one is replaced by taking a new snapshot.
///
/// @param generation the [SnapshotFiles#generation] at which the file was listed
record SnapshotCheck(GroupId group, SnapshotFiles files, EntryId last, long generation)
    implements StoredFile {
  @Override
  public Path path() {
    return files.path(last);
  }

  @Override
  public Verified verify(long offset) throws IOException {
    try {
      long end = files.verifyChunk(last, offset);
      return new Verified(end, end == offset);
    } catch (IOException e) {
      if (isDiscarded()) {
        return new Verified(offset, true);
      }
      throw e;
    }
  }

  private boolean isDiscarded() {
    return files.generation() != generation || !files.stored().contains(last);
  }

  @Override
  public Map<GroupId, Long> repair() {
    if (isDiscarded()) {
      return Map.of();
    }
    files.damaged(last);
    return Map.of(group, 0L);
  }
}
