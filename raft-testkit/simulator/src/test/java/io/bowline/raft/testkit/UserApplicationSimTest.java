package io.bowline.raft.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.CommittedBatch;
import io.bowline.raft.StateMachine;
import io.bowline.raft.model.Codec;
import io.bowline.raft.testkit.engine.Prng;
import io.bowline.raft.testkit.faults.FaultSchedule;
import io.bowline.raft.testkit.shrink.PlanFile;
import io.bowline.raft.testkit.simulation.FaultArea;
import io.bowline.raft.testkit.simulation.RunObserver;
import io.bowline.raft.testkit.simulation.SimulationFailure;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/// Tests the simulator with a user-supplied state machine.
class UserApplicationSimTest {
  /// A test state machine with two accounts, whose commands move money from one to the other.
  private static class Bank implements StateMachine<Long, Long> {
    private long left;
    private long right;

    @Override
    public void apply(CommittedBatch<Long, Long> batch) {
      while (batch.next()) {
        long amount = batch.command();
        left -= amount;
        right += credit(amount);
        batch.reply(right);
      }
    }

    long credit(long amount) {
      return amount;
    }

    @Override
    public Long query(Long query) {
      return left + right;
    }
  }

  private static RunReport run(ServiceUnderTest<Long, Long, Bank> service) {
    RunPlan plan = RunPlan.of(0xB4).withNodes(3).withClients(2);
    return new SimulatedRun(plan, RunObserver.NONE, service).run();
  }

  private static ServiceUnderTest<Long, Long, Bank> service(Supplier<Bank> bank) {
    return withoutInvariant(bank).holding(state -> assertThat(state.left + state.right).isZero());
  }

  private static ServiceUnderTest<Long, Long, Bank> withoutInvariant(Supplier<Bank> bank) {
    return ServiceUnderTest.<Long, Long, Bank>of(bank, Codec.int64(), Codec.int64())
        .asking(random -> random.nextLong(1, 100))
        .querying(_ -> 0L)
        .hashedBy(state -> Prng.mix(state.left) + state.right);
  }

  @Test
  void laterCallsKeepTheEarlierChecks() {
    AtomicInteger hashes = new AtomicInteger();
    Consumer<Object> fails = _ -> assertThat("state").isEmpty();

    assertThat(
            List.of(
                service(Bank::new).holding(fails).holding(_ -> {}),
                service(Bank::new).endingWith(fails).endingWith(_ -> {}),
                service(Bank::new).hashedBy(_ -> hashes.incrementAndGet()).hashedBy(_ -> 0)))
        .map(service -> run(service).failure())
        .map(failure -> failure == null ? "passed" : failure.check())
        .containsExactly("INVARIANT", "END", "STATE_MACHINE_EQUALITY");
  }

  @Test
  void secondModelOrOlderVersionIsRefused() {
    var service =
        service(Bank::new)
            .explainedBy(0L, Long::sum, (sum, _) -> sum)
            .upgradedFrom(service(Bank::new));

    assertThatThrownBy(() -> service.explainedBy(0L, Long::sum, (sum, _) -> sum))
        .hasMessageContaining("explainedBy was called twice");
    assertThatThrownBy(() -> service.upgradedFrom(service(Bank::new)))
        .hasMessageContaining("upgradedFrom was called twice");
  }

  @Test
  void secondQueryGeneratorAddsToTheFirst() {
    var service = service(Bank::new).querying(_ -> -1L);
    SplittableRandom random = new SplittableRandom(1);

    assertThat(Stream.generate(() -> service.query(random)).limit(20)).containsOnly(0L, -1L);
  }

  @Test
  void correctServicePassesDeterministically() {
    RunReport report = run(service(Bank::new));

    assertThat(report.failure()).isNull();
    assertThat(report.operations()).isGreaterThan(50);
    assertThat(run(service(Bank::new)).hash()).isEqualTo(report.hash());
  }

  @Test
  void detectsInvariantViolation() {
    RunReport report =
        run(
            service(() ->
                new Bank() {
                  @Override
                  long credit(long amount) {
                    return amount > 50 ? amount + 1 : amount;
                  }
                }));

    assertThat(report.failure())
        .isNotNull()
        .extracting(SimulationFailure::check)
        .isEqualTo("INVARIANT");
  }

  @Test
  void detectsDivergingReplicas() {
    AtomicInteger machines = new AtomicInteger();
    RunReport report =
        run(
            withoutInvariant(() -> {
              int which = machines.incrementAndGet();
              return new Bank() {
                @Override
                long credit(long amount) {
                  // Deliberately return a different reply on each replica.
                  return amount + which;
                }
              };
            }));

    assertThat(report.failure())
        .isNotNull()
        .extracting(SimulationFailure::check)
        .isEqualTo("STATE_MACHINE_EQUALITY");
  }

  @Test
  void detectsReplyThatContradictsModel() {
    RunReport report =
        run(
            service(Bank::new)
                .explainedBy(0L, (sum, add) -> sum + add, (sum, asked) -> asked == 0 ? 0 : sum));
    RunReport wrong =
        run(
            service(Bank::new)
                .explainedBy(
                    0L, (sum, add) -> sum + add, (sum, asked) -> asked == 0 ? 0 : sum % 1_000));

    assertThat(report.failure()).isNull();
    assertThat(wrong.failure()).isNotNull().extracting(SimulationFailure::check).isEqualTo("MODEL");
  }

  @Test
  void runFailsIfEveryQueryThrows() {
    StateMachine<Long, Long> refusing =
        new StateMachine<>() {
          @Override
          public void apply(CommittedBatch<Long, Long> batch) {
            while (batch.next()) {
              batch.reply(0L);
            }
          }

          @Override
          public Long query(Long query) {
            throw new UnsupportedOperationException("no untyped queries");
          }
        };
    var service =
        ServiceUnderTest.of(() -> refusing, Codec.int64(), Codec.int64())
            .asking(_ -> 1L)
            .querying(_ -> 0L);
    RunPlan plan = RunPlan.of(0xB4).withNodes(3).withClients(2).withSchedule(FaultSchedule.none());

    assertThat(new SimulatedRun(plan, RunObserver.NONE, service).run().failure())
        .hasMessageContainingAll("QUERIES", "no untyped queries", "reading(...)");
  }

  @Test
  void endOfRunCheckReceivesClientCallsAndReplicaStateMachines() {
    List<RunEnd<Long, Long>> ends = new ArrayList<>();

    RunPlan plan =
        RunPlan.of(0xB5)
            .withNodes(3)
            .withClients(2)
            .withAreas(Set.of(FaultArea.NETWORK, FaultArea.NODE));
    RunReport report =
        new SimulatedRun(plan, RunObserver.NONE, service(Bank::new).endingWith(ends::add)).run();

    assertThat(report.failure()).isNull();
    RunEnd<Long, Long> end = ends.getFirst();
    assertThat(end.calls()).hasSize((int) report.operations());
    assertThat(end.replicas()).hasSizeBetween(2, 3);
    assertThat(end.answers(0L)).containsOnly(0L);
    assertThat(end.acknowledged()).hasSizeGreaterThan(10);
    assertThat(end.faults()).isEqualTo(report.schedule());
    long commands = end.calls().stream().filter(call -> !call.request().query()).count();
    assertThat(end.acknowledged().size() + end.refused().size() + end.unknown().size())
        .isEqualTo((int) commands);
    assertThat(end.calls())
        .filteredOn(call -> call.isAcknowledgedCommand() || call.isAnsweredQuery())
        .allSatisfy(call -> assertThat(call.endedNanos()).isGreaterThan(call.askedNanos()))
        .allSatisfy(call -> assertThat(call.reply()).isNotNull());
  }

  @Test
  void simulationFailsWhenTheApplicationsEndOfRunCheckFails() {
    RunReport report =
        run(service(Bank::new).endingWith(end -> assertThat(end.acknowledged()).isEmpty()));

    assertThat(report.failure()).isNotNull().extracting(SimulationFailure::check).isEqualTo("END");
  }

  @Test
  void simulationRespectsConfiguredOperationLimitAndDuration() {
    RunPlan plan = RunPlan.of(0xB4).withLength(Duration.ofSeconds(2)).withMaxOperations(7);

    RunReport report = new SimulatedRun(plan, RunObserver.NONE, service(Bank::new)).run();
    RunReport drawn = run(service(Bank::new));

    assertThat(report.requirePassed().operations()).isEqualTo(7);
    assertThat(report.simulatedNanos()).isLessThan(drawn.simulatedNanos());
    assertThat(PlanFile.parse(PlanFile.format(plan.withSchedule(FaultSchedule.none()))))
        .isEqualTo(plan.withSchedule(FaultSchedule.none()));
  }
}
