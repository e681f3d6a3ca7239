package io.bowline.raft.systemtests;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/// Builds clusters whose members use host names, and controls which names each node can resolve.
final class HostNameClusters {
  /// Selects the JVM's default DNS cache TTL.
  static final int DEFAULT_TTL = -1;

  private HostNameClusters() {}

  /// Creates a cluster without starting it. The TTL applies to successful and failed lookups.
  static ChaosCluster of(String name, NamespaceNetwork network, int ttlSeconds) throws IOException {
    Path directory = Path.of("target", "chaos");
    Files.createDirectories(directory);
    Path security = directory.resolve(name + ttlSeconds + ".security").toAbsolutePath();
    Files.writeString(
        security,
        "networkaddress.cache.ttl="
            + ttlSeconds
            + "\nnetworkaddress.cache.negative.ttl="
            + ttlSeconds
            + "\n");
    return new ChaosCluster(
        name + ttlSeconds,
        "real",
        network,
        _ -> {
          List<String> options = new ArrayList<>();
          options.add("nodes=n1=" + address(0) + ",n2=" + address(1) + ",n3=" + address(2));
          options.add("listen=0.0.0.0:" + NamespaceNetwork.PORT);
          if (ttlSeconds != DEFAULT_TTL) {
            options.add("-Djava.security.properties=" + security);
          }
          return options;
        });
  }

  private static String address(int node) {
    return name(node) + ":" + NamespaceNetwork.PORT;
  }

  private static String name(int node) {
    return "n" + (node + 1) + ".lab";
  }

  /// Makes exactly the given nodes' host names resolvable on every node.
  static void publish(NamespaceNetwork network, Integer... nodes) throws IOException {
    for (int node = 0; node < ChaosCluster.SIZE; node++) {
      publishTo(network, node, List.of(nodes));
    }
  }

  /// Makes exactly the given nodes' host names resolvable on node `reader`.
  static void publishTo(NamespaceNetwork network, int reader, List<Integer> nodes)
      throws IOException {
    Map<String, String> names = new TreeMap<>();
    nodes.forEach(node -> names.put(name(node), network.host(node)));
    network.writeHostsFile(reader, names);
  }
}
