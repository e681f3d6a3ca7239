package io.bowline.raft.testkit.checks.calls;

import io.bowline.raft.model.Membership;
import io.bowline.raft.model.Peer;
import io.bowline.raft.protocol.Message;
import io.bowline.raft.testkit.checks.coverage.ReadCoverage;
import io.bowline.raft.testkit.checks.model.HeartbeatRoundTimes;
import io.bowline.raft.testkit.checks.model.LogTermModel;
import io.bowline.raft.testkit.checks.safety.ProtocolChecks;
import io.bowline.raft.testkit.engine.Simulation;
import io.bowline.raft.testkit.network.SimulatedNetwork;
import java.util.Arrays;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// Checks leader leases. A voter grants a lease in a heartbeat reply, by promising not to start an
/// election or grant a vote or pre-vote for some time. It must keep that promise until it expires
/// or the leader releases it, even across terms and restarts. The group settings on the voter's
/// disk must allow a lease of that duration. A restart may end the promise early only if the group
/// has since committed a shorter `leaseBound`.
///
/// Also tracks how long each leader may rely on these promises. Like the leader, this class
/// measures each one from the time at which the heartbeat was sent.
final class LeaseChecks implements SimulatedNetwork.Observer {
  /// A replica's latest lease grant, and the earliest time at which it can expire given clock
  /// drift.
  private record Grant(
      @Nullable Peer directory, int life, long term, long askedAt, long nanos, long until) {}

  private final Simulation simulation;
  private final ProtocolChecks protocol;
  private final HeartbeatRoundTimes rounds;
  private final @Nullable Grant[] grants;

  /// For each node, the latest term in which a leader released it from its lease promise not to
  /// vote for another node.
  private final long[] released;

  /// The latest time until which a lease grant may be relied on, by leader and voter.
  private final long[][] validUntil;

  /// For each leader, when its lease was last invalidated. Replies to heartbeats sent before that
  /// time do not renew the lease.
  private final long[] endedAt;

  /// Per node, the latest term in which it was leader.
  private final long[] leaderTerm;

  private final long[] releaseSentTerm;

  LeaseChecks(
      Simulation simulation, ProtocolChecks protocol, HeartbeatRoundTimes rounds, int nodes) {
    this.simulation = simulation;
    this.protocol = protocol;
    this.rounds = rounds;
    this.grants = new Grant[nodes];
    this.released = new long[nodes];
    this.validUntil = new long[nodes][nodes];
    this.endedAt = new long[nodes];
    this.leaderTerm = new long[nodes];
    this.releaseSentTerm = new long[nodes];
    protocol.members().watch(entry -> membershipAppended(entry.id().term()));
  }

  /// Whether the leader may have held a lease at any moment since the given time.
  boolean mayHaveHeldLease(int leader, long since) {
    return protocol.isQuorumWith(leader, since, voter -> validUntil[leader][voter] >= since);
  }

  @Override
  public void sent(int from, int to, Message message) {
    if (message instanceof Message.Heartbeat && message.term() > leaderTerm[from]) {
      leaderTerm[from] = message.term();
      invalidateLease(from);
    } else if (message instanceof Message.HeartbeatReply reply && reply.promisedNanos() > 0) {
      onLeaseGranted(from, reply);
    } else if (message instanceof Message.Release || message instanceof Message.TimeoutNow) {
      releaseSentTerm[from] = message.term();
      invalidateLease(from);
    } else if (isForANewLeader(message)) {
      Grant grant = activeGrant(from);
      if (grant != null && message.term() > grant.term()) {
        throw protocol.fail(
            "PROMISE_KEPT",
            from,
            "sent "
                + message
                + ", but its lease grant of term "
                + grant.term()
                + " lasts until "
                + grant.until() / 1e9
                + " s");
      }
    }
  }

  private static boolean isForANewLeader(Message message) {
    return isVoteRequest(message)
        || (message instanceof Message.PreVoteReply pre && pre.granted())
        || (message instanceof Message.VoteReply vote && vote.granted());
  }

  private static boolean isVoteRequest(Message message) {
    return message instanceof Message.PreVote || message instanceof Message.RequestVote;
  }

  @Override
  public void received(int from, int to, boolean fromTheDead, Message message) {
    if (message instanceof Message.HeartbeatReply reply && reply.promisedNanos() > 0) {
      long sentAt = rounds.sentAt(reply);
      if (reply.term() == leaderTerm[to]
          && releaseSentTerm[to] < leaderTerm[to]
          && sentAt >= endedAt[to]) {
        // The leader may rely on the lease for 95% of the promised time: it uses 90% by its own
        // clock, which may run 5% slow.
        validUntil[to][from] =
            Math.max(validUntil[to][from], sentAt + reply.promisedNanos() * 19 / 20);
      }
    } else if (message instanceof Message.Release) {
      released[to] = Math.max(released[to], message.term());
    } else if (isVoteRequest(message)) {
      Grant grant = activeGrant(to);
      simulation.marks().hitIf(grant != null, ReadCoverage.ASKED_TO_VOTE_INSIDE_A_PROMISE);
      simulation
          .marks()
          .hitIf(
              grant != null && grant.life() < protocol.elections().startCount(to),
              ReadCoverage.PROMISE_OUTLIVED_ITS_PROCESS);
    }
  }

  private @Nullable Grant activeGrant(int slot) {
    Grant grant = grants[slot];
    boolean runs =
        grant != null
            && grant.until() > simulation.now()
            && grant.term() > released[slot]
            && !protocol.isCorrupted(slot)
            && !mayBeForgotten(slot, grant)
            && Objects.equals(grant.directory(), protocol.bootstrap().replica(slot));
    return runs ? grant : null;
  }

  /// Whether the voter has restarted, and a later membership no longer allows a grant that long. A
  /// restarted voter knows only the bounds from the committed membership on. That is safe, because
  /// the membership's entry ended the leader's lease (protocol.md rule 31).
  private boolean mayBeForgotten(int slot, Grant grant) {
    return grant.life() < protocol.elections().startCount(slot)
        && protocol.members().history().stream()
            .filter(committed -> committed.since() > grant.askedAt())
            .anyMatch(later -> later.membership().settings().leaseBoundNanos() < grant.nanos());
  }

  private void onLeaseGranted(int slot, Message.HeartbeatReply reply) {
    if (!isAllowed(slot, reply.promisedNanos()) && !protocol.isCorrupted(slot)) {
      throw protocol.fail(
          "PROMISE_IS_DURABLE",
          slot,
          "sent " + reply + ", but no membership on its disk allows such a long lease");
    }
    long until =
        // Hold the voter to only 95% of the lease time that it promised, because its clock may run
        // 5% fast.
        rounds.sentAt(reply) + reply.promisedNanos() * 19 / 20;
    Grant before = activeGrant(slot);
    if (before == null || before.until() < until) {
      grants[slot] =
          new Grant(
              protocol.bootstrap().replica(slot),
              protocol.elections().startCount(slot),
              reply.term(),
              rounds.sentAt(reply),
              reply.promisedNanos(),
              until);
    }
  }

  /// Whether the group settings on the node's disk allow a lease of this duration, so that the node
  /// would still honour it after a restart.
  private boolean isAllowed(int slot, long nanos) {
    Membership founding = protocol.members().bootstrapRecord();
    if (founding != null && founding.settings().leaseBoundNanos() >= nanos) {
      return true;
    }
    LogTermModel durable = protocol.node(slot).durable().log();
    return protocol.members().inLog(durable, 0, durable.last()).stream()
        .anyMatch(at -> at.membership().settings().leaseBoundNanos() >= nanos);
  }

  private void membershipAppended(long term) {
    int leader = protocol.elections().leaderOf(term);
    if (leader >= 0 && leaderTerm[leader] == term) {
      boolean ran = Arrays.stream(validUntil[leader]).anyMatch(until -> until > simulation.now());
      simulation.marks().hitIf(ran, ReadCoverage.LEASE_ENDED_BY_A_MEMBERSHIP);
      invalidateLease(leader);
    }
  }

  private void invalidateLease(int leader) {
    endedAt[leader] = simulation.now();
    Arrays.setAll(
        validUntil[leader], voter -> Math.min(validUntil[leader][voter], simulation.now()));
  }
}
