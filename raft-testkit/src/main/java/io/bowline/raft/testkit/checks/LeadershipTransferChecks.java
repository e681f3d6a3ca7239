package io.bowline.raft.testkit.checks;

import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.Message;
import io.bowline.raft.testkit.checks.coverage.LeadershipTransferCoverage;
import io.bowline.raft.testkit.checks.model.ConfiguredNodeLimits;
import io.bowline.raft.testkit.checks.model.ReferenceQuorum;
import io.bowline.raft.testkit.network.SimulatedNetwork;
import io.bowline.raft.testkit.simulation.Names;
import io.bowline.raft.testkit.simulation.Simulation;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.IntPredicate;
import java.util.function.Predicate;

/**
 * Checks that a leader transfers leadership only for a valid reason, only to a node that has its
 * entire log, and only after a quorum has released its lease grants (Raft thesis, section 3.10).
 *
 * <p>Valid reasons are a request, shutdown, a stall, a slow or full disk, and a target with higher
 * priority. Transfers by priority must be ten election timeouts apart, and their target must not
 * have restarted in that time.
 */
public final class LeadershipTransferChecks implements SimulatedNetwork.Observer {
  /** Ten election timeouts, less an allowance for a fast clock and scheduling delay. */
  private static final int YIELD_TIMEOUTS = 9;

  private static final long LATE_NANOS = 100_000_000L;
  private static final long NEVER = Long.MIN_VALUE / 2;

  /** One node's newest term as a leader. */
  private static final class Lead {
    final long term;
    final long[] matched;
    final boolean[] released;
    final boolean[] wasTold;

    /** Time of the election, or of the last attempted transfer by priority. */
    long steadySince;

    long yieldedAt = NEVER;
    long hadReasonAt = NEVER;
    long diskWasBadAt = NEVER;
    boolean wasPromised;

    Lead(long term, int nodes, long now) {
      this.term = term;
      this.matched = new long[nodes];
      this.released = new boolean[nodes];
      this.wasTold = new boolean[nodes];
      this.steadySince = now;
    }
  }

  private final Simulation simulation;
  private final ProtocolChecks protocol;
  private final ConfiguredNodeLimits[] settings;
  private final IntPredicate hasReason;
  private final Lead[] leads;
  private final int[][] told;

  /**
   * Creates the checker.
   *
   * @param hasReason whether the node in a slot was asked to transfer leadership, is closing, or is
   *     stalled by something other than its disk
   */
  public LeadershipTransferChecks(
      Simulation simulation,
      ProtocolChecks protocol,
      ConfiguredNodeLimits[] settings,
      IntPredicate hasReason) {
    this.simulation = simulation;
    this.protocol = protocol;
    this.settings = settings;
    this.hasReason = hasReason;
    this.leads = new Lead[settings.length];
    this.told = new int[settings.length][settings.length];
    Arrays.setAll(leads, slot -> new Lead(0, settings.length, 0));
  }

  /**
   * Counts the TimeoutNow messages from the leader to the successor in all terms, except those sent
   * while the leader was being removed or demoted.
   */
  public int told(int leader, int successor) {
    return told[leader][successor];
  }

  @Override
  public void sent(int from, int to, Message message) {
    boolean handsOver = message instanceof Message.Release || message instanceof Message.TimeoutNow;
    if (!handsOver
        && !(message instanceof Message.Heartbeat || message instanceof Message.AppendEntries)) {
      return;
    }
    if (message.term() > leads[from].term) {
      leads[from] = new Lead(message.term(), settings.length, simulation.now());
    }
    Lead lead = leads[from];
    noteReasons(from, lead);
    if (handsOver && !goes(from)) {
      requireReason(from, to, lead, message);
      if (message instanceof Message.TimeoutNow) {
        requireReady(from, to, lead);
        simulation.marks().hitIf(lead.wasTold[to], LeadershipTransferCoverage.TIMEOUT_NOW_AGAIN);
        lead.wasTold[to] = true;
        told[from][to]++;
      }
    }
  }

  @Override
  public void received(int from, int to, boolean fromTheDead, Message message) {
    Lead lead = leads[to];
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
      lead.wasPromised |= reply.promisedNanos() > 0;
    } else if (message instanceof Message.ReleaseReply) {
      lead.released[from] = true;
    }
  }

  private long timeout(int slot) {
    return settings[slot].electionTimeoutNanos();
  }

  /**
   * Returns the earliest start time of a transfer that could still be running, allowing for a slow
   * clock.
   */
  private long lately(int slot) {
    return simulation.now() - timeout(slot) * 11 / 10 - LATE_NANOS;
  }

  private void noteReasons(int slot, Lead lead) {
    long now = simulation.now();
    WriteOrderChecks disk = protocol.node(slot).writes();
    if (disk.busySince() < now - timeout(slot) || disk.fullSince() != Long.MAX_VALUE) {
      lead.diskWasBadAt = now;
      lead.hadReasonAt = now;
    } else if (hasReason.test(slot) || !protocol.promises().ranSince(slot, now - LATE_NANOS)) {
      lead.hadReasonAt = now;
    }
  }

  /**
   * Whether the leader is being removed or demoted, in which case it transfers without waiting
   * (Raft paper, section 6). The change may not be on its own disk yet.
   */
  private boolean goes(int slot) {
    List<Membership> all = new ArrayList<>(protocol.members().since(simulation.now()));
    Optional.ofNullable(protocol.node(slot).effective()).ifPresent(all::add);
    return all.stream()
        .map(members -> members.member(Names.id(slot)))
        .anyMatch(self -> self == null || self.role() != Member.Role.VOTER);
  }

  private void requireReason(int from, int to, Lead lead, Message message) {
    boolean isLastWord = message instanceof Message.TimeoutNow;
    if (lead.hadReasonAt >= lately(from)) {
      simulation
          .marks()
          .hitIf(
              isLastWord && lead.diskWasBadAt >= lately(from),
              LeadershipTransferCoverage.HANDED_OVER_FOR_ITS_DISK);
      return;
    }
    if (!protocol.members().since(lately(from)).stream()
        .anyMatch(
            members ->
                prefers(members, from, voter -> !isLastWord || Names.slot(voter.id()) == to))) {
      throw protocol.fail(
          "HAND_OVER_HAS_REASON",
          from,
          "sent " + message + " to " + Names.id(to) + " without a reason to transfer leadership");
    }
    long longAgo = simulation.now() - YIELD_TIMEOUTS * timeout(from);
    if (lead.yieldedAt < lately(from)) {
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
    if (isLastWord && started > longAgo && started < lately(from)) {
      throw protocol.fail(
          "YIELDS_TO_THE_STEADY",
          from,
          "transferred leadership by priority to "
              + Names.id(to)
              + ", which started only at "
              + started / 1e9
              + " s");
    }
    simulation.marks().hitIf(isLastWord, LeadershipTransferCoverage.YIELDED_BY_PRIORITY);
  }

  /** Whether any voter that matches the predicate has a higher priority than the leader. */
  public static boolean prefers(Membership members, int leader, Predicate<Member> meant) {
    Member self = members.member(Names.id(leader));
    return self != null
        && ReferenceQuorum.incoming(members).stream()
            .anyMatch(other -> other.priority() > self.priority() && meant.test(other));
  }

  private void requireReady(int from, int to, Lead lead) {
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
    if (lead.wasPromised
        && !protocol.isQuorumWith(from, lately(from), voter -> lead.released[voter])) {
      throw protocol.fail(
          "RELEASED_FIRST",
          from,
          "sent TimeoutNow to " + Names.id(to) + " before a quorum released its lease grants");
    }
    simulation.marks().hitIf(lead.wasPromised, LeadershipTransferCoverage.PROMISES_RELEASED);
  }
}
