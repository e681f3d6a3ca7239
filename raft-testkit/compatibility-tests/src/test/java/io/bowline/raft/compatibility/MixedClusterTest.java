package io.bowline.raft.compatibility;

import static io.bowline.raft.compatibility.CounterProcess.INITIAL_NODES;
import static io.bowline.raft.compatibility.MixedProcesses.TIMEOUT;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.bowline.raft.compatibility.CounterProcess.Setup;
import io.bowline.raft.compatibility.MixedProcesses.Version;
import io.bowline.raft.fixtures.NodeProcess;
import io.bowline.raft.fixtures.OpenSslCa;
import io.bowline.raft.fixtures.Ports;
import io.bowline.raft.fixtures.ProcessCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/// Upgrades a three-node cluster from the last release to this build and rolls it back, one node at
/// a time. A client of each version writes and reads throughout.
@Tag("slow")
class MixedClusterTest {
  private static final int SPARE_NODES = 2;

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path directory;

  private final Map<Integer, NodeProcess> nodes = new TreeMap<>();
  private final Map<Version, NodeProcess> clients = new EnumMap<>(Version.class);
  private MixedProcesses processes;
  private Setup setup;
  private String addresses;

  /// If set, nodes of the current version start with autopilot.
  private Path hostsFile;

  private boolean isRelaxed;

  @AfterEach
  void killProcesses() {
    if (processes != null) {
      processes.close();
    }
  }

  @Test
  @Tag("long")
  void upgradeOverTlsAndRollbackKeepReplicasEqual() throws Exception {
    assumeTrue(OpenSslCa.isAvailable(), "needs OpenSSL 3 or newer");
    OpenSslCa ca = new OpenSslCa(directory, CounterProcess.CLUSTER);
    for (int number = 0; number < INITIAL_NODES + SPARE_NODES; number++) {
      ca.issue("node/n" + number);
    }
    startCluster(Setup.FULL);
    assertThat(ask(clients.get(Version.CURRENT), "await")).startsWith("Committed");

    restart(0, Version.CURRENT);
    nodes.values().forEach(node -> ask(node, "createSecond"));
    assertSecondGroupCountsFrom(1);
    // Each version sends a snapshot to the other, and changes the membership of a mixed cluster.
    addAndRemove(3, Version.RELEASED, 0, 1);
    addAndRemove(4, Version.CURRENT, 1, 0);
    restart(1, Version.CURRENT);
    restart(2, Version.CURRENT);
    assertThat(ask(clients.get(Version.CURRENT), "await")).startsWith("Committed");
    assertSecondGroupCountsFrom(4);
    rollTo(Version.RELEASED);

    assertSecondGroupCountsFrom(7);
    assertEveryWriteAppliedOnce();
  }

  /// Writes through each node to the group that was created during the upgrade.
  private void assertSecondGroupCountsFrom(long first) {
    for (int id = 0; id < INITIAL_NODES; id++) {
      assertThat(number(nodes.get(id), "incrementSecond")).isEqualTo(first + id);
    }
  }

  @Test
  void upgradeOfADatabaseWithTimersAndRollbackKeepReplicasEqual() throws Exception {
    startCluster(Setup.DATABASE);
    assertThat(ask(clients.get(Version.RELEASED), "fill")).startsWith("Committed");
    assertThat(number(nodes.get(0), "level")).isEqualTo(3);

    restart(0, Version.CURRENT);
    addAndRemove(3, Version.RELEASED, 0, 1);
    addAndRemove(4, Version.CURRENT, 1, 0);
    restart(1, Version.CURRENT);
    // Node 0 rolls back after a clean stop, and node 1 after a crash.
    restart(0, Version.RELEASED);
    restart(1, Version.RELEASED);

    assertEveryWriteAppliedOnce();
    assertThat(number(nodes.get(0), "count " + RocksCounters.FIRED)).isPositive();
  }

  @Test
  @Tag("long")
  @Timeout(value = 30, unit = TimeUnit.MINUTES)
  void clusterAdoptsAutopilotAndRollsBackAfterItsChanges() throws Exception {
    isRelaxed = true;
    startCluster(Setup.DATABASE);
    hostsFile = directory.resolve("hosts");
    listFirst(3);
    rollTo(Version.CURRENT);

    // Node 3 starts as a listed host, and node 4 as an unlisted one.
    listFirst(4);
    startNode(3, Version.CURRENT);
    startNode(4, Version.CURRENT);
    awaitMembers(members -> members.contains("n3 VOTER") && members.contains("n4 LEARNER"));
    listFirst(5);
    awaitServingVoter(4);

    for (int id : List.of(1, 2)) { // one of each storage layout
      nodes.get(id).kill();
      ProcessCluster.wipe(directory.resolve("n" + id));
      ProcessCluster.wipe(directory.resolve("n" + id + "-db"));
      startNode(id, Version.CURRENT);
      awaitServingVoter(id);
    }

    listFirst(4);
    nodes.remove(4).close();
    awaitMembers(members -> !members.contains("n4"));

    rollTo(Version.RELEASED);
    restart(3, Version.RELEASED);
    // The release can change the membership that autopilot left, and add the dropped replica.
    startNode(4, Version.RELEASED);
    changeMembership(0, "add 4", members -> members.contains("n4 VOTER"));
    awaitProgress();
    assertDatabasesEqual(0);
    assertEveryWriteAppliedOnce();
  }

  private void listFirst(int count) throws IOException {
    String[] all = addresses.split(",", -1);
    String list =
        IntStream.range(0, count).mapToObj(id -> "n" + id + "=" + all[id]).collect(joining("\n"));
    Path next = Files.writeString(directory.resolve("next-hosts"), list);
    Files.move(next, hostsFile, StandardCopyOption.ATOMIC_MOVE);
  }

  private void awaitMembers(Predicate<String> isExpected) {
    await("autopilot's change; logs are in " + directory)
        .atMost(TIMEOUT)
        .until(() -> ask(nodes.get(0), "members"), isExpected);
    awaitProgress();
  }

  private void awaitServingVoter(int id) {
    await("n" + id + " votes and serves; logs are in " + directory)
        .atMost(TIMEOUT)
        .until(() -> Boolean.parseBoolean(ask(nodes.get(id), "isServingVoter")));
    awaitProgress();
  }

  private void startCluster(Setup features) throws Exception {
    processes = new MixedProcesses(directory);
    setup = features;
    addresses =
        Ports.free(INITIAL_NODES + SPARE_NODES).stream()
            .map(port -> "127.0.0.1:" + port)
            .collect(joining(","));
    for (int id = 0; id < INITIAL_NODES; id++) {
      startNode(id, Version.RELEASED);
    }
    for (Version version : Version.values()) {
      clients.put(version, start(version, "client", version.name()));
    }
    awaitProgress();
  }

  private void assertEveryWriteAppliedOnce() {
    clients.forEach((version, client) -> {
      long acknowledged = number(client, "stop");
      for (NodeProcess node : nodes.values()) {
        await()
            .atMost(TIMEOUT)
            .untilAsserted(
                () -> assertThat(number(node, "count " + version)).isEqualTo(acknowledged));
      }
    });
    if (setup != Setup.DATABASE) {
      assertThat(nodes.values().stream().map(node -> ask(node, "state")).distinct()).hasSize(1);
    }
  }

  /// Compares the hashes of all databases at one index, and the verdicts on their replies.
  private void assertDatabasesEqual(int leader) {
    List<String> hashes =
        await("hashes at one index; logs are in " + directory)
            .atMost(TIMEOUT)
            .until(() -> hashStates(leader), MixedClusterTest::areAtOneIndex);
    assertThat(hashes)
        .as("state hashes of nodes %s", nodes.keySet())
        .containsOnly(hashes.getFirst());
    nodes.values().forEach(node -> assertThat(ask(node, "diverged")).isEqualTo("{}"));
  }

  private List<String> hashStates(int leader) {
    makeLeader(leader);
    String request = "startHash " + number(nodes.get(leader), "lastIndex");
    // The leader comes last, because it appends the entry at which all nodes hash.
    nodes.keySet().stream().filter(id -> id != leader).forEach(id -> ask(nodes.get(id), request));
    ask(nodes.get(leader), request);
    return nodes.values().stream().map(node -> ask(node, "hash")).toList();
  }

  /// An election during the comparison may make nodes refuse, or hash at different entries.
  private static boolean areAtOneIndex(List<String> hashes) {
    return hashes.stream().allMatch(hash -> hash.startsWith("Committed"))
        && hashes.stream().map(hash -> hash.replaceFirst("reply=.*", "")).distinct().count() == 1;
  }

  private void rollTo(Version version) throws IOException {
    for (int id = 0; id < INITIAL_NODES; id++) {
      restart(id, version);
    }
  }

  private void restart(int id, Version version) throws IOException {
    // Take a snapshot, so that after the restart the other Bowline version must read both a
    // snapshot and the log entries after it.
    // A database restarts from its own files and the metadata snapshots that it takes by itself.
    if (setup != Setup.DATABASE) {
      takeSnapshot(nodes.get(id));
    }
    awaitProgress();
    if (id == 1) {
      // Kill one node instead of closing it, so that the other version must recover from a
      // crash.
      nodes.get(id).kill();
    } else {
      nodes.get(id).close();
    }
    startNode(id, version);
    awaitProgress();
    if (setup != Setup.DATABASE) {
      assertThat(number(nodes.get(id), "restores")).isPositive();
    }

    // Make the restarted node leader, then the next node. Except after the last restart, they
    // run different Bowline versions, so each version gets to lead the mixed cluster.
    for (int leader : List.of(id, (id + 1) % INITIAL_NODES)) {
      makeLeader(leader);
      awaitProgress();
    }
    if (setup == Setup.DATABASE) {
      assertDatabasesEqual((id + 1) % INITIAL_NODES);
    }
  }

  /// Repeats the request while the node is writing a snapshot of its own accord.
  private void takeSnapshot(NodeProcess node) {
    String outcome =
        await()
            .atMost(TIMEOUT)
            .pollDelay(Duration.ZERO)
            .until(() -> ask(node, "snapshot"), answer -> !answer.contains("IN_PROGRESS"));
    assertThat(outcome).startsWith("Taken");
  }

  /// Lets one leader add a new voter, which needs a snapshot, and another leader remove it.
  private void addAndRemove(int id, Version version, int adder, int remover) throws IOException {
    // A node keeps its log from the older of two snapshots.
    for (int round = 0; round < 2; round++) {
      nodes.values().forEach(this::takeSnapshot);
      awaitProgress();
    }
    startNode(id, version);
    changeMembership(adder, "add " + id, members -> members.contains("n" + id + " VOTER"));
    awaitProgress();
    assertThat(number(nodes.get(id), "restores")).as("snapshots received").isPositive();
    if (setup == Setup.DATABASE) {
      assertDatabasesEqual(adder);
    }

    changeMembership(remover, "remove " + id, members -> !members.contains("n" + id));
    nodes.remove(id).close();
  }

  /// Repeats the request if necessary, because a busy machine can cause an election.
  private void changeMembership(int leader, String request, Predicate<String> isDone) {
    await(request + "; logs are in " + directory)
        .atMost(TIMEOUT)
        .until(() -> {
          makeLeader(leader);
          ask(nodes.get(leader), request);
          return isDone.test(ask(nodes.get(leader), "members"));
        });
  }

  private void makeLeader(int id) {
    await("n" + id + " leads")
        .atMost(TIMEOUT)
        .until(() -> {
          nodes.values().stream()
              .filter(this::isLeader)
              .findFirst()
              .ifPresent(leader -> ask(leader, "transfer " + id));
          return isLeader(nodes.get(id));
        });
  }

  private boolean isLeader(NodeProcess node) {
    return Boolean.parseBoolean(ask(node, "isLeader"));
  }

  /// Waits until every node has applied new writes from both clients.
  private void awaitProgress() {
    clients.forEach((version, client) -> {
      long target = number(client, "acknowledged") + 20;
      if (setup == Setup.DATABASE) {
        assertThat(ask(client, "watch " + target)).startsWith("Committed");
      }
      await("writes of the " + version + " client; logs are in " + directory)
          .atMost(TIMEOUT)
          .until(() ->
              number(client, "acknowledged") >= target
                  && nodes.values().stream()
                      .allMatch(node -> number(node, "count " + version) >= target));
    });
  }

  private void startNode(int id, Version version) throws IOException {
    nodes.put(id, start(version, "node", Integer.toString(id)));
  }

  private NodeProcess start(Version version, String role, String id) throws IOException {
    Object hosts = version == Version.RELEASED || hostsFile == null ? "" : hostsFile;
    return processes.start(
        version,
        role + "-" + id,
        "-D" + CounterProcess.HOSTS_PROPERTY + "=" + hosts,
        "-D" + CounterProcess.RELAXED_PROPERTY + "=" + isRelaxed,
        CounterProcess.class.getName(),
        setup.name(),
        addresses,
        directory.toString(),
        role,
        id);
  }

  private long number(NodeProcess process, String request) {
    return Long.parseLong(ask(process, request));
  }

  private String ask(NodeProcess process, String request) {
    return processes.ask(process, request);
  }
}
