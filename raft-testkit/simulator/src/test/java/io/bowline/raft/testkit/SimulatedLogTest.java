package io.bowline.raft.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.logging.GuardedLogger;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.testkit.cluster.RunExtension;
import io.bowline.raft.testkit.simulation.RunObserver;
import io.bowline.raft.testkit.workload.Ledger;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Tests the routing of log output from simulated nodes.
class SimulatedLogTest {
  @Test
  void nodesLogToTraceInsteadOfProcessLogger() {
    List<String> processLog = new ArrayList<>();
    StringBuilder trace = new StringBuilder();
    GuardedLogger.Diversion before = GuardedLogger.divert((_, text) -> processLog.add(text.get()));
    try {
      RunPlan plan = RunPlan.of(1).withNodes(3).withLength(Duration.ofSeconds(3));
      RunExtension settings = simulation -> SimulatedRun.settingsOf(plan, simulation);
      new SimulatedRun(plan, RunObserver.NONE, new Ledger(), settings, trace).run().requirePassed();
      SimulatedCluster scripted = SimulatedCluster.of(3);
      scripted.serve(DiaryStateMachine::new, Codec.utf8(), Codec.utf8());
      scripted.crash(scripted.leader());
      scripted.heal();
      scripted.settle();
      GuardedLogger.of(getClass()).info("the host's own");
    } finally {
      GuardedLogger.divert(before);
    }

    assertThat(processLog).containsExactly("the host's own");
    assertThat(trace).containsPattern("INFO node n1, group \\w+, term 0: started");
  }

  @Test
  void checkOfACorruptDiskLogsNothingToTheProcess() {
    SimulatedCluster cluster = SimulatedCluster.of(3);
    var store =
        cluster.serve(() -> new SampleStore(SampleStore.Bug.NONE), Codec.utf8(), Codec.utf8());
    NodeId node = cluster.leader();
    for (int snapshots = 0; snapshots < 2; snapshots++) {
      store.write("a1");
      cluster.snapshot(node);
    }
    var files = cluster.cluster().protocol().node(cluster.cluster().slot(node)).snapshotFiles();
    files.get(1).damage(0, new byte[] {1}, true); // The header of the newest snapshot.
    List<String> processLog = new ArrayList<>();
    GuardedLogger.Diversion before = GuardedLogger.divert((_, text) -> processLog.add(text.get()));
    try {
      cluster.settle();
    } finally {
      GuardedLogger.divert(before);
    }

    assertThat(processLog).isEmpty();
  }
}
