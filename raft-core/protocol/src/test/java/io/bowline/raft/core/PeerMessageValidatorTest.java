package io.bowline.raft.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Peer;
import io.bowline.raft.protocol.Message;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Tests that the core itself rejects entries that contradict their message's previous index or
/// term.
class PeerMessageValidatorTest {
  @ParameterizedTest
  @CsvSource({
    "2, 2, 4, 2, a gap",
    "2, 2, 2, 2, an overlap",
    "-1, 0, 0, 2, index 0",
    "4611686018427387904, 2, 4611686018427387905, 2, too far",
    "2, 2, 3, 1, a falling term",
    "2, 2, 3, 4, a later term"
  })
  void malformedEntriesHaveNoEffectExceptClosingTheSendersStreams(
      long prevIndex, long prevTerm, long index, long term, String why) {
    ScenarioCoreHarness world =
        ScenarioSetup.world("n1 follower of n1 n2 n3, term 3, log 1@1 2@2, leader n2");
    Peer leader = ScenarioCoreHarness.peerOf(NodeId.of("n2"));
    Message append =
        new Message.AppendEntries(
            leader.id(),
            3,
            1,
            new EntryId(prevIndex, prevTerm),
            TestNode.command(new EntryId(index, term), 0, 1L << 40),
            0);

    assertThat(world.step(new Input.Receive(append, leader.incarnation())))
        .as(why)
        .singleElement()
        .isInstanceOfSatisfying(
            Effect.Reset.class, reset -> assertThat(reset.reason()).contains("do not follow"));
  }
}
