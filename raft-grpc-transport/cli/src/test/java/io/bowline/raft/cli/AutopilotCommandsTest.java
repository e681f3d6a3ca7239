package io.bowline.raft.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.awaitility.Awaitility.await;

import io.bowline.raft.AutopilotConfig;
import io.bowline.raft.RaftHost;
import io.bowline.raft.fixtures.OpenSslCa;
import io.bowline.raft.fixtures.Ports;
import io.bowline.raft.grpc.GrpcAdmin;
import io.bowline.raft.grpc.GrpcTransport;
import io.bowline.raft.grpc.proto.AdminRequest;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Operates hosts under autopilot with the CLI, over TLS.
@Tag("slow")
class AutopilotCommandsTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final String AWAITS_REQUEST = "run 'bowline admin bootstrap'";

  @TempDir Path directory;
  private final List<Integer> ports = Ports.free(3);
  private final Map<Integer, RaftHost> hosts = new TreeMap<>();

  @BeforeEach
  void issueCertificates() throws IOException {
    OpenSslCa ca = new OpenSslCa(directory.resolve("tls"), "shop");
    for (String holder : List.of("node/n0", "node/n1", "node/n2", "admin/ann")) {
      ca.issue(holder);
    }
  }

  @AfterEach
  void closeHosts() {
    hosts.values().forEach(RaftHost::close);
  }

  @Test
  void bootstrapFindsTheFirstHostAndAPauseDelaysAReplacement() throws Exception {
    for (int host = 0; host < 3; host++) {
      start(host, "n" + host, config());
    }
    assertThat(run("status", 0)).contains(AWAITS_REQUEST);
    assertThat(run("admin bootstrap", 0)).contains("n0 VOTER, n1 VOTER, n2 VOTER");
    assertThat(run("admin bootstrap", 0)).contains("n0 VOTER");
    assertThat(run("status --output json", 0)).contains("\"voters\":[\"n0\",\"n1\",\"n2\"]");
    assertThat(run("admin promote n9", 1)).containsOnlyOnce("autopilot will undo");

    assertThat(runAs("node/n1", "admin pause --only", 1)).contains("NOT_ALLOWED");
    assertThat(run("admin pause --group g", 2)).contains("omit it");
    assertThat(run("admin pause", 0)).contains("autopilot is paused");
    hosts.remove(2).close();
    start(2, "empty", config());
    awaitOutput("status", "replace the lost replica of n2, but waits because autopilot is paused");
    assertThat(run("doctor", 1))
        .contains("admin resume", "autopilot will replace", "Autopilot replaces the lost replica")
        .doesNotContain("admin replace", "admin add");

    run("admin resume", 0);
    awaitOutput("doctor", "findings: none");
  }

  @Test
  void permissionToBootstrapEndsWithTheCall() throws Exception {
    start(0, "n0", config());
    start(1, "n1", config().withBootstrap(true));
    assertThat(run("doctor", 1)).contains("n1 forms an empty group", "autopilot.bootstrap");
    assertThat(runAs("node/n0", "admin bootstrap --within 1 --nodes " + address(0), 3))
        .contains("n2 (not met)");

    try (GrpcAdmin admin = GrpcAdmin.of(OpenSslCa.tls(directory.resolve("tls/node/n0")))) {
      AdminRequest.Builder endless =
          AdminRequest.newBuilder().setGroup("g").setBootstrap(true).setWithinMillis(3_600_000);
      assertThatIOException()
          .isThrownBy(() -> admin.ask(address(0), endless.build(), Duration.ofSeconds(1), _ -> {}));
    }

    awaitOutput("status --only --nodes " + address(0), AWAITS_REQUEST);
  }

  private AutopilotConfig config() {
    return AutopilotConfig.of(
        IntStream.range(0, 3)
            .mapToObj(host -> "n" + host + "=" + address(host))
            .collect(Collectors.joining(",")));
  }

  private String address(int host) {
    return "127.0.0.1:" + ports.get(host);
  }

  private void start(int number, String data, AutopilotConfig config) throws Exception {
    GrpcTransport transport =
        GrpcTransport.builder()
            .listen(address(number))
            .tls(OpenSslCa.tls(directory.resolve("tls/node/n" + number)))
            .build();
    RaftHost host =
        RaftHost.builder()
            .cluster(ClusterId.of("shop"))
            .node(NodeId.of("n" + number))
            .autopilot(config)
            .transport(transport)
            .open();
    hosts.put(number, host);
    transport.serveAdmin(host);
    host.group(GroupId.of("g"), new FaultyWordCounter(_ -> false))
        .commands(Codec.utf8())
        .replies(Codec.int64())
        .directory(directory.resolve(data))
        .open();
  }

  private void awaitOutput(String command, String text) {
    await()
        .atMost(TIMEOUT)
        .untilAsserted(() -> assertThat(execute("admin/ann", command).out()).contains(text));
  }

  private String run(String command, int exit) {
    return runAs("admin/ann", command, exit);
  }

  private String runAs(String holder, String command, int exit) {
    CommandOutput output = execute(holder, command);
    assertThat(output.exit()).as("%s: %s", command, output).isEqualTo(exit);
    return output.err() + output.out();
  }

  private CommandOutput execute(String holder, String command) {
    String nodes = command.contains("--nodes") ? "" : " --nodes " + address(1);
    String tls = " --tls " + directory.resolve("tls").resolve(holder);
    return CommandOutput.of((command + nodes + tls).split(" ", -1));
  }
}
