package io.bowline.raft.benchmarks.peers.adapter;

import io.bowline.raft.fixtures.OpenSslCa;
import java.io.IOException;
import java.nio.file.Path;

/// The certificates of a cluster with mutual TLS. Bowline and etcd both accept them.
public record Certificates(Path directory) {
  /// Creates a CA, and a certificate for each server and for the client.
  public void issue() throws IOException {
    OpenSslCa authority = new OpenSslCa(directory, BowlineCounter.CLUSTER.value());
    for (int number = 0; number < Endpoints.SERVERS; number++) {
      String node = BowlineCounter.node(number).value();
      // Bowline checks the node's name, and etcd its address.
      String names = BowlineCounter.CLUSTER.value() + "/node/" + node + ",IP:" + Endpoints.HOST;
      authority.issue(node, names, 1);
    }
    authority.issue("client/load");
  }

  Path ofServer(int number) {
    return directory.resolve(BowlineCounter.node(number).value());
  }

  Path ofClient() {
    return directory.resolve("client/load");
  }
}
