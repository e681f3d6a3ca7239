package io.bowline.raft.harness.upgrade;

import io.bowline.raft.model.MemberChange;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.MembershipOutcome;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.runtime.exec.NodeEnvironment;
import io.bowline.raft.transport.Transport;
import org.jspecify.annotations.Nullable;

/// A simulated application process that embeds Bowline. The upgrade test controls it through this
/// interface, whichever version of the library it runs.
interface ApplicationProcess {
  /// Is notified when the process applies a command or its node halts.
  interface Observer {
    /// Called after a command is applied. `state` is a hash of all commands applied so far.
    void applied(long index, long command, long timeNanos, int applicationLevel, long state);

    void halted(String reason);
  }

  /// Receives the outcome of a membership change.
  interface OutcomeListener {
    void onOutcome(MembershipOutcome outcome);
  }

  /// The ways in which a process can open its group.
  enum StartMode {
    BOOTSTRAP,
    JOIN,
    RESUME
  }

  /// Starts the host. Call this before [#open].
  void listen(NodeId id, NodeEnvironment environment, Transport transport);

  /// Opens the group. Returns null on success, or the error message.
  @Nullable String open(StartMode start, int voters, int applicationLevel, Observer observer);

  boolean isLeader();

  /// Returns the latest membership, which may be uncommitted.
  Membership membership();

  /// Returns the application level (the version of the application's commands) that this node
  /// reports to proposers.
  int applicationLevel();

  void change(MemberChange change, OutcomeListener operator);
}
