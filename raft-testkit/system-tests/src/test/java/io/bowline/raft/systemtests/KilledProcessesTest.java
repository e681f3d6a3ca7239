package io.bowline.raft.systemtests;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.Outcome;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.Isolated;

/// Tests that acknowledged writes survive when all three nodes are killed at once with SIGKILL.
@Timeout(value = 15, unit = TimeUnit.MINUTES)
@Tag("slow")
@Isolated
class KilledProcessesTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(40);
  private static final int OUTSTANDING = 64;

  @Test
  void incrementsApplyExactlyOnceAcrossClusterKills() throws Exception {
    assertNothingLostByKills(3);
  }

  @Test
  @Tag("long")
  void incrementsApplyExactlyOnceAcrossTwentyClusterKills() throws Exception {
    assertNothingLostByKills(20);
  }

  @Test
  void incrementsApplyExactlyOnceAcrossPowerCuts() throws Exception {
    assertNothingLostByPowerCuts(3);
  }

  @Test
  @Tag("long")
  void incrementsApplyExactlyOnceAcrossTwentyPowerCuts() throws Exception {
    assertNothingLostByPowerCuts(20);
  }

  private static void assertNothingLostByKills(int rounds) throws Exception {
    try (ChaosCluster cluster = new ChaosCluster("kill-all", "recording")) {
      List<IncrementWorkload.Call> acknowledged = killAllInRounds(cluster, rounds, "kill-all");

      assertThat(acknowledged).hasSizeGreaterThan(100);
      assertEachWasDurableOnTwo(cluster, acknowledged);
    }
  }

  private static void assertNothingLostByPowerCuts(int rounds) throws Exception {
    try (ChaosCluster cluster = new ChaosCluster("power-cut", "losing")) {
      assertThat(killAllInRounds(cluster, rounds, "power-cut")).hasSizeGreaterThan(100);
    }
  }

  private static List<IncrementWorkload.Call> killAllInRounds(
      ChaosCluster cluster, int rounds, String name) throws Exception {
    CounterHistory history = new CounterHistory();
    try (IncrementWorkload load =
        new IncrementWorkload(cluster.nodes.addresses(), TIMEOUT, history)) {
      Random random = new Random();
      load.start(OUTSTANDING);
      for (int round = 0; round < rounds; round++) {
        load.awaitAcks(100 + random.nextInt(1_000)); // kill at a random point
        cluster.nodes.killAll();
        cluster.nodes.startAll();
        cluster.awaitLeader();
      }
      load.awaitAcks(100);
      load.stop();
      Map<String, Long> outcomes =
          load.calls.stream()
              .collect(
                  Collectors.groupingBy(
                      call -> call.outcome().getClass().getSimpleName(), Collectors.counting()));
      System.out.println(rounds + " rounds of kill -9 of all: " + outcomes);
      load.assertExactlyOnce();
      history.assertLinearizable(name);
      return load.acknowledged();
    }
  }

  /// Asserts that each entry was fsynced on two nodes before it was acknowledged.
  private static void assertEachWasDurableOnTwo(
      ChaosCluster cluster, List<IncrementWorkload.Call> acknowledged) throws Exception {
    List<FsyncRecords> nodes = new ArrayList<>();
    for (int node = 0; node < cluster.nodes.size(); node++) {
      Path data = cluster.nodes.data(node);
      nodes.add(FsyncRecords.read(data.resolveSibling(data.getFileName() + ".syncs")));
    }
    List<IncrementWorkload.Call> early =
        acknowledged.stream().filter(call -> !wasDurableOnTwo(nodes, call)).toList();

    assertThat(early).as("calls acknowledged before they were durable on two nodes").isEmpty();
    System.out.println(acknowledged.size() + " acknowledgements checked against the fsync records");
  }

  private static boolean wasDurableOnTwo(List<FsyncRecords> nodes, IncrementWorkload.Call call) {
    long index = ((Outcome.Committed<?>) call.outcome()).index();
    Map<EntryId, Long> holders =
        nodes.stream()
            .flatMap(node -> node.durableBy(index, call.endNanos()).stream())
            .collect(Collectors.groupingBy(id -> id, Collectors.counting()));
    return holders.values().stream().anyMatch(count -> count >= 2);
  }
}
