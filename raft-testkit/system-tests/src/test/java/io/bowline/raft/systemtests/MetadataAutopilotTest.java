package io.bowline.raft.systemtests;

import static io.bowline.raft.systemtests.MetadataCluster.GROUPS;
import static io.bowline.raft.systemtests.MetadataCluster.ROOT_GROUP;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.client.RaftClient;
import io.bowline.raft.examples.recipes.MetadataApi;
import io.bowline.raft.examples.recipes.MetadataApi.Command;
import io.bowline.raft.examples.recipes.MetadataApi.Put;
import io.bowline.raft.examples.recipes.MetadataApi.Result;
import io.bowline.raft.fixtures.DisasterSteps;
import io.bowline.raft.fixtures.Report;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.parallel.Isolated;

/// Takes a [MetadataCluster] through the life of a deployment, in which all listed hosts vote.
/// Needs `openssl`.
@Tag("long")
@Isolated
@Timeout(value = 30, unit = TimeUnit.MINUTES)
class MetadataAutopilotTest {
  private static final List<Integer> THREE = List.of(0, 1, 2);
  private static final List<Integer> FIVE = List.of(0, 1, 2, 3, 4);
  private static final Duration DROP_AFTER = Duration.ofSeconds(10);

  /// Twice as long as hosts need to agree on their list.
  private static final Duration QUIET_TIME = Duration.ofSeconds(20);

  private final List<MetadataWorkload> workloads = new ArrayList<>();
  private ChaosMonitor monitor;
  private MetadataCluster cluster;

  /// Bootstraps three hosts, and then runs the steps.
  private void run(String name, int size, Executable steps) throws IOException {
    monitor = new ChaosMonitor();
    try (MetadataCluster opened = new MetadataCluster(name, size, 0, DROP_AFTER, monitor)) {
      cluster = opened;
      try {
        cluster.bootstrap(THREE);
        steps.execute();
      } catch (Throwable e) {
        monitor.fail(e);
      } finally {
        workloads.forEach(MetadataWorkload::close);
      }
      cluster.report("logs and data in " + cluster.directory());
    }
  }

  @Test
  void clusterScalesAndReplacesHostsUnderLoadWithoutACommand() throws IOException {
    run(
        "autopilot-lifecycle",
        6,
        () -> {
          for (String group : GROUPS) {
            MetadataWorkload workload = new MetadataWorkload(group, cluster, monitor);
            workloads.add(workload);
            workload.start(new Random(workloads.size()));
          }
          scaleUp();
          scaleDown();
          scaleUp(); // with the volumes of the dropped hosts
          wipeEachVolume();
          replaceADeadHost();

          workloads.forEach(MetadataWorkload::stopWriting);
          for (MetadataWorkload workload : workloads) {
            workload.finish();
          }
          for (String group : GROUPS) {
            cluster.requireEqualStates(group);
          }
          assertThat(monitor.countOf("acknowledged puts seen exactly once")).isPositive();
          assertThat(monitor.counts().keySet())
              .noneMatch(event -> event.matches(".* (refused|unknown)"));
        });
  }

  private void scaleUp() throws IOException, InterruptedException {
    monitor.print("scaling up");
    cluster.start(3);
    cluster.start(4);
    cluster.list(FIVE);
    cluster.awaitHealthy();
  }

  private void scaleDown() throws IOException, InterruptedException {
    monitor.print("scaling down");
    cluster.list(THREE);
    cluster.awaitHealthy();
    // One at a time, because neither host may have reported yet that it is empty. Autopilot keeps
    // two such hosts, which could share a group that no other host knows.
    for (int host : List.of(3, 4)) {
      cluster.retire(host);
      cluster.awaitHealthy();
    }
  }

  /// Like an orchestrator, waits only for a host's readiness before it takes the next one.
  private void wipeEachVolume() throws IOException, InterruptedException {
    for (int host : FIVE) {
      monitor.print("wiping " + cluster.name(host));
      cluster.wipe(host);
      cluster.start(host);
      cluster.awaitReady(host);
    }
    cluster.awaitHealthy();
  }

  private void replaceADeadHost() throws IOException, InterruptedException {
    int dead = cluster.leader(ROOT_GROUP).orElse(0);
    monitor.print("killing " + cluster.name(dead) + " for good");
    cluster.retire(dead);
    List<Integer> hosts = new ArrayList<>(FIVE);
    hosts.set(dead, 5);
    cluster.list(hosts);
    cluster.start(5);
    cluster.awaitHealthy();
  }

  @Test
  void lostMajorityWaitsForRecoverAndTotalLossFormsNothing() throws IOException {
    run(
        "autopilot-loss",
        3,
        () -> {
          for (String group : GROUPS) {
            try (RaftClient<Command, Result> client = cluster.clientBuilder(group).open()) {
              client.submitAndWait(new Put("key", group, null, null)).orElseThrow();
            }
            cluster.requireEqualStates(group); // The survivor has the put.
          }
          loseAMajority();
          recover();
          loseAllVolumes();
        });
  }

  private void loseAMajority() throws IOException, InterruptedException {
    Report before = cluster.status(2);
    wipeAndStart(List.of(0, 1));

    assertNothingForms(List.of(0, 1));
    Report after = cluster.status(2);
    for (String group : GROUPS) {
      assertThat(cluster.leader(group)).as("leader of %s", group).isEmpty();
      for (String value : List.of(".members", ".voters", ".membershipIndex", ".incarnation")) {
        assertThat(after.text(group + value))
            .as(group + value)
            .isEqualTo(before.text(group + value));
      }
    }
  }

  /// Only the survivor is touched. The empty hosts keep running, and join by themselves.
  private void recover() throws IOException, InterruptedException {
    cluster.kill(2);
    Path data = cluster.data(2);
    DisasterSteps.recoverAlone(
        MetadataHost.hostDirectory(data),
        MetadataHost.databaseDirectory(data, "{group}").toString(),
        DisasterSteps.rocksDbReader());
    cluster.expectNewReplicas(2);
    cluster.start(2);

    cluster.awaitHealthy();
    for (String group : GROUPS) {
      try (RaftClient<Command, Result> client = cluster.clientBuilder(group).open()) {
        assertThat(client.readAndWait(MetadataApi.GET, "key").orElseThrow().value())
            .isEqualTo(group);
      }
      cluster.requireEqualStates(group);
    }
  }

  private void loseAllVolumes() throws IOException, InterruptedException {
    wipeAndStart(THREE);

    assertNothingForms(THREE);
    for (int host : THREE) {
      assertThat(cluster.status(host).text(ROOT_GROUP + ".bootstrap")).isEqualTo("FRESH");
    }
  }

  private void wipeAndStart(List<Integer> hosts) throws IOException, InterruptedException {
    monitor.print("wiping " + hosts.stream().map(cluster::name).toList());
    for (int host : hosts) {
      cluster.wipe(host);
    }
    for (int host : hosts) {
      cluster.start(host);
    }
    cluster.awaitOpen(hosts);
  }

  private void assertNothingForms(List<Integer> empty) throws IOException, InterruptedException {
    cluster.observe(QUIET_TIME);
    for (int host : empty) {
      Report status = cluster.status(host);
      assertThat(status.text(ROOT_GROUP + ".trouble")).isNotEmpty();
      for (String group : GROUPS) {
        assertThat(status.number(group + ".lastIndex")).as("%s", status).isZero();
      }
    }
  }
}
