package io.bowline.raft;

import static io.bowline.raft.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.NodeId;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that leaders and followers report each kind of failure within the time given in
 * docs/operations/health.md, and that they report recovery.
 */
@Timeout(60)
class HealthReportingTest {
  private static final long ELECTION_TIMEOUT_MILLIS = ThreeNodeFixture.ELECTION_TIMEOUT.toMillis();

  /** Extra milliseconds allowed for thread scheduling delays. */
  private static final long SLACK = 1_000;

  @TempDir Path directory;
  private final Map<NodeId, BreakableDisk> disks = new ConcurrentHashMap<>();
  private final Map<NodeId, Boolean> serves = new ConcurrentHashMap<>();
  private volatile boolean blocked;

  private ThreeNodeFixture open() throws RaftException {
    ThreeNodeFixture three =
        new ThreeNodeFixture(
            directory,
            (id, host) -> host.disk(disks.computeIfAbsent(id, any -> new BreakableDisk())),
            (id, event) -> onEvent(id, event));
    for (NodeId id : ThreeNodeFixture.IDS) {
      three.machine(id).setHook("apply block", () -> block());
      awaitServing(id, true, 20_000);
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

  private long awaitServing(NodeId id, boolean wanted, long timeoutMillis) {
    long asked = System.nanoTime();
    await()
        .alias(id + (wanted ? " serves" : " does not serve"))
        .atMost(Duration.ofMillis(timeoutMillis))
        .pollDelay(Duration.ZERO)
        .pollInterval(Duration.ofMillis(2))
        .until(() -> serves.getOrDefault(id, false) == wanted);
    return (System.nanoTime() - asked) / 1_000_000;
  }

  private void awaitUnhealthy(NodeId id, String trouble, long bound) {
    long millis = awaitServing(id, false, bound + SLACK);
    System.out.println(trouble + " was reported after " + millis + " ms (limit " + bound + " ms)");
  }

  private void awaitRecovered(NodeId id, String trouble) {
    long millis = awaitServing(id, true, 4 * ELECTION_TIMEOUT_MILLIS + SLACK);
    System.out.println(trouble + " cleared after " + millis + " ms");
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
      var unused = three.node(three.leader()).propose("block");

      awaitUnhealthy(id, "apply_stuck", ELECTION_TIMEOUT_MILLIS);
      blocked = false;
      awaitRecovered(id, "apply_stuck");
    }
  }

  @ParameterizedTest(name = "leads: {0}")
  @ValueSource(booleans = {true, false})
  void nodeIsUnhealthyWhileIsolated(boolean leads) throws Exception {
    try (ThreeNodeFixture three = open()) {
      NodeId id = pickNode(three, leads);
      three.network.isolate(id);

      awaitUnhealthy(id, "no_leader", 2 * ELECTION_TIMEOUT_MILLIS);
      three.network.heal();
      awaitRecovered(id, "no_leader");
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
        awaitUnhealthy(id, "no_leader of " + id, 2 * ELECTION_TIMEOUT_MILLIS);
      }
      three.network.heal();
      for (NodeId id : ThreeNodeFixture.IDS) {
        awaitRecovered(id, "no_leader of " + id);
      }
    }
  }

  @ParameterizedTest(name = "leads: {0}")
  @ValueSource(booleans = {true, false})
  void nodeIsUnhealthyWhileDiskStalls(boolean leads) throws Exception {
    try (ThreeNodeFixture three = open()) {
      NodeId id = pickNode(three, leads);
      disk(id).fault = BreakableDisk.Fault.STALLS;
      var unused = three.node(three.leader()).propose("x");

      awaitUnhealthy(id, "disk_stalled", ELECTION_TIMEOUT_MILLIS);
      disk(id).fault = BreakableDisk.Fault.NONE;
      awaitRecovered(id, "disk_stalled");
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
      three.commit("x".repeat(45_000));

      awaitUnhealthy(id, "disk_full", ELECTION_TIMEOUT_MILLIS);
      disk(id).fault = BreakableDisk.Fault.NONE;
      awaitRecovered(id, "disk_full");
    }
  }

  @ParameterizedTest(name = "leads: {0}")
  @ValueSource(booleans = {true, false})
  void nodeIsUnhealthyAfterFsyncFails(boolean leads) throws Exception {
    try (ThreeNodeFixture three = open()) {
      NodeId id = pickNode(three, leads);
      disk(id).fault = BreakableDisk.Fault.FAILS;
      var unused = three.node(three.leader()).propose("x");

      awaitUnhealthy(id, "halt on log failure", 0);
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
      var unused = three.node(three.leader()).propose("x");

      awaitUnhealthy(id, "halt on apply failure", 0);
      assertThat(three.events(id)).anyMatch(e -> e.contains("a bug of the machine"));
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

      awaitUnhealthy(id, "close", 0);
    }
  }

  private BreakableDisk disk(NodeId id) {
    return disks.computeIfAbsent(id, any -> new BreakableDisk());
  }
}
