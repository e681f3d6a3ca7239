package io.bowline.raft.storage.snapshot;

import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.SnapshotMeta;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Read-only access to a directory's snapshots, for tools. Snapshot files are immutable, so the node
 * may be running. Thread-safe; calls block on disk I/O.
 */
public final class SnapshotInspector {
  /**
   * An inspected snapshot.
   *
   * @param last its last entry, according to the file name
   * @param meta its metadata, or null if the first chunk is unreadable
   * @param damage a description of the corruption, or null if none was found in the part read
   */
  public record Found(
      EntryId last, long bytes, @Nullable SnapshotMeta meta, @Nullable String damage) {}

  private SnapshotInspector() {}

  /**
   * Lists a directory's snapshots, newest first.
   *
   * @param verifies whether to verify each entire file rather than only its first chunk
   * @throws StorageException if the directory cannot be listed
   */
  public static List<Found> look(Path directory, boolean verifies) throws StorageException {
    SnapshotFiles files;
    try {
      files = new SnapshotFiles(new FileDisk(), directory.resolve(SnapshotFiles.DIRECTORY), 0);
    } catch (IOException e) {
      throw StorageException.of(directory + " cannot be read", e);
    }
    List<Found> all = new ArrayList<>();
    for (EntryId last : files.kept()) {
      all.add(look(files, last, verifies));
    }
    return all;
  }

  private static Found look(SnapshotFiles files, EntryId last, boolean verifies) {
    long bytes = files.bytesOf(last);
    SnapshotMeta meta = null;
    try (SnapshotReader reader = files.open(last, SnapshotPace.FREE)) {
      meta = reader.meta();
      if (verifies) {
        reader.verify();
      }
      return new Found(last, bytes, meta, null);
    } catch (IOException e) {
      return new Found(last, bytes, meta, String.valueOf(e.getMessage()));
    }
  }
}
