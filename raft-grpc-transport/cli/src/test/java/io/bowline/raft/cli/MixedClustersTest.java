package io.bowline.raft.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.RaftException;
import io.bowline.raft.RaftHost;
import io.bowline.raft.grpc.GrpcAdmin;
import io.bowline.raft.grpc.GrpcTransport;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class MixedClustersTest {
  @TempDir Path directory;

  private RaftHost openHost(String cluster) throws RaftException {
    GrpcTransport transport = GrpcTransport.builder().plaintext().listen("127.0.0.1:0").build();
    RaftHost host =
        RaftHost.builder()
            .cluster(ClusterId.of(cluster))
            .node(NodeId.of("n1"))
            .transport(transport)
            .open();
    transport.serveAdmin(host);
    host.group(GroupId.of("g"), new FaultyWordCounter(_ -> false))
        .commands(Codec.utf8())
        .replies(Codec.int64())
        .directory(directory.resolve(cluster))
        .join();
    return host;
  }

  @Test
  void requestIsRefusedIfTheNamedNodesBelongToTwoClusters() throws Exception {
    try (RaftHost staging = openHost("staging");
        RaftHost production = openHost("production")) {
      // The command waits five seconds for a status, which must not include loading gRPC's classes.
      try (GrpcAdmin admin = GrpcAdmin.plaintext()) {
        admin.status(staging.address(), "", Duration.ofMinutes(1));
      }
      String nodes = staging.address() + "," + production.address();
      for (String command : new String[] {"drain n1", "snapshot"}) {
        StringWriter err = new StringWriter();
        String line = "admin " + command + " --within 1s --plaintext --nodes " + nodes;

        int exit =
            BowlineMain.commandLine().setErr(new PrintWriter(err, true)).execute(line.split(" "));

        assertThat(exit).as(command).isEqualTo(2);
        assertThat(err.toString()).contains("--nodes leads to the clusters");
      }
    }
  }
}
