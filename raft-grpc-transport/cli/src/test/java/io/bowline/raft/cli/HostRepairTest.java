package io.bowline.raft.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.bowline.raft.GroupBuilder;
import io.bowline.raft.HostDirectory;
import io.bowline.raft.RaftException;
import io.bowline.raft.RaftHost;
import io.bowline.raft.RaftNode;
import io.bowline.raft.fixtures.Ports;
import io.bowline.raft.grpc.GrpcTransport;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Peer;
import io.bowline.raft.storage.StorageOptions;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Repairs a host with real threads, files and gRPC connections.
@Tag("slow")
class HostRepairTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final List<GroupId> GROUPS = List.of(GroupId.of("a"), GroupId.of("b"));

  @TempDir Path directory;
  private final List<Integer> ports = Ports.free(3);
  private final Map<Integer, RaftHost> hosts = new TreeMap<>();

  @BeforeEach
  void bootstrapAndStopTheFirstHost() throws RaftException {
    Membership members = Membership.of(member(0), member(1), member(2));
    for (int host = 0; host < 3; host++) {
      HostDirectory data = start(host, "n" + host);
      for (GroupId group : GROUPS) {
        describe(hosts.get(host), group).storage(data.place(group)).bootstrap(members);
      }
    }
    awaitFirstHostServes();
    firstHost().close();
  }

  @AfterEach
  void closeHosts() {
    hosts.values().forEach(RaftHost::close);
  }

  @Test
  void replaceHostCommandRestoresAWipedHost() throws RaftException {
    assertThat(replaceHost("n9", 1)).contains("UNKNOWN_MEMBER");
    assertThat(replaceHost("n0", 1)).contains("NOT_REACHED");
    start(0, "empty");

    assertThat(replaceHost("n0", 0)).contains("groups replaced", "2 of its 2 groups");
    assertThat(replaceHost("n0", 0)).contains("2 of its 2 groups");
    awaitFirstHostServes();
  }

  @Test
  void openingACorruptDirectoryBlocksUntilTheLeadersAgree() throws Exception {
    Path identity = directory.resolve("n0/identity");
    byte[] bytes = Files.readAllBytes(identity);
    bytes[0] ^= 1;
    Files.write(identity, bytes);

    HostDirectory rebuilt = start(0, "n0");

    assertThat(directory.resolve("n0/set-aside/1/identity")).hasBinaryContent(bytes);
    assertThat(rebuilt.resumeAll(_ -> {}).join().problems()).isEmpty();
    await().atMost(TIMEOUT).until(() -> Files.notExists(directory.resolve("n0/set-aside/1")));
    awaitFirstHostServes();
  }

  @Test
  void drainedHostAppearsInStatusAndDoctorUntilItIsUndrained() {
    assertThat(run("admin drain n0", 1)).contains("NOT_REACHED");
    assertThat(run("admin drain n1 --group a", 2)).contains("whole host");

    assertThat(run("admin drain n1", 0)).contains("groups drained", "2 of its 2 groups");
    await().atMost(TIMEOUT).until(() -> run("admin members", 0).contains("declines leadership"));
    assertThat(run("admin status", 0)).contains("n1 is drained");
    assertThat(run("doctor", 1)).containsOnlyOnce("is drained").contains("admin undrain n1");
    assertThat(run("admin drain n2 --within 1", 3)).contains("no other voter has taken over");
    assertThat(run("admin status", 0)).contains("n2 is drained but still leads 2");

    assertThat(run("admin undrain n1", 0)).contains("accepts leadership");
    assertThat(run("admin drain n2", 0)).contains("2 of its 2 groups");
    assertThat(run("admin status", 0)).doesNotContain("n1 is drained");
  }

  @Test
  void destroyNeedsAConfirmationUnlessTheOtherVotersServe() throws RaftException {
    assertThat(run("admin destroy n0 --group a", 1)).contains("NOT_REACHED");
    assertThat(run("admin destroy n1", 2)).contains("--group is required");
    assertThat(run("admin destroy n1 --group b --confirm yes", 2)).contains("32 hex digits");
    String refusal = run("admin destroy n1 --group b", 1);
    assertThat(refusal).containsSubsequence("MAY_BE_NEEDED", "bowline disaster", "--confirm");
    String bootstrapId = refusal.replaceAll("(?s).*--confirm ([0-9a-f]{32}).*", "$1");

    // The restarted host has opened none of its groups.
    HostDirectory first = start(0, "n0");
    String wrong = " --confirm " + "1".repeat(32);
    assertThat(run("admin destroy n1 --group b" + wrong, 1)).contains("does not have");
    assertThat(run("admin destroy n0 --group b" + wrong, 1)).contains("NOT_DESTROYED", bootstrapId);
    assertThat(first.groups()).containsExactlyElementsOf(GROUPS);

    await().atMost(TIMEOUT).untilAsserted(() -> run("admin destroy n0 --group a", 0));
    assertThat(first.groups()).containsExactly(GroupId.of("b"));
    run("admin destroy n0 --group a", 0);
    assertThat(run("admin replace-host n0 --group a", 0)).contains("1 of its 1 groups");

    run("admin destroy n1 --group b --confirm " + bootstrapId, 0);
    assertThat(Objects.requireNonNull(hosts.get(1)).groups()).containsOnlyKeys(GroupId.of("a"));
  }

  private String replaceHost(String id, int exitCode) {
    return run("admin replace-host " + id, exitCode);
  }

  private String run(String command, int exitCode) {
    CommandOutput output =
        CommandOutput.of((command + " --plaintext --nodes " + member(1).address()).split(" "));
    assertThat(output.exit()).as("%s", output).isEqualTo(exitCode);
    return output.err() + output.out();
  }

  private void awaitFirstHostServes() {
    assertThat(firstHost().groups()).containsOnlyKeys(GROUPS);
    for (RaftNode<?, ?> node : firstHost().groups().values()) {
      await()
          .atMost(TIMEOUT)
          .until(
              () -> node.status().join(),
              status ->
                  status.lastApplied() > 0
                      && status.membership().members().size() == 3
                      && status.membership().names(new Peer(status.self(), status.incarnation())));
    }
  }

  private RaftHost firstHost() {
    return Objects.requireNonNull(hosts.get(0));
  }

  private Member member(int host) {
    return Member.voter(NodeId.of("n" + host), "127.0.0.1:" + ports.get(host));
  }

  private HostDirectory start(int number, String data) throws RaftException {
    GrpcTransport transport =
        GrpcTransport.builder().listen(member(number).address()).plaintext().build();
    RaftHost host =
        RaftHost.builder()
            .cluster(ClusterId.of("shop"))
            .node(member(number).id())
            .transport(transport)
            .rebuildFromPeers()
            .open();
    hosts.put(number, host);
    transport.serveAdmin(host);
    return host.directory(
        directory.resolve(data),
        StorageOptions.defaults().withSegmentBytes(64 << 10),
        HostRepairTest::describe);
  }

  private static GroupBuilder<?, ?> describe(RaftHost host, GroupId group) {
    return host.group(group, new FaultyWordCounter(_ -> false))
        .commands(Codec.utf8())
        .replies(Codec.int64());
  }
}
