package io.bowline.raft.systemtests;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.bowline.raft.client.RaftClient;
import io.bowline.raft.fixtures.NodeArguments;
import io.bowline.raft.fixtures.ProcessCluster;
import io.bowline.raft.grpc.GrpcClientTransport;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.systemtests.ReleaseHost.Release;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/// Deploys each mistaken release of [ReleaseHost] on three processes, and checks that it is stopped
/// before the raise, and that neither a rollback nor the runbooks lose a row.
@Tag("long")
@Isolated
@Timeout(900)
class MistakenReleaseTest {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final int HOSTS = 3;

  @TempDir private Path directory;

  private ProcessCluster nodes;
  private GrpcClientTransport transport;
  private RaftClient<?, ?> client;
  private Release release = Release.FIRST;
  private boolean allowsUndeclaredTables;
  private long orders;

  @BeforeEach
  void start() throws Exception {
    nodes = new ProcessCluster(directory.resolve("hosts"), HOSTS, this::commandLine);
    transport = GrpcClientTransport.builder().plaintext().build();
    openClient();
    nodes.startAll();
    awaitSuccess("admin", "bootstrap", "--within", "2m");
    client.submitAndWait(ReleaseHost.BAN, "mallory").orElseThrow();
    assertNoRowIsLost();
  }

  private void openClient() {
    client =
        RaftClient.builder()
            .cluster(ClusterId.of("shop"))
            .group(ReleaseHost.GROUP)
            .addresses(nodes.addresses())
            .timeout(TIMEOUT)
            .transport(transport)
            .open();
  }

  @AfterEach
  void stop() {
    nodes.close();
    client.close();
    transport.close();
  }

  @Test
  void renamedOrRetypedDataStopsAtTheFirstHost() throws Exception {
    assertRefused(0, Release.RENAMED_TABLE, "table 'bans'");
    rollBack(0);
    assertRefused(0, Release.RENAMED_TIMER_TABLE, "timer table 'pardons'");
    rollBack(0);

    for (Release unreadable : List.of(Release.RETYPED_KEY, Release.RENAMED_FIELD)) {
      deploy(0, unreadable);
      awaitFinding("cannot read table 'bans'", "[table_mismatch]");
      rollBack(0);
    }
    awaitSuccess("doctor", "--compare-state");
  }

  @Test
  void renamedTableStopsOnAnEmptyHostAfterOneRestore() throws Exception {
    nodes.process(0).kill();
    ProcessCluster.wipe(nodes.data(0));
    deploy(0, Release.RENAMED_TABLE);
    awaitFinding("halted", "rows in table 'bans'");

    await()
        .during(Duration.ofSeconds(15))
        .atMost(TIMEOUT)
        .pollInterval(Duration.ofSeconds(3))
        .untilAsserted(() -> assertThat(bowline("admin", "members").output()).contains("learner"));
    assertThat(Files.readString(nodes.log(0))).containsOnlyOnce("state restored from a snapshot");
    assertRefused(0, Release.RENAMED_TABLE, "table 'bans'");

    rollBack(0);
    awaitSuccess("doctor", "--compare-state");
    assertThat(bowline("admin", "members").output()).doesNotContain("learner");
  }

  @Test
  void unguardedIndexStopsBeforeTheRaise() throws Exception {
    deploy(0, Release.UNGUARDED_INDEX);
    assertNoRowIsLost();
    assertThat(bowline("doctor", "--compare-state").output()).contains("diverged.md");
    awaitOutvoted("n1");
    awaitCanStop("n1");
    assertRefused(0, Release.FIRST, "table 'by-item'");
    allowsUndeclaredTables = true;
    deploy(0, Release.FIRST);
    assertNoRowIsLost();
    assertNoSnapshotWasRestored(0);
    awaitOutvoted("n1");

    allowsUndeclaredTables = false;
    backUp(1);
    awaitCanStop("n1");
    stopAndEmpty(0);
    nodes.start(0);
    awaitThreeEqualVoters();

    for (int host = 0; host < HOSTS; host++) {
      deploy(host, Release.UNGUARDED_INDEX);
      assertNoRowIsLost();
    }
    BowlineCli.Result raise = bowline("admin", "raise-application-level", "2", "--within", "1m");
    assertThat(raise.exitCode()).as(raise.output()).isNotZero();
    assertThat(raise.output()).contains("DIVERGED");

    allowsUndeclaredTables = true;
    deploy(0, Release.FIRST);
    assertNoRowIsLost();
    // The other two remember the comparison until they restart.
    awaitFinding("n2, n3 differ", "[diverged]");
    assertNoSnapshotWasRestored(0);
    rollBack(1);
    rollBack(2);
  }

  @Test
  void groupStartsOverFromARightReplicaThatIsOutvoted() throws Exception {
    restart(1, Release.UNGUARDED_INDEX);
    awaitCanStop("n3");
    restart(2, Release.UNGUARDED_INDEX);
    assertNoRowIsLost();
    assertThat(follow("diverged.md", "Remedy", 0, Map.of()).output()).contains("n1 differs");
    awaitOutvoted("n1");

    Path backup = backUp(0);
    for (int host = 0; host < HOSTS; host++) {
      stopAndEmpty(host);
    }
    Map<String, String> names =
        Map.of(
            "orders.backup", backup.toString(),
            "data/n1/raft", nodes.data(0).resolve("raft").toString(),
            "orders", ReleaseHost.GROUP.value());
    assertSucceeded(follow("recover.md", "Restore a backup", 0, names));
    release = Release.FIRST;
    startNewGroup();
  }

  @Test
  void outvotedSurvivorOfALostMajorityServesAfterTheRecovery() throws Exception {
    deploy(1, Release.UNGUARDED_INDEX);
    assertNoRowIsLost();
    assertThat(follow("diverged.md", "Remedy", 0, Map.of()).output()).contains("n2 differs");
    awaitOutvoted("n2");
    for (int host : List.of(0, 2)) {
      stopAndEmpty(host);
    }
    stop(1);

    Path report = directory.resolve("n2.report");
    Map<String, String> names =
        Map.of(
            "data/n2/raft", nodes.data(1).resolve("raft").toString(),
            "'service/lib/*'", System.getProperty("java.class.path"),
            "*.report", report.toString(),
            "n1", "n1,n3",
            "shop.plan", directory.resolve("shop.plan").toString());
    Files.writeString(report, follow("recover.md", "2. Report each directory", 1, names).output());
    assertSucceeded(follow("recover.md", "3. Make the plan", 1, names));
    assertSucceeded(follow("recover.md", "4. Apply the plan", 1, names));
    startNewGroup();
  }

  /// Runs the first command of a runbook's section, with this cluster's names and addresses.
  private BowlineCli.Result follow(String page, String heading, int host, Map<String, String> names)
      throws Exception {
    Matcher command =
        Pattern.compile("(?m)^ *bowline ([^>\n]+)").matcher(RunbookShell.section(page, heading));
    assertThat(command.find()).as(heading).isTrue();
    String[] words =
        Stream.of(command.group(1).strip().split(" "))
            .map(word -> word.equals("host1:7000") ? nodes.addresses().get(host) : word)
            .map(word -> names.getOrDefault(word, word))
            .toArray(String[]::new);
    if (words[0].equals("doctor")) {
      return bowline(words);
    }
    Stream<String> security = words[0].equals("admin") ? Stream.of("--plaintext") : Stream.empty();
    return BowlineCli.run(Stream.concat(Stream.of(words), security).toArray(String[]::new));
  }

  private static void assertSucceeded(BowlineCli.Result result) {
    assertThat(result.exitCode()).as(result.output()).isZero();
  }

  private Path backUp(int host) throws Exception {
    Path file = directory.resolve("right.backup");
    Map<String, String> names = Map.of("right.backup", file.toString());
    assertSucceeded(follow("diverged.md", "Replace the wrong replicas", host, names));
    return file;
  }

  private void awaitCanStop(String node) {
    String all = String.join(",", nodes.addresses());
    BowlineCli.bowline(
        "admin", "can-stop", node, "--wait", "--within", "2m", "--plaintext", "--nodes", all);
  }

  private void awaitOutvoted(String node) {
    awaitFinding(node + " of group shop is outvoted", "[diverged]");
  }

  private void stop(int host) throws Exception {
    nodes.process(host).terminate();
    assertThat(nodes.process(host).awaitExit(TIMEOUT.toSeconds())).isTrue();
  }

  private void stopAndEmpty(int host) throws Exception {
    stop(host);
    ProcessCluster.wipe(nodes.data(host));
  }

  private void startNewGroup() throws Exception {
    client.close();
    nodes.startAll();
    openClient();
    awaitThreeEqualVoters();
  }

  private void awaitThreeEqualVoters() throws Exception {
    assertNoRowIsLost();
    awaitSuccess("doctor", "--compare-state");
    assertThat(bowline("admin", "members").output()).doesNotContain("learner");
  }

  private List<String> commandLine(ProcessCluster cluster, int host) {
    return ProcessCluster.java(
        List.of(
            "-XX:TieredStopAtLevel=1",
            "-XX:+UseSerialGC",
            "-Xmx128m",
            "-Djava.io.tmpdir=" + directory,
            "-Dbowline.log=INFO",
            "-Dbowline.allowUndeclaredTables=" + allowsUndeclaredTables),
        ReleaseHost.class.getName(),
        NodeArguments.format(cluster, host, List.of("release=" + release)));
  }

  private void deploy(int host, Release next) throws Exception {
    restart(host, next);
    placeOrders();
  }

  private void restart(int host, Release next) throws Exception {
    stop(host);
    Files.delete(nodes.log(host));
    release = next;
    nodes.start(host);
  }

  private void assertRefused(int host, Release next, String table) throws Exception {
    deploy(host, next);
    assertThat(nodes.process(host).awaitExit(TIMEOUT.toSeconds())).as("%s exits", next).isTrue();
    assertThat(Files.readString(nodes.log(host))).contains("rows in " + table);
  }

  private void rollBack(int host) throws Exception {
    deploy(host, Release.FIRST);
    assertNoRowIsLost();
    awaitSuccess("doctor");
    assertNoSnapshotWasRestored(host);
  }

  private void assertNoSnapshotWasRestored(int host) throws Exception {
    assertThat(Files.readString(nodes.log(host))).doesNotContain("state restored from a snapshot");
  }

  private void placeOrders() throws Exception {
    for (int i = 0; i < 10; i++) {
      client.submitAndWait(ReleaseHost.ORDER, ++orders).orElseThrow();
    }
  }

  private void assertNoRowIsLost() throws Exception {
    placeOrders();
    for (int host = 0; host < HOSTS; host++) {
      var process = nodes.process(host);
      await()
          .atMost(TIMEOUT)
          .untilAsserted(() ->
              assertThat(process.ask("rows", TIMEOUT))
                  .hasValue("orders=" + orders + " bans=1 pardons=1"));
    }
  }

  /// Fails if `doctor` passes even once, because a rollout would then continue.
  private void awaitFinding(String... words) {
    await()
        .atMost(TIMEOUT)
        .pollInterval(Duration.ofSeconds(1))
        .until(() -> {
          BowlineCli.Result doctor = bowline("doctor");
          assertThat(doctor.exitCode()).as(doctor.output()).isNotZero();
          return Stream.of(words).allMatch(doctor.output()::contains);
        });
  }

  private void awaitSuccess(String... words) {
    await()
        .atMost(TIMEOUT)
        .pollInterval(Duration.ofSeconds(1))
        .until(() -> bowline(words).exitCode() == 0);
  }

  private BowlineCli.Result bowline(String... words) {
    Stream<String> target =
        Stream.of(
            "--plaintext",
            "--group",
            ReleaseHost.GROUP.value(),
            "--nodes",
            String.join(",", nodes.addresses()));
    BowlineCli.Result result =
        BowlineCli.run(Stream.concat(Stream.of(words), target).toArray(String[]::new));
    System.out.print(result.output());
    return result;
  }
}
