package io.bowline.raft.systemtests;

import java.io.IOException;
import java.util.List;
import java.util.Map;

/// The network between the nodes of a [ChaosCluster], which tests can partition.
interface Network extends AutoCloseable {
  /// Returns the listen addresses, indexed by node number.
  List<String> addresses();

  /// Returns the proxy addresses that the node must use, by peer number. Empty without proxies.
  Map<Integer, String> routes(int node);

  /// Wraps a command line so that it runs in the node's network environment.
  List<String> wrapCommand(int node, List<String> command);

  /// Partitions the node from its peers. Clients can still reach it.
  void isolate(int node) throws IOException;

  /// Removes all partitions.
  void heal() throws IOException;

  @Override
  void close() throws IOException;
}
