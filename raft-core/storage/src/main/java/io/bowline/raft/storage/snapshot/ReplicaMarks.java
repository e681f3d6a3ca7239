package io.bowline.raft.storage.snapshot;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.DiskFile;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.disk.internal.WholeFile;
import io.bowline.raft.model.FoundingId;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// What a replica must remember about its state across restarts: that a restore is incomplete, that
/// a majority outvoted it, which entries it has never applied, and that it bootstraps only on
/// request. Each mark is an empty file in the snapshot directory. The node and the offline tools
/// use them; a custom storage calls no method.
///
/// Thread-safe; changes block on disk I/O.
public final class ReplicaMarks {
  /// An empty file that exists while a durable state machine's records cannot be trusted.
  private static final String RESTORING = "restoring";

  /// An empty file that matters only until the replica has a bootstrap record, and then stays.
  private static final String ON_REQUEST = "bootstrap-on-request";

  /// The name of an empty file: the bootstrap ID, and the index that a majority disputed.
  private static final Pattern OUTVOTED = Pattern.compile("outvoted-([0-9a-f]{32})-([0-9]{1,18})");

  private final Disk disk;
  private final Path directory;
  private boolean closed;
  private boolean restoring;
  private boolean bootstrapsOnRequest;

  /// Normally at most one, but a crash or a failed deletion can leave more.
  private final List<UnappliedMarker> unappliedMarkers = new ArrayList<>();

  /// The names of the files that match [#OUTVOTED], or that a failed call may have left.
  private final Set<String> outvotedMarkers = new LinkedHashSet<>();

  ReplicaMarks(Disk disk, Path directory, List<String> fileNames) {
    this.disk = disk;
    this.directory = directory;
    for (String name : fileNames) {
      restoring |= name.equals(RESTORING);
      bootstrapsOnRequest |= name.equals(ON_REQUEST);
      if (OUTVOTED.matcher(name).matches()) {
        outvotedMarkers.add(name);
      }
      UnappliedMarker marker = UnappliedMarker.ofFileName(name);
      if (marker != null) {
        unappliedMarkers.add(marker);
      }
    }
  }

  /// Tells whether the restore marker exists.
  ///
  /// @return true if a durable state machine's content must be replaced by a snapshot before use
  public synchronized boolean isRestoring() {
    return restoring;
  }

  /// Durably creates or deletes the restore marker. It is kept outside the state machine's
  /// database, because a restore may overwrite everything there. Idempotent.
  ///
  /// @param exists whether the marker must exist
  /// @throws StorageException if I/O fails or the storage is closed
  public synchronized void setRestoring(boolean exists) throws StorageException {
    requireOpen();
    Path marker = directory.resolve(RESTORING);
    try {
      if (exists) {
        createMarker(marker);
      } else {
        WholeFile.deleteIfThere(disk, marker);
      }
      disk.syncDirectory(directory);
      restoring = exists;
    } catch (IOException e) {
      throw StorageException.of("cannot " + (exists ? "create " : "delete ") + marker, e);
    }
  }

  /// Tells whether the replica has waited for a request to form its group.
  ///
  /// @return true if it must keep waiting, whichever method opens it
  public synchronized boolean bootstrapsOnRequest() {
    return bootstrapsOnRequest;
  }

  /// Durably sets [#bootstrapsOnRequest]. Idempotent.
  ///
  /// @throws StorageException if I/O fails or the storage is closed
  public synchronized void setBootstrapsOnRequest() throws StorageException {
    requireOpen();
    Path marker = directory.resolve(ON_REQUEST);
    try {
      createMarker(marker);
      disk.syncDirectory(directory);
      bootstrapsOnRequest = true;
    } catch (IOException e) {
      throw StorageException.of("cannot create " + marker, e);
    }
  }

  /// Returns the stored statement about the entries that this replica has not applied.
  ///
  /// @return the marker, which may be from an earlier start, or null if there is none
  public synchronized @Nullable UnappliedMarker unappliedMarker() {
    return unappliedMarkers.isEmpty() ? null : unappliedMarkers.getLast();
  }

  /// Durably replaces or deletes the [#unappliedMarker].
  ///
  /// @param marker the new marker, or null for none
  /// @throws StorageException if I/O fails or the storage is closed
  public synchronized void setUnappliedMarker(@Nullable UnappliedMarker marker)
      throws StorageException {
    requireOpen();
    try {
      disk.createDirectories(directory);
      for (UnappliedMarker old : unappliedMarkers) {
        WholeFile.deleteIfThere(disk, directory.resolve(old.fileName()));
      }
      unappliedMarkers.clear();
      if (marker != null) {
        unappliedMarkers.add(marker);
        WholeFile.write(disk, directory.resolve(marker.fileName()), new byte[0]);
      }
      disk.syncDirectory(directory);
    } catch (IOException e) {
      throw StorageException.of("cannot update the marker of unapplied entries in " + directory, e);
    }
  }

  /// Tells whether this replica is marked as outvoted. A recovery voids the mark, because it makes
  /// the survivor's state that of a group with another bootstrap ID.
  ///
  /// @param bootstrapId the group's current bootstrap ID
  /// @return the index at which a majority differed from this replica, or 0 if there is no mark
  public synchronized long outvotedIndex(FoundingId bootstrapId) {
    return outvotedMarkers.stream()
        .map(OUTVOTED::matcher)
        .filter(name -> name.matches() && name.group(1).equals(bootstrapId.toString()))
        .mapToLong(name -> Long.parseLong(name.group(2)))
        .max()
        .orElse(0);
  }

  /// Durably sets the [#outvotedIndex]. Idempotent.
  ///
  /// @param bootstrapId the group's current bootstrap ID
  /// @param index the index, or 0 to delete the mark
  /// @throws StorageException if I/O fails or the storage is closed
  public synchronized void setOutvotedIndex(FoundingId bootstrapId, long index)
      throws StorageException {
    requireOpen();
    String name = "outvoted-" + bootstrapId + "-" + index;
    try {
      if (index > 0) { // first, so that no crash leaves the replica without a mark
        outvotedMarkers.add(name);
        createMarker(directory.resolve(name));
        disk.syncDirectory(directory);
      }
      for (String old : outvotedMarkers) {
        if (!old.equals(name)) {
          WholeFile.deleteIfThere(disk, directory.resolve(old));
          disk.syncDirectory(directory);
        }
      }
      outvotedMarkers.retainAll(Set.of(name));
    } catch (IOException e) {
      throw StorageException.of("cannot update the mark of an outvoted replica in " + directory, e);
    }
  }

  private void createMarker(Path marker) throws IOException {
    disk.createDirectories(directory);
    // Never replace an existing marker, because a crash in between would lose it.
    try (DiskFile file = disk.exists(marker) ? disk.open(marker) : disk.create(marker)) {
      file.force();
    }
  }

  synchronized void close() {
    closed = true;
  }

  private void requireOpen() throws StorageException {
    if (closed) {
      throw new StorageException(directory + " is closed");
    }
  }
}
