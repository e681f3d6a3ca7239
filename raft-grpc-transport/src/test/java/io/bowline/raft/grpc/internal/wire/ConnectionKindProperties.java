package io.bowline.raft.grpc.internal.wire;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.Message;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;

/**
 * Checks that every reply uses the stream of its request. A new reply type that is missing from
 * {@link ConnectionKind#isReply} would be routed to the wrong stream and dropped.
 */
class ConnectionKindProperties {
  @Provide
  Arbitrary<Message> messages() {
    return RecordArbitraries.of(Message.class);
  }

  @Property(tries = 200)
  void whatIsCalledAReplyTravelsAsOne(@ForAll("messages") Message message) {
    String name = message.getClass().getSimpleName();

    assertThat(ConnectionKind.isReply(message)).as(name).isEqualTo(name.endsWith("Reply"));
  }

  @Property(tries = 200)
  void anAnswerIsOfTheSameKindAsItsQuestion(
      @ForAll("messages") Message one, @ForAll("messages") Message other) {
    String answer = one.getClass().getSimpleName();
    String question = other.getClass().getSimpleName();
    if (answer.endsWith("Reply") && question.contains(answer.replace("Reply", ""))) {
      assertThat(ConnectionKind.of(one)).as(answer).isEqualTo(ConnectionKind.of(other));
    }
  }
}
