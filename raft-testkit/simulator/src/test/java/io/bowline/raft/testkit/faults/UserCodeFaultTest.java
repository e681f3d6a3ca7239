package io.bowline.raft.testkit.faults;

import static io.bowline.raft.testkit.checks.safety.CheckerFixture.assertViolation;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.model.NodeId;
import io.bowline.raft.runtime.exec.NodeEnvironment.Stage;
import io.bowline.raft.testkit.cluster.process.SimulatedEnvironment;
import io.bowline.raft.testkit.disk.SimulatedDisk;
import io.bowline.raft.testkit.engine.Prng;
import io.bowline.raft.testkit.engine.ProcessLifetime;
import io.bowline.raft.testkit.engine.SimulatedClock;
import io.bowline.raft.testkit.engine.Simulation;
import io.bowline.raft.testkit.engine.StageExecutor;
import io.bowline.raft.testkit.service.Seam;
import io.bowline.raft.testkit.simulation.Thrown;
import io.bowline.raft.testkit.workload.ForeignCode;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import org.junit.jupiter.api.Test;

/// Tests the injection of user code faults, and the checks that detect callers that mishandle them.
class UserCodeFaultTest {
  private static final NodeId FIRST = NodeId.of("n1");

  private final Simulation simulation = new Simulation(1);
  private final ForeignCode userCode = new ForeignCode(simulation);

  private SimulatedEnvironment environment(int threads) {
    Prng random = new Prng(2);
    SimulatedDisk disk = new SimulatedDisk(random, SimulatedDisk.IMMEDIATE_FSYNC);
    return new SimulatedEnvironment(
        simulation,
        new ProcessLifetime(0, 1),
        new SimulatedClock(0, 0),
        disk.mount(),
        random,
        0,
        0,
        threads,
        userCode);
  }

  @Test
  void faultsRoundTripThroughText() {
    List<Fault> faults = new ArrayList<>();
    for (Seam seam : Seam.values()) {
      for (Thrown what : Thrown.values()) {
        faults.add(new ForeignFault.ForeignThrows(FIRST, seam, what, 2));
      }
      faults.add(new ForeignFault.ForeignInterrupts(FIRST, seam, 1));
    }
    faults.add(new ForeignFault.ExecutorRejects(FIRST, 3));
    faults.add(new ForeignFault.ForeignBlocks(FIRST, true, 7));
    faults.add(new ForeignFault.SlowApply(FIRST, 8));
    faults.add(new NetworkFault.AbsurdNumber(FIRST, 1, 2, 1L << 62));
    faults.add(new DirectoryFault.StartsLate(FIRST, 9));
    faults.add(new DirectoryFault.CopyDirectory(FIRST, 10, true));
    faults.add(new DirectoryFault.Flip(FIRST, 11));

    for (Fault fault : faults) {
      assertThat(FaultTextCodec.parse(FaultTextCodec.format(fault))).isEqualTo(fault);
    }
    assertThat(FaultTextCodec.format(faults.getFirst()))
        .isEqualTo("ForeignThrows node=n1 seam=ENCODE_COMMAND what=RUNTIME_EXCEPTION times=2");
    assertThatThrownBy(
            () -> FaultTextCodec.parse("ForeignThrows node=n1 seam=HOUSE what=ERROR times=2"))
        .hasMessageContaining("HOUSE is not a valid Seam");
  }

  @Test
  void injectedExceptionsAffectOnlyTheSelectedCallsToUserCode() {
    for (Thrown what : Thrown.values()) {
      userCode.throwsNext(Seam.QUERY, what, 2);
      userCode.called(Seam.APPLY);
      for (int call = 0; call < 2; call++) {
        assertThatThrownBy(() -> userCode.called(Seam.QUERY)).matches(Thrown::isForeign);
      }
      userCode.called(Seam.QUERY);
    }
    assertThat(userCode.mayEndTheNode()).isEqualTo(Thrown.OUT_OF_MEMORY);
  }

  @Test
  void nodeIsAllowedToHaltAfterAnExceptionInjectedDuringApply() {
    userCode.throwsNext(Seam.QUERY, Thrown.ERROR, 1);
    assertThatThrownBy(() -> userCode.called(Seam.QUERY)).isInstanceOf(Error.class);
    assertThat(userCode.mayEndTheNode()).isNull();

    userCode.throwsNext(Seam.ENCODE_REPLY, Thrown.ERROR, 1);
    userCode.appliesFrom();
    assertThatThrownBy(() -> userCode.called(Seam.ENCODE_REPLY)).isInstanceOf(Error.class);
    assertThat(userCode.mayEndTheNode()).isEqualTo(Thrown.ERROR);
    userCode.started();
    assertThat(userCode.mayEndTheNode()).isNull();
  }

  @Test
  void detectsThreadLeftInterrupted() {
    Executor apply = environment(1).executor(Stage.APPLY);
    userCode.interruptsNext(Seam.APPLY, 2);
    apply.execute(() -> {
      userCode.called(Seam.APPLY);
      // Thread.interrupted() also clears the interrupt flag, as the library must after calling
      // user code.
      assertThat(Thread.interrupted()).isTrue();
    });
    simulation.runUntil(1);

    apply.execute(() -> userCode.called(Seam.APPLY));
    assertViolation("THREAD_CLEAN", () -> simulation.runUntil(2));
    assertThat(Thread.interrupted()).isFalse();
  }

  @Test
  void detectsUncaughtUserCodeException() {
    userCode.throwsNext(Seam.LISTENER, Thrown.CHECKED_EXCEPTION, 1);
    environment(1).executor(Stage.CALLBACK).execute(() -> userCode.called(Seam.LISTENER));

    assertViolation("FOREIGN_CONTAINED", () -> simulation.runUntil(1));
  }

  @Test
  void fallbackExecutorRunsTasksWhenCallbackExecutorRejects() {
    SimulatedEnvironment environment = environment(1);
    List<String> done = new ArrayList<>();
    userCode.rejectsNext(1);

    assertThatThrownBy(() -> environment.executor(Stage.CALLBACK).execute(() -> done.add("first")))
        .isInstanceOf(RejectedExecutionException.class);
    environment.spareCallbackExecutor().execute(() -> done.add("spare"));
    environment.executor(Stage.CALLBACK).execute(() -> done.add("second"));
    assertThat(environment.tasks()).isEqualTo(2);
    simulation.runUntil(1);

    assertThat(done).containsExactlyInAnyOrder("spare", "second");
    assertThat(environment.tasks()).isZero();
  }

  @Test
  void blockedTaskOccupiesOnlyOneOfTheExecutorsThreads() {
    for (int threads = 1; threads <= 2; threads++) {
      SimulatedEnvironment environment = environment(threads);
      StageExecutor stage = environment.stage(Stage.APPLY);
      List<String> done = new ArrayList<>();
      stage.nextStands(1_000);
      stage.execute(() -> done.add("stands"));
      stage.execute(() -> done.add("next"));
      simulation.runUntil(simulation.now() + 10);

      assertThat(done).isEqualTo(threads == 1 ? List.of() : List.of("next"));
      assertThat(environment.hasBlockedTask()).isTrue();
      assertThat(environment.tasks()).isEqualTo(threads == 1 ? 2 : 1);
      simulation.runUntil(simulation.now() + 2_000);
      assertThat(done).containsExactlyInAnyOrder("stands", "next");
      assertThat(environment.hasBlockedTask()).isFalse();
    }
  }

  @Test
  void slowedExecutorReturnsToNormalSpeedWhenTheFaultEnds() {
    StageExecutor stage = environment(1).stage(Stage.APPLY);
    List<Long> done = new ArrayList<>();
    stage.eachStands(1_000_000);
    stage.execute(() -> done.add(simulation.now()));
    stage.execute(() -> done.add(simulation.now()));
    simulation.runUntil(1_000_010);
    assertThat(done).containsExactly(1_000_000L);

    stage.release();
    simulation.runUntil(1_000_020);
    assertThat(done).containsExactly(1_000_000L, 1_000_010L);
  }

  @Test
  void detectsBusyLoop() {
    Executor raft = environment(1).executor(Stage.RAFT);
    Runnable[] again = new Runnable[1];
    again[0] = () -> raft.execute(again[0]);
    raft.execute(again[0]);

    assertViolation("SPINS", () -> simulation.runUntil(1));
  }
}
