package io.bowline.raft.compatibility;

import static io.bowline.raft.compatibility.MixedProcesses.TIMEOUT;
import static io.bowline.raft.compatibility.MixedProcesses.Version.CURRENT;
import static io.bowline.raft.compatibility.MixedProcesses.Version.RELEASED;
import static io.bowline.raft.compatibility.ShardProcess.SHARDS;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.bowline.raft.compatibility.MixedProcesses.Version;
import io.bowline.raft.fixtures.NodeProcess;
import io.bowline.raft.fixtures.Ports;
import io.bowline.raft.fixtures.ProcessCluster;
import io.bowline.raft.logging.BuildVersion;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/// Upgrades a cluster with placed groups from the last release to this build and rolls it back, one
/// host at a time. A client of each version writes to the groups throughout.
@Tag("long")
@Timeout(value = 30, unit = TimeUnit.MINUTES)
class MixedPlacementTest {
  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path directory;

  private final List<String> addresses =
      Ports.freeForLongRun(4).stream().map(port -> "127.0.0.1:" + port).toList();
  private final Map<Integer, NodeProcess> hosts = new TreeMap<>();
  private final Map<Version, NodeProcess> clients = new EnumMap<>(Version.class);
  private final Map<Version, NodeProcess> clis = new EnumMap<>(Version.class);
  private final List<String> groups = new ArrayList<>();
  private MixedProcesses processes;
  private Process archiver;

  @AfterEach
  void killProcesses() throws InterruptedException {
    killArchiver();
    if (processes != null) {
      processes.close();
    }
  }

  @Test
  void operatorUpgradesAndRollsBackWithEitherCliWhileAnArchiverRuns() throws Exception {
    processes = new MixedProcesses(directory);
    for (Version version : Version.values()) {
      clis.put(version, processes.start(version, "cli-" + version, CliProcess.class.getName()));
    }
    startReleasedCluster();
    restartArchiver(RELEASED);
    assertBothDoctorsPass(false);

    for (Version version : List.of(CURRENT, RELEASED)) {
      for (int id = 0; id < 3; id++) {
        for (Version cli : Version.values()) {
          repeatUntilSuccess(cli, "admin can-stop n" + id + " --wait");
        }
        if (id == 1) {
          // Each archiver continues the other's files, and follows hosts of both versions.
          restartArchiver(version);
          hosts.get(id).kill();
          assertBothClisRefuseToStop("n2");
        }
        restart(id, version);
        assertBothDoctorsPass(id < 2);
      }
    }

    assertEveryWriteAppliedOnce();
    assertBothClisRestoreEveryOrder();
  }

  @Test
  void mixedHostsPlaceGroupsAndReplaceLostDisksAndThenRollBack() throws Exception {
    processes = new MixedProcesses(directory);
    startReleasedCluster();

    restart(0, CURRENT);
    listFirst(4);
    startHost(3, CURRENT);
    eventually("replicas move to the new host").until(() -> !shards(hosts.get(3)).isEmpty());
    awaitSettled("the move");

    // Hosts 0 and 3 now run this build, and hosts 1 and 2 the release.
    List<String> created = List.of("created-by-current", "created-by-released");
    create(0, created.get(0));
    create(1, created.get(1));
    awaitSettled("creating groups");
    created.forEach(group -> incrementTo(1, group));
    loseDisk(0, CURRENT);
    loseDisk(1, RELEASED);

    restart(1, CURRENT);
    restart(2, CURRENT);
    created.forEach(group -> incrementTo(2, group));
    for (int id = 0; id < addresses.size(); id++) {
      restart(id, RELEASED);
    }

    created.forEach(group -> incrementTo(3, group));
    assertEveryWriteAppliedOnce();
  }

  private void incrementTo(long expected, String group) {
    assertThat(number(holders(group).getFirst(), "add " + group + " writes")).isEqualTo(expected);
    awaitCount(group, "writes", expected);
  }

  private void startReleasedCluster() throws IOException {
    listFirst(3);
    for (int id = 0; id < 3; id++) {
      startHost(id, RELEASED);
    }
    eventually("bootstrap").until(() -> processes.ask(hosts.get(0), "bootstrap"), "true"::equals);
    SHARDS.forEach(shard -> create(0, shard));
    for (Version version : Version.values()) {
      String key = version.name();
      String all = String.join(",", addresses);
      clients.put(
          version, processes.start(version, key, ShardProcess.class.getName(), "client", key, all));
    }
    awaitSettled("the first start");
  }

  private String runCli(Version version, String command) {
    return processes.ask(clis.get(version), command + connection());
  }

  private String repeatUntilSuccess(Version version, String command) {
    return eventually(command)
        .until(() -> runCli(version, command), answer -> answer.startsWith("exit 0:"));
  }

  private String connection() {
    return " --plaintext --nodes " + String.join(",", addresses.subList(0, hosts.size()));
  }

  private void restartArchiver(Version version) throws Exception {
    killArchiver();
    String command = "admin archive archive --group " + OrderNode.GROUP + connection();
    archiver = processes.cli(version).start(command, directory.resolve("archiver.log"));
  }

  private void killArchiver() throws InterruptedException {
    if (archiver != null) {
      archiver.destroyForcibly().waitFor();
    }
  }

  private void assertBothDoctorsPass(boolean isMixed) {
    for (Version version : Version.values()) {
      String report = repeatUntilSuccess(version, "doctor --compare-state");
      if (isMixed) {
        assertThat(report).contains("the versions differ", BuildVersion.TEXT);
      } else {
        assertThat(report).doesNotContain("the versions differ");
      }
    }
    assertThat(archiver.isAlive()).as("the archiver runs; logs are in %s", directory).isTrue();
  }

  private void assertBothClisRefuseToStop(String node) {
    for (Version version : Version.values()) {
      assertThat(runCli(version, "admin can-stop " + node))
          .startsWith("exit 1:")
          .contains(OrderNode.GROUP);
    }
  }

  private void assertBothClisRestoreEveryOrder() throws Exception {
    long orders = clients.values().stream().mapToLong(client -> number(client, "rounds")).sum();
    // A restore to a time may omit the last second, and fails until the archive reaches that time.
    String until = " --until " + Instant.now().plusSeconds(2);
    for (Version version : Version.values()) {
      String name = version == RELEASED ? "old-copy" : "new-copy";
      Path copy = Files.createDirectory(directory.resolve(name));
      processes.cli(version).repeatUntilSuccess(OrderNode.restoreCommand(name) + until);
      try (OrderNode node = new OrderNode(copy)) {
        assertThat(node.count(Orders.VALID)).isEqualTo(orders);
        assertThat(node.count(Orders.INVALID)).isZero();
      }
    }
  }

  private void listFirst(int count) throws IOException {
    String list =
        IntStream.range(0, count)
            .mapToObj(id -> "n" + id + "=" + addresses.get(id))
            .collect(joining("\n"));
    Path next = Files.writeString(directory.resolve("next-hosts"), list);
    Files.move(next, directory.resolve("hosts"), StandardCopyOption.ATOMIC_MOVE);
  }

  private void create(int host, String group) {
    eventually("creating " + group)
        .until(() -> processes.ask(hosts.get(host), "create " + group), "{}"::equals);
    groups.add(group);
  }

  private void restart(int id, Version version) throws IOException {
    if (id == 1) { // The other version must also recover from a crash.
      hosts.get(id).kill();
    } else {
      hosts.get(id).close();
    }
    startHost(id, version);
    awaitSettled("restarting n" + id + " as " + version);
  }

  private void loseDisk(int id, Version version) throws IOException {
    hosts.get(id).kill();
    ProcessCluster.wipe(directory.resolve("n" + id));
    startHost(id, version);
    awaitSettled("wiping n" + id);
  }

  private void startHost(int id, Version version) throws IOException {
    String name = "n" + id;
    String main = ShardProcess.class.getName();
    hosts.put(
        id,
        processes.start(
            version, name, main, "host", name, addresses.get(id), directory.toString()));
  }

  /// Waits until each group has just the replicas that every host wants, and accepts writes.
  private void awaitSettled(String step) {
    eventually("the hosts settle after " + step)
        .untilAsserted(() -> {
          hosts.values().forEach(it -> assertThat(processes.ask(it, "unsettled")).isEqualTo("[]"));
          for (String group : groups) {
            assertThat(holders(group)).as("replicas of %s", group).hasSize(ShardHost.VOTERS);
          }
        });
    for (NodeProcess client : clients.values()) {
      long target = number(client, "rounds") + 2;
      eventually("writes after " + step).until(() -> number(client, "rounds") >= target);
    }
  }

  private void assertEveryWriteAppliedOnce() {
    long timers = 0;
    for (Version version : Version.values()) {
      long rounds = number(clients.get(version), "stop");
      SHARDS.forEach(shard -> awaitCount(shard, version.name(), rounds));
      timers += rounds;
    }
    for (String shard : SHARDS) {
      awaitCount(shard, ShardHost.FIRED, timers);
      assertThat(counts(shard, ShardHost.FIRING_HISTORY).stream().distinct()).hasSize(1);
    }
  }

  private void awaitCount(String shard, String key, long expected) {
    eventually(key + " in " + shard)
        .untilAsserted(() -> assertThat(counts(shard, key)).containsOnly(expected));
  }

  private List<Long> counts(String shard, String key) {
    return holders(shard).stream().map(host -> number(host, "count " + shard + " " + key)).toList();
  }

  private List<NodeProcess> holders(String group) {
    return hosts.values().stream().filter(host -> shards(host).contains(group)).toList();
  }

  private List<String> shards(NodeProcess host) {
    String answer = processes.ask(host, "shards");
    return answer.isEmpty() ? List.of() : List.of(answer.split(" ", -1));
  }

  private long number(NodeProcess process, String request) {
    return Long.parseLong(processes.ask(process, request));
  }

  private ConditionFactory eventually(String condition) {
    return await(condition + "; logs are in " + directory)
        .atMost(TIMEOUT)
        .pollDelay(Duration.ZERO)
        .pollInterval(Duration.ofMillis(300));
  }
}
