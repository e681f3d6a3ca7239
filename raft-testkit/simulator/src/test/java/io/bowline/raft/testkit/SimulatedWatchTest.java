package io.bowline.raft.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.CommittedBatch;
import io.bowline.raft.QueryableStateMachine;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.QueryType;
import io.bowline.raft.model.ReadMode;
import io.bowline.raft.testkit.cluster.SimulatedNode;
import io.bowline.raft.testkit.engine.Spent;
import io.bowline.raft.testkit.simulation.RunObserver;
import io.bowline.raft.testkit.simulation.StorageLayout;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/// Tests typed queries, views and watches of a user's service in the simulator.
class SimulatedWatchTest {
  private static final Duration WAIT = Duration.ofMinutes(5);
  private static final Duration SECOND = Duration.ofSeconds(1);

  /// Takes `"KEY SEEN"`, and returns the key's count. Ready once that exceeds SEEN.
  private static final QueryType<String, Long> CHANGED =
      QueryType.of("changed", Codec.utf8(), Codec.int64())
          .waitingOn(
              SimulatedWatchTest::keyOf,
              (request, count) -> count > Long.parseLong(request.substring(2)));

  private static final QueryType<String, Long> COUNT =
      QueryType.of("count", Codec.utf8(), Codec.int64())
          .waitingOn(key -> key, (_, count) -> count > 0);

  private enum Bug {
    NONE,
    FORGETS_TO_SIGNAL_B,
    VIEW_IS_NO_COPY
  }

  private record View(Map<String, Long> counts) implements AutoCloseable {
    @Override
    public void close() {}
  }

  /// Counts the commands for each one-letter key.
  private static final class Counters implements QueryableStateMachine<String, Long> {
    private final Map<String, Long> counts = new HashMap<>();
    private final Bug bug;

    Counters(Bug bug) {
      this.bug = bug;
    }

    @Override
    public void apply(CommittedBatch<String, Long> batch) {
      while (batch.next()) {
        String key = batch.command();
        if (bug != Bug.FORGETS_TO_SIGNAL_B || !key.equals("b")) {
          batch.signal(key);
        }
        batch.reply(counts.merge(key, 1L, Long::sum));
      }
    }

    @Override
    public List<QueryType.Handler<?, ?>> queryHandlers() {
      return List.of(
          CHANGED.handledBy(request -> counts.getOrDefault(keyOf(request), 0L)),
          COUNT.handledOnView(
              () -> new View(bug == Bug.VIEW_IS_NO_COPY ? counts : Map.copyOf(counts)),
              (view, key, _) -> view.counts().getOrDefault(key, 0L)));
    }
  }

  private final SimulatedCluster cluster = SimulatedCluster.of(3);

  private static String keyOf(String request) {
    return request.substring(0, 1);
  }

  private static ServiceUnderTest<String, Long, Counters> service(Bug bug) {
    return ServiceUnderTest.of(() -> new Counters(bug), Codec.utf8(), Codec.int64())
        .asking(random -> random.nextBoolean() ? "a" : "b")
        .reading(COUNT, _ -> "a")
        .watching(CHANGED, _ -> "b 0", (_, count) -> "b " + count)
        .watching(COUNT, _ -> "a", (key, _) -> key);
  }

  private static RunReport run(Bug bug) {
    RunPlan plan = RunPlan.of(1).withNodes(3).withLength(Duration.ofSeconds(8));
    return new SimulatedRun(plan, RunObserver.NONE, service(bug)).run();
  }

  @Test
  void remoteAndLocalWatchesSurviveAFailover() {
    SimulatedService<String, Long> counters = cluster.serve(service(Bug.NONE));
    NodeId leader = cluster.leader();
    var remote = counters.await(CHANGED, "a 0", WAIT);
    var local = counters.at(cluster.followers().getFirst()).await(CHANGED, "a 0", WAIT);
    var other = counters.await(CHANGED, "b 0", WAIT);
    cluster.letPass(SECOND);

    cluster.isolate(leader);
    cluster.leader();
    counters.write("a");

    assertThat(counters.outcomeOf(remote).orElseThrow()).isEqualTo(1);
    assertThat(counters.outcomeOf(local).orElseThrow()).isEqualTo(1);
    assertThat(other).isNotDone();
    assertThat(counters.read(COUNT, "a")).isEqualTo(1);
  }

  @Test
  void watchOnAFollowerDoesNotWaitForAHeartbeat() {
    SimulatedService<String, Long> counters = cluster.serve(service(Bug.NONE));
    cluster.leader();
    for (int seen = 0; seen < 5; seen++) {
      var watch = counters.at(cluster.followers().getFirst()).await(CHANGED, "a " + seen, WAIT);
      cluster.letPass(SECOND.plusMillis(17L * seen));

      counters.write("a");
      cluster.letPass(Duration.ofMillis(10));

      assertThat(watch).isDone();
    }
  }

  @Test
  void remoteWatchSurvivesSignalsThatLeaveItWaiting() {
    SimulatedService<String, Long> counters = cluster.serve(service(Bug.NONE));
    var watch = counters.await(CHANGED, "a 2", WAIT);
    for (int count = 1; count <= 3; count++) {
      cluster.letPass(SECOND);
      assertThat(watch).isNotDone();
      counters.write("a");
    }
    cluster.letPass(Duration.ofMillis(10));

    assertThat(watch.getNow(null).orElseThrow()).isEqualTo(3);
  }

  @Test
  void restartedMemberAppliesItsStoredCommitIndexWithoutALeader() {
    SimulatedService<String, Long> counters = cluster.serve(service(Bug.NONE));
    for (int i = 0; i < 5; i++) {
      counters.write("a");
      cluster.letPass(SECOND);
    }
    var seen = (Outcome.Committed<Long>) counters.tryToRead(COUNT, "a", ReadMode.linearizable());
    List<NodeId> members = List.of(cluster.leader(), cluster.followers().getFirst());
    cluster.followers().forEach(cluster::crash);
    cluster.crash(members.getFirst());
    ReadMode any = new ReadMode.AtLeast(seen.founding(), 0);

    // A follower learns of the last commit only after its log has become idle.
    for (NodeId member : members) {
      for (int start = 0; start < 3; start++) {
        cluster.restart(member);
        cluster.letPass(SECOND);

        assertThat(counters.at(member).tryToRead(COUNT, "a", any).orElseThrow()).isEqualTo(5);
        cluster.crash(member);
      }
    }
  }

  @Test
  void watchReturnsTheCurrentReplyAtItsLimit() {
    SimulatedService<String, Long> counters = cluster.serve(service(Bug.NONE));

    for (var caller : List.of(counters, counters.at(cluster.leader()))) {
      assertThat(caller.outcomeOf(caller.await(CHANGED, "a 0", SECOND)).orElseThrow()).isZero();
    }
  }

  @Test
  void idleWatchesLeaveAQuiescentGroupAsleep() {
    SimulatedService<String, Long> counters =
        cluster.withLayout(StorageLayout.HOST_DIRECTORY).serve(service(Bug.NONE));
    NodeId leader = cluster.leader();
    long withoutWatches = requestsWhileIdle(leader);
    List<CompletableFuture<Outcome<Long>>> watches =
        List.of(
            counters.await(CHANGED, "a 0", WAIT), counters.at(leader).await(CHANGED, "a 0", WAIT));

    // The interval may catch one more coalesced heartbeat to each follower.
    assertThat(requestsWhileIdle(leader)).isLessThanOrEqualTo(withoutWatches + 2);

    counters.write("a");
    watches.forEach(watch -> assertThat(counters.outcomeOf(watch).orElseThrow()).isEqualTo(1));
  }

  /// Lets the group quiesce, and counts the requests that the node then sends to its peers.
  private long requestsWhileIdle(NodeId id) {
    SimulatedNode node = cluster.cluster().node(cluster.cluster().slot(id));
    cluster.letPass(SECOND.multipliedBy(5));
    Spent before = node.resourceUsage();
    cluster.letPass(SECOND.multipliedBy(30));
    return node.resourceUsage().since(before).asked();
  }

  @Test
  void scriptedTestFindsAForgottenSignal() {
    SimulatedService<String, Long> counters = cluster.serve(service(Bug.FORGETS_TO_SIGNAL_B));
    cluster.leader();
    var watch = counters.await(CHANGED, "b 0", WAIT);
    cluster.letPass(SECOND);
    assertThat(watch).isNotDone();

    assertThatThrownBy(() -> counters.write("b"))
        .hasMessageContainingAll(
            "WATCH_IS_SIGNALLED", "Call tx.signal", "a key that starts with 'b'");
  }

  @Test
  void randomRunPassesACorrectServiceAndFindsBothBugs() {
    assertThat(run(Bug.NONE).failure()).isNull();
    assertThat(run(Bug.FORGETS_TO_SIGNAL_B).failure()).hasMessageContaining("WATCH_IS_SIGNALLED");
    assertThat(run(Bug.VIEW_IS_NO_COPY).failure()).hasMessageContaining("READ_IS_STATE");
  }
}
