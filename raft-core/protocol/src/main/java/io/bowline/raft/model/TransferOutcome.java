package io.bowline.raft.model;

import org.jspecify.annotations.Nullable;

/// The result of a leadership transfer (thesis §3.10).
public sealed interface TransferOutcome {

  /// The transfer succeeded: `leader` was observed as the leader of `term`.
  record Done(NodeId leader, long term) implements TransferOutcome {}

  /// The transfer was refused and will not make any node the leader.
  ///
  /// @param leader the current leader, if known
  record Refused(Reason reason, String message, @Nullable NodeId leader)
      implements TransferOutcome {}

  /// The target was told to start an election but was not observed as leader in time. It may have
  /// won or may still win.
  record Unknown(String reason) implements TransferOutcome {}

  /// Why a transfer was refused. The message gives the affected member and the remedy.
  enum Reason {
    /// This node is not the leader, or stepped down before it told the target to start an election.
    NOT_LEADER,
    /// The target is already the leader.
    SELF,
    /// No member has that id.
    UNKNOWN_MEMBER,
    /// The target is a learner or is about to stop voting, or there is no other voter.
    NOT_A_VOTER,
    /// The target, or the majority needed to elect it, has not responded recently.
    NOT_REACHED,
    /// The target did not catch up within an election timeout, or its disk is full.
    NOT_CAUGHT_UP,
    /// Another leadership transfer is in progress.
    RUNNING,
    /// Another node was elected meanwhile.
    OVERTAKEN,
    /// The node has not completed bootstrap, or is closed.
    NOT_SERVED
  }
}
