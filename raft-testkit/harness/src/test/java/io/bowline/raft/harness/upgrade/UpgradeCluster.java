package io.bowline.raft.harness.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.harness.upgrade.UpgradableMachine.Release;
import io.bowline.raft.model.MemberChange;
import io.bowline.raft.model.MembershipOutcome;
import io.bowline.raft.model.MembershipOutcome.Reason;
import io.bowline.raft.testkit.engine.Prng;
import io.bowline.raft.testkit.engine.Simulation;
import io.bowline.raft.testkit.network.NetworkSettings;
import io.bowline.raft.testkit.network.SimulatedNetwork;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.function.BooleanSupplier;

/// The simulated cluster of the upgrade test: five machines, one client, and the operator's actions
/// on them.
final class UpgradeCluster {
  private static final int MACHINES = 5;
  private static final long TIMEOUT_NANOS = 30_000_000_000L;
  private static final Set<Reason> TRANSIENT_REASONS =
      Set.of(Reason.NOT_LEADER, Reason.NOT_READY, Reason.RUNNING, Reason.NO_QUORUM);

  final Simulation simulation;
  final Prng random;
  final AppliedHistory applied;
  final NewFormatChecker formatChecker;
  final WriteWorkload load;
  final List<UpgradableMachine> machines = new ArrayList<>();

  /// The machines that are currently voters or learners.
  final List<UpgradableMachine> members = new ArrayList<>();

  private final SimulatedNetwork network;

  UpgradeCluster(long seed, Release first) {
    simulation = new Simulation(seed);
    random = simulation.random("operator");
    NetworkSettings paths =
        new NetworkSettings(
            random.nextBoolean(), 250_000, random.nextLong(250_000, 5_000_000), 16 << 20);
    network = new SimulatedNetwork(simulation, paths, MACHINES + 1);
    applied = new AppliedHistory(simulation);
    formatChecker = new NewFormatChecker(simulation);
    network.observe(formatChecker);
    for (int slot = 0; slot < MACHINES; slot++) {
      machines.add(new UpgradableMachine(simulation, network, applied, slot, first));
    }
    load = new WriteWorkload(simulation, network, MACHINES);
  }

  // ---- Advancing time

  void run(long millis) {
    simulation.run(Duration.ofMillis(millis));
    machines.forEach(formatChecker::checkSnapshots);
  }

  void await(String what, BooleanSupplier condition) {
    long deadline = simulation.now() + TIMEOUT_NANOS;
    while (!condition.getAsBoolean()) {
      if (simulation.now() > deadline) {
        List<String> stopReasons =
            machines.stream().map(m -> m.id() + ": " + m.stopReason()).toList();
        throw simulation.failure(
            "GOES_ON", "timed out waiting until " + what + "; stop reasons: " + stopReasons);
      }
      run(20);
    }
  }

  /// Waits until every member has applied a command that no member had applied before this call.
  void awaitProgress() {
    long before = applied.lastIndex();
    await(
        "all members apply a new command",
        () -> members.stream().allMatch(m -> m.lastCommandIndex() > before));
    members.forEach(member -> assertThat(member.stopReason()).isNull());
  }

  // ---- Machine control

  UpgradableMachine leader() {
    await("there is exactly one leader", () -> leaders().size() == 1);
    return leaders().getFirst();
  }

  private List<UpgradableMachine> leaders() {
    return members.stream().filter(m -> m.isUp() && m.program().isLeader()).toList();
  }

  List<UpgradableMachine> shuffledMembers() {
    List<UpgradableMachine> order = new ArrayList<>(members);
    Collections.shuffle(order, new Random(random.nextLong()));
    return order;
  }

  UpgradableMachine anyMemberBut(UpgradableMachine spared) {
    return shuffledMembers().stream().filter(m -> m != spared).findFirst().orElseThrow();
  }

  /// Restarts the machine with the given release. Sometimes also crashes another member during the
  /// downtime.
  void restartWithRelease(UpgradableMachine machine, Release release) {
    machine.kill();
    machine.install(release);
    run(random.nextLong(1_500));
    if (random.chance(0.3)) {
      UpgradableMachine unlucky = anyMemberBut(machine);
      unlucky.kill();
      run(random.nextLong(500));
      unlucky.start();
    }
    machine.start();
    awaitProgress();
  }

  /// Stalls or resumes messages from one machine to another without closing their connections.
  void setStalled(UpgradableMachine from, UpgradableMachine to, boolean held) {
    network.delay(from.slot(), to.slot(), held);
  }

  void setAllOutboundStalled(UpgradableMachine from, boolean held) {
    members.forEach(to -> setStalled(from, to, held));
  }

  // ---- Membership changes

  /// Submits a change and returns an empty list, to which the outcome is added later.
  List<MembershipOutcome> submitChange(UpgradableMachine at, MemberChange change) {
    List<MembershipOutcome> answer = new ArrayList<>();
    at.program().change(change, answer::add);
    return answer;
  }

  MembershipOutcome awaitOutcome(List<MembershipOutcome> pending) {
    await("the membership change completes", () -> !pending.isEmpty());
    return pending.getFirst();
  }

  /// Submits a change to the current leader, retrying after transient refusals.
  private MembershipOutcome changeWithRetries(MemberChange change) {
    MembershipOutcome outcome = awaitOutcome(submitChange(leader(), change));
    for (int tries = 0; tries < 100 && isTransientRefusal(outcome); tries++) {
      run(100);
      outcome = awaitOutcome(submitChange(leader(), change));
    }
    return outcome;
  }

  private static boolean isTransientRefusal(MembershipOutcome outcome) {
    return outcome instanceof MembershipOutcome.Refused refused
        && TRANSIENT_REASONS.contains(refused.reason());
  }

  long commitChange(MemberChange change) {
    return indexOf(changeWithRetries(change));
  }

  static long indexOf(MembershipOutcome outcome) {
    assertThat(outcome).isInstanceOf(MembershipOutcome.Done.class);
    return ((MembershipOutcome.Done) outcome).index();
  }

  /// Asserts that the change is refused as `TOO_OLD`, with a message that names one of the outdated
  /// machines.
  void assertRefusedAsTooOld(MemberChange change, List<UpgradableMachine> old) {
    assertThat(changeWithRetries(change))
        .isInstanceOfSatisfying(
            MembershipOutcome.Refused.class,
            refused -> {
              assertThat(refused.reason()).as(refused.message()).isEqualTo(Reason.TOO_OLD);
              assertThat(refused.message())
                  .containsAnyOf(old.stream().map(m -> m.id().value()).toArray(String[]::new));
            });
  }
}
