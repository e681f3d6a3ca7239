package io.bowline.raft.harness.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.harness.upgrade.UpgradableMachine.Release;
import io.bowline.raft.model.GroupSettings;
import io.bowline.raft.model.MemberChange;
import io.bowline.raft.model.MembershipOutcome;
import io.bowline.raft.testkit.engine.Names;
import java.util.List;
import java.util.Objects;
import java.util.function.ObjLongConsumer;

/// Simulates the rolling upgrade in docs/operations/upgrade.md under load, with crashes, rollbacks
/// and operator mistakes. This class is loaded with the newer of the two library versions, so that
/// the simulated network can carry the messages of both.
final class RollingUpgrade {
  private static final MemberChange FEATURE = new MemberChange.RaiseFeatureLevel(NextRelease.LEVEL);
  private static final MemberChange APPLICATION = new MemberChange.RaiseApplicationLevel(2);

  /// Runs the upgrade scenario for a caller in another class loader. Takes the class loader of the
  /// older library version and a seed.
  static final class EntryPoint implements ObjLongConsumer<ClassLoader> {
    @Override
    public void accept(ClassLoader currentBuild, long seed) {
      new RollingUpgrade(currentBuild, seed).run();
    }
  }

  private final Release old;
  private final Release newLibrary;
  private final Release newApplication;
  private final UpgradeCluster cluster;

  private RollingUpgrade(ClassLoader currentBuild, long seed) {
    ClassLoader nextBuild = Objects.requireNonNull(RollingUpgrade.class.getClassLoader());
    this.old = new Release(currentBuild, 1);
    this.newLibrary = new Release(nextBuild, 1);
    this.newApplication = new Release(nextBuild, 2);
    this.cluster = new UpgradeCluster(seed, old);
  }

  private void run() {
    bootstrap();
    long feature = upgrade(FEATURE, "feature", old, newLibrary);
    UpgradableMachine late = cluster.machines.get(UpgradableMachine.VOTERS + 1);
    late.start();
    cluster.assertRefusedAsTooOld(addLearner(late), List.of(late));
    long application = upgrade(APPLICATION, "application", newLibrary, newApplication);
    restart(late, newLibrary);
    cluster.assertRefusedAsTooOld(addLearner(late), List.of(late));
    restart(late, newApplication);
    add(late);

    cluster.load.stop();
    cluster.await("all calls are answered", cluster.load::isAllAnswered);
    cluster.await(
        "every member has applied every command",
        () ->
            cluster.members.stream()
                .allMatch(m -> m.lastCommandIndex() == cluster.applied.lastIndex()));
    cluster.members.forEach(member -> assertThat(member.program().applicationLevel()).isEqualTo(2));
    cluster.applied.requireExactly(cluster.load.acknowledged());
    cluster.applied.requireChangedAt(feature, application);
    cluster.formatChecker.assertAllUsedAfter(feature);
  }

  /// Starts three voters and a learner. One voter may already run the newer release, because a new
  /// group enables only the features that all its members support.
  private void bootstrap() {
    cluster.members.addAll(cluster.machines.subList(0, UpgradableMachine.VOTERS));
    if (cluster.random.nextBoolean()) {
      cluster.shuffledMembers().getFirst().install(newApplication);
    }
    cluster.members.forEach(UpgradableMachine::start);
    cluster.load.write();
    cluster.awaitProgress();
    UpgradableMachine learner = cluster.machines.get(UpgradableMachine.VOTERS);
    learner.start();
    add(learner);
    cluster.members.stream()
        .filter(m -> !m.runs(old))
        .forEach(m -> cluster.restartWithRelease(m, old));
  }

  private void add(UpgradableMachine learner) {
    cluster.commitChange(addLearner(learner));
    cluster.members.add(learner);
    cluster.awaitProgress();
  }

  private static MemberChange addLearner(UpgradableMachine machine) {
    return new MemberChange.AddLearner(machine.id(), Names.address(machine.slot()));
  }

  private void restart(UpgradableMachine machine, Release release) {
    machine.kill();
    machine.install(release);
    machine.start();
    cluster.run(10); // Let the peers notice that the previous process has exited.
  }

  /// Installs the new release on all members, then enables its features by raising the group's
  /// level (version number). Tests rollbacks before and after that step. Returns the index of the
  /// log entry that raised the level.
  private long upgrade(MemberChange raise, String level, Release from, Release to) {
    List<UpgradableMachine> order = cluster.shuffledMembers();
    for (int i = 0; i < order.size(); i++) {
      cluster.assertRefusedAsTooOld(raise, order.subList(i, order.size()));
      cluster.restartWithRelease(order.get(i), to);
    }
    checkRollbackBeforeLevelIncrease(raise, from, to);
    checkRollbackWithUncommittedIncrease(raise, from, to);
    cluster.members.forEach(member -> assertThat(member.program().applicationLevel()).isEqualTo(1));

    UpgradableMachine leader = connectedLeader();
    cluster.formatChecker.allow();
    UpgradableMachine earlyRollback = cluster.anyMemberBut(leader);
    long index =
        cluster.random.nextBoolean()
            ? raiseLevelWhileMemberIsUnreachable(raise, leader, earlyRollback, from)
            : raiseLevelWhileMemberRollsBack(raise, leader, earlyRollback, from);
    assertStopsUntilUpgraded(earlyRollback, level, index, to);

    // Run for a random time, so that some seeds take a snapshot after the upgrade.
    cluster.run(cluster.random.nextLong(4_000));
    UpgradableMachine lateRollback = cluster.shuffledMembers().getFirst();
    restart(lateRollback, from);
    assertStopsUntilUpgraded(lateRollback, level, index, to);
    return index;
  }

  /// Checks that the old release can run on logs and snapshots that the new release wrote, as long
  /// as the group has not enabled the new features.
  private void checkRollbackBeforeLevelIncrease(MemberChange raise, Release from, Release to) {
    cluster.run(3_000);
    UpgradableMachine one = cluster.shuffledMembers().getFirst();
    cluster.restartWithRelease(one, from);
    cluster.assertRefusedAsTooOld(raise, List.of(one));
    cluster.restartWithRelease(one, to);
  }

  /// Checks that a leader can return to the old release while the entry that enables the new
  /// features is uncommitted and exists only in its own log.
  private void checkRollbackWithUncommittedIncrease(MemberChange raise, Release from, Release to) {
    UpgradableMachine leader = connectedLeader();
    int before = sumOfLevels(leader);
    cluster.setAllOutboundStalled(leader, true);
    cluster.submitChange(leader, raise);
    cluster.run(500);
    assertThat(sumOfLevels(leader)).as("the level increase is appended").isEqualTo(before + 1);
    leader.kill();
    long applied = cluster.applied.lastIndex();
    cluster.await(
        "the remaining members make progress", () -> cluster.applied.lastIndex() > applied + 10);
    // The old leader's messages can flow again, because another leader has taken over by now.
    cluster.setAllOutboundStalled(leader, false);
    restart(leader, from);
    cluster.awaitProgress();
    assertThat(sumOfLevels(leader)).as("the level increase is overwritten").isEqualTo(before);
    cluster.restartWithRelease(leader, to);
  }

  private static int sumOfLevels(UpgradableMachine at) {
    GroupSettings settings = at.program().membership().settings();
    return settings.featureLevel() + settings.applicationLevel();
  }

  /// Returns the leader after giving it time to complete a handshake with every restarted member.
  private UpgradableMachine connectedLeader() {
    cluster.run(2_000);
    cluster.awaitProgress();
    return cluster.leader();
  }

  /// Returns a member to the old release after it has announced support for the new features, but
  /// before it receives the committed entry that enables them. Returns that entry's index.
  private long raiseLevelWhileMemberIsUnreachable(
      MemberChange raise, UpgradableMachine leader, UpgradableMachine earlyRollback, Release from) {
    cluster.setStalled(leader, earlyRollback, true);
    long index = UpgradeCluster.indexOf(cluster.awaitOutcome(cluster.submitChange(leader, raise)));
    earlyRollback.kill();
    cluster.setStalled(leader, earlyRollback, false);
    cluster.run(
        // The random delay decides whether the member catches up from entries or from a snapshot.
        cluster.random.nextLong(8_000));
    restart(earlyRollback, from);
    return index;
  }

  /// Returns a member to the old release so that it reconnects while the entry that enables the new
  /// features is still uncommitted. Returns that entry's index.
  private long raiseLevelWhileMemberRollsBack(
      MemberChange raise, UpgradableMachine leader, UpgradableMachine earlyRollback, Release from) {
    List<UpgradableMachine> others =
        cluster.members.stream().filter(m -> m != earlyRollback).toList();
    cluster.setAllOutboundStalled(leader, true);
    List<MembershipOutcome> pending = cluster.submitChange(leader, raise);
    cluster.run(20);
    restart(earlyRollback, from);
    cluster.setStalled(leader, earlyRollback, false);
    cluster.run(cluster.random.nextLong(500));
    others.forEach(other -> cluster.setStalled(leader, other, false));
    return UpgradeCluster.indexOf(cluster.awaitOutcome(pending));
  }

  /// Asserts that a node on the old release fails to start or halts once the group has enabled the
  /// new features, applies no later entry, and recovers when it is upgraded.
  private void assertStopsUntilUpgraded(
      UpgradableMachine machine, String level, long raise, Release supportedRelease) {
    cluster.await(machine.id() + " stops", () -> !machine.isUp());
    int required = level.equals("feature") ? NextRelease.LEVEL : 2;
    assertThat(machine.stopReason())
        .contains(
            level + " level " + required,
            "has level " + (required - 1),
            "docs/operations/upgrade.md");
    assertThat(machine.lastCommandIndex()).isLessThan(raise);
    cluster.restartWithRelease(machine, supportedRelease);
  }
}
