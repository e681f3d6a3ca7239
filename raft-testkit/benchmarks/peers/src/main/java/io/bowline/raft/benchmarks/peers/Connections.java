package io.bowline.raft.benchmarks.peers;

import io.bowline.raft.benchmarks.measure.SystemStats;
import io.bowline.raft.benchmarks.peers.adapter.Adapter;
import io.bowline.raft.benchmarks.peers.adapter.Client;
import io.bowline.raft.benchmarks.peers.adapter.Endpoints;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/// Clients with their own connections. They stay open between windows, until the process exits.
final class Connections {
  private final Adapter adapter;
  private final Endpoints endpoints;
  private final List<Client> clients = new ArrayList<>();

  Connections(Adapter adapter, Endpoints endpoints) {
    this.adapter = adapter;
    this.endpoints = endpoints;
  }

  /// Returns clients that have each made one write of this size, or one read if it is 0.
  List<Client> open(int count, int bytes) throws Exception {
    if (clients.size() < count) {
      // Connect one at a time, because a cold server cannot answer all handshakes in time.
      while (clients.size() < count) {
        Client client = adapter.connect(endpoints);
        client.applied(); // Finds the leader.
        (bytes == 0 ? client.read() : client.writes(bytes).get()).join();
        clients.add(client);
      }
      long open = SystemStats.connectionsTo(endpoints.addresses());
      if (open < clients.size()) {
        throw new IOException(clients.size() + " clients have only " + open + " connections");
      }
    }
    return clients.subList(0, count);
  }
}
