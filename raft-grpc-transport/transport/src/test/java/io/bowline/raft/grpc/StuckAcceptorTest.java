package io.bowline.raft.grpc;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.RaftHost;
import io.bowline.raft.grpc.internal.peer.TransportContext;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.NodeId;
import java.lang.reflect.Field;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Tests a host whose acceptor thread runs no more tasks, as after an `Error` has ended it.
@Tag("slow")
class StuckAcceptorTest {
  @Test
  void hostClosesWithoutItsAcceptor() throws Exception {
    GrpcTransport transport = GrpcTransport.builder().plaintext().listen("127.0.0.1:0").build();
    RaftHost host =
        RaftHost.builder()
            .cluster(ClusterId.of("test"))
            .node(NodeId.of("n1"))
            .transport(transport)
            .open();
    Field context = GrpcTransport.class.getDeclaredField("context");
    context.setAccessible(true);
    CompletableFuture<Boolean> released = new CompletableFuture<>();
    ((TransportContext) context.get(transport)).loops.acceptor.execute(released::join);

    try {
      assertThat(CompletableFuture.runAsync(host::close)).succeedsWithin(Duration.ofSeconds(30));
    } finally {
      released.complete(true);
    }
  }
}
