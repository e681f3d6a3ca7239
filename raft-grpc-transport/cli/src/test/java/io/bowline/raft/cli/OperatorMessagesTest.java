package io.bowline.raft.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.bowline.raft.fixtures.OpenSslCa;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests that the commands name the real cause when a three-node group has a problem.
@Tag("slow")
class OperatorMessagesTest {
  @TempDir Path directory;
  private final List<AdminTestHost> hosts = new ArrayList<>();
  private Path adminFiles;

  @BeforeEach
  void startGroup() throws Exception {
    OpenSslCa ca = new OpenSslCa(directory.resolve("shop-tls"), "shop");
    adminFiles = ca.issue("admin/ann");
    for (String id : List.of("n1", "n2", "n3")) {
      ca.issue("node/" + id);
      hosts.add(new AdminTestHost(directory, "shop", id, "127.0.0.1:0"));
    }
    hosts.forEach(host ->
        host.execute("found g n1=" + address(1) + " n2=" + address(2) + " n3=" + address(3)));
    awaitOutput("members", "voters that may fail: 1");
  }

  @AfterEach
  void stopGroup() {
    hosts.forEach(AdminTestHost::close);
  }

  @Test
  void versionAndStatusNameTheRelease() {
    assertThat(BowlineMain.commandLine().getCommandSpec().version()[0])
        .containsPattern("^bowline .*preview \\d+");
    awaitOutput("status", "(?m)^Bowline .*preview \\d+\\)? runs on n1, n2, n3$");
  }

  @Test
  void addNamesTheNodeThatAnswersAtAWrongAddress() {
    String alias = address(2).replace("127.0.0.1", "localhost");

    CommandOutput output = run("admin add-learner n9=" + alias + " --within 3s");

    assertThat(output.out()).contains("NOT_REACHED", "identifies itself as n2, not n9");
  }

  @Test
  void memberWithEmptyDiskShowsItsRealLagAndTheReplaceCommand() throws Exception {
    run("admin transfer n1");
    awaitOutput("members", "n3 .* replicate +[1-9]");
    String address = address(3);
    hosts.remove(2).close();
    Files.move(directory.resolve("shop/n3"), directory.resolve("lost"));
    hosts.add(new AdminTestHost(directory, "shop", "n3", address));
    hosts.get(2).execute("join g");
    String replace = "admin replace n3 n3 " + address + " --group g";

    awaitOutput("members", "n3 .* silent +0 +0 +[1-9]");
    awaitOutput("status", replace);
    awaitOutput("doctor", "^- n3 .*" + replace);
    assertThat(run(replace).exit()).isZero();
  }

  @Test
  void lostMajorityNamesTheMissingVotersAndRecovery() {
    hosts.remove(2).close();
    hosts.remove(1).close();

    awaitOutput("doctor", "^- group g has no leader.*bowline disaster");
    assertThat(run("doctor").out()).doesNotContain("replace");
    assertThat(run("doctor --only").out()).doesNotContain("bowline disaster");
    assertThat(run("admin remove n3 --within 1s").out())
        .contains("NOT_LEADER", "has no leader", "n2 at", "n3 at");
    awaitOutput(
        "status", "LAST-INDEX +LAST-TERM.*\\Rg +n1 +\\S+ +\\d+ +\\S+( +\\d+){2} +[1-9]\\d* +[1-9]");
  }

  private String address(int node) {
    return hosts.get(node - 1).host.address();
  }

  private void awaitOutput(String command, String pattern) {
    await()
        .atMost(Duration.ofSeconds(30))
        .untilAsserted(() -> assertThat(run(command).out()).containsPattern(pattern));
  }

  private CommandOutput run(String command) {
    List<String> arguments = new ArrayList<>(List.of(command.split(" ")));
    arguments.addAll(List.of("--nodes", address(1), "--tls", adminFiles.toString()));
    return CommandOutput.of(arguments.toArray(String[]::new));
  }
}
