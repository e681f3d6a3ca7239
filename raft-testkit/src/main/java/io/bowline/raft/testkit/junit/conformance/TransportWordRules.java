package io.bowline.raft.testkit.junit.conformance;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Payload;
import io.bowline.raft.transport.Transport;
import java.io.IOException;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/** Tests of {@link Transport#sendHostMessage}; skipped if the transport does not support it. */
abstract class TransportWordRules extends TransportIdentityRules {
  @Test
  final void aWordNeedsNoHandshakeAndNamesItsSpeaker() throws IOException {
    TransportTestHost n1 = speaker();
    TransportTestHost n2 = start("n2");
    n1.knows(n2);

    untilHeard(n1, n2, word(100));

    n2.events(TransportTestHost.Told.Heard.class)
        .forEach(one -> assertEquals(n1.id, one.from(), "sender of the host message"));
  }

  @Test
  final void aWordForNoPeerIsDropped() throws IOException {
    TransportTestHost n1 = speaker();
    TransportTestHost n2 = start("n2").serves();
    n1.knows(n2);
    untilHeard(n1, n2, word(1));

    assertFalse(
        n1.transport.sendHostMessage(NodeId.of("n3"), word(2)),
        "a host message for the unknown node n3 was accepted");
  }

  @Test
  final void theLongestWordPasses() throws IOException {
    TransportTestHost n1 = speaker();
    TransportTestHost n2 = start("n2").serves();
    n1.knows(n2);

    untilHeard(n1, n2, word(Transport.MAX_WORD_BYTES));
  }

  @Test
  final void aWordDoesNotWaitBehindEntries() throws IOException {
    TransportTestHost n1 = speaker();
    TransportTestHost n2 = start("n2").serves();
    Cable cable = wire(n1, n2);
    untilOpen(n1, n2);
    cable.holdAfter(256 << 10);
    assertTrue(n1.send(n2, append(n1, TestEntries.commands(1, 1, 1, 900_000))));

    untilHeard(n1, n2, word(100));

    cable.holdAfter(Long.MAX_VALUE);
  }

  private TransportTestHost speaker() throws IOException {
    TransportTestHost n1 = start("n1").serves();
    assumeTrue(n1.transport.supportsHostMessages(), "the transport does not support host messages");
    return n1;
  }

  private void untilHeard(TransportTestHost from, TransportTestHost to, Payload word) {
    until(
        "the transport accepts the host message",
        () -> from.transport.sendHostMessage(to.id, word));
    until(
        "the host message arrives unchanged",
        () ->
            to.events(TransportTestHost.Told.Heard.class).stream()
                .anyMatch(one -> one.word().equals(word)));
  }

  private static Payload word(int length) {
    byte[] bytes = new byte[length];
    new SplittableRandom(length).nextBytes(bytes);
    return Payload.of(bytes);
  }
}
