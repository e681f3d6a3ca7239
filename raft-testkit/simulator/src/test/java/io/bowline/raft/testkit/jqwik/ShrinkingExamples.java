package io.bowline.raft.testkit.jqwik;

import io.bowline.raft.CommittedBatch;
import io.bowline.raft.StateMachine;
import io.bowline.raft.logging.GuardedLogger;
import io.bowline.raft.model.Codec;
import io.bowline.raft.testkit.RunPlan;
import io.bowline.raft.testkit.RunReport;
import io.bowline.raft.testkit.ServiceUnderTest;
import io.bowline.raft.testkit.SimulatedRun;
import io.bowline.raft.testkit.faults.Fault;
import io.bowline.raft.testkit.faults.FaultSchedule;
import io.bowline.raft.testkit.simulation.RunObserver;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.EdgeCasesMode;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.ShrinkingMode;
import net.jqwik.api.constraints.LongRange;
import net.jqwik.api.domains.Domain;
import net.jqwik.api.domains.DomainContext;

/// Deliberately failing properties that [ShrinkingTest] runs. The class name keeps the build from
/// running them directly.
final class ShrinkingExamples {
  private ShrinkingExamples() {}

  @Domain(RaftDomain.class)
  static class AnySchedule {
    @Property(seed = "1")
    void failsWhenScheduleContainsAPowerCut(@ForAll FaultSchedule faults) {
      boolean cut = faults.strikes().stream().anyMatch(s -> s.fault().kind().equals("PowerCut"));
      if (cut) {
        throw new AssertionError(faults.format());
      }
    }
  }

  /// A stateless state machine that replies with the command it receives.
  private static final class EchoStateMachine implements StateMachine<Long, Long> {
    @Override
    public void apply(CommittedBatch<Long, Long> batch) {
      while (batch.next()) {
        batch.reply(batch.command());
      }
    }

    @Override
    public Long query(Long query) {
      return query;
    }
  }

  /// Runs the echo service against a model that rejects the reply to any command above 4. `hash`
  /// supplies the state hash.
  private static void runEchoes(List<Long> commands, LongSupplier hash) {
    RunPlan plan =
        RunPlan.of(1)
            .withNodes(1)
            .withClients(1)
            .withLength(Duration.ofSeconds(2))
            .withMaxOperations(commands.size())
            .withSchedule(FaultSchedule.none());
    RaftProperty.run(
        plan,
        ServiceUnderTest.of(EchoStateMachine::new, Codec.int64(), Codec.int64())
            .asking(commands)
            .hashedBy(_ -> hash.getAsLong())
            .explainedBy(0L, (_, asked) -> asked, (_, asked) -> Math.min(asked, 4L)));
  }

  @Pictured
  static class Drawn {
    @Property(seed = "1")
    void echoes(@ForAll("commands") List<Long> commands) {
      runEchoes(commands, () -> 0);
    }

    @Provide
    Arbitrary<List<Long>> commands() {
      return RaftArbitraries.commands(Arbitraries.longs().between(1, 9));
    }
  }

  /// Fails at the first command of every try, and counts the state machines of the search.
  static class Counted {
    static final AtomicInteger TRIES = new AtomicInteger();
    static final AtomicInteger SEARCHES = new AtomicInteger();

    @Property(seed = "1", shrinking = ShrinkingMode.FULL, edgeCases = EdgeCasesMode.NONE)
    void fails(@ForAll @LongRange(min = 5, max = 1_000_000) long command) {
      TRIES.incrementAndGet();
      RaftProperty.run(
          RunPlan.of(1).withNodes(1).withClients(1).withSchedule(FaultSchedule.none()),
          ServiceUnderTest.of(Counted::newMachine, Codec.int64(), Codec.int64())
              .asking(List.of(command))
              .explainedBy(0L, (_, asked) -> asked, (_, _) -> 4L));
    }

    /// Each search ends with one such replay.
    private static EchoStateMachine newMachine() {
      if (StackWalker.getInstance()
          .walk(frames -> frames.anyMatch(f -> f.getMethodName().equals("replayAsOneBatch")))) {
        SEARCHES.incrementAndGet();
      }
      return new EchoStateMachine();
    }
  }

  /// Logs at the end of each run, outside the nodes, as a handler does in the snapshot checks.
  static class Logging {
    static final AtomicInteger ENDED_RUNS = new AtomicInteger();

    @Pictured
    @Property(seed = "1", shrinking = ShrinkingMode.FULL, edgeCases = EdgeCasesMode.NONE)
    void fails(@ForAll @LongRange(min = 5, max = 1_000_000) long command) {
      RaftProperty.run(
          RunPlan.of(1).withNodes(1).withClients(1).withLength(Duration.ofSeconds(1)),
          ServiceUnderTest.of(EchoStateMachine::new, Codec.int64(), Codec.int64())
              .asking(List.of(command))
              .endingWith(_ -> {
                ENDED_RUNS.incrementAndGet();
                GuardedLogger.of(Logging.class).warn(null, "a handler threw");
                throw new AssertionError("planted");
              }));
    }
  }

  /// Its commands differ in a replay after the try, although the service is deterministic.
  static class CounterInGenerator {
    @Property(seed = "1", tries = 1)
    void echoes(@ForAll boolean unused) {
      AtomicLong next = new AtomicLong();
      RaftProperty.run(
          RunPlan.of(1).withNodes(1).withClients(1).withSchedule(FaultSchedule.none()),
          ServiceUnderTest.of(EchoStateMachine::new, Codec.int64(), Codec.int64())
              .asking(_ -> next.incrementAndGet())
              .explainedBy(0L, (_, asked) -> asked, (_, asked) -> Math.min(asked, 4L)));
    }
  }

  static class Nondeterministic {
    static final AtomicLong EXTERNAL_COUNTER = new AtomicLong();
    static final AtomicInteger TRIES = new AtomicInteger();

    @Pictured
    @Property(seed = "1")
    void echoes(@ForAll("large") long command) {
      TRIES.incrementAndGet();
      runEchoes(List.of(command), EXTERNAL_COUNTER::incrementAndGet);
    }

    @Provide
    Arbitrary<Long> large() {
      return Arbitraries.longs().between(5, 1_000_000).withoutEdgeCases();
    }
  }

  @Domain(RaftDomain.class)
  @Domain(DomainContext.Global.class)
  static class FailsOnRestart {
    /// A property that fails if any of the three nodes restarts, which it detects by the creation
    /// of a fourth state machine. jqwik shrinks the commands first, because shorter runs leave more
    /// time for shrinking the faults.
    @Property(seed = "1", tries = 20)
    void failsWhenAnyNodeRestarts(
        @ForAll("commands") List<Long> commands,
        @ForAll("crashes and pauses") FaultSchedule faults,
        @ForAll("seeds") long seed) {
      AtomicInteger starts = new AtomicInteger();
      RunPlan plan =
          RunPlan.of(seed)
              .withNodes(3)
              .withClients(1)
              .withLength(Duration.ofSeconds(2))
              .withMaxOperations(commands.size())
              .withSchedule(faults);
      ServiceUnderTest<Long, Long, EchoStateMachine> service =
          ServiceUnderTest.of(
                  () -> {
                    var _ = starts.incrementAndGet();
                    return new EchoStateMachine();
                  },
                  Codec.int64(),
                  Codec.int64())
              .asking(commands);
      RunReport report = new SimulatedRun(plan, RunObserver.NONE, service).run().requirePassed();
      if (starts.get() > 3) {
        throw new AssertionError(report.schedule().format() + "commands " + commands);
      }
    }

    @Provide("crashes and pauses")
    Arbitrary<FaultSchedule> crashesAndPauses() {
      FaultArbitraries faults = RaftArbitraries.faults(3, 1);
      Arbitrary<Fault> pauses = faults.pauses();
      return RaftArbitraries.schedules(pauses, faults.crashes()).within(Duration.ofSeconds(1));
    }

    @Provide
    Arbitrary<List<Long>> commands() {
      return RaftArbitraries.commands(Arbitraries.longs().between(1, 9));
    }

    @Provide
    Arbitrary<Long> seeds() {
      return RaftArbitraries.seeds();
    }
  }
}
