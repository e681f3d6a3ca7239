package io.bowline.raft.testkit.junit;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.logging.GuardedLogger;
import io.bowline.raft.model.Codec;
import io.bowline.raft.testkit.RunReport;
import io.bowline.raft.testkit.ServiceUnderTest;
import io.bowline.raft.testkit.faults.FaultSchedule;
import io.bowline.raft.testkit.simulation.FaultArea;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Test;

/// Sample tests that [SimTestAnnotationTest] runs. Some fail on purpose, so the class name keeps
/// the build from running them directly.
final class Examples {
  private Examples() {}

  static class Passing {
    @SimTest(seeds = 3, firstSeed = 0x40, nodes = 3, seconds = 3)
    void moneyIsKept(SimCluster cluster) {
      cluster.run(BankStateMachine.service(BankStateMachine::new));
    }
  }

  static class Aborted {
    @SimTest(seeds = 2, firstSeed = 1)
    void assumptionIsNotMet() {
      Assumptions.abort("not applicable");
    }
  }

  static class Broken {
    @SimTest(seeds = 5, firstSeed = 0x40, nodes = 3, seconds = 3, shrinking = 25)
    void moneyIsKept(SimCluster cluster) {
      cluster.run(BankStateMachine.service(BankStateMachine.OverCrediting::new));
    }
  }

  /// Its calls fail by themselves, but its clients make them only after a node has restarted.
  static class BrokenAfterRestart {
    private boolean hasRestarted;

    @SimTest(
        seeds = 1,
        firstSeed = 1,
        nodes = 1,
        clients = 1,
        seconds = 4,
        shrinking = 3,
        schedule = "2s for 0.1s Crash node=n1")
    void moneyIsKept(SimCluster cluster) {
      cluster.run(
          BankStateMachine.service(
                  () -> {
                    hasRestarted = true;
                    return new BankStateMachine.OverCrediting();
                  })
              .asking((_, serial) -> {
                hasRestarted &= serial > 1;
                return hasRestarted ? 10L : 1L;
              }));
    }
  }

  static class BrokenInItself {
    @SimTest(seeds = 2, nodes = 1, seconds = 1)
    void nobodyAsks(SimCluster cluster) {
      assertThat(cluster.run(BankStateMachine.service(BankStateMachine::new)).operations())
          .as("asked")
          .isZero();
    }
  }

  /// Uses a state machine whose replies depend on state outside the simulation.
  static class Nondeterministic {
    private static final AtomicLong EXTERNAL_COUNTER = new AtomicLong();

    @SimTest(seeds = 2, nodes = 3, seconds = 3)
    void replicasAgree(SimCluster cluster) {
      cluster.run(
          BankStateMachine.withoutInvariant(() ->
              new BankStateMachine() {
                @Override
                long credit(long amount) {
                  return amount + EXTERNAL_COUNTER.incrementAndGet();
                }
              }));
    }
  }

  static class Modelled {
    @SimTest(seeds = 1, firstSeed = 0x40, nodes = 3, seconds = 3, shrinking = 0)
    void replyEqualsPreviousSumPlusAmount(SimCluster cluster) {
      cluster.run(
          ServiceUnderTest.of(BankStateMachine.OverCrediting::new, Codec.int64(), Codec.int64())
              .asking(random -> random.nextLong(1, 100))
              .explainedBy(0L, Long::sum, (before, _, amount) -> before + amount));
    }
  }

  static class EndsBadly {
    @SimTest(
        seeds = 1,
        nodes = 1,
        clients = 1,
        seconds = 2,
        schedule = "0.2s for 0.1s Crash node=n1\n1s for 0.5s Calm")
    void fails(SimCluster cluster) {
      cluster.run(
          BankStateMachine.service(BankStateMachine::new)
              .endingWith(end -> assertThat(end.replicas()).isEmpty()));
    }
  }

  /// Logs at the end of each run, outside the nodes, as a handler does in the snapshot checks.
  static class Logging {
    static final AtomicLong ENDED_RUNS = new AtomicLong();

    @SimTest(seeds = 1, nodes = 1, clients = 1, seconds = 1, shrinking = 3)
    void fails(SimCluster cluster) {
      cluster.run(
          BankStateMachine.service(BankStateMachine::new)
              .endingWith(_ -> {
                ENDED_RUNS.incrementAndGet();
                GuardedLogger.of(Logging.class).warn(null, "a handler threw");
                throw new AssertionError("planted");
              }));
    }
  }

  static class Idle {
    @SimTest
    void failsBecauseItRunsNoSimulation(SimCluster cluster) {
      assertThat(cluster.plan().nodes()).isZero();
    }
  }

  static class Throwing {
    @SimTest(nodes = 1, clients = 1, seconds = 1)
    void failsBecauseItsWorkloadThrows(SimCluster cluster) {
      cluster.run(
          BankStateMachine.service(BankStateMachine::new)
              .asking(_ -> {
                throw new IllegalStateException("workload failed");
              }));
    }
  }

  static class Pinned {
    private static final String SCHEDULE =
        """
        0.5s for 0.3s Crash node=n2
        1s for 0.2s Isolate node=n1
        """;

    @SimTest(
        seeds = 1,
        nodes = 3,
        clients = 2,
        operations = 10,
        seconds = 5,
        faults = {FaultArea.NODE, FaultArea.NETWORK},
        schedule = SCHEDULE)
    void injectsOnlyScheduledFaults(SimCluster cluster) {
      RunReport report = cluster.run(BankStateMachine.service(BankStateMachine::new));
      assertThat(report.schedule()).isEqualTo(FaultSchedule.parse(SCHEDULE));
      assertThat(report.operations()).isEqualTo(10);
      assertThat(report.clients()).isEqualTo(2);
    }
  }

  static class Fresh {
    @SimTest(
        seeds = 2,
        fresh = true,
        nodes = 1,
        seconds = 1,
        faults = {})
    void runsWithRandomSeed(SimCluster cluster) {
      assertThat(cluster.run(BankStateMachine.service(BankStateMachine::new)).schedule())
          .isEqualTo(FaultSchedule.none());
    }

    @Test
    void plainTestInSameClassRunsNormally() {
      assertThat(getClass()).isEqualTo(Fresh.class);
    }
  }
}
