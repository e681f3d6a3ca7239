package io.bowline.raft.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.CommittedBatch;
import io.bowline.raft.LeaderTask;
import io.bowline.raft.Leadership;
import io.bowline.raft.TimedStateMachine;
import io.bowline.raft.TimerMap;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.testkit.checks.FailureKind;
import io.bowline.raft.testkit.faults.FaultSchedule;
import io.bowline.raft.testkit.jqwik.RaftProperty;
import io.bowline.raft.testkit.junit.SimCluster;
import io.bowline.raft.testkit.junit.SimTest;
import io.bowline.raft.testkit.linearizability.Model;
import io.bowline.raft.testkit.service.Replica;
import io.bowline.raft.testkit.service.Request;
import io.bowline.raft.testkit.simulation.RunObserver;
import io.bowline.raft.testkit.simulation.SimulationFailure;
import io.bowline.raft.testkit.simulation.StorageLayout;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import java.util.stream.Stream;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// Runs a user's service with timers and a leader task in the simulator.
class TimersSimTest {
  private static final RunPlan SHORT_RUN =
      RunPlan.of(1)
          .withNodes(1)
          .withClients(1)
          .withLength(Duration.ofSeconds(3))
          .withSchedule(FaultSchedule.none());

  /// A number takes a lease for that many milliseconds. Every reply counts the leases held.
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
      var _ = leases.removeDue(now);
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

  private static final class ExpiresLate extends Leases {
    @Override
    void expire(long now) {
      super.expire(now - Duration.ofMillis(100).toNanos());
    }
  }

  /// The model of [Leases].
  private record Deadlines(long now, List<Long> pending) {
    Deadlines at(long nanos) {
      return new Deadlines(nanos, pending.stream().filter(deadline -> deadline > nanos).toList());
    }

    Deadlines after(String command) {
      if (!Character.isDigit(command.charAt(0))) {
        return this;
      }
      long deadline = now + Duration.ofMillis(Long.parseLong(command)).toNanos();
      return new Deadlines(now, Stream.concat(pending.stream(), Stream.of(deadline)).toList());
    }
  }

  private static ServiceUnderTest<String, Long, Leases> modelled(Supplier<Leases> machine) {
    return service(machine)
        .explainedBy(
            new Deadlines(0, List.of()),
            Deadlines::after,
            (state, _) -> (long) state.pending().size())
        .advancingTime(Deadlines::at);
  }

  private static ServiceUnderTest<String, Long, Leases> service(Supplier<Leases> machine) {
    return withoutQueries(machine).querying(_ -> "count");
  }

  private static ServiceUnderTest<String, Long, Leases> withoutQueries(Supplier<Leases> machine) {
    return ServiceUnderTest.<String, Long, Leases>of(machine, Codec.utf8(), Codec.int64())
        .asking(random -> Integer.toString(random.nextInt(2_000)));
  }

  private static SimulationFailure failureOf(Supplier<Leases> machine) {
    RunPlan plan =
        RunPlan.of(1).withNodes(3).withLength(Duration.ofSeconds(10)).withMaxOperations(300);
    SimulationFailure failure =
        new SimulatedRun(plan, RunObserver.NONE, service(machine)).run().failure();
    assertThat(failure).isNotNull();
    return failure;
  }

  /// Proposes without end, as a publisher would.
  private static void report(Leadership<String, Long> lead) {
    var _ =
        lead.propose("report")
            .thenAccept(outcome -> {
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
            .whileLeader(lead -> {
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

  /// Run by the next test.
  static class DelayTests {
    @SimTest(
        seeds = 2,
        nodes = 1,
        clients = 1,
        seconds = 1,
        operations = 5,
        faults = {})
    void longDelay(SimCluster cluster) {
      cluster.run(withoutQueries(Leases::new).asking(_ -> "5400000"));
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

  /// Run by the next test.
  static class DelayProperties {
    private static void run(long seed, String delayMillis) {
      // With only a few calls, a seed can spend them all before the first election.
      RaftProperty.run(
          SHORT_RUN.withSeed(seed).withMaxOperations(300),
          withoutQueries(Leases::new).asking(_ -> delayMillis));
    }

    @Property(tries = 3)
    void longDelay(@ForAll long seed) {
      run(seed, "5400000");
    }

    @Property(tries = 3)
    void otherLongDelay(@ForAll long seed) {
      run(seed, "5400000");
    }

    @Property(tries = 3)
    void shortDelay(@ForAll long seed) {
      run(seed, "100");
    }
  }

  @Test
  void propertyThatEndsBeforeATimerIsDuePassesWithOneWarning() {
    String output =
        StandardError.of(
            () -> assertThat(NestedTestRun.run(DelayProperties.class).failed()).isEmpty());

    assertThat(output)
        .containsOnlyOnce(".longDelay ended with a timer that was not run")
        .containsOnlyOnce(".otherLongDelay ended with a timer that was not run")
        .doesNotContain("shortDelay");
  }

  /// With twenty seeds, some would search for a linearization, which has no times.
  @Tag("slow")
  @SimTest(nodes = 3, clients = 2, operations = 300)
  void timedModelAcceptsACorrectService(SimCluster cluster) {
    cluster.run(modelled(Leases::new));
  }

  @Test
  void timedModelFindsALateExpiryInAProperty() {
    assertThatThrownBy(() -> RaftProperty.run(SHORT_RUN, modelled(ExpiresLate::new)))
        .hasMessageStartingWith("MODEL")
        .hasMessageContaining("tick -> 1\n           but the model expects 0")
        .cause()
        .hasMessageContaining("after advancing to");
  }

  @Test
  void timedModelChecksAScript() {
    SimulatedCluster cluster = SimulatedCluster.of(1);
    var leases = cluster.serve(modelled(Leases::new));
    leases.write("500");
    assertThat(leases.read("count")).isEqualTo(1);
    cluster.letPass(Duration.ofSeconds(1));
    assertThat(leases.read("count")).isZero();

    SimulatedCluster late = SimulatedCluster.of(1);
    late.serve(modelled(ExpiresLate::new)).write("500");
    assertThatThrownBy(() -> late.letPass(Duration.ofSeconds(1)))
        .hasMessageContainingAll("MODEL", "tick at");
  }

  @Test
  void brokenTimeTransitionAccusesTheTestAndNamesTheCommand() {
    assertTransitionFails((Deadlines _, Long _) -> null, "returned null");
    assertTransitionFails((String state, Long _) -> state, "threw java.lang.ClassCastException");
  }

  private static <S> void assertTransitionFails(BiFunction<S, Long, S> transition, String problem) {
    var service = modelled(Leases::new).asking(_ -> "250").advancingTime(transition);

    SimulationFailure failure =
        new SimulatedRun(SHORT_RUN, RunObserver.NONE, service).run().failure();

    assertThat(failure).hasMessageContainingAll("MODEL", "before 250", "advancingTime", problem);
    assertThat(FailureKind.of(failure)).isEqualTo(FailureKind.SERVICE);
  }

  @SimTest(seeds = 1)
  void timeTransitionWithAMissingOrKeyedModelIsRefused(SimCluster cluster) {
    class Keyed implements Model<Long, Request<String>, Long> {
      @Override
      public Object key(Request<String> request) {
        return request.value();
      }

      @Override
      public Long initial() {
        return 0L;
      }

      @Override
      public Long step(Long state, Request<String> request, Long reply) {
        return state;
      }
    }
    var service = service(Leases::new).advancingTime((Long state, Long _) -> state);

    assertThatIllegalArgumentException()
        .isThrownBy(() -> cluster.run(service))
        .withMessageContainingAll("advancingTime", "the model is missing", "explainedBy");
    assertThatIllegalArgumentException()
        .isThrownBy(() -> SimulatedCluster.of(1).serve(service.explainedBy(new Keyed())))
        .withMessageContainingAll("advancingTime", "the model is keyed", "explainedBy");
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
            .whileLeader(lead -> {
              started.add(lead.fencingToken());
              return () -> closed.add(lead.fencingToken());
            }));
    NodeId first = cluster.leader();
    cluster.letPass(Duration.ofSeconds(5));

    cluster.isolate(first);
    cluster.letPass(Duration.ofSeconds(10));

    assertThat(started).hasSize(2).isSorted().doesNotHaveDuplicates();
    assertThat(closed).containsExactly(started.getFirst());
  }

  @Test
  void eachStartOfANodeCreatesItsOwnTask() {
    List<Object> startedTasks = new ArrayList<>();
    class Publisher implements LeaderTask<String, Long> {
      @Override
      public AutoCloseable start(Leadership<String, Long> leadership) {
        startedTasks.add(this);
        return () -> {};
      }
    }
    SimulatedCluster cluster = SimulatedCluster.of(1);
    var leases = cluster.serve(service(Leases::new).whileLeader(Publisher::new));
    leases.read("count");
    NodeId node = cluster.leader();

    cluster.crash(node);
    cluster.restart(node);
    leases.read("count");
    cluster.settle();

    assertThat(startedTasks).hasSize(2).doesNotHaveDuplicates();
  }

  @Test
  void refusesATaskThatNeedsAThread() {
    assertThatThrownBy(() -> service(Leases::new).whileLeader(LeaderTask.onThread("t", _ -> {})))
        .hasMessageContaining("cannot run a task from LeaderTask.onThread");
  }
}
