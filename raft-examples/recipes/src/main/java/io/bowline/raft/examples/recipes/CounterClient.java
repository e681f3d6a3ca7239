package io.bowline.raft.examples.recipes;

import io.bowline.raft.client.RaftClient;
import io.bowline.raft.grpc.GrpcClientTransport;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.GroupId;
import java.time.Duration;
import java.util.List;

final class CounterClient {
  void main(String[] amounts) throws InterruptedException {
    try (var grpc = GrpcClientTransport.plaintext();
        var client =
            RaftClient.builder()
                .cluster(ClusterId.of("plain"))
                .group(GroupId.of("counter"))
                .addresses(List.of("127.0.0.1:7301", "127.0.0.1:7302", "127.0.0.1:7303"))
                .commands(Codec.int64())
                .replies(Codec.int64())
                .timeout(Duration.ofMinutes(1)) // The nodes may still be starting.
                .transport(grpc)
                .open()) {
      for (String amount : amounts) {
        client.submitAndWait(Long.parseLong(amount)).orElseThrow();
      }
      IO.println("total " + client.queryAndWait(0L).orElseThrow());
    }
  }
}
