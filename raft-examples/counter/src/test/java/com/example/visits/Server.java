package com.example.visits;

import io.bowline.raft.RaftHost;
import io.bowline.raft.grpc.GrpcTransport;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import java.nio.file.Path;

final class Server {
  private static final String USAGE = "usage: Server ID HOST:PORT bootstrap|resume|join";
  private static final Membership INITIAL_MEMBERS =
      Membership.parse("n1=127.0.0.1:7101, n2=127.0.0.1:7102, n3=127.0.0.1:7103");

  public static void main(String[] args) throws Exception {
    if (args.length != 3) {
      throw new IllegalArgumentException(USAGE);
    }
    NodeId id = NodeId.of(args[0]);
    GrpcTransport transport = GrpcTransport.builder().plaintext().listen(args[1]).build();
    try (RaftHost host =
        RaftHost.builder()
            .cluster(ClusterId.of("tutorial"))
            .node(id)
            .transport(transport)
            .rebuildFromPeers() // Repairs a corrupt directory at startup.
            .open()) {
      transport.serveAdmin(host); // Enables the admin API, which the CLI uses.
      var group =
          host.group(GroupId.of("visits"), Visits.SERVICE).directory(Path.of("data", id.value()));
      switch (args[2]) {
        case "bootstrap" -> group.bootstrap(INITIAL_MEMBERS);
        case "resume" -> group.resume();
        case "join" -> group.join();
        default -> throw new IllegalArgumentException(USAGE);
      }
      // A leader that is closed transfers leadership first.
      Runtime.getRuntime().addShutdownHook(new Thread(host::close));
      Thread.currentThread().join(); // Runs until Ctrl-C or SIGTERM.
    }
  }

  private Server() {}
}
