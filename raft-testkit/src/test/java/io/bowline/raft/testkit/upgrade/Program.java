package io.bowline.raft.testkit.upgrade;

import io.bowline.raft.model.MemberChange;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.MembershipOutcome;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.runtime.exec.NodeEnvironment;
import io.bowline.raft.transport.Transport;
import org.jspecify.annotations.Nullable;

/** One life of an embedder's process, of whichever build, as the world outside sees it. */
interface Program {
  /** Hears what happens in it. */
  interface Witness {
    /** A command has had its effect; {@code state} is a hash of all that have. */
    void applied(long index, long command, long timeNanos, int applicationLevel, long state);

    void halted(String reason);
  }

  /** Hears what became of a wish. */
  interface Operator {
    void answered(MembershipOutcome outcome);
  }

  /** How it opens its group. */
  enum Start {
    BOOTSTRAP,
    JOIN,
    RESUME
  }

  /** Starts the host; the group comes next. */
  void listen(NodeId id, NodeEnvironment world, Transport transport);

  /** Why the group does not open; null if it does. */
  @Nullable String open(Start start, int voters, int applicationLevel, Witness witness);

  boolean leads();

  /** The one in force, committed or not. */
  Membership membership();

  /** The one that a proposer sees here. */
  int applicationLevel();

  void change(MemberChange change, Operator operator);
}
