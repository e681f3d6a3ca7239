package io.bowline.raft.testkit.cluster;

import static io.bowline.raft.testkit.checks.GhostGroup.assertSeen;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.RaftAdmin;
import io.bowline.raft.model.MemberChange;
import io.bowline.raft.model.MembershipOutcome.Done;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.testkit.checks.coverage.MembershipCoverage;
import io.bowline.raft.testkit.faults.Fault;
import io.bowline.raft.testkit.service.Ledger;
import io.bowline.raft.testkit.simulation.Simulation;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/**
 * Tests the checks on operator requests and removed nodes by injecting faults that the checks are
 * not told about.
 */
class WishChecksTest {
  private static final Duration SECOND = Duration.ofSeconds(1);

  private final Simulation simulation = new Simulation(1);
  private final Cluster cluster = new Cluster(simulation, ClusterSettings.calm(3, 0), new Ledger());
  private final int leader;
  private final int other;

  WishChecksTest() {
    cluster.start();
    simulation.run(Duration.ofSeconds(4));
    leader = cluster.leaderSlot();
    other = (leader + 1) % 3;
  }

  private OperatorRequest ask(MemberChange change) {
    return Objects.requireNonNull(cluster.operators().ask(List.of(change), SECOND));
  }

  private void done(MemberChange change) {
    OperatorRequest errand = ask(change);
    simulation.run(SECOND);
    assertThat(errand.outcome()).isInstanceOf(Done.class);
  }

  private MemberChange describe() {
    return new MemberChange.Describe(cluster.id(other), 1, List.of());
  }

  @Test
  void aWishThatNobodyAnswersIsSeen() {
    Objects.requireNonNull(cluster.node(leader).life()).pauseUntil(Long.MAX_VALUE / 2);
    ask(describe());

    assertSeen("WISH_ENDS_IN_TIME", () -> simulation.run(Duration.ofSeconds(6)));
  }

  @Test
  void soIsATransfer() {
    Objects.requireNonNull(cluster.node(leader).life()).pauseUntil(Long.MAX_VALUE / 2);
    cluster.operators().transfers().ask(leader, null);

    assertSeen("TRANSFER_ENDS_IN_TIME", () -> simulation.run(Duration.ofSeconds(2)));
  }

  @Test
  void aLeaderThatIsKnownToStandStillMayTakeLonger() {
    cluster.pause(leader, Duration.ofSeconds(8).toNanos());
    OperatorRequest errand = ask(describe());

    simulation.run(Duration.ofSeconds(12));

    assertThat(errand.outcome()).isInstanceOf(Done.class);
  }

  @Test
  void aWishThatIsNotDoneInCalmIsSeen() {
    done(describe());
    RaftAdmin admin = Objects.requireNonNull(cluster.node(leader).node()).admin();
    simulation.run(
        () -> {
          CompletableFuture<?> unused = admin.add(NodeId.of("n9"), "nowhere:1");
        });
    cluster.calm().begin();

    assertSeen("CALM_WISH_IS_DONE", () -> simulation.run(Duration.ofSeconds(5)));
  }

  @Test
  void elseItIsDone() {
    done(describe());
    cluster.calm().begin();

    simulation.run(Duration.ofSeconds(3));

    assertThat(simulation.marks().seen()).containsKey(MembershipCoverage.WISH_DONE_IN_CALM.text());
  }

  @Test
  void aRemovedNodeThatWasNotToldIsSeen() {
    List<Integer> members = List.of(leader, (leader + 2) % 3);
    Fault.isolate(cluster.id(other)).strike(cluster);
    done(new MemberChange.Remove(cluster.id(other)));

    assertSeen("REMOVED_IS_TOLD", () -> new MembershipViewChecks(cluster).require(members));
  }

  @Test
  void oneThatIsReachedIsTold() {
    done(new MemberChange.Remove(cluster.id(other)));

    new MembershipViewChecks(cluster).require(List.of(leader, (leader + 2) % 3));

    assertThat(simulation.marks().seen()).containsKey(MembershipCoverage.TOLD_OF_REMOVAL.text());
  }
}
