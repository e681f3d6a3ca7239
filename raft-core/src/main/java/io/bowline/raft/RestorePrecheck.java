package io.bowline.raft;

import io.bowline.raft.logging.GuardedLogger;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.storage.snapshot.SnapshotFiles;

/** Whether a state machine can be brought to where a storage's log begins. */
final class RestorePrecheck {
  private static final GuardedLogger LOG =
      GuardedLogger.of(GroupBuilder.class); // its caller gave it

  private RestorePrecheck() {}

  /** A machine that begins with nothing would go on behind entries that it has never seen. */
  static void require(
      NodeId node, GroupId group, StateMachine<?, ?> stateMachine, RaftStorage opened)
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
              + "' has snapshots, and its log begins behind index "
              + index
              + ": "
              + stateMachine.getClass().getName()
              + " must implement "
              + Snapshottable.class.getName()
              + " to be restored from them");
    }
    LOG.about(node, group)
        .info(
            "the state machine takes no snapshots (it is not Snapshottable): its log will not end");
  }
}
