package io.bowline.raft.grpc.internal.wire;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.protocol.Message;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;

/// Checks that every reply uses the stream of its request. A new reply type that is missing from
/// [Message#isReply] would be routed to the wrong stream and dropped.
class ConnectionKindProperties {
  @Provide
  Arbitrary<Message> messages() {
    return RecordArbitraries.of(Message.class);
  }

  @Property(tries = 200)
  void messageIsClassifiedAsReplyExactlyWhenItsClassNameEndsInReply(
      @ForAll("messages") Message message) {
    String name = message.getClass().getSimpleName();

    assertThat(message.isReply()).as(name).isEqualTo(name.endsWith("Reply"));
  }

  @Property(tries = 200)
  void messageIsBulkExactlyWhenItAvoidsTheControlConnection(@ForAll("messages") Message message) {
    assertThat(message.isBulk()).isEqualTo(ConnectionKind.of(message) != ConnectionKind.CONTROL);
  }

  @Property(tries = 200)
  void replyUsesSameConnectionKindAsRequest(
      @ForAll("messages") Message one, @ForAll("messages") Message other) {
    String reply = one.getClass().getSimpleName();
    String request = other.getClass().getSimpleName();
    if (reply.endsWith("Reply") && request.contains(reply.replace("Reply", ""))) {
      assertThat(ConnectionKind.of(one)).as(reply).isEqualTo(ConnectionKind.of(other));
    }
  }
}
