package io.bowline.raft.compatibility;

import io.bowline.raft.CommittedBatch;
import io.bowline.raft.RaftHost;
import io.bowline.raft.StateMachine;
import io.bowline.raft.grpc.GrpcTransport;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import java.nio.file.Path;
import java.time.Duration;

/// Starts one node in the working directory, writes through gRPC, and prints the outcome.
final class SingleWriteProgram implements StateMachine<String, String> {
  @Override
  public void apply(CommittedBatch<String, String> batch) {
    while (batch.next()) {
      batch.reply(query(batch.command()));
    }
  }

  @Override
  public String query(String text) {
    return text + " from " + GrpcTransport.class.getModule();
  }

  public static void main(String[] args) throws Exception {
    try (var host =
            RaftHost.builder()
                .cluster(ClusterId.of("test"))
                .node(NodeId.of("n1"))
                .transport(GrpcTransport.builder().plaintext().listen("127.0.0.1:0").build())
                .open();
        var client =
            host.group(GroupId.of("echo"), new SingleWriteProgram())
                .commands(Codec.utf8())
                .replies(Codec.utf8())
                .directory(Path.of("data"))
                .bootstrap(Membership.parse("n1=" + host.address()))
                .clientBuilder()
                .timeout(Duration.ofMinutes(1))
                .open()) {
      System.out.println(client.submitAndWait("hello"));
    }
  }
}
