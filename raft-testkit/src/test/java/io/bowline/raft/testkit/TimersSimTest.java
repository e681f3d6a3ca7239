package io.bowline.raft.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.CommittedBatch;
import io.bowline.raft.LeaderTask;
import io.bowline.raft.Leadership;
import io.bowline.raft.TimedStateMachine;
import io.bowline.raft.TimerMap;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.testkit.junit.SimCluster;
import io.bowline.raft.testkit.junit.SimTest;
import io.bowline.raft.testkit.service.Replica;
import io.bowline.raft.testkit.simulation.RunObserver;
import io.bowline.raft.testkit.simulation.SimulationFailure;
import io.bowline.raft.testkit.simulation.StorageLayout;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Runs a user's service with timers and a leader task in the simulator. */
class TimersSimTest {
  /** A number takes a lease for that many milliseconds. Every reply counts the leases held. */
  private static class Leases implements TimedStateMachine<String, Long> {
    final TimerMap<Long> leases = new TimerMap<>();

    @Override
    public void apply(CommittedBatch<String, Long> batch) {
      while (batch.next()) {
        expire(batch.timeNanos());
        execute(batch);
      }
    }

    void expire(long now) {
      var unused = leases.removeDue(now);
    }

    final void execute(CommittedBatch<String, Long> batch) {
      if (Character.isDigit(batch.command().charAt(0))) {
        Duration ttl = Duration.ofMillis(Long.parseLong(batch.command()));
        leases.schedule(batch.index(), batch.timeNanos(), ttl);
      }
      batch.reply((long) leases.size());
    }

    @Override
    public Long query(String query) {
      return (long) leases.size();
    }

    @Override
    public OptionalLong nextDeadline() {
      return leases.nextDeadline();
    }

    @Override
    public String tick() {
      return "tick";
    }
  }

  private static final class ExpiresOncePerBatch extends Leases {
    @Override
    public void apply(CommittedBatch<String, Long> batch) {
      for (boolean first = true; batch.next(); first = false) {
        if (first) {
          expire(batch.timeNanos());
        }
        execute(batch);
      }
    }
  }

  private static final class NeverExpires extends Leases {
    @Override
    void expire(long now) {}
  }

  private static ServiceUnderTest<String, Long, Leases> service(Supplier<Leases> machine) {
    return ServiceUnderTest.<String, Long, Leases>of(machine, Codec.utf8(), Codec.int64())
        .asking(random -> Integer.toString(random.nextInt(2_000)))
        .querying(random -> "count");
  }

  private static SimulationFailure failureOf(Supplier<Leases> machine) {
    RunPlan plan =
        RunPlan.of(1).withNodes(3).withLength(Duration.ofSeconds(10)).withMaxOperations(300);
    SimulationFailure failure =
        new SimulatedRun(plan, RunObserver.NONE, service(machine)).run().failure();
    assertThat(failure).isNotNull();
    return failure;
  }

  /** Proposes without end, as a publisher would. */
  private static void report(Leadership<String, Long> lead) {
    var unused =
        lead.propose("report")
            .thenAccept(
                outcome -> {
                  if (outcome instanceof Outcome.Committed) {
                    report(lead);
                  }
                });
  }

  @Tag("slow")
  @SimTest(seeds = 2, nodes = 3, seconds = 4, operations = 200)
  void serviceWithTimersAndATaskSurvivesFaults(SimCluster cluster) {
    cluster.run(
        service(Leases::new)
            .whileLeader(
                lead -> {
                  report(lead);
                  return () -> {};
                })
            .endingWith(end -> assertThat(end.replicas()).allMatch(TimersSimTest::holdsNoLease)));
  }

  private static boolean holdsNoLease(Replica<String, Long> replica) {
    try {
      return replica.query("count") == 0;
    } catch (Exception e) {
      throw new AssertionError(e);
    }
  }

  /** Run by the next test. */
  static class DelayTests {
    @SimTest(
        seeds = 2,
        nodes = 1,
        clients = 1,
        seconds = 1,
        operations = 5,
        faults = {})
    void longDelay(SimCluster cluster) {
      cluster.run(service(Leases::new).querying(random -> null).asking(random -> "5400000"));
    }

    @SimTest(
        seeds = 1,
        nodes = 1,
        clients = 1,
        seconds = 1,
        operations = 5,
        faults = {})
    void shortDelay(SimCluster cluster) {
      cluster.run(service(Leases::new));
    }
  }

  @Test
  void simTestThatEndsBeforeATimerIsDuePassesWithOneWarning() {
    String output =
        StandardError.of(() -> assertThat(NestedTestRun.run(DelayTests.class).failed()).isEmpty());

    assertThat(output)
        .containsOnlyOnce("longDelay ended with a timer that was not run")
        .contains("PT1H30M")
        .doesNotContain("shortDelay");
  }

  @Test
  void findsTimersThatFireOncePerBatch() {
    assertThat(failureOf(ExpiresOncePerBatch::new).check()).isEqualTo("STATE_MACHINE_EQUALITY");
  }

  @Test
  @Tag("slow")
  void findsTimersThatNeverFire() {
    assertThat(failureOf(NeverExpires::new).check()).isEqualTo("TIMERS_FIRE");
  }

  @ParameterizedTest
  @EnumSource(StorageLayout.class)
  void idleTimeSurvivesALeaderCrashAndARollingRestart(StorageLayout layout) {
    SimulatedCluster cluster = SimulatedCluster.of(3).withLayout(layout);
    SimulatedService<String, Long> leases = cluster.serve(service(Leases::new));
    leases.write("55000");

    cluster.letPass(Duration.ofSeconds(20));
    cluster.crash(cluster.leader());
    cluster.letPass(Duration.ofSeconds(5));
    cluster.heal();
    cluster.letPass(Duration.ofSeconds(15));
    List<NodeId> order = new ArrayList<>(cluster.followers());
    order.add(cluster.leader());
    for (NodeId node : order) {
      cluster.crash(node);
      cluster.letPass(Duration.ofSeconds(3));
      cluster.heal();
      cluster.letPass(Duration.ofSeconds(1));
    }

    assertThat(leases.copies("count")).as("after 52 s").containsOnly(1L);
    cluster.letPass(Duration.ofSeconds(10));
    assertThat(leases.copies("count")).as("after 62 s").containsOnly(0L);
  }

  @ParameterizedTest
  @EnumSource(StorageLayout.class)
  void isolatedLeaderClosesItsTaskAndItsSuccessorHasAHigherToken(StorageLayout layout) {
    List<Long> started = new ArrayList<>();
    List<Long> closed = new ArrayList<>();
    SimulatedCluster cluster = SimulatedCluster.of(3).withLayout(layout);
    cluster.serve(
        service(Leases::new)
            .whileLeader(
                lead -> {
                  started.add(lead.fencingToken());
                  return () -> closed.add(lead.fencingToken());
                }));
    NodeId first = cluster.leader();
    cluster.letPass(Duration.ofSeconds(5));

    cluster.isolate(first);
    cluster.letPass(Duration.ofSeconds(10));

    assertThat(started).hasSize(2).isSorted().doesNotHaveDuplicates();
    assertThat(closed).containsExactly(started.get(0));
  }

  @Test
  void refusesATaskThatNeedsAThread() {
    assertThatThrownBy(() -> service(Leases::new).whileLeader(LeaderTask.onThread("t", lead -> {})))
        .hasMessageContaining("cannot run a task from LeaderTask.onThread");
  }
}
