package io.bowline.raft.testkit.cluster;

import static io.bowline.raft.testkit.checks.safety.CheckerFixture.assertViolation;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.protocol.Message;
import io.bowline.raft.protocol.TermRun;
import io.bowline.raft.runtime.exec.NodeEnvironment.Stage;
import io.bowline.raft.testkit.checks.calls.CheckedCallHistory;
import io.bowline.raft.testkit.checks.calls.ServiceRunContext;
import io.bowline.raft.testkit.cluster.process.SimulatedEnvironment;
import io.bowline.raft.testkit.cluster.settings.ClusterSettings;
import io.bowline.raft.testkit.disk.ProcessDisk;
import io.bowline.raft.testkit.engine.Names;
import io.bowline.raft.testkit.engine.ProcessLifetime;
import io.bowline.raft.testkit.engine.Simulation;
import io.bowline.raft.testkit.engine.StageExecutor;
import io.bowline.raft.testkit.faults.DirectoryFault;
import io.bowline.raft.testkit.faults.ForeignFault;
import io.bowline.raft.testkit.network.InvalidNumberInjector;
import io.bowline.raft.testkit.service.Seam;
import io.bowline.raft.testkit.simulation.Thrown;
import io.bowline.raft.testkit.workload.Ledger;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Tests less common features of the simulator: checking a node's shutdown, putting invalid numbers
/// into messages, running two Raft groups on each host, and restoring or swapping data directories.
class ClusterEdgeCasesTest {
  private static final NodeId FIRST = NodeId.of("n1");

  private final Simulation simulation = new Simulation(7);

  private Cluster startCluster(ClusterSettings settings) {
    Cluster cluster = new Cluster(simulation, settings, new Ledger());
    cluster.start();
    simulation.run(Duration.ofSeconds(10));
    assertThat(cluster.referenceLog().lastIndex()).isPositive();
    return cluster;
  }

  private Cluster startCluster() {
    return startCluster(ClusterSettings.faultFree(3, 2));
  }

  /// Stops the workload and returns an idle follower, so that closing it starts immediately.
  private SimulatedNode idleFollower(Cluster cluster) {
    cluster.history().end();
    simulation.run(Duration.ofSeconds(5));
    SimulatedNode node = cluster.node((cluster.leaderSlot() + 1) % 3);
    assertThat(node.isUp()).isTrue();
    return node;
  }

  private SimulatedEnvironment environment(SimulatedNode node) {
    SimulatedEnvironment environment = node.environment();
    assertThat(environment).isNotNull();
    return environment;
  }

  @Test
  void closedNodeReleasesAllResources() {
    SimulatedNode node = idleFollower(startCluster());
    node.stop();
    simulation.run(Duration.ofSeconds(2));

    assertThat(node.isUp()).isFalse();
    assertThat(simulation.marks().seen()).containsKey("closed and still");
  }

  @Test
  void detectsTimerLeftAfterClose() {
    SimulatedNode node = idleFollower(startCluster());
    SimulatedEnvironment environment = environment(node);
    node.stop();
    Runnable _ = environment.schedule(environment.nanoTime() + 3_600_000_000_000L, () -> {});

    assertViolation("CLOSED_IS_STILL", () -> simulation.run(Duration.ofSeconds(2)));
  }

  @Test
  void detectsFileLeftOpenAfterClose() throws IOException {
    SimulatedNode node = idleFollower(startCluster());
    ProcessDisk disk = (ProcessDisk) environment(node).disk();
    disk.open(Names.DIRECTORY.resolve("ballot"));
    node.stop();

    assertViolation("CLOSED_IS_STILL", () -> simulation.run(Duration.ofSeconds(2)));
  }

  @Test
  void detectsTaskRunningAfterClose() {
    SimulatedNode node = idleFollower(startCluster());
    StageExecutor spare = (StageExecutor) environment(node).spareCallbackExecutor();
    // Leave a task unfinished by blocking the fallback executor for callbacks. The simulator does
    // not extend the shutdown deadline for a task blocked there.
    spare.nextStands(3_600_000_000_000L);
    spare.execute(() -> {});
    node.stop();

    // A queued task gets as long to end as the close itself, which is 10 s.
    assertViolation("CLOSED_IS_STILL", () -> simulation.run(Duration.ofSeconds(12)));
  }

  @Test
  void detectsHangingClose() {
    SimulatedNode node = idleFollower(startCluster());
    // Make the shutdown hang by blocking the executor that writes the log. It runs no application
    // code, so the simulator does not extend the shutdown deadline for it.
    environment(node).stage(Stage.LOG).nextStands(3_600_000_000_000L);
    node.stop();

    assertViolation("CLOSES_IN_TIME", () -> simulation.run(Duration.ofSeconds(20)));
  }

  @Test
  void detectsHaltReasonThatOmitsException() {
    SimulatedNode node = idleFollower(startCluster());
    node.userCode().throwsNext(Seam.APPLY, Thrown.ERROR, 1);
    node.userCode().appliesFrom();
    try {
      node.userCode().called(Seam.APPLY);
    } catch (NoSuchMethodError _) {
      assertThat(node.userCode().mayEndTheNode()).isEqualTo(Thrown.ERROR);
    }
    ProcessLifetime life = node.life();
    assertThat(life).isNotNull();

    assertViolation("HALT_SAYS_WHY", () -> node.halted(life, "something went wrong"));
  }

  @Test
  void nodeHaltedByStateMachineCatchesUpAfterRestart() {
    Cluster cluster = startCluster();
    new ForeignFault.ForeignThrows(FIRST, Seam.APPLY, Thrown.RUNTIME_EXCEPTION, 1).strike(cluster);
    simulation.run(Duration.ofSeconds(5));
    assertThat(cluster.node(0).isUp()).isFalse();
    assertThat(simulation.marks().seen()).containsKeys("apply threw", "halted by foreign code");

    cluster.clearUserCodeFaults(0);
    cluster.history().end(); // Stop writing so that the node can catch up.
    simulation.run(Duration.ofSeconds(5));
    assertThat(cluster.node(0).lastApplied()).isEqualTo(cluster.referenceLog().lastIndex());
  }

  // Tests of the injector that puts invalid numbers into messages.

  @Test
  void invalidNumberInjectorFindsEveryNumericFieldOfAMessage() {
    Message append =
        new Message.AppendReply(FIRST, 5, 6, false, 7, 8, List.of(new TermRun(9, 10, 11)));

    assertThat(InvalidNumberInjector.countNumericFields(append)).isEqualTo(7);
    assertThat(InvalidNumberInjector.withField(append, 1, 1L << 62))
        .isEqualTo(
            new Message.AppendReply(
                FIRST, 5, Integer.MAX_VALUE, false, 7, 8, List.of(new TermRun(9, 10, 11))));
    assertThat(InvalidNumberInjector.withField(append, 6, 0))
        .isEqualTo(
            new Message.AppendReply(FIRST, 5, 6, false, 7, 8, List.of(new TermRun(9, 10, 0))));
    assertThat(
            InvalidNumberInjector.withField(
                new Message.PreVote(FIRST, 1, new EntryId(2, 3)), 2, 1L << 62))
        .isEqualTo(new Message.PreVote(FIRST, 1, new EntryId(2, 1L << 62)));
  }

  @Test
  void invalidNumberInjectorAltersOnlyTheSelectedMessage() {
    InvalidNumberInjector injector = new InvalidNumberInjector(2);
    Message beat = new Message.Heartbeat(FIRST, 1, 2, 3, 4, 0);
    ProcessLifetime member = new ProcessLifetime(0, 1);
    injector.schedule(0, 1, 0, Long.MAX_VALUE);

    assertThat(injector.maybeAlter(new ProcessLifetime(1, 1), Names.GROUP, beat)).isNull();
    assertThat(injector.maybeAlter(member, Names.NEIGHBOUR, beat)).isNull();
    // The injector leaves the first matching message unchanged.
    assertThat(injector.maybeAlter(member, Names.GROUP, beat)).isNull();
    assertThat(injector.maybeAlter(member, Names.GROUP, beat))
        .isEqualTo(new Message.Heartbeat(FIRST, Long.MAX_VALUE, 2, 3, 4, 0));
    assertThat(injector.maybeAlter(member, Names.GROUP, beat)).isNull();
  }

  // Tests with a second group on each host.

  private static ClusterSettings withNeighbour() {
    ClusterSettings base = ClusterSettings.faultFree(3, 2);
    return new ClusterSettings(
        base.network(), base.nodes(), base.clients(), base.group(), false, true);
  }

  @Test
  void secondGroupReplicatesAndRecoversItsOwnLog() {
    Cluster cluster = startCluster(withNeighbour());
    ServiceRunContext<?, ?> neighbour = cluster.neighbour();
    assertThat(neighbour).isNotNull();
    assertThat(neighbour.referenceLog().appliedCount()).isGreaterThan(50);
    assertThat(neighbour.history().count(CheckedCallHistory.State.COMMITTED)).isGreaterThan(50);
    cluster.crash(1);
    simulation.run(Duration.ofSeconds(5));
    cluster.restart(1);
    simulation.run(Duration.ofSeconds(10));
    cluster.history().end();
    neighbour.history().end();
    simulation.run(Duration.ofSeconds(10));

    for (SimulatedNode node : cluster.nodes()) {
      assertThat(node.neighbourApplied()).isEqualTo(neighbour.referenceLog().lastIndex());
      assertThat(node.lastApplied()).isEqualTo(cluster.referenceLog().lastIndex());
    }
  }

  @Test
  void blockedStateMachineDoesNotStallOtherGroup() {
    Cluster cluster = startCluster(withNeighbour());
    ServiceRunContext<?, ?> neighbour = cluster.neighbour();
    assertThat(neighbour).isNotNull();
    long ours = cluster.referenceLog().lastIndex();
    long theirs = neighbour.referenceLog().lastIndex();
    for (SimulatedNode node : cluster.nodes()) {
      // Block the next task that applies entries for three seconds, whichever of the two groups it
      // belongs to.
      environment(node).stage(Stage.APPLY).nextStands(3_000_000_000L);
    }
    simulation.run(Duration.ofSeconds(2));

    long grown = cluster.referenceLog().lastIndex() - ours;
    long beside = neighbour.referenceLog().lastIndex() - theirs;
    assertThat(Math.max(grown, beside)).isGreaterThan(10);
  }

  // Tests of faults that restore or swap a data directory.

  private Cluster bootstrappedCluster() {
    Cluster cluster = startCluster();
    assertThat(cluster.protocol().members().all()).isTrue();
    return cluster;
  }

  @Test
  void lateStartFaultDelaysFirstStart() {
    Cluster cluster = new Cluster(simulation, ClusterSettings.faultFree(3, 1), new Ledger());
    new DirectoryFault.StartsLate(FIRST, 3_000_000_000L).strike(cluster);
    cluster.start();
    cluster.restart(0);
    simulation.run(Duration.ofSeconds(2));
    assertThat(cluster.node(0).isUp()).isFalse();
    simulation.run(Duration.ofSeconds(2));

    assertThat(cluster.node(0).isUp()).isTrue();
    assertThat(simulation.marks().seen()).containsKey("started late");
  }

  @Test
  void copyDirectoryFaultRestartsTheNodeAndThenRestoresAnOldBackup() {
    for (boolean running : new boolean[] {true, false}) {
      ClusterEdgeCasesTest fresh = new ClusterEdgeCasesTest();
      Cluster cluster = fresh.bootstrappedCluster();
      int follower = (cluster.leaderSlot() + 1) % 3;
      int lives = cluster.node(follower).startCount();
      Runnable undo =
          new DirectoryFault.CopyDirectory(cluster.id(follower), 2, running).strike(cluster);
      fresh.simulation.run(Duration.ofSeconds(5));
      assertThat(cluster.node(follower).startCount()).isEqualTo(lives + 2);
      undo.run();

      assertThat(fresh.simulation.marks().seen()).containsKey("copy returned");
      assertThat(cluster.protocol().isCorrupted(follower)).isTrue();
    }
  }

  @Test
  void nodeGetsItsOriginalDirectoryBackAfterRunningOnAnEmptyOne() {
    Cluster cluster = bootstrappedCluster();
    int follower = (cluster.leaderSlot() + 1) % 3;
    new DirectoryFault.Flip(cluster.id(follower), 1_000_000_000L).strike(cluster);
    assertThat(cluster.protocol().node(follower).log().last()).isZero();
    simulation.run(Duration.ofSeconds(3));

    assertThat(simulation.marks().seen()).containsKey("directory flipped");
    assertThat(cluster.protocol().node(follower).log().last()).isPositive();
  }
}
