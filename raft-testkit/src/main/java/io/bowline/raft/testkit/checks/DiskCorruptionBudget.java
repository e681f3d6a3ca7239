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
 * Which disks were spoilt, and whether another one may be (docs/development.md): while a quorum
 * stands without it, and what it held is still where each quorum meets it. That must be so under
 * each membership that is in force, or may come into force.
 */
public final class DiskCorruptionBudget {
  private final Simulation simulation;
  private final ProtocolChecks protocol;
  private final boolean[] bad;

  /** Whose snapshots were all damaged at some time. */
  private final boolean[] stateless;

  /** What operators have asked for and may still get. */
  private Supplier<List<Membership>> planned = List::of;

  DiskCorruptionBudget(Simulation simulation, ProtocolChecks protocol, int nodes) {
    this.simulation = simulation;
    this.protocol = protocol;
    this.bad = new boolean[nodes];
    this.stateless = new boolean[nodes];
  }

  /** Says from now on which memberships may come, beside those that are written. */
  public void plannedBy(Supplier<List<Membership>> operators) {
    planned = operators;
  }

  void spoilt(int slot) {
    bad[slot] = true;
  }

  /** The machine has a new disk, on which nobody has ever counted. */
  public void renewed(int slot) {
    bad[slot] = false;
  }

  /**
   * No snapshot of that node is whole: until a leader has brought one, it cannot be elected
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

  /** Whether nobody may count on that member any more. */
  public boolean isLost(Member member) {
    return bad[Names.slot(member.id())] || !protocol.foundings().isThere(member);
  }

  /** The committed membership, and all that may follow it without anybody asking. */
  public List<Membership> possible() {
    List<Membership> all = protocol.members().since(simulation.now() + 1);
    all.addAll(planned.get());
    return all;
  }

  /**
   * Whether a quorum stands without this disk too, and it is whole; and everybody is complete, so
   * that a stranger is known.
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
   * Whether each quorum meets another disk that has all that this one ever promised: also a quorum
   * of an earlier membership, by which those go that have not heard of a later one.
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
   * Whether that entry is on the disks of a majority of these voters. Those that are lost may have
   * held it, but one whole disk does.
   */
  boolean isOnQuorum(List<Member> voters, LogTermModel log, long index) {
    int holders =
        ReferenceQuorum.count(voters, member -> !isLost(member) && holds(member, log, index));
    return holders > 0 && holders + ReferenceQuorum.count(voters, this::isLost) > voters.size() / 2;
  }
}
