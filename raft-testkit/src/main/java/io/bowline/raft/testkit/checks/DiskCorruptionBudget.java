package io.bowline.raft.testkit.checks;

import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.testkit.checks.model.LogTermModel;
import io.bowline.raft.testkit.checks.model.MemberIncarnations;
import io.bowline.raft.testkit.checks.model.ReferenceQuorum;
import io.bowline.raft.testkit.simulation.Names;
import io.bowline.raft.testkit.simulation.Simulation;
import java.util.List;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Tracks corrupted disks and limits corruption to what Raft can tolerate. A disk may be corrupted
 * only if a quorum remains without it and every quorum still includes a copy of the committed
 * entries. This must hold for the current membership and every membership that may follow.
 */
public final class DiskCorruptionBudget {
  private final Simulation simulation;
  private final ProtocolChecks protocol;
  private final boolean[] bad;

  /** Per node, whether all of its snapshots have been corrupted at some point. */
  private final boolean[] stateless;

  /** Memberships that pending operator requests may still produce. */
  private Supplier<List<Membership>> planned = List::of;

  DiskCorruptionBudget(Simulation simulation, ProtocolChecks protocol, int nodes) {
    this.simulation = simulation;
    this.protocol = protocol;
    this.bad = new boolean[nodes];
    this.stateless = new boolean[nodes];
  }

  /** Sets the source of memberships that are requested but not yet in any log. */
  public void plannedBy(Supplier<List<Membership>> operators) {
    planned = operators;
  }

  void spoilt(int slot) {
    bad[slot] = true;
  }

  /** Records that the machine has a new, intact disk that no quorum has relied on. */
  public void renewed(int slot) {
    bad[slot] = false;
  }

  /**
   * Records that the node has no intact snapshot. It cannot be elected until a leader sends it one
   * (durability P6).
   */
  public void lostState(int slot) {
    stateless[slot] = true;
    protocol.node(slot).hints().applied(0);
  }

  private boolean lacksState(Member member) {
    int slot = Names.slot(member.id());
    return stateless[slot] && protocol.node(slot).hints().applied() == 0;
  }

  boolean isSpoilt(int slot) {
    return bad[slot];
  }

  /** Whether the member's data has been corrupted or erased. */
  public boolean isLost(Member member) {
    return bad[Names.slot(member.id())] || !protocol.foundings().isThere(member);
  }

  /** Returns the committed membership and all that may follow without a new operator request. */
  public List<Membership> possible() {
    List<Membership> all = protocol.members().since(simulation.now() + 1);
    all.addAll(planned.get());
    return all;
  }

  /**
   * Whether the group can tolerate corruption of this still intact disk. All voters must have
   * completed bootstrap, so that they can recognize a replaced replica.
   */
  public boolean maySpoil(int slot) {
    if (bad[slot]
        || protocol.foundings().directory(slot) == null
        || !protocol.foundings().isComplete()) {
      return false;
    }
    Predicate<Member> stays =
        member -> !isOn(slot, member) && !isLost(member) && !lacksState(member);
    LogTermModel committed = protocol.committed();
    Predicate<Member> holds = stays.and(member -> holds(member, committed, committed.last()));
    return possible().stream()
        .flatMap(membership -> ReferenceQuorum.sides(membership).stream())
        .filter(voters -> voters.stream().anyMatch(member -> isOn(slot, member)))
        .allMatch(voters -> ReferenceQuorum.agree(voters, stays) && meetsEachQuorum(voters, holds));
  }

  /**
   * Whether every quorum includes another disk with all entries that this node may have
   * acknowledged. Earlier memberships count too, because a lagging node may still use them.
   */
  public boolean othersHoldAllOf(int slot) {
    LogTermModel own = protocol.node(slot).durable().log();
    List<MemberIncarnations.Committed> history = protocol.members().history();
    for (int at = 0; at + 1 < history.size(); at++) {
      long promised = Math.min(own.last(), history.get(at + 1).index());
      Predicate<Member> guards =
          member -> !protocol.foundings().isThere(member) || holds(member, own, promised);
      if (!isGuarded(history.get(at).membership(), slot, guards)) {
        return false;
      }
    }
    Predicate<Member> guards = member -> !isLost(member) && holds(member, own, own.last());
    return possible().stream().allMatch(membership -> isGuarded(membership, slot, guards));
  }

  private boolean isGuarded(Membership membership, int slot, Predicate<Member> guards) {
    return ReferenceQuorum.sides(membership).stream()
        .filter(voters -> voters.stream().anyMatch(member -> isOn(slot, member)))
        .allMatch(voters -> meetsEachQuorum(voters, guards.and(member -> !isOn(slot, member))));
  }

  private boolean isOn(int slot, Member member) {
    return Names.slot(member.id()) == slot && protocol.foundings().isThere(member);
  }

  private static boolean meetsEachQuorum(List<Member> voters, Predicate<Member> isSo) {
    return ReferenceQuorum.count(voters, isSo) >= voters.size() - voters.size() / 2;
  }

  private boolean holds(Member member, LogTermModel log, long index) {
    LogTermModel held = protocol.node(Names.slot(member.id())).durable().log();
    return index == 0 || held.holds(index, log.termAt(index));
  }

  /**
   * Whether the entry is durable on a majority of the voters. Lost replicas are assumed to have had
   * it, provided that one intact disk does.
   */
  boolean isOnQuorum(List<Member> voters, LogTermModel log, long index) {
    int holders =
        ReferenceQuorum.count(voters, member -> !isLost(member) && holds(member, log, index));
    return holders > 0 && holders + ReferenceQuorum.count(voters, this::isLost) > voters.size() / 2;
  }
}
