package io.bowline.raft.examples.lab;

import io.bowline.raft.RaftHost;
import io.bowline.raft.grpc.GrpcTransport;
import io.bowline.raft.grpc.Tls;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * The {@code name=value} arguments of the node programs in benchmarks and system tests: node, data
 * and nodes. Optional arguments are listen, and tls, the directory of the node's certificate. If a
 * name is repeated, the last value counts.
 */
public record NodeArguments(Report options) {
  /** Returns the required arguments of a cluster's node, followed by the program's own. */
  public static List<String> format(LocalCluster cluster, int number, List<String> more) {
    List<String> nodes = new ArrayList<>();
    for (int peer = 0; peer < cluster.size(); peer++) {
      nodes.add(cluster.name(peer) + "=" + cluster.addresses().get(peer));
    }
    List<String> arguments = new ArrayList<>();
    arguments.add("node=" + cluster.name(number));
    arguments.add("data=" + cluster.data(number));
    arguments.add("nodes=" + String.join(",", nodes));
    arguments.addAll(more);
    return arguments;
  }

  public static NodeArguments parse(String[] args) {
    return new NodeArguments(Report.of(List.of(args)));
  }

  public Path data() {
    return Path.of(options.text("data"));
  }

  /** Returns all nodes as voters. */
  public Membership membership() {
    return Membership.parse(options.text("nodes"));
  }

  public GrpcTransport newTransport() {
    String address = membership().address(self());
    GrpcTransport.Builder builder =
        GrpcTransport.builder()
            .advertise(address)
            .listen(options.values().getOrDefault("listen", address));
    if (options.text("tls").isEmpty()) {
      return builder.plaintext().build();
    }
    Path tls = Path.of(options.text("tls"));
    return builder
        .tls(Tls.of(tls.resolve("tls.crt"), tls.resolve("tls.key"), tls.resolve("ca.crt")))
        .build();
  }

  /** Returns a builder that still needs a transport. */
  public RaftHost.Builder hostBuilder(String cluster) {
    return RaftHost.builder().cluster(ClusterId.of(cluster)).node(self());
  }

  private NodeId self() {
    return NodeId.of(options.text("node"));
  }
}
