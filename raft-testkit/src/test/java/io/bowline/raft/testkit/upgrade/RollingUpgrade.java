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
 * docs/operations/upgrade.md from top to bottom, under load, with all that may go wrong on the way.
 * It is loaded by the build of level 2, so that its network carries all that a node may say.
 */
final class RollingUpgrade {
  private static final MemberChange FEATURE = new MemberChange.RaiseFeatureLevel(2);
  private static final MemberChange APPLICATION = new MemberChange.RaiseApplicationLevel(2);

  /** The door from another class loader: takes the build of level 1, and a seed. */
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
        "all have applied all",
        () -> site.members.stream().allMatch(m -> m.lastCommand() == site.applied.last()));
    site.members.forEach(member -> assertThat(member.program().applicationLevel()).isEqualTo(2));
    site.applied.requireExactly(site.load.acknowledged());
    site.applied.requireChangedAt(feature, application);
    site.novelties.requireAllBehind(feature);
  }

  /** Three voters and a learner. One may be new from the start: the lowest level is the group's. */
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
    site.run(10); // its peers see that its last life has ended
  }

  /** The index of the raise. */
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

    site.run(site.random.nextLong(4_000)); // with a snapshot behind the raise, or without
    Machine regretful = site.membersInAnyOrder().get(0);
    restart(regretful, from);
    isRefused(regretful, level, index, to);
    return index;
  }

  /** On files that the new release has written, snapshots among them. */
  private void rollsBackBeforeTheRaise(MemberChange raise, Release from, Release to) {
    site.run(3_000);
    Machine one = site.membersInAnyOrder().get(0);
    site.roll(one, from);
    site.tooOld(raise, List.of(one));
    site.roll(one, to);
  }

  /** The raise stands in the leader's log alone; that one comes back old. */
  private void outlivesARaiseThatIsOverwritten(MemberChange raise, Release from, Release to) {
    Machine leader = connectedLeader();
    int before = levels(leader);
    site.holdAllOf(leader, true);
    site.ask(leader, raise);
    site.run(500);
    assertThat(levels(leader)).as("the raise is appended").isEqualTo(before + 1);
    leader.kill();
    long applied = site.applied.last();
    site.await("the others go on", () -> site.applied.last() > applied + 10);
    site.holdAllOf(leader, false); // too late
    restart(leader, from);
    site.settle();
    assertThat(levels(leader)).as("the raise is overwritten").isEqualTo(before);
    site.roll(leader, to);
  }

  private static int levels(Machine at) {
    GroupSettings inForce = at.program().membership().settings();
    return inForce.featureLevel() + inForce.applicationLevel();
  }

  /** One that has had the time to hear the hello of every member's newest life. */
  private Machine connectedLeader() {
    site.run(2_000);
    site.settle();
    return site.leader();
  }

  /** It has told that it can, and is rolled back before the raise arrives there. */
  private long raiseWhileItIsAway(MemberChange raise, Machine leader, Machine hasty, Release from) {
    site.hold(leader, hasty, true);
    long index = Site.indexOf(site.answer(site.ask(leader, raise)));
    hasty.kill();
    site.hold(leader, hasty, false);
    site.run(site.random.nextLong(8_000)); // it may need entries, or a snapshot
    restart(hasty, from);
    return index;
  }

  /** The same, but it is back and connected before the raise is committed. */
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

  /** It does not start or halts, applies nothing behind the raise, and goes on once it is new. */
  private void isRefused(Machine machine, String level, long raise, Release cure) {
    site.await(machine.id() + " ends", () -> !machine.isUp());
    assertThat(machine.endedBecause())
        .contains(level + " level 2", "has level 1", "docs/operations/upgrade.md");
    assertThat(machine.lastCommand()).isLessThan(raise);
    site.roll(machine, cure);
  }
}
