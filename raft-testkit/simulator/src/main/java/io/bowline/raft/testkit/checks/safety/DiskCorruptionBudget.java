package io.bowline.raft.testkit.checks.safety;

import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.testkit.checks.model.LogTermModel;
import io.bowline.raft.testkit.checks.model.ReferenceMembershipHistory;
import io.bowline.raft.testkit.checks.model.ReferenceQuorum;
import io.bowline.raft.testkit.engine.Names;
import io.bowline.raft.testkit.engine.Simulation;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;

/// Tracks corrupted disks and limits corruption to what Raft can tolerate. A disk may be corrupted
/// only if a quorum remains without it and every quorum still includes a copy of the committed
/// entries. This must hold for the current membership and every membership that may follow.
public final class DiskCorruptionBudget {
  private final Simulation simulation;
  private final ProtocolChecks protocol;
  private final boolean[] corrupted;

  /// Per node, whether all of its snapshots have been corrupted at some point.
  private final boolean[] stateless;

  private final Map<Integer, BooleanSupplier> corruptDatabases = new TreeMap<>();

  /// Memberships that pending operator requests may still produce.
  private Supplier<List<Membership>> planned = List::of;

  DiskCorruptionBudget(Simulation simulation, ProtocolChecks protocol, int nodes) {
    this.simulation = simulation;
    this.protocol = protocol;
    this.corrupted = new boolean[nodes];
    this.stateless = new boolean[nodes];
  }

  /// Sets the source of memberships that are requested but not yet in any log.
  public void setPlannedMemberships(Supplier<List<Membership>> operators) {
    planned = operators;
  }

  void markCorrupted(int slot) {
    corrupted[slot] = true;
  }

  /// Records that the machine has a new, intact disk that no quorum has relied on.
  public void renewed(int slot) {
    corrupted[slot] = false;
  }

  /// Records that the node has no intact snapshot. It cannot be elected until a leader sends it one
  /// (durability.md rule P6).
  public void lostState(int slot) {
    stateless[slot] = true;
    protocol.node(slot).hints().applied(0);
  }

  /// Counts the node as having no state for as long as its database is corrupt.
  public void lacksStateWhile(int slot, BooleanSupplier isCorrupt) {
    corruptDatabases.put(slot, isCorrupt);
  }

  private boolean lacksState(Member member) {
    int slot = Names.slot(member.id());
    return (stateless[slot] && protocol.node(slot).hints().applied() == 0)
        || corruptDatabases.getOrDefault(slot, () -> false).getAsBoolean();
  }

  boolean isCorrupted(int slot) {
    return corrupted[slot];
  }

  /// Whether the member's data has been corrupted or erased.
  public boolean isLost(Member member) {
    return corrupted[Names.slot(member.id())] || !protocol.bootstrap().replicaExists(member);
  }

  /// Returns the committed membership and every membership that the changes already in progress may
  /// produce.
  public List<Membership> possibleMemberships() {
    List<Membership> all = protocol.members().since(simulation.now() + 1);
    all.addAll(planned.get());
    return all;
  }

  /// Whether the group can tolerate corruption of this node's disk, which must still be intact.
  /// Returns false until all voters have completed bootstrap, because only then can they tell a
  /// replaced data directory from the original.
  public boolean mayCorrupt(int slot) {
    if (corrupted[slot]
        || protocol.bootstrap().replica(slot) == null
        || !protocol.bootstrap().isComplete()) {
      return false;
    }
    Predicate<Member> stays =
        member -> !isOn(slot, member) && !isLost(member) && !lacksState(member);
    LogTermModel committed = protocol.committed();
    Predicate<Member> holds = stays.and(member -> holds(member, committed, committed.last()));
    return possibleMemberships().stream()
        .flatMap(membership -> ReferenceQuorum.voterSets(membership).stream())
        .filter(voters -> voters.stream().anyMatch(member -> isOn(slot, member)))
        .allMatch(voters ->
            ReferenceQuorum.hasMajority(voters, stays) && intersectsEveryQuorum(voters, holds));
  }

  /// Whether every quorum includes another disk with all entries that this node may have
  /// acknowledged. Earlier memberships count too, because a lagging node may still use them.
  public boolean othersHoldAllOf(int slot) {
    LogTermModel own = protocol.node(slot).durable().log();
    List<ReferenceMembershipHistory.Committed> history = protocol.members().history();
    for (int at = 0; at + 1 < history.size(); at++) {
      long promised = Math.min(own.last(), history.get(at + 1).index());
      Predicate<Member> guards =
          member -> !protocol.bootstrap().replicaExists(member) || holds(member, own, promised);
      if (!isCoveredByOthers(history.get(at).membership(), slot, guards)) {
        return false;
      }
    }
    Predicate<Member> guards = member -> !isLost(member) && holds(member, own, own.last());
    return possibleMemberships().stream()
        .allMatch(membership -> isCoveredByOthers(membership, slot, guards));
  }

  private boolean isCoveredByOthers(Membership membership, int slot, Predicate<Member> guards) {
    return ReferenceQuorum.voterSets(membership).stream()
        .filter(voters -> voters.stream().anyMatch(member -> isOn(slot, member)))
        .allMatch(
            voters -> intersectsEveryQuorum(voters, guards.and(member -> !isOn(slot, member))));
  }

  private boolean isOn(int slot, Member member) {
    return Names.slot(member.id()) == slot && protocol.bootstrap().replicaExists(member);
  }

  private static boolean intersectsEveryQuorum(List<Member> voters, Predicate<Member> condition) {
    return ReferenceQuorum.count(voters, condition) >= voters.size() - voters.size() / 2;
  }

  private boolean holds(Member member, LogTermModel log, long index) {
    LogTermModel held = protocol.node(Names.slot(member.id())).durable().log();
    return index == 0 || held.contains(index, log.termAt(index));
  }

  /// Whether the entry is durable on a majority of the voters. A voter whose disk was corrupted or
  /// erased counts as having the entry, provided that at least one intact disk has it.
  boolean isOnQuorum(List<Member> voters, LogTermModel log, long index) {
    int holders =
        ReferenceQuorum.count(voters, member -> !isLost(member) && holds(member, log, index));
    return holders > 0 && holders + ReferenceQuorum.count(voters, this::isLost) > voters.size() / 2;
  }
}
