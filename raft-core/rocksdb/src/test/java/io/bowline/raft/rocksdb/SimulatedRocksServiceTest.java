package io.bowline.raft.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.model.Codec;
import io.bowline.raft.model.Command;
import io.bowline.raft.model.CommandType;
import io.bowline.raft.model.Reply;
import io.bowline.raft.testkit.Application;
import io.bowline.raft.testkit.RunPlan;
import io.bowline.raft.testkit.RunReport;
import io.bowline.raft.testkit.ServiceUnderTest;
import io.bowline.raft.testkit.SimulatedCluster;
import io.bowline.raft.testkit.SimulatedRun;
import io.bowline.raft.testkit.faults.FaultSchedule;
import io.bowline.raft.testkit.junit.SimCluster;
import io.bowline.raft.testkit.junit.SimTest;
import io.bowline.raft.testkit.simulation.RunObserver;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

/// Tests what `ServiceUnderTest.of(service)` checks, and invariants that read the time.
class SimulatedRocksServiceTest {
  private static final CommandType<String, String> TOUCH =
      CommandType.of("touch", Codec.utf8(), Codec.utf8());
  private static final Table<String, Long> TOUCHED =
      Table.of("touched", KeyCodec.utf8(), Codec.int64());
  private static final RocksService SERVICE =
      RocksService.of(TOUCHED).command(TOUCH, (key, tx) -> touch(key, tx.timeNanos(), tx));
  private static final RunPlan PLAN =
      RunPlan.of(1)
          .withNodes(3)
          .withClients(1)
          .withLength(Duration.ofSeconds(5))
          .withMaxOperations(100)
          .withSchedule(FaultSchedule.parse("4s for 0.1s Crash node=n1"));

  private static String touch(String key, long time, RocksTransaction tx) {
    tx.put(TOUCHED, key, time);
    return key;
  }

  private static <M extends RocksStateMachine<Command, Reply>>
      ServiceUnderTest<Command, Reply, M> touching(ServiceUnderTest<Command, Reply, M> service) {
    return service.asking(_ -> TOUCH.command("key"));
  }

  private static RunReport run(RunPlan plan, Application<?, ?> service) {
    return new SimulatedRun(plan, RunObserver.NONE, service).run();
  }

  @Test
  void statesAreComparedUnlessTheHashIsReplacedOrAbsent() {
    AtomicLong localClock = new AtomicLong();
    RocksService diverging =
        RocksService.of(TOUCHED)
            .command(TOUCH, (key, tx) -> touch(key, localClock.incrementAndGet(), tx));

    assertThat(run(PLAN, touching(ServiceUnderTest.of(diverging))).failure())
        .hasMessageStartingWith("STATE_MACHINE_EQUALITY");
    assertThat(run(PLAN, touching(ServiceUnderTest.of(diverging)).hashedBy(_ -> 0)).failure())
        .isNull();
    assertThat(run(PLAN, touching(ServiceUnderTest.of(diverging::inMemory))).failure()).isNull();
  }

  @Test
  void wrongRowIsFoundAlthoughTheNextCommandOverwritesIt() {
    AtomicLong localClock = new AtomicLong();
    RocksService diverging =
        RocksService.of(TOUCHED)
            .command(
                TOUCH,
                (key, tx) -> {
                  touch("shared", key.equals("key20") ? localClock.incrementAndGet() : 0, tx);
                  return touch(key, 0, tx);
                });
    var service = ServiceUnderTest.of(diverging).asking((_, n) -> TOUCH.command("key" + n));

    assertThat(run(PLAN, service).failure())
        .hasMessageStartingWith("STATE_MACHINE_EQUALITY")
        .hasMessageContaining("key20");
  }

  @Test
  void inspectTakesABlockOfAssertions() {
    var machine = SERVICE.inMemory();
    machine.call(TOUCH, "key");

    assertThatThrownBy(() ->
            machine.inspect(view -> {
              assertThat(view.get(TOUCHED, "key")).isPresent();
              assertThat(view.get(TOUCHED, "other")).as("second row").isPresent();
            }))
        .hasMessageContaining("second row");
  }

  @Test
  void crashReplacesTheStateMachineUnlessTheRecoveryIsReplacedOrAbsent() {
    AtomicInteger recoveries = new AtomicInteger();
    var counting =
        ServiceUnderTest.of(SERVICE)
            .recoveredBy(machine -> {
              recoveries.incrementAndGet();
              return machine.afterCrash();
            });

    assertThat(ServiceUnderTest.of(SERVICE).replica().recoverAfterCrash()).isNotNull();
    assertThat(ServiceUnderTest.of(SERVICE::inMemory).replica().recoverAfterCrash()).isNull();
    assertThat(counting.replica().recoverAfterCrash()).isNotNull();
    assertThat(recoveries).hasValue(1);
  }

  @SimTest(upgrade = true, seeds = 2)
  void upgradeWithOneDefaultHashIsRefused(SimCluster cluster) {
    var newHashed =
        ServiceUnderTest.of(SERVICE).upgradedFrom(ServiceUnderTest.of(SERVICE::inMemory));
    var oldHashed =
        ServiceUnderTest.of(SERVICE::inMemory).upgradedFrom(ServiceUnderTest.of(SERVICE));

    assertThatIllegalArgumentException()
        .isThrownBy(() -> cluster.run(newHashed))
        .withMessageContainingAll("only the new version has a hash", "Create both versions");
    assertThatIllegalArgumentException()
        .isThrownBy(() -> SimulatedCluster.of(1).serve(oldHashed))
        .withMessageContaining("only the old version has a hash");
  }

  @Test
  void upgradeWithOneExplicitHashIsNoDivergence() {
    var hashed = touching(ServiceUnderTest.of(SERVICE::inMemory)).hashedBy(SERVICE::stateHash);
    hashed.upgradedFrom(touching(ServiceUnderTest.of(SERVICE::inMemory)));

    assertThat(run(PLAN.withUpgrade(true), hashed).failure()).isNull();

    SimulatedCluster cluster = SimulatedCluster.of(3);
    var service = cluster.serve(hashed);
    service.write(TOUCH, "before");
    cluster.upgrade(cluster.leader());
    assertThat(service.write(TOUCH, "after")).isEqualTo("after");
    cluster.settle();
  }

  @Test
  void invariantSeesTheTimeOfTheLastCommand() {
    var service =
        touching(ServiceUnderTest.of(SERVICE))
            .holding(machine ->
                machine.inspect(view ->
                    assertThat(view.get(TOUCHED, "key").orElse(0L)).isEqualTo(view.timeNanos())));

    assertThat(run(PLAN, service).requirePassed().stateCalls().roundTrips()).isPositive();
  }

  @Test
  void invariantAfterAPlainQuerySeesTheTimeOfTheLastCommand() {
    RocksApplication<String, String> application =
        new RocksApplication<>() {
          @Override
          public String apply(String key, RocksTransaction tx) {
            return touch(key, tx.timeNanos(), tx);
          }

          @Override
          public String query(String key, RocksView view) {
            return key;
          }
        };
    var service =
        ServiceUnderTest.of(
                () -> RocksStateMachine.inMemory(application), Codec.utf8(), Codec.utf8())
            .recoveredBy(RocksStateMachine::afterCrash)
            .asking(_ -> "key")
            .querying(_ -> "key")
            .holding(machine ->
                machine.inspect(view ->
                    assertThat(view.get(TOUCHED, "key").orElse(0L)).isEqualTo(view.timeNanos())));

    assertThat(run(PLAN.withMaxOperations(2_000), service).failure()).isNull();
  }
}
