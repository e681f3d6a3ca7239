package io.bowline.raft.testkit.checks.safety;

import io.bowline.raft.model.NodeId;
import io.bowline.raft.protocol.Ballot;
import io.bowline.raft.protocol.Message;
import io.bowline.raft.testkit.checks.FailureKind;
import io.bowline.raft.testkit.checks.coverage.ReplicationCoverage;
import io.bowline.raft.testkit.checks.model.LogTermModel;
import io.bowline.raft.testkit.engine.Names;
import io.bowline.raft.testkit.engine.Simulation;
import io.bowline.raft.testkit.simulation.SimulationFailure;

/// Checks that terms, votes and entries are durable before a node sends a message that depends on
/// them (durability.md rule O4). Also checks that a node stops sending after a failed write
/// (durability.md rule D-e), and that a leader steps down when its disk stalls or is full.
public final class PersistBeforeSendChecks {
  private static final long MILLI = 1_000_000L;

  /// Extra time allowed for passing work between a node's executors. Each hand-off takes at most
  /// about twenty times the mean scheduling delay.
  private static final long HAND_OFF_NANOS = 500 * MILLI;

  private final Simulation simulation;
  private final ProtocolChecks protocol;
  private final long[] failedAt;
  private final long[] awakeSince;
  private final long[] clockRunningSince;
  private final long[] maxStallNanos;
  private final long[] electionTimeoutNanos;
  private final SuccessorQuorumTracker successors;

  /// When each node last sent a message as a leader with a full disk, without evidence that the
  /// other voters could do better.
  private final long[] irreplaceableAt;

  PersistBeforeSendChecks(Simulation simulation, ProtocolChecks protocol, int nodes) {
    this.simulation = simulation;
    this.protocol = protocol;
    this.failedAt = new long[nodes];
    this.awakeSince = new long[nodes];
    this.clockRunningSince = new long[nodes];
    this.maxStallNanos = new long[nodes];
    this.electionTimeoutNanos = new long[nodes];
    this.successors = new SuccessorQuorumTracker(simulation, protocol, nodes);
    this.irreplaceableAt = new long[nodes];
  }

  /// Sets the node's election timeout. A leader must step down once a write has stalled for two of
  /// them.
  public void electionTimeout(int slot, long nanos) {
    electionTimeoutNanos[slot] = nanos;
    // Add a margin, because the clock may run 5% slow and the leader may notice the stall only at
    // its next heartbeat.
    maxStallNanos[slot] = 2 * nanos + nanos / 5 + HAND_OFF_NANOS;
  }

  void recovered(int slot) {
    failedAt[slot] = Long.MAX_VALUE;
    awakeSince[slot] = simulation.now();
  }

  /// Records that the node's clock is stopped until the given time, so it cannot detect timeouts.
  public void onClockStopped(int slot, long until) {
    clockRunningSince[slot] = Math.max(clockRunningSince[slot], until);
  }

  /// Records that the node's process is paused until the given time.
  public void paused(int slot, long until) {
    awakeSince[slot] = Math.max(awakeSince[slot], until);
  }

  /// Checks that a new leader's vote for itself is durable, even if it is the only voter
  /// (durability.md rule O4).
  public void checkNewLeader(int slot, long term) {
    Ballot ballot = ballot(slot);
    boolean votedForItself = ballot.isFor(Names.id(slot));
    if (ballot.term() < term || (ballot.term() == term && !votedForItself)) {
      throw protocol.fail(
          "PERSIST_BEFORE_SEND",
          slot,
          "became leader of term " + term + ", but its durable term and vote are " + ballot);
    }
  }

  /// Whether the process has run without a pause since the given time.
  boolean isAwakeSince(int slot, long time) {
    return awakeSince[slot] < time;
  }

  /// Whether both the process and its clock have run continuously since the given time.
  public boolean ranSince(int slot, long time) {
    return isAwakeSince(slot, time) && clockRunningSince[slot] < time;
  }

  /// Whether the node's clock has run continuously since the given time.
  public boolean clockRanSince(int slot, long time) {
    return clockRunningSince[slot] <= Math.max(0, time);
  }

  boolean isPaused(int slot) {
    return awakeSince[slot] > simulation.now();
  }

  void sent(int from, int to, Message message) {
    requireSilentAfterFailure(from, message);
    if (message instanceof Message.VoteReply reply) {
      checkVoteReply(from, to, reply);
    } else if (message instanceof Message.RequestVote ask) {
      requireVote(from, ask.term(), Names.id(from), message);
    } else if (message instanceof Message.AppendReply reply) {
      requireTerm(from, message);
      if (reply.matched()) {
        checkMatchIndex(from, reply);
      }
    } else if (message instanceof Message.Quiesce) {
      requireVote(from, message.term(), Names.id(from), message);
    } else if (message instanceof Message.HeartbeatReply
        || message instanceof Message.QuiesceReply) {
      requireTerm(from, message);
    } else if (message instanceof Message.AppendEntries || message instanceof Message.Heartbeat) {
      requireVote(from, message.term(), Names.id(from), message);
      requireWritable(from, message);
    }
  }

  void received(int from, int to, Message message) {
    successors.received(from, to, message);
  }

  private Ballot ballot(int slot) {
    return protocol.node(slot).durable().ballot();
  }

  private void checkVoteReply(int from, int to, Message.VoteReply reply) {
    if (reply.granted()) {
      requireVote(from, reply.term(), Names.id(to), reply);
    } else {
      requireTerm(from, reply);
    }
  }

  private void requireVote(int from, long term, NodeId candidate, Message message) {
    Ballot ballot = ballot(from);
    boolean holds = ballot.term() > term || (ballot.term() == term && ballot.isFor(candidate));
    if (!holds) {
      throw violation(from, message, "its durable term and vote are " + ballot);
    }
  }

  private void requireTerm(int from, Message message) {
    if (ballot(from).term() < message.term()) {
      throw violation(from, message, "its durable term and vote are " + ballot(from));
    }
  }

  /// Checks that the follower's durable log matches the leader's log up to the acknowledged index.
  private void checkMatchIndex(int from, Message.AppendReply reply) {
    long match = reply.matchIndex();
    if (match == 0 || ballot(from).term() > reply.term()) {
      return;
    }
    LogTermModel held = protocol.node(from).durable().log();
    long wanted = protocol.leadersTermAt(reply.term(), match);
    boolean holds = wanted == 0 ? match <= held.last() : held.contains(match, wanted);
    long nextEntryTerm = held.last() > match ? held.termAt(match + 1) : reply.term();
    boolean isOthers =
        nextEntryTerm != reply.term()
            && nextEntryTerm != protocol.leadersTermAt(reply.term(), match + 1);
    protocol.marks().hitIf(isOthers, ReplicationCoverage.MATCHED_BEFORE_OTHERS_ENTRIES);
    if (!holds && !protocol.isCorrupted(from)) {
      throw violation(
          from, reply, "its durable log is " + held + " and the leader's entry has term " + wanted);
    }
  }

  private SimulationFailure violation(int from, Message message, String what) {
    return protocol.fail("PERSIST_BEFORE_SEND", from, "sent " + message + ", but " + what);
  }

  private void requireSilentAfterFailure(int from, Message message) {
    if (!protocol.node(from).hasFailed()) {
      return;
    }
    if (failedAt[from] == Long.MAX_VALUE) {
      failedAt[from] = simulation.now();
    }
    long since = Math.max(failedAt[from], awakeSince[from]);
    if (simulation.now() - since > HAND_OFF_NANOS) {
      throw protocol.fail("FENCE", from, "sends " + message + " after a failed write");
    }
  }

  /// Checks that a leader with a stalled disk steps down in time. A leader with a full disk still
  /// serves reads, so it must step down only if the other voters can replace it.
  private void requireWritable(int from, Message message) {
    WriteOrderChecks disk = protocol.node(from).writes();
    if (disk.fullSince() == Long.MAX_VALUE) {
      long stalledSince = Math.max(disk.busySince(), disk.spaceFreedAt());
      requireTimelyStepDown(
          from, stalledSince, maxStallNanos[from], message, "a write has been pending");
      return;
    }
    long now = simulation.now();
    if (message instanceof Message.Heartbeat beat) {
      successors.sent(beat);
    }
    if (!successors.othersCanServe(from, message.term(), now - electionTimeoutNanos[from] / 2)) {
      irreplaceableAt[from] = now;
    }
    long maxDiskFullNanos = (maxStallNanos[from] + HAND_OFF_NANOS) / 2 + HAND_OFF_NANOS;
    requireTimelyStepDown(
        from,
        Math.max(disk.fullSince(), irreplaceableAt[from]),
        maxDiskFullNanos,
        message,
        "its disk is full and others could serve");
  }

  private void requireTimelyStepDown(
      int from, long since, long atMost, Message message, String why) {
    if (since == Long.MAX_VALUE) {
      return;
    }
    long counts = Math.max(since, Math.max(awakeSince[from], clockRunningSince[from]));
    if (simulation.now() - counts > atMost) {
      String kind = message.getClass().getSimpleName();
      throw FailureKind.OVERRUN.mark(
          protocol.fail(
              "STALLED_LEADER",
              from,
              "still sends "
                  + kind
                  + " as leader, although "
                  + why
                  + " since "
                  + since / 1e9
                  + " s"));
    }
  }
}
