package io.bowline.raft.testkit.cluster;

import static io.bowline.raft.testkit.checks.GhostGroup.assertSeen;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.Message;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.testkit.checks.FaultFreeCallListener;
import io.bowline.raft.testkit.checks.FaultFreeCallListener.Kind;
import io.bowline.raft.testkit.service.Ledger;
import io.bowline.raft.testkit.simulation.Prng;
import io.bowline.raft.testkit.simulation.Simulation;
import java.time.Duration;
import java.util.Objects;
import org.junit.jupiter.api.Test;

/** Tests that the checks of fault-free phases detect violations and accept correct behaviour. */
class CalmChecksTest {
  private static final Duration ANSWERED = Duration.ofMillis(1);
  private static final Duration A_HEARTBEAT = Duration.ofMillis(100);

  private final Simulation simulation = new Simulation(23);
  private final Cluster cluster = new Cluster(simulation, ClusterSettings.calm(3, 1), new Ledger());

  private void beCalm() {
    cluster.start();
    simulation.run(Duration.ofSeconds(5));
    cluster.calm().begin();
    while (!cluster.calm().isCalm()) {
      simulation.run(ANSWERED);
      assertThat(simulation.now()).isLessThan(20_000_000_000L);
    }
  }

  private int follower() {
    return (cluster.leaderSlot() + 1) % 3;
  }

  private void cutOff(int slot) {
    for (int other = 0; other < 3; other++) {
      if (other != slot) {
        cluster.network().cutForGood(slot, other);
        cluster.network().cutForGood(other, slot);
      }
    }
  }

  private FaultFreeCallListener.Asked ask(int slot) {
    return Objects.requireNonNull(cluster.history().inCalm(Kind.READ, slot));
  }

  private void answer(Duration after) {
    FaultFreeCallListener.Asked asked = ask(cluster.leaderSlot());
    simulation.run(after);
    asked.ended(new Outcome.Committed<>(new FoundingId(0, 0), 1, "it"));
  }

  @Test
  void aCallThatIsRefusedIsSeen() {
    beCalm();
    Outcome<?> overloaded =
        new Outcome.NotCommitted<>(new Refusal.Overloaded("maxWaitingReads", 8, 8), null);
    Outcome<?> elsewhere =
        new Outcome.NotCommitted<>(new Refusal.NotLeader(), cluster.id(cluster.leaderSlot()));

    ask(follower()).ended(elsewhere);

    assertSeen("CALM_SERVES", () -> ask(follower()).ended(overloaded));
    assertSeen("CALM_SERVES", () -> ask(cluster.leaderSlot()).ended(elsewhere));
    assertSeen("CALM_SERVES", () -> ask(follower()).ended(new Outcome.Unknown<>("")));
  }

  @Test
  void aFairShareIsReachedBeyondFourFifthsOfItsBoundOnly() {
    beCalm();
    for (int i = 0; i < 40; i++) {
      cluster.history().invoked(cluster.leaderSlot(), true, new Prng(i));
    }

    ask(cluster.leaderSlot()).ended(overloaded("fair share of maxWaitingReads", 50));

    assertSeen(
        "CALM_SERVES", () -> ask(cluster.leaderSlot()).ended(overloaded("maxWaitingReads", 50)));
    assertSeen(
        "CALM_SERVES",
        () -> ask(cluster.leaderSlot()).ended(overloaded("fair share of maxWaitingReads", 60)));
  }

  private static Outcome<?> overloaded(String limit, long allowed) {
    return new Outcome.NotCommitted<>(new Refusal.Overloaded(limit, allowed, 40), null);
  }

  @Test
  void aLimitMayBeReachedOnlyWhereTheWorldCountsSo() {
    beCalm();
    Outcome<?> overloaded =
        new Outcome.NotCommitted<>(new Refusal.Overloaded("maxWaitingReads", 2, 2), null);
    for (int i = 0; i < 2; i++) {
      cluster.history().invoked(cluster.leaderSlot(), true, new Prng(i));
    }

    ask(cluster.leaderSlot()).ended(overloaded);
  }

  @Test
  void aCallThatCostsAHeartbeatIsSeen() {
    beCalm();
    answer(ANSWERED);

    assertSeen("CALM_IN_TIME", () -> answer(A_HEARTBEAT));
  }

  @Test
  void aCallThatIsNeverAnsweredIsSeen() {
    beCalm();
    ask(cluster.leaderSlot());
    simulation.run(A_HEARTBEAT);

    assertSeen("CALM_IN_TIME", cluster.calm()::end);
  }

  @Test
  void aCallThatOutlastsTheCalmIsNotJudged() {
    beCalm();
    FaultFreeCallListener.Asked asked = ask(cluster.leaderSlot());
    simulation.run(ANSWERED);
    cluster.calm().end();

    asked.ended(new Outcome.Unknown<>("a fault was injected"));

    assertThat(cluster.history().inCalm(Kind.READ, 0)).isNull();
  }

  @Test
  void callsThatAreSlowAsARuleAreSeen() {
    beCalm();
    for (int i = 0; i < 200; i++) {
      answer(Duration.ofMillis(10)); // Within the limit for a single call.
    }

    assertSeen("CALM_MEDIAN", cluster.calm()::end);
  }

  @Test
  void whoCampaignsWhileItHearsItsLeaderIsSeen() {
    Message ask = new Message.PreVote(cluster.id(0), 9, new EntryId(9, 9));
    cluster.calm().group().sent(0, 1, ask); // Allowed before the phase begins.
    beCalm();

    assertSeen("CALM_NO_CAMPAIGN", () -> cluster.calm().group().sent(0, 1, ask));
  }

  @Test
  void aLeaderThatStepsDownIsSeen() {
    cluster.calm().leadershipLost(0, 1);
    beCalm();

    assertSeen("CALM_LEADER_STAYS", () -> cluster.calm().leadershipLost(0, 1));
  }

  @Test
  void aLeaderThatStepsDownOfItselfBeforeTheOthersHaveSettledIsSeen() {
    cluster.start();
    simulation.run(Duration.ofSeconds(5));
    long term = simulation.marks().newestTerm;
    cluster.calm().begin();
    cutOff(follower()); // Prevents the nodes from settling.
    cluster.calm().leadershipLost(0, term); // Allowed: faults were recent.
    simulation.run(Duration.ofMillis(2_500));

    cluster.calm().leadershipLost(0, term - 1); // Allowed: a higher term exists.

    assertSeen("CALM_LEADER_STAYS", () -> cluster.calm().leadershipLost(0, term));
  }

  @Test
  void aFollowerThatDoesNotKeepUpIsSeen() {
    beCalm();
    simulation.run(Duration.ofSeconds(5));
    cluster.node(follower()).crash();

    assertSeen("CALM_KEEPS_UP", () -> simulation.run(Duration.ofSeconds(5)));
  }

  @Test
  void aNodeWhoseDiskIsSpoiltNeedNotKeepUp() {
    beCalm();
    int follower = follower();
    cluster.node(follower).crash();
    cluster.protocol().spoilt(follower);

    simulation.run(Duration.ofSeconds(5));

    assertThat(cluster.calm().isCalm()).isTrue();
  }
}
