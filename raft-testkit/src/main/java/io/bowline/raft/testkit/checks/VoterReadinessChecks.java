package io.bowline.raft.testkit.checks;

import io.bowline.raft.model.EntryBatch.MembershipAt;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Member.Role;
import io.bowline.raft.testkit.checks.model.ConfiguredNodeLimits;
import io.bowline.raft.testkit.checks.model.LogTermModel;
import io.bowline.raft.testkit.checks.model.ReferenceQuorum;
import io.bowline.raft.testkit.simulation.Names;
import io.bowline.raft.testkit.simulation.Simulation;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;

/**
 * Checks that an unforced voter change keeps the group available (Raft thesis, section 4.2.1):
 * promoted learners have caught up, and a majority of the new voters has replied recently. The
 * leader's decision is not observable, so the request time serves as a lower bound for it.
 */
final class VoterReadinessChecks {
  /** Allowance for scheduling delay and the replies that it holds up. */
  private static final long SLACK_NANOS = 300_000_000L;

  private final Simulation simulation;
  private final ProtocolChecks protocol;
  private final LeaderStepDownChecks contact;
  private final ConfiguredNodeLimits[] settings;

  /** The commit index by time. */
  private final TreeMap<Long, Long> committed = new TreeMap<>();

  VoterReadinessChecks(
      Simulation simulation,
      ProtocolChecks protocol,
      LeaderStepDownChecks contact,
      ConfiguredNodeLimits[] settings) {
    this.simulation = simulation;
    this.protocol = protocol;
    this.contact = contact;
    this.settings = settings;
  }

  void sampleCommitIndex() {
    committed.put(simulation.now(), protocol.commitIndex());
  }

  /**
   * Checks a joint configuration that the leader appended for a request made at {@code askedAt}.
   */
  void requireReady(int leader, long askedAt, MembershipAt entry) {
    long timeout = settings[leader].electionTimeoutNanos();
    long cutoff = askedAt - timeout - timeout / 10 - SLACK_NANOS;
    if (!protocol.persistence().ranSince(leader, cutoff - timeout)) {
      // Skip the check, because after a pause or a stopped clock old replies may look recent to
      // the leader.
      return;
    }
    List<Member> voters = ReferenceQuorum.incoming(entry.membership());
    Predicate<Member> answered =
        member -> {
          int slot = Names.slot(member.id());
          return slot == leader || contact.lastReplyAt(leader, slot) >= cutoff;
        };
    if (!ReferenceQuorum.hasMajority(voters, answered)) {
      throw protocol.fail(
          "NEW_QUORUM_LIVES",
          leader,
          "appended " + entry + " without recent replies from a majority of the new voters");
    }
    Map.Entry<Long, Long> then = committed.floorEntry(cutoff - timeout);
    long minIndex = then == null ? 0 : then.getValue();
    for (Member member : voters) {
      if (member.role() == Role.JOINING && !protocol.corruptionBudget().isLost(member)) {
        LogTermModel held = protocol.node(Names.slot(member.id())).durable().log();
        if (held.last() < minIndex || !answered.test(member)) {
          throw protocol.fail(
              "PROMOTED_CAUGHT_UP",
              leader,
              "promoted "
                  + member.id()
                  + " at "
                  + entry.id()
                  + ", but that node has not replied recently or its log "
                  + held
                  + " ends before index "
                  + minIndex);
        }
      }
    }
  }
}
