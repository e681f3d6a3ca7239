package io.bowline.raft.examples.recipes;

import static org.awaitility.Awaitility.await;

import io.bowline.raft.RaftConfig;
import io.bowline.raft.RaftException;
import io.bowline.raft.RaftHost;
import io.bowline.raft.RaftNode;
import io.bowline.raft.grpc.GrpcTransport;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.NodeId;
import java.io.IOException;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// Hosts of the cluster `shop` on free ports, for tests that open the groups themselves.
final class LoopbackHosts implements AutoCloseable {
  /// For a group of one voter, which elects itself at once. No timeout expires on a busy machine,
  /// and the node's clients inherit these timeouts.
  static final RaftConfig SOLE_VOTER =
      RaftConfig.builder()
          .electionTimeout(Duration.ofSeconds(20))
          .proposalTimeout(Duration.ofMinutes(1))
          .build();

  private final List<RaftHost> hosts = new ArrayList<>();

  RaftHost open(String id) throws RaftException {
    return open(id, "127.0.0.1:0", RaftHost.builder());
  }

  RaftHost open(String id, String address, RaftHost.Builder builder) throws RaftException {
    var grpc = GrpcTransport.builder().plaintext().listen(address).build();
    builder.cluster(ClusterId.of("shop")).node(NodeId.of(id));
    RaftHost host = builder.transport(grpc).open();
    hosts.add(host);
    return host;
  }

  static List<String> threeFreeAddresses() throws IOException {
    try (ServerSocket a = new ServerSocket(0);
        ServerSocket b = new ServerSocket(0);
        ServerSocket c = new ServerSocket(0)) {
      return Stream.of(a, b, c).map(socket -> "127.0.0.1:" + socket.getLocalPort()).toList();
    }
  }

  static <C, R> RaftNode<C, R> awaitLeader(List<RaftNode<C, R>> nodes) {
    return await()
        .atMost(Duration.ofMinutes(1))
        .until(() -> nodes.stream().filter(RaftNode::isLeader).findAny(), Optional::isPresent)
        .orElseThrow();
  }

  @Override
  public void close() {
    hosts.forEach(RaftHost::close);
  }
}
