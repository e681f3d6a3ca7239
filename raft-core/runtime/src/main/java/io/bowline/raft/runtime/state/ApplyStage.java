package io.bowline.raft.runtime.state;

import io.bowline.raft.disk.StorageException;
import io.bowline.raft.protocol.SnapshotMeta;
import io.bowline.raft.runtime.session.SessionTable;
import org.jspecify.annotations.Nullable;

/// The apply stage, as a [StateStore] may use it during a call from that stage.
public interface ApplyStage {
  long lastApplied();

  boolean isStopped();

  /// Whether applying could continue after a snapshot at this index.
  boolean logReaches(long index);

  /// Stops applying, and calls [StateStore#restore] once all views are closed. Returns false if the
  /// store cannot restore.
  boolean requestRestore();

  /// Tells the Raft stage that the replica must not lead, and needs a snapshot.
  void reportStateLost();

  /// Replaces the sessions and the time, as soon as the state machine holds the matching state.
  void load(SnapshotMeta meta, SessionTable sessions);

  /// Ends an attempt that did not fail, as `Restored` or `NeedsPeer`.
  ///
  /// @param position the state's new position, or null if nothing was restored
  RestoreResult resumeFrom(@Nullable SnapshotMeta position) throws StorageException;
}
