package io.bowline.raft.systemtests;

import static java.util.Objects.requireNonNull;

import io.bowline.raft.RaftHost;
import io.bowline.raft.examples.lab.Report;
import io.bowline.raft.grpc.GrpcTransport;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/**
 * The {@code name=value} arguments that all node programs take: node, data, nodes and routes, and
 * optionally listen.
 */
record NodeArguments(Report options) {
  static NodeArguments parse(String[] args) {
    return new NodeArguments(Report.of(List.of(args)));
  }

  Path data() {
    return Path.of(options.text("data"));
  }

  /** Returns all nodes as voters. */
  Membership membership() {
    return Membership.of(
        addresses("nodes").entrySet().stream()
            .map(node -> Member.voter(node.getKey(), node.getValue()))
            .toArray(Member[]::new));
  }

  /** Returns the address of the proxy through which this node reaches each peer. */
  Map<NodeId, String> routes() {
    return addresses("routes");
  }

  GrpcTransport newTransport() {
    String address = requireNonNull(addresses("nodes").get(self()));
    return GrpcTransport.builder()
        .plaintext()
        .advertise(address)
        .listen(options.values().getOrDefault("listen", address))
        .build();
  }

  RaftHost.Builder hostBuilder(String cluster) {
    return RaftHost.builder().cluster(ClusterId.of(cluster)).node(self());
  }

  private NodeId self() {
    return NodeId.of(options.text("node"));
  }

  private Map<NodeId, String> addresses(String name) {
    return ChaosNode.addresses(options.text(name));
  }
}
