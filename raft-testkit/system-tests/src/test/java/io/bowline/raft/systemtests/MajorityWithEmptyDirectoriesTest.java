package io.bowline.raft.systemtests;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.bowline.raft.fixtures.Report;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/// Restarts two of three nodes with empty data directories, as when volumes fail to mount after a
/// reboot. They must not bootstrap a second group, must log the cause, and must lose no
/// acknowledged write.
@Tag("long")
@Timeout(200)
@Execution(ExecutionMode.CONCURRENT)
class MajorityWithEmptyDirectoriesTest {
  private static final long COMMANDS = 1_000;
  private static final Duration OBSERVATION_TIME = Duration.ofSeconds(6);
  private static final List<Integer> EMPTIED = List.of(1, 2);

  @Test
  void majorityRestartedWithEmptyDirectoriesDoesNotBootstrapOrOverwriteData() throws Exception {
    try (ChaosCluster cluster = ChaosCluster.throttled("emptied-majority", "timeout=1000")) {
      long written = writeAndStop(cluster);
      for (int node : EMPTIED) {
        hideDataDirectory(cluster.nodes.data(node));
        cluster.nodes.start(node);
      }
      assertNoneServes(cluster, EMPTIED);
      for (int node : EMPTIED) {
        assertServesNothing(cluster.send(node, "propose"));
      }
      cluster.nodes.start(0);
      for (int node : EMPTIED) {
        await()
            .alias("the emptied node logs that n1 does not recognize its incarnation")
            .atMost(ChaosCluster.TIMEOUT)
            .until(() -> Files.readString(cluster.nodes.log(node)).contains("stays out"));
      }
      assertNoneServes(cluster, List.of(0, 1, 2));
      System.out.println(Files.readString(cluster.nodes.log(0)));

      for (int node = 0; node < ChaosCluster.SIZE; node++) {
        Report report = cluster.send(node, "propose");
        assertServesNothing(report);
        assertServesNothing(cluster.send(node, "read"));
      }
      assertThat(cluster.report(0).text("halted")).isEmpty();
      // Put the original directories back, as if the volumes were mounted again.
      for (int node : EMPTIED) {
        cluster.nodes.process(node).close();
        restoreDataDirectory(cluster.nodes.data(node));
        cluster.nodes.start(node);
      }
      for (int node = 0; node < ChaosCluster.SIZE; node++) {
        cluster.awaitCommands(node, written);
      }
      int leader = cluster.awaitLeader();
      await()
          .atMost(ChaosCluster.TIMEOUT)
          .until(() -> cluster.send(leader, "read").number("value") == written);
    }
  }

  @Test
  void resumeFailsWhenDataDirectoryIsMissing() throws Exception {
    try (ChaosCluster cluster = ChaosCluster.throttled("resumed-majority")) {
      long written = writeAndStop(cluster);
      cluster.overrideOptions("start=later");
      for (int node : EMPTIED) {
        hideDataDirectory(cluster.nodes.data(node));
        cluster.nodes.start(node);
        assertThat(cluster.nodes.process(node).awaitExit(30)).isTrue();
        assertThat(Files.readString(cluster.nodes.log(node)))
            .contains(cluster.nodes.data(node).toString());
        assertThat(cluster.nodes.data(node)).doesNotExist();
        restoreDataDirectory(cluster.nodes.data(node));
      }
      int leader = cluster.startAll();
      await()
          .atMost(ChaosCluster.TIMEOUT)
          .until(() -> cluster.send(leader, "read").number("value") == written);
    }
  }

  private static long writeAndStop(ChaosCluster cluster) throws IOException {
    int leader = cluster.startAll();
    cluster.send(leader, "callers=16 bytes=64");
    await()
        .atMost(ChaosCluster.TIMEOUT)
        .until(() -> cluster.report(leader).number("committed") >= COMMANDS);
    cluster.send(leader, "rest");
    await().atMost(ChaosCluster.TIMEOUT).until(() -> cluster.report(leader).number("pending") == 0);
    long written = cluster.report(leader).number("commands");
    for (int node = 0; node < ChaosCluster.SIZE; node++) {
      cluster.awaitCommands(node, written);
    }
    cluster.nodes.close();
    return written;
  }

  private static void assertNoneServes(ChaosCluster cluster, List<Integer> nodes) {
    FaultDuration.assertThroughout(
        OBSERVATION_TIME, () -> nodes.forEach(node -> assertNotServing(cluster.report(node))));
  }

  private static void assertServesNothing(Report call) {
    assertNotServing(call);
    assertThat(call.text("outcome")).startsWith("NotCommitted");
  }

  private static void assertNotServing(Report report) {
    assertThat(report.text("serves")).isEqualTo("false");
    assertThat(report.text("role")).isNotEqualTo("LEADER");
  }

  private static void hideDataDirectory(Path data) throws IOException {
    Files.move(data, data.resolveSibling(data.getFileName() + ".aside"));
  }

  private static void restoreDataDirectory(Path data) throws IOException {
    if (Files.exists(data)) {
      Files.move(data, data.resolveSibling(data.getFileName() + ".empty"));
    }
    Files.move(data.resolveSibling(data.getFileName() + ".aside"), data);
  }
}
