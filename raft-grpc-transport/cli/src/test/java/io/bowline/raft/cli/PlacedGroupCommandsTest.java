package io.bowline.raft.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.bowline.raft.AutopilotConfig;
import io.bowline.raft.GroupAdmin;
import io.bowline.raft.GroupBuilder;
import io.bowline.raft.GroupFactory;
import io.bowline.raft.HostDirectory;
import io.bowline.raft.RaftHost;
import io.bowline.raft.fixtures.Ports;
import io.bowline.raft.grpc.GrpcTransport;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.storage.StorageOptions;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Runs `can-stop`, `groups` and `doctor` against hosts with a placed group.
@Tag("slow")
class PlacedGroupCommandsTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final GroupId ROOT = GroupId.of("root");
  private static final GroupId ORDERS = GroupId.of("orders");

  @TempDir Path directory;
  private final List<Integer> ports = Ports.free(3);
  private final Map<Integer, RaftHost> hosts = new TreeMap<>();

  @AfterEach
  void closeHosts() {
    hosts.values().forEach(RaftHost::close);
  }

  @Test
  void badReleaseStopsAtOneHostAndALeftoverIsOrphaned() throws Exception {
    for (int host = 0; host < 3; host++) {
      restart(host, PlacedGroupCommandsTest::describe);
    }
    run("admin bootstrap", 0);
    GroupAdmin admin = GroupAdmin.of(hosts.get(0), TIMEOUT);
    assertThat(admin.create(ORDERS).get().problems()).isEmpty();
    assertThat(run("admin can-stop n2 --wait", 0)).contains("n2 can stop");
    assertThat(run("admin can-stop n2 --retire", 1)).contains("orders still has n2 as a voter");
    assertThat(run("admin can-stop n2 --group orders", 2)).contains("omit it");

    restart(
        2,
        (_, _) -> {
          throw new IllegalStateException("a setting is missing");
        });
    assertThat(run("doctor", 1)).contains("n2 cannot open group orders: a setting is missing");
    assertThat(run("admin can-stop n1 --wait --within 1 --output json", 1))
        .contains("waiting", "\"canStop\":false", "group orders ");
    run("admin can-stop n2 --wait", 0);
    // n2 is not ready, but its replica of the root group votes.
    run("admin can-stop n1 --wait --within 20 --ignore orders", 0);
    awaitOutput("groups", "orders +degraded +n[01] +2/3 +n0,n1,n2 +n2 ");

    restart(2, PlacedGroupCommandsTest::describe);
    run("admin can-stop n1 --wait", 0);
    awaitOutput("groups --output json", "\\{\"group\":\"orders\",\"state\":\"healthy\"");

    FoundingId id = hosts.get(0).groups().get(ORDERS).status().get().founding().founding();
    List<NodeId> two = List.of(NodeId.of("n0"), NodeId.of("n1"));
    assertThat(admin.destroy(ORDERS, id, two).get().problems()).isEmpty();
    awaitOutput("groups", "orders +orphaned");
    String advice = "admin destroy n2 --group orders --confirm " + id;
    assertThat(run("doctor", 1)).contains(advice);
    run(advice, 0);
    assertThat(run("groups", 0)).doesNotContain("orders");
  }

  private static GroupBuilder<?, ?> describe(RaftHost host, GroupId group) {
    return host.group(group, new FaultyWordCounter(_ -> false))
        .commands(Codec.utf8())
        .replies(Codec.int64());
  }

  private String address(int host) {
    return "127.0.0.1:" + ports.get(host);
  }

  private void restart(int number, GroupFactory factory) throws Exception {
    if (hosts.containsKey(number)) {
      hosts.remove(number).close();
    }
    GrpcTransport transport = GrpcTransport.builder().listen(address(number)).plaintext().build();
    String list = "n0=%s,n1=%s,n2=%s".formatted(address(0), address(1), address(2));
    RaftHost host =
        RaftHost.builder()
            .cluster(ClusterId.of("shop"))
            .node(NodeId.of("n" + number))
            .autopilot(AutopilotConfig.of(list))
            .transport(transport)
            .open();
    hosts.put(number, host);
    transport.serveAdmin(host);
    HostDirectory data =
        host.directory(directory.resolve("n" + number), StorageOptions.defaults(), factory);
    describe(host, ROOT).storage(data.place(ROOT)).open();
    data.resumeAll(_ -> {}).get();
  }

  private void awaitOutput(String command, String pattern) {
    await()
        .atMost(TIMEOUT)
        .untilAsserted(() -> assertThat(run(command, 0)).containsPattern(pattern));
  }

  private String run(String command, int exit) {
    CommandOutput output =
        CommandOutput.of((command + " --plaintext --nodes " + address(0)).split(" ", -1));
    assertThat(output.exit()).as("%s: %s", command, output).isEqualTo(exit);
    return output.err() + output.out();
  }
}
