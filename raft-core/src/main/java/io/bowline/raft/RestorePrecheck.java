package io.bowline.raft;

import io.bowline.raft.logging.GuardedLogger;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.storage.snapshot.SnapshotFiles;

/** Checks, before a node starts, that its state machine can be restored from the stored data. */
final class RestorePrecheck {
  // Logs under the name of the public class that users know.

  private RestorePrecheck() {}

  /**
   * Requires a {@link Snapshottable} state machine if the storage has snapshots or a compacted log.
   * Any other state machine would start empty and miss the compacted entries.
   */
  static void requireRestorable(
      GuardedLogger log, GroupId group, StateMachine<?, ?> stateMachine, RaftStorage opened)
      throws RaftException {
    if (stateMachine instanceof Snapshottable) {
      return;
    }
    SnapshotFiles files = opened.snapshots();
    long index = opened.log().before().index();
    if (index > 0 || (files != null && !files.kept().isEmpty())) {
      throw new RaftException(
          "group '"
              + group
              + "' has snapshots, and its log starts after index "
              + index
              + ": "
              + stateMachine.getClass().getName()
              + " must implement "
              + Snapshottable.class.getName()
              + " to be restored from them");
    }
    log.routine("the state machine is not Snapshottable, so the log will grow without limit");
  }
}
