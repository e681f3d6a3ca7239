package io.bowline.raft.host.config;

import io.bowline.raft.host.common.HostException;
import io.bowline.raft.logging.GuardedLogger;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.storage.RaftStorage;

/// Checks, before a node starts, that its state machine can be restored from the stored data.
public final class RestorePrecheck {
  private RestorePrecheck() {}

  /// Checks the storage of a state machine that is not `Snapshottable`. It must have neither
  /// snapshots nor a compacted log, because the state machine would start empty and miss the
  /// compacted entries.
  public static void requireWholeLog(
      GuardedLogger log, GroupId group, Class<?> stateMachine, RaftStorage opened)
      throws HostException {
    long index = opened.log().before().index();
    if (index > 0 || !opened.snapshots().kept().isEmpty()) {
      throw new HostException(
          "group '"
              + group
              + "' has snapshots, and its log starts after index "
              + index
              + ": "
              + stateMachine.getName()
              + " must implement io.bowline.raft.Snapshottable to be restored from them");
    }
    log.routine("the state machine is not Snapshottable, so the log will grow without limit");
  }
}
