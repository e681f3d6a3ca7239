package io.bowline.raft;

import static io.bowline.raft.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.NodeId;
import io.bowline.raft.runtime.exec.PauseSkippingEnvironment;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests that leaders and followers report each kind of failure, and that they report recovery.
/// [HealthReportingTimeTest] adds the time limits.
class HealthReportingTest {
  @TempDir Path directory;
  private final Map<NodeId, BreakableDisk> disks = new ConcurrentHashMap<>();
  private final Map<NodeId, Boolean> serves = new ConcurrentHashMap<>();
  private volatile boolean blocked;

  private ThreeNodeFixture open() throws RaftException {
    ThreeNodeFixture three =
        ThreeNodeFixture.withElections(
            directory,
            id -> new PauseSkippingEnvironment(id.value(), null, disk(id)),
            this::onEvent);
    for (NodeId id : ThreeNodeFixture.IDS) {
      three.machine(id).setHook("apply block", () -> block());
      awaitServing(id, true, Polling.PATIENCE);
    }
    three.commit("first");
    return three;
  }

  private void onEvent(NodeId id, String event) {
    if (event.equals("serves") || event.equals("does not serve")) {
      serves.put(id, event.equals("serves"));
    }
  }

  private void block() {
    while (blocked) {
      LockSupport.parkNanos(1_000_000);
    }
  }

  /// Returns how long to wait for a report that is due after this many election timeouts.
  Duration timeLimit(int electionTimeouts) {
    return Polling.PATIENCE;
  }

  private void awaitServing(NodeId id, boolean wanted, Duration limit) {
    await()
        .alias(id + (wanted ? " serves" : " does not serve"))
        .atMost(limit)
        .until(() -> serves.getOrDefault(id, false) == wanted);
  }

  private void awaitUnhealthy(NodeId id, int electionTimeouts) {
    awaitServing(id, false, timeLimit(electionTimeouts));
  }

  private void awaitRecovered(NodeId id) {
    awaitServing(id, true, timeLimit(4));
  }

  private static NodeId pickNode(ThreeNodeFixture three, boolean leads) {
    return leads ? three.leader() : three.follower();
  }

  @ParameterizedTest(name = "leads: {0}")
  @ValueSource(booleans = {true, false})
  void nodeIsUnhealthyWhileApplyIsStuck(boolean leads) throws Exception {
    try (ThreeNodeFixture three = open()) {
      NodeId id = pickNode(three, leads);
      ThreeNodeFixture.IDS.stream()
          .filter(other -> !other.equals(id))
          .forEach(other -> three.machine(other).removeHook("apply block"));
      blocked = true;
      var _ = three.node(three.leader()).propose("block");

      awaitUnhealthy(id, 1);
      blocked = false;
      awaitRecovered(id);
    }
  }

  @ParameterizedTest(name = "leads: {0}")
  @ValueSource(booleans = {true, false})
  void nodeIsUnhealthyWhileIsolated(boolean leads) throws Exception {
    try (ThreeNodeFixture three = open()) {
      NodeId id = pickNode(three, leads);
      three.network.isolate(id);

      awaitUnhealthy(id, 2);
      three.network.heal();
      awaitRecovered(id);
    }
  }

  @Test
  void allNodesAreUnhealthyWithoutQuorum() throws Exception {
    try (ThreeNodeFixture three = open()) {
      NodeId left = three.leader();
      for (NodeId id : ThreeNodeFixture.IDS) {
        if (!id.equals(left)) {
          three.network.isolate(id);
        }
      }
      for (NodeId id : ThreeNodeFixture.IDS) {
        awaitUnhealthy(id, 2);
      }
      three.network.heal();
      for (NodeId id : ThreeNodeFixture.IDS) {
        awaitRecovered(id);
      }
    }
  }

  @ParameterizedTest(name = "leads: {0}")
  @ValueSource(booleans = {true, false})
  void nodeIsUnhealthyWhileDiskStalls(boolean leads) throws Exception {
    try (ThreeNodeFixture three = open()) {
      NodeId id = pickNode(three, leads);
      disk(id).fault = BreakableDisk.Fault.STALLS;
      var _ = three.node(three.leader()).propose("x");

      awaitUnhealthy(id, 1);
      disk(id).fault = BreakableDisk.Fault.NONE;
      awaitRecovered(id);
    }
  }

  @ParameterizedTest(name = "leads: {0}")
  @ValueSource(booleans = {true, false})
  void nodeIsUnhealthyWhileDiskIsFull(boolean leads) throws Exception {
    try (ThreeNodeFixture three = open()) {
      NodeId id = pickNode(three, leads);
      disk(id).fault = BreakableDisk.Fault.FULL;
      // This large command makes the node allocate a new log segment, which fails on the full
      // disk.
      three.commit("x".repeat(35_000));

      awaitUnhealthy(id, 1);
      disk(id).fault = BreakableDisk.Fault.NONE;
      awaitRecovered(id);
    }
  }

  @ParameterizedTest(name = "leads: {0}")
  @ValueSource(booleans = {true, false})
  void nodeIsUnhealthyAfterFsyncFails(boolean leads) throws Exception {
    try (ThreeNodeFixture three = open()) {
      NodeId id = pickNode(three, leads);
      disk(id).fault = BreakableDisk.Fault.FAILS;
      var _ = three.node(three.leader()).propose("x");

      awaitUnhealthy(id, 0);
      await()
          .untilAsserted(
              () -> assertThat(three.events(id)).anyMatch(e -> e.startsWith("halted: ")));
    }
  }

  @ParameterizedTest(name = "leads: {0}")
  @ValueSource(booleans = {true, false})
  void nodeIsUnhealthyAfterApplyThrows(boolean leads) throws Exception {
    try (ThreeNodeFixture three = open()) {
      NodeId id = pickNode(three, leads);
      three.machine(id).setHook("StateMachine.apply", HealthReportingTest::fail);
      var _ = three.node(three.leader()).propose("x");

      awaitUnhealthy(id, 0);
      await()
          .untilAsserted(() ->
              assertThat(three.events(id))
                  .anyMatch(e -> e.matches("halted: .*IllegalStateException.*")));
    }
  }

  private static void fail() {
    throw new IllegalStateException("a bug of the machine");
  }

  @ParameterizedTest(name = "leads: {0}")
  @ValueSource(booleans = {true, false})
  void nodeIsUnhealthyAfterClose(boolean leads) throws Exception {
    try (ThreeNodeFixture three = open()) {
      NodeId id = pickNode(three, leads);
      three.close(id);

      awaitUnhealthy(id, 0);
    }
  }

  private BreakableDisk disk(NodeId id) {
    return disks.computeIfAbsent(id, _ -> new BreakableDisk());
  }
}
