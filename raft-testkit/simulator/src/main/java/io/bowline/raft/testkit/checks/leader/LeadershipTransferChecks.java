package io.bowline.raft.testkit.checks.leader;

import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.protocol.Message;
import io.bowline.raft.testkit.checks.coverage.LeadershipTransferCoverage;
import io.bowline.raft.testkit.checks.model.ConfiguredNodeLimits;
import io.bowline.raft.testkit.checks.model.ReferenceQuorum;
import io.bowline.raft.testkit.checks.safety.ProtocolChecks;
import io.bowline.raft.testkit.checks.safety.WriteOrderChecks;
import io.bowline.raft.testkit.engine.Names;
import io.bowline.raft.testkit.engine.Simulation;
import io.bowline.raft.testkit.network.SimulatedNetwork;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.IntPredicate;
import java.util.function.Predicate;

/// Checks that a leader transfers leadership only for a valid reason and only to a node that has
/// its entire log (Raft thesis, section 3.10). With leader leases, a quorum must first be released
/// from its promise not to vote for another node.
///
/// Valid reasons are a request, shutdown, a stalled leader, a long apply backlog, a slow or full
/// disk, a failed snapshot or database, and a target with a higher configured priority. Transfers
/// because of priority must be ten election timeouts apart, and their target must not have
/// restarted in that time.
public final class LeadershipTransferChecks implements SimulatedNetwork.Observer {
  /// Minimum time between transfers to a higher-priority voter, in election timeouts. The rule is
  /// ten; one is subtracted to allow for a fast clock and scheduling delay.
  private static final int YIELD_TIMEOUTS = 9;

  /// Minimum duration of an apply backlog that justifies a transfer: five timeouts, less one of
  /// slack.
  private static final int BACKLOG_TIMEOUTS = 4;

  private static final long SLACK_NANOS = 100_000_000L;
  private static final long NEVER = Long.MIN_VALUE / 2;

  /// The facts recorded about a node during the latest term in which it was leader.
  private static final class LeaderState {
    final long term;
    final long[] matched;
    final boolean[] released;
    final boolean[] timeoutNowSent;

    /// When this leader was elected, or when it last tried to transfer leadership to a voter with
    /// higher priority.
    long steadySince;

    /// When each commit index that this leader has not applied was first seen.
    final TreeMap<Long, Long> unapplied = new TreeMap<>();

    /// Since when the state machine has lagged without a break, even if it made progress.
    long laggingSince = Long.MAX_VALUE;

    long yieldedAt = NEVER;
    long hadReasonAt = NEVER;
    long diskWasBadAt = NEVER;
    boolean leaseGranted;

    LeaderState(long term, int nodes, long now) {
      this.term = term;
      this.matched = new long[nodes];
      this.released = new boolean[nodes];
      this.timeoutNowSent = new boolean[nodes];
      this.steadySince = now;
    }
  }

  private final Simulation simulation;
  private final ProtocolChecks protocol;
  private final ConfiguredNodeLimits[] settings;
  private final IntPredicate hasReason;
  private final LeaderState[] leads;
  private final int[][] timeoutNowCount;
  private final long[] declinedAt;

  /// Creates the checker.
  ///
  /// @param hasReason whether the node in a slot was asked to transfer leadership, is closing, or
  ///   is stalled by something other than its disk
  public LeadershipTransferChecks(
      Simulation simulation,
      ProtocolChecks protocol,
      ConfiguredNodeLimits[] settings,
      IntPredicate hasReason) {
    this.simulation = simulation;
    this.protocol = protocol;
    this.settings = settings;
    this.hasReason = hasReason;
    this.leads = new LeaderState[settings.length];
    this.timeoutNowCount = new int[settings.length][settings.length];
    this.declinedAt = new long[settings.length];
    Arrays.fill(declinedAt, NEVER);
    Arrays.setAll(leads, _ -> new LeaderState(0, settings.length, 0));
  }

  /// Counts the TimeoutNow messages from the leader to the successor in all terms, except those
  /// sent while the leader was being removed or demoted.
  public int timeoutNowCount(int leader, int successor) {
    return timeoutNowCount[leader][successor];
  }

  /// Returns whether a recent heartbeat reply of the node declined leadership.
  public boolean declinesLeadership(int slot) {
    return declinedAt[slot] > simulation.now() - 2 * timeout(slot);
  }

  @Override
  public void sent(int from, int to, Message message) {
    if (message instanceof Message.HeartbeatReply reply && reply.declinesLeadership()) {
      declinedAt[from] = simulation.now();
    }
    boolean isTransfer =
        message instanceof Message.Release || message instanceof Message.TimeoutNow;
    if (!isTransfer
        && !(message instanceof Message.Heartbeat || message instanceof Message.AppendEntries)) {
      return;
    }
    if (message.term() > leads[from].term) {
      leads[from] = new LeaderState(message.term(), settings.length, simulation.now());
    }
    LeaderState lead = leads[from];
    noteReasons(from, lead);
    if (isTransfer && !isLosingVote(from)) {
      requireReason(from, to, lead, message);
      if (message instanceof Message.TimeoutNow) {
        requireReady(from, to, lead);
        simulation
            .marks()
            .hitIf(lead.timeoutNowSent[to], LeadershipTransferCoverage.TIMEOUT_NOW_AGAIN);
        lead.timeoutNowSent[to] = true;
        timeoutNowCount[from][to]++;
      }
    }
  }

  @Override
  public void received(int from, int to, boolean fromTheDead, Message message) {
    LeaderState lead = leads[to];
    if (message instanceof Message.TimeoutNow) {
      simulation
          .marks()
          .hitIf(
              message.term() < simulation.marks().newestTerm,
              LeadershipTransferCoverage.TIMEOUT_NOW_LATE);
    } else if (message.term() != lead.term) {
      return;
    } else if (message instanceof Message.AppendReply reply && reply.matched()) {
      lead.matched[from] = Math.max(lead.matched[from], reply.matchIndex());
    } else if (message instanceof Message.HeartbeatReply reply) {
      lead.leaseGranted |= reply.promisedNanos() > 0;
    } else if (message instanceof Message.ReleaseReply) {
      lead.released[from] = true;
    }
  }

  private long timeout(int slot) {
    return settings[slot].electionTimeoutNanos();
  }

  /// Returns the earliest start time of a transfer that could still be running, allowing for a slow
  /// clock.
  private long transferCutoff(int slot) {
    return simulation.now() - timeout(slot) * 11 / 10 - SLACK_NANOS;
  }

  private void noteReasons(int slot, LeaderState lead) {
    long now = simulation.now();
    lead.unapplied.putIfAbsent(protocol.commitIndex(), now);
    lead.unapplied.headMap(protocol.applied().latest(slot), true).clear();
    Map.Entry<Long, Long> oldest = lead.unapplied.firstEntry();
    lead.laggingSince =
        oldest != null && now - oldest.getValue() >= timeout(slot) / 2
            ? Math.min(lead.laggingSince, oldest.getValue())
            : Long.MAX_VALUE;
    if (lead.laggingSince <= now - BACKLOG_TIMEOUTS * timeout(slot)) {
      lead.hadReasonAt = now;
    }
    if (lead.laggingSince <= now - timeout(slot) && lacksOldCommit(slot, lead)) {
      lead.hadReasonAt = now;
    }
    WriteOrderChecks disk = protocol.node(slot).writes();
    if (disk.busySince() < now - timeout(slot) || disk.fullSince() != Long.MAX_VALUE) {
      lead.diskWasBadAt = now;
      lead.hadReasonAt = now;
    } else if (hasReason.test(slot) || !protocol.persistence().ranSince(slot, now - SLACK_NANOS)) {
      lead.hadReasonAt = now;
    }
  }

  /// Whether the leader has not stored an entry that was committed an election timeout ago.
  private boolean lacksOldCommit(int slot, LeaderState lead) {
    Map.Entry<Long, Long> oldest =
        lead.unapplied.higherEntry(protocol.node(slot).durable().log().last());
    return oldest != null && oldest.getValue() <= simulation.now() - timeout(slot);
  }

  /// Whether a membership change removes the leader from the voters. Such a leader may transfer
  /// leadership without waiting (Raft paper, section 6). The change counts even if the leader has
  /// not yet written it to its own disk.
  private boolean isLosingVote(int slot) {
    List<Membership> all = new ArrayList<>(protocol.members().since(simulation.now()));
    Optional.ofNullable(protocol.node(slot).effectiveMembership()).ifPresent(all::add);
    return all.stream()
        .map(members -> members.member(Names.id(slot)))
        .anyMatch(self -> self == null || self.role() != Member.Role.VOTER);
  }

  private void requireReason(int from, int to, LeaderState lead, Message message) {
    boolean isTimeoutNow = message instanceof Message.TimeoutNow;
    if (lead.hadReasonAt >= transferCutoff(from) || protocol.mayBeOutvoted(from)) {
      simulation
          .marks()
          .hitIf(
              isTimeoutNow && lead.diskWasBadAt >= transferCutoff(from),
              LeadershipTransferCoverage.HANDED_OVER_FOR_ITS_DISK);
      return;
    }
    if (!protocol.members().since(transferCutoff(from)).stream()
        .anyMatch(members ->
            hasHigherPriorityVoter(
                members, from, voter -> !isTimeoutNow || Names.slot(voter.id()) == to))) {
      throw protocol.fail(
          "HAND_OVER_HAS_REASON",
          from,
          "sent " + message + " to " + Names.id(to) + " without a reason to transfer leadership");
    }
    long longAgo = simulation.now() - YIELD_TIMEOUTS * timeout(from);
    if (lead.yieldedAt < transferCutoff(from)) {
      if (lead.steadySince > longAgo) {
        throw protocol.fail(
            "YIELDS_SELDOM",
            from,
            "transferred leadership by priority too soon after its election or last"
                + " attempt at "
                + lead.steadySince / 1e9
                + " s");
      }
      lead.yieldedAt = simulation.now();
      lead.steadySince = simulation.now();
    }
    long started = protocol.elections().startedAt(to);
    if (isTimeoutNow && started > longAgo && started < transferCutoff(from)) {
      throw protocol.fail(
          "YIELDS_TO_THE_STEADY",
          from,
          "transferred leadership by priority to "
              + Names.id(to)
              + ", which has not been running long enough to be trusted: it started at "
              + started / 1e9
              + " s");
    }
    simulation.marks().hitIf(isTimeoutNow, LeadershipTransferCoverage.YIELDED_BY_PRIORITY);
  }

  /// Whether any voter that matches the predicate has a higher priority than the leader.
  public static boolean hasHigherPriorityVoter(
      Membership members, int leader, Predicate<Member> eligible) {
    Member self = members.member(Names.id(leader));
    return self != null
        && ReferenceQuorum.incoming(members).stream()
            .anyMatch(other -> other.priority() > self.priority() && eligible.test(other));
  }

  private void requireReady(int from, int to, LeaderState lead) {
    long last = protocol.node(from).log().last();
    if (lead.matched[to] < last) {
      throw protocol.fail(
          "SUCCESSOR_HAS_ALL",
          from,
          "sent TimeoutNow to "
              + Names.id(to)
              + ", whose match index "
              + lead.matched[to]
              + " is below the last index "
              + last);
    }
    if (lead.leaseGranted
        && !protocol.isQuorumWith(from, transferCutoff(from), voter -> lead.released[voter])) {
      throw protocol.fail(
          "RELEASED_FIRST",
          from,
          "sent TimeoutNow to " + Names.id(to) + " before a quorum released its lease grants");
    }
    simulation.marks().hitIf(lead.leaseGranted, LeadershipTransferCoverage.PROMISES_RELEASED);
  }
}
