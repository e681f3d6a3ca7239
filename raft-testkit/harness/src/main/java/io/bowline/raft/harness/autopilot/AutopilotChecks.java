package io.bowline.raft.harness.autopilot;

import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.protocol.EntryBatch.MembershipAt;
import io.bowline.raft.testkit.checks.leader.MembershipChangeChecks;
import io.bowline.raft.testkit.checks.model.ReferenceQuorum;
import io.bowline.raft.testkit.checks.safety.ProtocolChecks;
import io.bowline.raft.testkit.engine.Names;
import io.bowline.raft.testkit.engine.Simulation;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/// Checks the decisions of autopilot (docs/design/autopilot.md).
///
/// - `VOTERS_ARE_AGREED`: new voters are a list that they and the leader have all read.
/// - `REPLACES_ONLY_LOST`: a voter is removed only after its volume was wiped.
/// - `EVICTION_LEAVES_QUORUM`: while all pods are ready, the group can lose any of them.
final class AutopilotChecks {
  /// Agreement takes 10 s, on a clock that may be fast.
  private static final long AGREEMENT_NANOS = 9_000_000_000L;

  private record Read(int slot, Set<NodeId> list) {}

  private final Simulation simulation;
  private final ProtocolChecks protocol;

  /// Only the first read counts, because the network may deliver a report of any age.
  private final Map<Read, Long> firstReadAt = new HashMap<>();

  AutopilotChecks(Simulation simulation, ProtocolChecks protocol, MembershipChangeChecks changes) {
    this.simulation = simulation;
    this.protocol = protocol;
    changes.expectAutopilot();
    protocol.members().watch(this::appended);
  }

  void onListRead(int slot, Set<NodeId> list) {
    firstReadAt.putIfAbsent(new Read(slot, list), simulation.now());
    protocol.bootstrap().onAdditionRequested(List.of(Names.id(slot)));
  }

  private void appended(MembershipAt entry) {
    int leader = protocol.elections().leaderOf(entry.id().term());
    Membership next = entry.membership();
    for (Member member : next.members()) {
      if (member.role() == Member.Role.LEAVING && protocol.bootstrap().replicaExists(member)) {
        throw protocol.fail("REPLACES_ONLY_LOST", leader, "removes " + member + " at " + entry);
      }
    }
    Set<NodeId> voters = ids(ReferenceQuorum.incoming(next));
    if (!voters.equals(ids(ReferenceQuorum.outgoing(next)))) {
      requireAgreed(leader, leader, voters);
      voters.forEach(id -> requireAgreed(leader, Names.slot(id), voters));
    }
  }

  private void requireAgreed(int leader, int host, Set<NodeId> voters) {
    long since = firstReadAt.getOrDefault(new Read(host, voters), simulation.now());
    if (simulation.now() - since < AGREEMENT_NANOS) {
      throw protocol.fail(
          "VOTERS_ARE_AGREED",
          leader,
          "changes the voters to " + voters + ", but " + Names.id(host) + " has not agreed");
    }
  }

  /// Called when all pods are ready. A voter that is scaled away counts, because it can return.
  void requireQuorumAfterAnyEviction() {
    for (Membership membership : protocol.corruptionBudget().possibleMemberships()) {
      for (Member evicted : membership.members()) {
        if (!ReferenceQuorum.hasMajority(
            membership,
            voter ->
                !voter.id().equals(evicted.id()) && protocol.bootstrap().replicaExists(voter))) {
          throw simulation.failure(
              "EVICTION_LEAVES_QUORUM",
              "all pods are ready, but " + membership + " has no quorum without " + evicted.id());
        }
      }
    }
  }

  private static Set<NodeId> ids(List<Member> members) {
    return new TreeSet<>(members.stream().map(Member::id).toList());
  }
}
