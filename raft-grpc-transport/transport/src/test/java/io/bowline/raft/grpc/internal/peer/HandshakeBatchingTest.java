package io.bowline.raft.grpc.internal.peer;

import static io.bowline.raft.grpc.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.grpc.TestHost;
import io.bowline.raft.grpc.internal.wire.ConnectionKind;
import io.bowline.raft.grpc.internal.wire.OutgoingMessage;
import io.bowline.raft.grpc.internal.wire.Packet;
import io.bowline.raft.grpc.internal.wire.PeerBatchCodec;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Payload;
import io.bowline.raft.threads.DeferredWakeups;
import io.bowline.raft.transport.HandshakeMessage;
import io.bowline.raft.transport.LocalNode;
import io.grpc.Attributes;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class HandshakeBatchingTest {
  @Test
  void handshakeRepliesToOneNetworkReadShareOneMessage() throws IOException {
    try (TestHost n1 = TestHost.start("n1").serve();
        TestHost n2 = TestHost.start("n2").serve()) {
      n1.setPeers(n2);
      await().until(() -> !n1.opened.isEmpty());
      RecordingStream stream =
          new RecordingStream(((GroupStreamBinding) n1.opened.element()).stream.context);

      DeferredWakeups.run(() -> {
        for (int number = 0; number < 32; number++) {
          GroupId group = GroupId.of("g" + number);
          stream.bindingFor(group).sendHandshake(new HandshakeMessage.Confirmed(group, 1));
        }
      });

      assertThat(stream.sent).hasSize(1);
      assertThat(PeerBatchCodec.decode(stream.sent.getFirst().readAllBytes(), n1.id)).hasSize(32);
    }
  }

  /// A stream that is always ready, so that a busy socket cannot be the cause of batching.
  private static final class RecordingStream extends PeerStream {
    final List<OutgoingMessage> sent = new ArrayList<>();

    RecordingStream(TransportContext context) {
      super(context, ConnectionKind.CONTROL);
    }

    @Override
    public boolean isReady() {
      return true;
    }

    @Override
    void transmit(OutgoingMessage message) {
      sent.add(message);
    }

    @Override
    NodeId expectedPeer() {
      return NodeId.of(remote());
    }

    @Override
    String remote() {
      return "n3";
    }

    @Override
    Attributes attributes() {
      return Attributes.EMPTY;
    }

    @Override
    void onOpened(LocalNode node) {}

    @Override
    void onHandshake(Packet.Handshake handshake) {}

    @Override
    void onHostMessage(Payload content) {}

    @Override
    void onRemoteRefusal(GroupStreamBinding binding, String reason, boolean notServed) {}

    @Override
    void onLocalRefusal(GroupStreamBinding binding) {}

    @Override
    void endCall(String reason) {}

    @Override
    void abortCall(String reason) {}
  }
}
