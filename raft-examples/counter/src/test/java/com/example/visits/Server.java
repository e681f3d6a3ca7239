package com.example.visits;

import io.bowline.raft.AutopilotConfig;
import io.bowline.raft.RaftHost;
import io.bowline.raft.grpc.GrpcTransport;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import java.nio.file.Path;

final class Server {
  private static final String HOSTS = "n1=127.0.0.1:7101, n2=127.0.0.1:7102, n3=127.0.0.1:7103";

  void main(String[] args) throws Exception {
    if (args.length != 2) {
      throw new IllegalArgumentException("usage: Server ID HOST:PORT");
    }
    GrpcTransport transport = GrpcTransport.builder().plaintext().listen(args[1]).build();
    try (RaftHost host =
        RaftHost.builder()
            .cluster(ClusterId.of("tutorial"))
            .node(NodeId.of(args[0]))
            .autopilot(AutopilotConfig.of(HOSTS))
            .transport(transport)
            .open()) {
      transport.serveAdmin(host); // Enables the admin API, which the CLI uses.
      host.group(GroupId.of("visits"), Visits.SERVICE)
          .directory(Path.of("data", args[0]))
          .open(); // Returns the local RaftNode.
      // A leader that is closed transfers leadership first.
      Runtime.getRuntime().addShutdownHook(new Thread(host::close));
      Thread.currentThread().join(); // Runs until Ctrl-C or SIGTERM.
    }
  }
}
