package io.bowline.raft.testkit.checks.leader;

import io.bowline.raft.model.Member;
import io.bowline.raft.model.Member.Role;
import io.bowline.raft.protocol.EntryBatch.MembershipAt;
import io.bowline.raft.testkit.checks.model.ConfiguredNodeLimits;
import io.bowline.raft.testkit.checks.model.LogTermModel;
import io.bowline.raft.testkit.checks.model.ReferenceQuorum;
import io.bowline.raft.testkit.checks.safety.ProtocolChecks;
import io.bowline.raft.testkit.engine.Names;
import io.bowline.raft.testkit.engine.Simulation;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;

/// Checks that a change of voters keeps the group available, unless the operator forced it (Raft
/// thesis, section 4.2.1). Promoted learners must have caught up, and a majority of the new voters
/// must have replied to the leader recently. The simulator cannot see when the leader tested these
/// conditions, so "recently" is measured from the time of the operator's request.
final class VoterReadinessChecks {
  /// Extra time by which a reply may be older and still count as recent, because the leader may
  /// process it late.
  private static final long SLACK_NANOS = 300_000_000L;

  private final Simulation simulation;
  private final ProtocolChecks protocol;
  private final LeaderStepDownChecks contact;
  private final ConfiguredNodeLimits[] settings;

  /// Samples of the group's commit index, keyed by simulated time.
  private final TreeMap<Long, Long> committed = new TreeMap<>();

  /// For each node, the last sample at which no entry could be queued behind a write.
  private final long[] diskIdleAt;

  VoterReadinessChecks(
      Simulation simulation,
      ProtocolChecks protocol,
      LeaderStepDownChecks contact,
      ConfiguredNodeLimits[] settings) {
    this.simulation = simulation;
    this.protocol = protocol;
    this.contact = contact;
    this.settings = settings;
    this.diskIdleAt = new long[settings.length];
  }

  void sampleCommitIndex() {
    committed.put(simulation.now(), protocol.commitIndex());
    for (int slot = 0; slot < settings.length; slot++) {
      diskIdleAt[slot] =
          protocol.node(slot).writes().isBusy() ? diskIdleAt[slot] : simulation.now();
    }
  }

  /// Returns a time before the leader appended the entry that it is now first to send or write.
  long earliestAppend(int leader) {
    return diskIdleAt[leader] - SLACK_NANOS;
  }

  /// Checks a joint configuration that the leader appended for a request made at `askedAt`.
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
