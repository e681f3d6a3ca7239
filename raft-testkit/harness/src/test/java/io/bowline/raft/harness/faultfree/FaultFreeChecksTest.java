package io.bowline.raft.harness.faultfree;

import static io.bowline.raft.harness.checks.Violations.assertViolation;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.harness.ledger.SimulatedDatabase;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.protocol.Message;
import io.bowline.raft.testkit.checks.FailureKind;
import io.bowline.raft.testkit.checks.calls.FaultFreeCallListener;
import io.bowline.raft.testkit.checks.calls.FaultFreeCallListener.Kind;
import io.bowline.raft.testkit.cluster.Cluster;
import io.bowline.raft.testkit.cluster.settings.ClusterSettings;
import io.bowline.raft.testkit.engine.Prng;
import io.bowline.raft.testkit.engine.Simulation;
import io.bowline.raft.testkit.faults.FaultSchedule;
import io.bowline.raft.testkit.workload.Ledger;
import java.time.Duration;
import java.util.Objects;
import org.junit.jupiter.api.Test;

/// Tests that the checks of fault-free phases detect violations and accept correct behaviour.
class FaultFreeChecksTest {
  private static final Duration FAST_REPLY = Duration.ofMillis(1);
  private static final Duration HEARTBEAT = Duration.ofMillis(100);

  private final Simulation simulation = new Simulation(23);
  private final ClusterSettings settings = ClusterSettings.faultFree(3, 1);
  private final Cluster cluster = new Cluster(simulation, settings, new Ledger());
  private final FaultFreeChecks checks = FaultFreeChecks.install(cluster, settings);

  private void enterFaultFreePhase() {
    cluster.start();
    simulation.run(Duration.ofSeconds(5));
    cluster.faultFreePhases().begin();
    while (!cluster.faultFreePhases().isActive()) {
      simulation.run(FAST_REPLY);
      assertThat(simulation.now()).isLessThan(20_000_000_000L);
    }
  }

  private int follower() {
    return (cluster.leaderSlot() + 1) % 3;
  }

  private void cutOff(int slot) {
    for (int other = 0; other < 3; other++) {
      if (other != slot) {
        cluster.network().blockPermanently(slot, other);
        cluster.network().blockPermanently(other, slot);
      }
    }
  }

  private FaultFreeCallListener.TrackedCall startRead(int slot) {
    return Objects.requireNonNull(cluster.history().trackIfFaultFree(Kind.READ, slot));
  }

  private void completeReadAfter(Duration after) {
    FaultFreeCallListener.TrackedCall asked = startRead(cluster.leaderSlot());
    simulation.run(after);
    asked.ended(new Outcome.Committed<>(new FoundingId(0, 0), 1, "it"));
  }

  @Test
  void detectsUnjustifiedRefusal() {
    enterFaultFreePhase();
    Outcome<?> overloaded =
        new Outcome.NotCommitted<>(new Refusal.Overloaded("maxWaitingReads", 8, 8), null);
    Outcome<?> elsewhere =
        new Outcome.NotCommitted<>(new Refusal.NotLeader(), cluster.id(cluster.leaderSlot()));

    startRead(follower()).ended(elsewhere);

    assertViolation("CALM_SERVES", () -> startRead(follower()).ended(overloaded));
    assertViolation("CALM_SERVES", () -> startRead(cluster.leaderSlot()).ended(elsewhere));
    assertViolation("CALM_SERVES", () -> startRead(follower()).ended(new Outcome.Unknown<>("")));
  }

  @Test
  void allowsPerCallerQuotaRefusalOnlyAbove80PercentOfTheNodesLimit() {
    enterFaultFreePhase();
    for (int i = 0; i < 40; i++) {
      cluster.history().invoked(cluster.leaderSlot(), true, new Prng(i));
    }

    startRead(cluster.leaderSlot()).ended(overloaded("fair share of maxWaitingReads", 50));

    assertViolation(
        "CALM_SERVES",
        () -> startRead(cluster.leaderSlot()).ended(overloaded("maxWaitingReads", 50)));
    assertViolation(
        "CALM_SERVES",
        () ->
            startRead(cluster.leaderSlot()).ended(overloaded("fair share of maxWaitingReads", 60)));
  }

  private static Outcome<?> overloaded(String limit, long allowed) {
    return new Outcome.NotCommitted<>(new Refusal.Overloaded(limit, allowed, 40), null);
  }

  @Test
  void allowsOverloadRefusalWhenEnoughCallsAreReallyInFlight() {
    enterFaultFreePhase();
    Outcome<?> overloaded =
        new Outcome.NotCommitted<>(new Refusal.Overloaded("maxWaitingReads", 2, 2), null);
    for (int i = 0; i < 2; i++) {
      cluster.history().invoked(cluster.leaderSlot(), true, new Prng(i));
    }

    startRead(cluster.leaderSlot()).ended(overloaded);
  }

  @Test
  void detectsCallDelayedByHeartbeatInterval() {
    enterFaultFreePhase();
    completeReadAfter(FAST_REPLY);

    assertViolation(FailureKind.OVERRUN, "CALM_IN_TIME", () -> completeReadAfter(HEARTBEAT));
  }

  @Test
  void droppedMessageExcusesNoDelayIfTheBuffersFitTheSendWindows() {
    enterFaultFreePhase();
    cluster.faultFreePhases().onMessageDropped(follower());

    assertViolation(FailureKind.OVERRUN, "CALM_IN_TIME", () -> completeReadAfter(HEARTBEAT));
  }

  @Test
  void detectsCallThatNeverCompletes() {
    enterFaultFreePhase();
    startRead(cluster.leaderSlot());
    simulation.run(HEARTBEAT);

    assertViolation(FailureKind.OVERRUN, "CALM_IN_TIME", cluster.faultFreePhases()::end);
  }

  @Test
  void ignoresCallThatCompletesAfterPhaseEnds() {
    enterFaultFreePhase();
    FaultFreeCallListener.TrackedCall asked = startRead(cluster.leaderSlot());
    simulation.run(FAST_REPLY);
    cluster.faultFreePhases().end();

    asked.ended(new Outcome.Unknown<>("a fault was injected"));

    assertThat(cluster.history().trackIfFaultFree(Kind.READ, 0)).isNull();
  }

  @Test
  void detectsHighMedianLatency() {
    enterFaultFreePhase();
    for (int i = 0; i < 200; i++) {
      // Each read is within the limit for a single call, so only the median check can fail.
      completeReadAfter(Duration.ofMillis(10));
    }

    assertViolation(FailureKind.OVERRUN, "CALM_MEDIAN", cluster.faultFreePhases()::end);
  }

  @Test
  void detectsCampaignDespiteHealthyLeader() {
    Message startRead = new Message.PreVote(cluster.id(0), 9, new EntryId(9, 9));
    checks
        .stability()
        // This message is not a violation yet, because the fault-free phase has not begun.
        .sent(0, 1, startRead);
    enterFaultFreePhase();

    assertViolation("CALM_NO_CAMPAIGN", () -> checks.stability().sent(0, 1, startRead));
  }

  @Test
  void detectsLeaderStepDown() {
    cluster.faultFreePhases().leadershipLost(0, 1);
    enterFaultFreePhase();

    assertViolation("CALM_LEADER_STAYS", () -> cluster.faultFreePhases().leadershipLost(0, 1));
  }

  @Test
  void detectsLeaderSteppingDownWithoutCauseEvenBeforeAllNodesCatchUp() {
    cluster.start();
    simulation.run(Duration.ofSeconds(5));
    long term = simulation.marks().newestTerm;
    cluster.faultFreePhases().begin();
    // Isolate a follower, so that the nodes never all catch up with the leader.
    cutOff(follower());
    // This step-down is allowed, because faults ended only recently.
    cluster.faultFreePhases().leadershipLost(0, term);
    simulation.run(Duration.ofMillis(2_500));

    // This step-down is allowed, because a higher term exists.
    cluster.faultFreePhases().leadershipLost(0, term - 1);

    assertViolation("CALM_LEADER_STAYS", () -> cluster.faultFreePhases().leadershipLost(0, term));
  }

  @Test
  void detectsLaggingFollower() {
    enterFaultFreePhase();
    simulation.run(Duration.ofSeconds(5));
    cluster.node(follower()).crash();

    assertViolation(
        FailureKind.OVERRUN, "CALM_KEEPS_UP", () -> simulation.run(Duration.ofSeconds(5)));
  }

  /// The replica keeps up with the log, and no query reveals the damage that it must heal.
  @Test
  void phaseDoesNotStartWhileADatabaseWouldFailQueries() {
    SimulatedDatabase.install(cluster.service(), 0, 0);
    cluster.history().limit(0);
    enterFaultFreePhase();
    cluster.faultFreePhases().end();
    FaultSchedule.parse("0s for 1s CorruptDatabase part=TABLE node=" + cluster.id(follower()))
        .strikes()
        .forEach(strike -> strike.fault().strike(cluster));

    cluster.faultFreePhases().begin();
    simulation.run(Duration.ofSeconds(3));

    assertThat(Objects.requireNonNull(cluster.service().database(follower())).failsQueries())
        .isTrue();
    assertThat(cluster.faultFreePhases().isActive()).isFalse();
  }

  @Test
  void allowsNodeWithCorruptDiskToLag() {
    enterFaultFreePhase();
    int follower = follower();
    cluster.node(follower).crash();
    cluster.protocol().markCorrupted(follower);

    simulation.run(Duration.ofSeconds(5));

    assertThat(cluster.faultFreePhases().isActive()).isTrue();
  }
}
