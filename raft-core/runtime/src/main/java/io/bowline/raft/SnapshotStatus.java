package io.bowline.raft;

import io.bowline.raft.model.SnapshotWork;
import java.time.Duration;
import java.util.List;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/// The state of a node's snapshots, and the size of its log.
///
/// @param newest the newest snapshot, which may be a metadata snapshot, or `null` if there is none
/// @param logBytes the size of the log on disk
/// @param underWay the snapshot operations in progress
/// @param databaseBytes [SyncableState#estimatedSnapshotBytes()] as of the start or the last
///   snapshot or restore; empty for other state machines
public record SnapshotStatus(
    @Nullable Newest newest,
    long logBytes,
    List<SnapshotWork> underWay,
    OptionalLong databaseBytes) {
  /// The newest complete snapshot.
  ///
  /// @param index the last index that it includes
  /// @param bytes its size on disk
  /// @param age the time since it was taken or received, or since the start if it is older
  /// @param took the time spent writing and verifying it; zero if an earlier process wrote it
  public record Newest(long index, long bytes, Duration age, Duration took) {}
}
