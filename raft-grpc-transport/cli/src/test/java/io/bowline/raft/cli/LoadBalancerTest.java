package io.bowline.raft.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.bowline.raft.RaftHost;
import io.bowline.raft.client.RaftClient;
import io.bowline.raft.fixtures.ParentLink;
import io.bowline.raft.fixtures.Ports;
import io.bowline.raft.fixtures.ProcessCluster;
import io.bowline.raft.grpc.GrpcClientTransport;
import io.bowline.raft.grpc.GrpcTransport;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Outcome;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/// Tests clients and commands that reach three processes only through a round-robin TCP balancer.
/// The members are stored as `localhost`, which only they resolve to the address they listen on.
@Tag("slow")
@EnabledOnOs(value = OS.LINUX, disabledReason = "needs Linux, for a second loopback address")
class LoadBalancerTest {
  private static final String INSIDE = "127.0.0.2";
  private static final GroupId GROUP = GroupId.of("g");
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  @TempDir Path directory;

  @Test
  void clientsAndCommandsWorkBeforeAndAfterTheLeaderIsKilled() throws Exception {
    List<Integer> ports = Ports.free(3);
    Path hosts = Files.writeString(directory.resolve("hosts"), INSIDE + " localhost\n");
    List<String> stored = ports.stream().map(port -> "localhost:" + port).toList();
    ProcessCluster.Launcher launcher =
        (all, number) ->
            ProcessCluster.java(
                List.of("-Xmx256m", "-XX:TieredStopAtLevel=1", "-Djdk.net.hosts.file=" + hosts),
                Node.class.getName(),
                List.of(all.data(number).toString(), "" + number, String.join(",", stored)));
    try (ProcessCluster nodes = new ProcessCluster(directory, stored, launcher);
        Balancer balancer = new Balancer(ports);
        GrpcClientTransport transport = GrpcClientTransport.plaintext()) {
      nodes.startAll();
      awaitOutput(balancer, "members", "voters that may fail: 1");

      assertTwentyNewClientsWrite(balancer, transport);
      awaitOutput(balancer, "status", "(g +n\\d .*serves\\R){3}");
      // The only finding that the test's environment can cause is a lack of disk space.
      assertThat(run(balancer, "doctor").out())
          .contains("nodes that answer: 3")
          .doesNotContain("does not answer", "leader");
      for (String target : List.of("n2", "n1")) {
        awaitOutput(balancer, "admin transfer " + target, "^done|already the leader");
        awaitOutput(balancer, "status", "g +" + target + " +leader");
      }

      nodes.process(0).kill();

      assertTwentyNewClientsWrite(balancer, transport);
      awaitOutput(balancer, "status", "g +n[23] +leader");
      assertThat(run(balancer, "doctor").out())
          .contains("nodes that answer: 2")
          .doesNotContain("recover");
    }
  }

  private static void assertTwentyNewClientsWrite(
      Balancer balancer, GrpcClientTransport transport) {
    List<RaftClient<String, Long>> clients =
        Stream.generate(() ->
                RaftClient.builder()
                    .cluster(ClusterId.of("shop"))
                    .group(GROUP)
                    .commands(Codec.utf8())
                    .replies(Codec.int64())
                    .addresses(List.of(balancer.address()))
                    .transport(transport)
                    .open())
            .limit(20)
            .toList();
    try {
      List<CompletableFuture<Outcome<Long>>> writes =
          clients.stream().map(client -> client.submit("word")).toList();
      assertThat(writes.stream().map(CompletableFuture::join)).allMatch(Outcome::hasReply);
    } finally {
      clients.forEach(RaftClient::close);
    }
  }

  private static CommandOutput run(Balancer balancer, String command) {
    return CommandOutput.of((command + " --plaintext --nodes " + balancer.address()).split(" "));
  }

  private static void awaitOutput(Balancer balancer, String command, String pattern) {
    await()
        .atMost(TIMEOUT)
        .pollInterval(Duration.ofMillis(500))
        .untilAsserted(() -> assertThat(run(balancer, command).out()).containsPattern(pattern));
  }

  /// A member. Arguments: its directory, its zero-based number and all stored addresses.
  static final class Node {
    public static void main(String[] args) throws Exception {
      List<String> stored = List.of(args[2].split(","));
      List<Member> members =
          IntStream.range(0, stored.size())
              .mapToObj(i -> Member.voter(NodeId.of("n" + (i + 1)), stored.get(i)))
              .toList();
      Member self = members.get(Integer.parseInt(args[1]));
      GrpcTransport transport = GrpcTransport.builder().plaintext().listen(self.address()).build();
      try (RaftHost host =
          RaftHost.builder()
              .cluster(ClusterId.of("shop"))
              .node(self.id())
              .transport(transport)
              .open()) {
        transport.serveAdmin(host);
        host.group(GROUP, new FaultyWordCounter(_ -> false))
            .commands(Codec.utf8())
            .replies(Codec.int64())
            .directory(Path.of(args[0]))
            .bootstrap(Membership.of(members.toArray(Member[]::new)));
        ParentLink.serve(_ -> "ok");
      }
    }
  }

  /// Passes each connection to the next port. It has no health checks.
  private static final class Balancer implements AutoCloseable {
    private final ServerSocket listening =
        new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    private final ExecutorService threads = Executors.newCachedThreadPool();

    Balancer(List<Integer> ports) throws IOException {
      threads.execute(() -> accept(ports));
    }

    String address() {
      return "127.0.0.1:" + listening.getLocalPort();
    }

    private void accept(List<Integer> ports) {
      try {
        for (int turn = 0; ; turn++) {
          forward(listening.accept(), ports.get(turn % ports.size()));
        }
      } catch (IOException _) {
        threads.shutdown();
      }
    }

    private void forward(Socket client, int port) throws IOException {
      try {
        Socket node = new Socket(INSIDE, port);
        threads.execute(() -> pump(client, node));
        threads.execute(() -> pump(node, client));
      } catch (IOException _) {
        // The node is down.
        client.close();
      }
    }

    private static void pump(Socket from, Socket to) {
      try (from;
          to) {
        to.setTcpNoDelay(true);
        from.getInputStream().transferTo(to.getOutputStream());
      } catch (IOException _) {
        // Both sockets are now closed, which also stops the opposite direction.
      }
    }

    @Override
    public void close() throws IOException {
      listening.close();
    }
  }
}
