package io.bowline.raft.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.Message;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Tests that a follower rejects an entry whose timestamp is earlier than its predecessor's
/// (protocol.md rule 13). Reading the log rejects such entries, so the follower would otherwise
/// acknowledge data that it cannot recover after a restart.
class DecreasingTimestampTest {
  private final ScenarioCoreHarness world =
      ScenarioSetup.world("n2 follower of n1 n2 n3, term 2, leader n1");

  private List<Effect> receiveAppend(long term, EntryId prev, EntryBatch... entries) {
    Message append =
        new Message.AppendEntries(
            NodeId.of("n1"), term, 1, prev, EntryBatch.join(List.of(entries)), 0);
    return world.step(new Input.Receive(append, new Incarnation(0, 1)));
  }

  private static EntryBatch entry(long index, long term, long time) {
    return TestNode.command(new EntryId(index, term), index, time);
  }

  private void assertRejected(List<Effect> effects) {
    // Wait, because the core resets a peer's streams at most once per heartbeat interval.
    world.advance(100_000_000);
    assertThat(effects).hasSize(1).first().isInstanceOf(Effect.Reset.class);
  }

  @Test
  void entryOlderThanItsPredecessorIsRejected() {
    receiveAppend(2, EntryId.ZERO, entry(1, 2, 500));

    assertRejected(receiveAppend(2, new EntryId(1, 2), entry(2, 2, 499)));
    assertThat(world.status().last()).isEqualTo(new EntryId(1, 2));
    receiveAppend(2, new EntryId(1, 2), entry(2, 2, 500));
    assertThat(world.status().last()).isEqualTo(new EntryId(2, 2));
  }

  @Test
  void overwriteWithDecreasingTimeIsRejectedWithoutChangingTerm() {
    receiveAppend(2, EntryId.ZERO, entry(1, 2, 100), entry(2, 2, 500), entry(3, 2, 900));

    assertRejected(receiveAppend(3, new EntryId(2, 2), entry(3, 3, 499)));
    assertThat(world.status().term()).isEqualTo(2);
    receiveAppend(3, new EntryId(2, 2), entry(3, 3, 500));
    assertThat(world.status().last()).isEqualTo(new EntryId(3, 3));
    assertRejected(receiveAppend(3, new EntryId(3, 3), entry(4, 3, 499)));
  }

  @Test
  void timeAboveTheMaximumIsRejected() {
    assertRejected(receiveAppend(2, EntryId.ZERO, entry(1, 2, EntryId.MAX_NUMBER + 1)));
  }
}
