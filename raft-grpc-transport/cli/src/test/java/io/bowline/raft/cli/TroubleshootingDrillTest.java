package io.bowline.raft.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.gson.JsonElement;
import com.google.gson.JsonParser;
import io.bowline.raft.RaftConfig;
import io.bowline.raft.cli.DrillHost.Defect;
import io.bowline.raft.fixtures.Ports;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.ReadMode;
import io.bowline.raft.model.Refusal;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// Causes the symptoms in the table of docs/operations/README.md. Each must show as a code of
/// `doctor` and in the metric that an alert reads, and both must clear after the remedy.
@Tag("long")
class TroubleshootingDrillTest {
  private static final Duration PATIENCE = Duration.ofSeconds(60);

  /// The conditions of alerts.yml, for a group of three.
  private enum Alert {
    NO_LEADER("bowline.leading", 1),
    MEMBER_MISSING("bowline.serving", 3),
    NODE_HALTED("bowline.halted", 0),
    CORRUPT_FILE("bowline.scrub.corrupt.files", 0),
    WORK_FAILING("bowline.failing.work", 0),
    REPLICAS_DIVERGED("bowline.diverged.peers", 0),
    AUTOPILOT_BLOCKED("bowline.autopilot.blocked", 0);

    final String metric;
    final long healthySum;

    Alert(String metric, long healthySum) {
      this.metric = metric;
      this.healthySum = healthySum;
    }

    boolean fires(ToLongFunction<String> sums) {
      long sum = sums.applyAsLong(metric);
      return this == NO_LEADER ? sum + sums.applyAsLong("bowline.serving") == 0 : sum != healthySum;
    }
  }

  @TempDir Path directory;
  private List<DrillHost> hosts;
  private String list;

  @BeforeEach
  void startHosts() throws Exception {
    List<Integer> ports = Ports.free(3);
    hosts = Stream.of(0, 1, 2).map(i -> new DrillHost("n" + i, ports.get(i), directory)).toList();
    list = String.join(",", hosts.stream().map(host -> host.id + "=" + host.address).toList());
    for (DrillHost host : hosts) {
      host.list = list;
      host.restart();
    }
  }

  @AfterEach
  void closeHosts() {
    hosts.forEach(DrillHost::close);
  }

  @Test
  void alertsReadTheMetricsThatThisDrillChecks() throws IOException {
    String rules = Files.readString(Path.of("../../docs/operations/alerts.yml"));
    assertThat(Alert.values()).allMatch(alert -> rules.contains(alert.metric.replace('.', '_')));
  }

  @Test
  void newGroupDoesNotServe() {
    awaitSymptom("not_bootstrapped", Alert.NO_LEADER);
    awaitUnderLoad(() ->
        assertThat(run("doctor").out())
            .contains("docs/operations/founding.md", "bowline admin bootstrap")
            .doesNotContain("[not_serving]", "no-leader.md"));
    bootstrap();
  }

  @Test
  void allRequestsTimeOut() {
    bootstrap();
    hosts.forEach(host -> hosts.forEach(other -> host.cutOff.add(other.id)));
    awaitSymptom("no_leader", Alert.NO_LEADER);
    assertThat(run("status").out()).contains("[no_leader]");
    assertThat(run("status --output json").out()).contains("\"troubleCode\":\"no_leader\"");
    hosts.forEach(host -> host.cutOff.clear());
    awaitClear();
  }

  /// The alert for this symptom counts leaders, and alerts-test.yml covers it.
  @Test
  void twoGroupsHaveTheSameName() throws Exception {
    bootstrap();
    for (DrillHost host : hosts) {
      host.describe("twin")
          .directory(directory.resolve("twin-" + host.id))
          .bootstrap(Membership.of(Member.voter(host.id, host.address)));
    }
    awaitSymptom("bootstrap_ids_differ");
    for (DrillHost host : hosts) {
      host.restart();
    }
    awaitClear();
  }

  /// Only the stall behind the refusals shows: overload itself has no code and no alert.
  @Test
  void requestsAreRefusedUnderLoad() throws Exception {
    for (DrillHost host : hosts) {
      host.config = RaftConfig.builder().maxPendingProposals(50).build();
      host.restart();
    }
    bootstrap();
    hosts.forEach(host -> host.defects.add(Defect.APPLY_BLOCKS));
    awaitUnderLoad(() ->
        assertThat(leader().node.propose("x"))
            .isCompletedWithValueMatching(outcome ->
                outcome instanceof Outcome.NotCommitted<Long> refused
                    && refused.refusal() instanceof Refusal.Overloaded));
    awaitSymptom("not_serving", Alert.MEMBER_MISSING);
    hosts.forEach(host -> host.defects.clear());
    awaitClear();
  }

  @Test
  void diskIsFull() {
    DrillHost host = bootstrap();
    host.defects.add(Defect.DISK_FULL);
    awaitSymptom("disk_low_not_serving", Alert.MEMBER_MISSING);
    assertThat(run("status").out()).contains("[disk_full]");
    host.defects.clear();
    awaitClear();
  }

  @Test
  void nodeMakesNoProgress() {
    DrillHost host = bootstrap();
    host.defects.add(Defect.APPLY_BLOCKS);
    awaitSymptom("not_serving", Alert.MEMBER_MISSING);
    assertThat(run("status").out()).contains("[apply_stuck]");
    host.defects.clear();
    awaitClear();
  }

  @Test
  void snapshotsFail() {
    DrillHost host = bootstrap();
    host.defects.add(Defect.SNAPSHOT_THROWS);
    host.node.admin().snapshot().join();
    awaitSymptom("work_failing", Alert.WORK_FAILING);
    host.defects.clear();
    host.node.admin().snapshot().join();
    awaitClear();
  }

  @Test
  void backgroundWorkFails() {
    DrillHost host = bootstrap();
    host.list = "not a list";
    awaitSymptom("work_failing", Alert.WORK_FAILING);
    host.list = list;
    awaitClear();
  }

  @Test
  void membersDoNotFollowTheList() {
    bootstrap();
    String withAbsentHost = list + ",n3=127.0.0.1:" + Ports.free(1).getFirst();
    hosts.forEach(host -> host.list = withAbsentHost);
    awaitSymptom("autopilot_pending", Alert.AUTOPILOT_BLOCKED);
    hosts.forEach(host -> host.list = list);
    awaitClear();
  }

  /// Only the command reports this symptom, because a refused change leaves the group healthy.
  @Test
  void membershipChangeFails() {
    bootstrap();
    CommandOutput refused =
        run("admin add-learner n3 127.0.0.1:" + Ports.free(1).getFirst() + " --within 5s");
    assertThat(refused.exit()).as("%s", refused).isEqualTo(1);
    assertThat(refused.out() + refused.err()).contains("NOT_REACHED");
    awaitClear();
  }

  @Test
  void peerIsUnreachable() throws Exception {
    DrillHost host = bootstrap();
    host.close();
    awaitSymptom("unreachable", Alert.MEMBER_MISSING);
    host.restart();
    awaitClear();
  }

  /// No alert covers this symptom, because all members serve.
  @Test
  void followerDoesNotReachTheOther() {
    DrillHost host = bootstrap();
    DrillHost leader = leader();
    hosts.stream()
        .filter(other -> !other.equals(leader))
        .forEach(other -> host.cutOff.add(other.id));
    awaitSymptom("link_broken");
    assertThat(run("admin can-stop " + leader.id).exit()).isEqualTo(1);
    host.cutOff.clear();
    awaitClear();
    assertThat(run("admin can-stop --wait " + leader.id).exit()).isZero();
  }

  @Test
  void fileIsUnreadable() throws Exception {
    DrillHost host = bootstrap();
    host.node.admin().snapshot().join();
    host.defects.add(Defect.SNAPSHOT_UNREADABLE);
    host.defects.add(Defect.SNAPSHOT_THROWS); // or a new snapshot would repair the file
    awaitSymptom("corrupt_file", Alert.CORRUPT_FILE);
    host.restart();
    awaitClear();
  }

  @Test
  void databaseFailsARead() throws Exception {
    for (DrillHost host : hosts) {
      host.hasDatabase = true;
      host.restart();
    }
    DrillHost damaged = bootstrap();
    hosts.forEach(host -> host.defects.add(Defect.SNAPSHOT_THROWS)); // delays the healing
    damaged.defects.add(Defect.DATABASE_UNREADABLE);
    damaged.node.read("x", ReadMode.anyMember()).join();
    awaitSymptom("work_failing", Alert.WORK_FAILING);
    awaitUnderLoad(() -> assertThat(run("doctor").out()).contains("database_read"));
    hosts.forEach(host -> host.defects.clear());
    awaitClear();
    assertThat(run("doctor").out()).contains("[database_replaced]");
    assertThat(damaged.gauge("bowline.database.losses")).isEqualTo(1);
  }

  @Test
  void nodeStartsFromAnOldCopy() throws Exception {
    DrillHost host = bootstrap();
    host.close();
    Path copy = directory.resolve("copy");
    try (Stream<Path> files = Files.walk(host.data)) {
      for (Path file : files.toList()) {
        Files.copy(file, copy.resolve(host.data.relativize(file)));
      }
    }
    host.restart();
    awaitClear();
    moveDataAside(host, "current");
    Files.move(copy, host.data);
    host.restart();
    awaitSymptom("halted", Alert.MEMBER_MISSING);
    moveDataAside(host, "fenced");
    host.restart();
    awaitClear();
  }

  @Test
  void nodeIsTooOld() throws Exception {
    DrillHost host = bootstrap();
    assertThat(run("admin raise-application-level 2").exit()).isZero();
    awaitClear();
    host.applicationLevel = 1;
    assertThatThrownBy(host::restart).hasMessageContaining("application level");
    awaitSymptom("member_silent", Alert.MEMBER_MISSING);
    host.applicationLevel = 2;
    host.restart();
    awaitClear();
  }

  @Test
  void replicasReturnDifferentData() throws Exception {
    DrillHost host = bootstrap();
    host.defects.add(Defect.WRONG_REPLY);
    awaitSymptom("diverged", Alert.REPLICAS_DIVERGED);
    moveDataAside(host, "diverged");
    host.restart();
    awaitClear();
  }

  @ParameterizedTest
  @EnumSource(names = {"WRITE_FAILS", "APPLY_THROWS", "HEAP_EXHAUSTED"})
  void nodeHalts(Defect defect) throws Exception {
    DrillHost host = bootstrap();
    host.defects.add(defect);
    awaitSymptom("halted", Alert.NODE_HALTED, Alert.MEMBER_MISSING);
    host.restart();
    awaitClear();
  }

  /// Forms the group, and returns a follower.
  private DrillHost bootstrap() {
    assertThat(run("admin bootstrap").exit()).isZero();
    awaitClear();
    return hosts.stream().filter(host -> !host.node.isLeader()).findFirst().orElseThrow();
  }

  private DrillHost leader() {
    return hosts.stream().filter(host -> host.node.isLeader()).findFirst().orElse(hosts.getFirst());
  }

  private void moveDataAside(DrillHost host, String name) throws IOException {
    host.close();
    Files.move(host.data, directory.resolve(name));
  }

  private void awaitSymptom(String code, Alert... alerts) {
    awaitUnderLoad(() -> {
      String json = run("doctor --output json").out();
      assertThat(JsonParser.parseString(json).getAsJsonObject().getAsJsonArray("findingCodes"))
          .as(json)
          .map(JsonElement::getAsString)
          .contains(code);
      assertThat(List.of(alerts)).isSubsetOf(firingAlerts());
    });
  }

  private void awaitClear() {
    awaitUnderLoad(() -> {
      assertThat(run("doctor").out()).contains("findings: none");
      assertThat(firingAlerts()).isEmpty();
    });
  }

  private void awaitUnderLoad(Runnable assertion) {
    await()
        .atMost(PATIENCE)
        .untilAsserted(() -> {
          for (int i = 0; i < 100; i++) {
            var _ = leader().node.propose("x".repeat(200));
          }
          assertion.run();
        });
  }

  private List<Alert> firingAlerts() {
    return Stream.of(Alert.values()).filter(alert -> alert.fires(this::sum)).toList();
  }

  private long sum(String metric) {
    return hosts.stream().mapToLong(host -> host.gauge(metric)).sum();
  }

  private CommandOutput run(String command) {
    return CommandOutput.of((command + " --plaintext --nodes " + list).split(" ", -1));
  }
}
