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
 * A leader hands over for a reason, to a node that holds its whole log, and behind the release of a
 * quorum's promises (thesis §3.10). Where priority is the only reason it does so seldom, and to
 * nobody who has started lately.
 */
public final class LeadershipTransferChecks implements SimulatedNetwork.Observer {
  /** Ten election timeouts by a clock that is fast, less what stages are late. */
  private static final int YIELD_TIMEOUTS = 9;

  private static final long LATE_NANOS = 100_000_000L;
  private static final long NEVER = Long.MIN_VALUE / 2;

  /** One node's newest term as a leader. */
  private static final class Lead {
    final long term;
    final long[] matched;
    final boolean[] released;
    final boolean[] wasTold;

    /** Since when it has not yielded. */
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
   * Of nodes with those settings.
   *
   * @param hasReason whether a node is asked to hand over, is closed, or is held up by what no disk
   *     shows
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

  /** How often the one has told the other to take over, as a voter and in all its terms. */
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

  /** A hand-over that began before is over, by a clock that is slow. */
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
   * Whether it is to be no voter: then it waits for nothing (§6). Its own disk may be the last to
   * hear of that.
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
          "sends " + message + " to " + Names.id(to) + ", and nobody has asked for that");
    }
    long longAgo = simulation.now() - YIELD_TIMEOUTS * timeout(from);
    if (lead.yieldedAt < lately(from)) {
      if (lead.steadySince > longAgo) {
        throw protocol.fail(
            "YIELDS_SELDOM",
            from,
            "yields, and was elected or has tried to at " + lead.steadySince / 1e9 + " s");
      }
      lead.yieldedAt = simulation.now();
      lead.steadySince = simulation.now();
    }
    long started = protocol.elections().startedAt(to);
    if (isLastWord && started > longAgo && started < lately(from)) {
      throw protocol.fail(
          "YIELDS_TO_THE_STEADY",
          from,
          "yields to " + Names.id(to) + ", which has started at " + started / 1e9 + " s");
    }
    simulation.marks().hitIf(isLastWord, LeadershipTransferCoverage.YIELDED_BY_PRIORITY);
  }

  /** Whether one of those voters has a higher priority than the leader. */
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
          "tells "
              + Names.id(to)
              + " to take over, who has matched "
              + lead.matched[to]
              + " of "
              + last);
    }
    if (lead.wasPromised
        && !protocol.isQuorumWith(from, lately(from), voter -> lead.released[voter])) {
      throw protocol.fail(
          "RELEASED_FIRST",
          from,
          "tells " + Names.id(to) + " to take over, and no quorum has answered its release");
    }
    simulation.marks().hitIf(lead.wasPromised, LeadershipTransferCoverage.PROMISES_RELEASED);
  }
}
