package io.bowline.raft.storage.directory.inspect;

import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.protocol.SnapshotMeta;
import io.bowline.raft.storage.snapshot.SnapshotFiles;
import io.bowline.raft.storage.snapshot.SnapshotPace;
import io.bowline.raft.storage.snapshot.SnapshotReader;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// Read-only access to a directory's snapshots, for tools. Snapshot files are immutable, so the
/// node may be running. Thread-safe; calls block on disk I/O.
public final class SnapshotInspector {
  /// An inspected snapshot.
  ///
  /// @param last its last entry, according to the file name
  /// @param meta its metadata, or null if the first chunk is unreadable
  /// @param damage a description of the corruption, or null if none was found in the part read
  /// @param metadataOnly whether the state is only in the state machine's database
  public record Found(
      EntryId last,
      long bytes,
      @Nullable SnapshotMeta meta,
      @Nullable String damage,
      boolean metadataOnly) {}

  private SnapshotInspector() {}

  /// Lists the snapshots of a group's directory or a host directory, newest first for each replica.
  ///
  /// @param verifies whether to verify each entire file rather than only its first chunk
  /// @throws StorageException if the directory cannot be listed
  public static List<Found> look(Path directory, boolean verifies) throws StorageException {
    return List.copyOf(lookByFile(directory, verifies).values());
  }

  /// Like [#look], with each snapshot's file as its key. In a host directory, the file's parent is
  /// named after the replica's incarnation.
  public static Map<Path, Found> lookByFile(Path directory, boolean verifies)
      throws StorageException {
    FileDisk disk = FileDisk.forReading();
    Path root = directory.resolve(SnapshotFiles.DIRECTORY);
    Map<Path, Found> all = new LinkedHashMap<>();
    try {
      List<Path> replicas = new ArrayList<>(List.of(root));
      disk.list(root).stream()
          .filter(name -> name.matches("[0-9a-f]{32}"))
          .forEach(name -> replicas.add(root.resolve(name)));
      for (Path replica : replicas) {
        SnapshotFiles files = new SnapshotFiles(disk, replica, 0);
        files.close(); // A closed store can be read, but deletes no old file.
        files.kept().forEach(last -> all.put(files.path(last), look(files, last, verifies)));
      }
    } catch (IOException e) {
      throw StorageException.of(directory + " cannot be read", e);
    }
    return all;
  }

  private static Found look(SnapshotFiles files, EntryId last, boolean verifies) {
    long bytes = files.bytesOf(last);
    SnapshotMeta meta = null;
    boolean metadataOnly = false;
    try (SnapshotReader reader = files.open(last, SnapshotPace.FREE)) {
      meta = reader.meta();
      metadataOnly = reader.isMetadataOnly();
      if (verifies) {
        reader.verify();
      }
      return new Found(last, bytes, meta, null, metadataOnly);
    } catch (IOException e) {
      return new Found(last, bytes, meta, String.valueOf(e.getMessage()), metadataOnly);
    }
  }
}
