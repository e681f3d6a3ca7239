package io.bowline.raft.testkit.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.GroupSettings;
import io.bowline.raft.model.MemberChange;
import io.bowline.raft.model.MembershipOutcome;
import io.bowline.raft.testkit.simulation.Names;
import io.bowline.raft.testkit.upgrade.Machine.Release;
import java.util.List;
import java.util.Objects;
import java.util.function.ObjLongConsumer;

/**
 * Simulates the procedure in docs/operations/upgrade.md under load, with crashes, rollbacks and
 * operator mistakes. The level 2 build loads this class, so that the simulated network can carry
 * the messages of both builds.
 */
final class RollingUpgrade {
  private static final MemberChange FEATURE = new MemberChange.RaiseFeatureLevel(2);
  private static final MemberChange APPLICATION = new MemberChange.RaiseApplicationLevel(2);

  /** Entry point for callers in another class loader. Takes the level 1 build and a seed. */
  static final class Play implements ObjLongConsumer<ClassLoader> {
    @Override
    public void accept(ClassLoader levelOne, long seed) {
      new RollingUpgrade(levelOne, seed).play();
    }
  }

  private final Release old;
  private final Release newLibrary;
  private final Release newApplication;
  private final Site site;

  private RollingUpgrade(ClassLoader levelOne, long seed) {
    ClassLoader levelTwo = Objects.requireNonNull(RollingUpgrade.class.getClassLoader());
    this.old = new Release(levelOne, 1);
    this.newLibrary = new Release(levelTwo, 1);
    this.newApplication = new Release(levelTwo, 2);
    this.site = new Site(seed, old);
  }

  private void play() {
    found();
    long feature = upgrade(FEATURE, "feature", old, newLibrary);
    Machine late = site.machines.get(Machine.VOTERS + 1);
    late.start();
    site.tooOld(addLearner(late), List.of(late));
    long application = upgrade(APPLICATION, "application", newLibrary, newApplication);
    restart(late, newLibrary);
    site.tooOld(addLearner(late), List.of(late));
    restart(late, newApplication);
    add(late);

    site.load.end();
    site.await("all calls are answered", site.load::isAllAnswered);
    site.await(
        "every member has applied every command",
        () -> site.members.stream().allMatch(m -> m.lastCommand() == site.applied.last()));
    site.members.forEach(member -> assertThat(member.program().applicationLevel()).isEqualTo(2));
    site.applied.requireExactly(site.load.acknowledged());
    site.applied.requireChangedAt(feature, application);
    site.novelties.requireAllBehind(feature);
  }

  /**
   * Starts three voters and a learner. One voter may begin on the new release, because a group
   * bootstraps at the lowest level among its members.
   */
  private void found() {
    site.members.addAll(site.machines.subList(0, Machine.VOTERS));
    if (site.random.nextBoolean()) {
      site.membersInAnyOrder().get(0).install(newApplication);
    }
    site.members.forEach(Machine::start);
    site.load.write();
    site.settle();
    Machine learner = site.machines.get(Machine.VOTERS);
    learner.start();
    add(learner);
    site.members.stream().filter(m -> !m.runs(old)).forEach(m -> site.roll(m, old));
  }

  private void add(Machine learner) {
    site.done(addLearner(learner));
    site.members.add(learner);
    site.settle();
  }

  private static MemberChange addLearner(Machine machine) {
    return new MemberChange.AddLearner(machine.id(), Names.address(machine.slot()));
  }

  private void restart(Machine machine, Release release) {
    machine.kill();
    machine.install(release);
    machine.start();
    site.run(10); // Let the peers notice that the previous process has exited.
  }

  /**
   * Upgrades all members and raises the level, testing rollbacks before and after. Returns the
   * index of the entry that raised the level.
   */
  private long upgrade(MemberChange raise, String level, Release from, Release to) {
    List<Machine> order = site.membersInAnyOrder();
    for (int i = 0; i < order.size(); i++) {
      site.tooOld(raise, order.subList(i, order.size()));
      site.roll(order.get(i), to);
    }
    rollsBackBeforeTheRaise(raise, from, to);
    outlivesARaiseThatIsOverwritten(raise, from, to);
    site.members.forEach(member -> assertThat(member.program().applicationLevel()).isEqualTo(1));

    Machine leader = connectedLeader();
    site.novelties.allow();
    Machine hasty = site.anyMemberBut(leader);
    long index =
        site.random.nextBoolean()
            ? raiseWhileItIsAway(raise, leader, hasty, from)
            : raiseWhileItComesBack(raise, leader, hasty, from);
    isRefused(hasty, level, index, to);

    // Sometimes long enough for a snapshot at the new level.
    site.run(site.random.nextLong(4_000));
    Machine regretful = site.membersInAnyOrder().get(0);
    restart(regretful, from);
    isRefused(regretful, level, index, to);
    return index;
  }

  /**
   * Checks that the old release runs on the new release's logs and snapshots while the level is
   * unchanged.
   */
  private void rollsBackBeforeTheRaise(MemberChange raise, Release from, Release to) {
    site.run(3_000);
    Machine one = site.membersInAnyOrder().get(0);
    site.roll(one, from);
    site.tooOld(raise, List.of(one));
    site.roll(one, to);
  }

  /**
   * Checks that a leader can be rolled back while an uncommitted level increase exists only in its
   * own log.
   */
  private void outlivesARaiseThatIsOverwritten(MemberChange raise, Release from, Release to) {
    Machine leader = connectedLeader();
    int before = levels(leader);
    site.holdAllOf(leader, true);
    site.ask(leader, raise);
    site.run(500);
    assertThat(levels(leader)).as("the level increase is appended").isEqualTo(before + 1);
    leader.kill();
    long applied = site.applied.last();
    site.await("the remaining members make progress", () -> site.applied.last() > applied + 10);
    site.holdAllOf(leader, false); // Another leader has taken over by now.
    restart(leader, from);
    site.settle();
    assertThat(levels(leader)).as("the level increase is overwritten").isEqualTo(before);
    site.roll(leader, to);
  }

  private static int levels(Machine at) {
    GroupSettings inForce = at.program().membership().settings();
    return inForce.featureLevel() + inForce.applicationLevel();
  }

  /**
   * Returns the leader after giving it time to complete a handshake with every restarted member.
   */
  private Machine connectedLeader() {
    site.run(2_000);
    site.settle();
    return site.leader();
  }

  /**
   * Rolls a member back after it has advertised the new level, but before it receives the committed
   * level increase. Returns the index of the increase.
   */
  private long raiseWhileItIsAway(MemberChange raise, Machine leader, Machine hasty, Release from) {
    site.hold(leader, hasty, true);
    long index = Site.indexOf(site.answer(site.ask(leader, raise)));
    hasty.kill();
    site.hold(leader, hasty, false);
    site.run(site.random.nextLong(8_000)); // Varies whether catch-up needs entries or a snapshot.
    restart(hasty, from);
    return index;
  }

  /**
   * Rolls a member back so that it reconnects while the level increase is still uncommitted.
   * Returns the index of the increase.
   */
  private long raiseWhileItComesBack(
      MemberChange raise, Machine leader, Machine hasty, Release from) {
    List<Machine> others = site.members.stream().filter(m -> m != hasty).toList();
    site.holdAllOf(leader, true);
    List<MembershipOutcome> asked = site.ask(leader, raise);
    site.run(20);
    restart(hasty, from);
    site.hold(leader, hasty, false);
    site.run(site.random.nextLong(500));
    others.forEach(other -> site.hold(leader, other, false));
    return Site.indexOf(site.answer(asked));
  }

  /**
   * Asserts that an outdated node fails to start or halts, applies nothing after the level
   * increase, and recovers once it is upgraded.
   */
  private void isRefused(Machine machine, String level, long raise, Release cure) {
    site.await(machine.id() + " stops", () -> !machine.isUp());
    assertThat(machine.endedBecause())
        .contains(level + " level 2", "has level 1", "docs/operations/upgrade.md");
    assertThat(machine.lastCommand()).isLessThan(raise);
    site.roll(machine, cure);
  }
}
