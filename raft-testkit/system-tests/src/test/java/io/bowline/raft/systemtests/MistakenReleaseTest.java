package io.bowline.raft.systemtests;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.bowline.raft.client.RaftClient;
import io.bowline.raft.examples.lab.LocalCluster;
import io.bowline.raft.examples.lab.NodeArguments;
import io.bowline.raft.grpc.GrpcClientTransport;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.systemtests.ReleaseHost.Release;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/**
 * Deploys each mistaken release of {@link ReleaseHost} on three processes, and checks that it is
 * stopped before the raise, and that a rollback loses no row.
 */
@Tag("long")
@Isolated
@Timeout(900)
class MistakenReleaseTest {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final int HOSTS = 3;

  @TempDir private Path directory;

  private LocalCluster nodes;
  private GrpcClientTransport transport;
  private RaftClient<?, ?> client;
  private Release release = Release.FIRST;
  private boolean allowsUndeclaredTables;
  private long orders;

  @BeforeEach
  void start() throws Exception {
    nodes = new LocalCluster(directory.resolve("hosts"), HOSTS, this::commandLine);
    transport = GrpcClientTransport.builder().plaintext().build();
    client =
        RaftClient.builder()
            .cluster(ClusterId.of("shop"))
            .group(ReleaseHost.GROUP)
            .addresses(nodes.addresses())
            .timeout(TIMEOUT)
            .transport(transport)
            .open();
    nodes.startAll();
    awaitSuccess("admin", "bootstrap", "--within", "2m");
    client.submitAndWait(ReleaseHost.BAN, "mallory").orElseThrow();
    assertNoRowIsLost();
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
    LocalCluster.wipe(nodes.data(0));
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
    assertRefused(0, Release.FIRST, "table 'by-item'");
    allowsUndeclaredTables = true;
    rollBack(0);

    allowsUndeclaredTables = false;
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

  private List<String> commandLine(LocalCluster cluster, int host) {
    return LocalCluster.java(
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
    nodes.process(host).terminate();
    assertThat(nodes.process(host).awaitExit(TIMEOUT.toSeconds())).isTrue();
    Files.delete(nodes.log(host));
    release = next;
    nodes.start(host);
    placeOrders();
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
          .untilAsserted(
              () ->
                  assertThat(process.ask("rows", TIMEOUT))
                      .hasValue("orders=" + orders + " bans=1 pardons=1"));
    }
  }

  /** Fails if {@code doctor} passes even once, because a rollout would then continue. */
  private void awaitFinding(String... words) {
    await()
        .atMost(TIMEOUT)
        .pollInterval(Duration.ofSeconds(1))
        .until(
            () -> {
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
