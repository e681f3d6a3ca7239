package io.bowline.raft.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.runtime.log.TailCacheTest;
import org.junit.jupiter.api.Test;

class CoreInputPayloadTest {
  private final EntryBatch sent = TailCacheTest.batch(5, 10, 1);
  private final CoreInputPayload.Received received = new CoreInputPayload.Received(sent);

  @Test
  void newPartOfAResentBatchIsCopiedSoTheMessageBufferCanBeFreed() {
    EntryBatch fresh = received.last(2);

    assertThat(fresh.firstIndex()).isEqualTo(13);
    assertThat(fresh.lastIndex()).isEqualTo(14);
    assertThat(fresh.slice(0)).isEqualTo(sent.range(13, 14).slice(0));
    fresh.writeTo((bytes, _, length) -> assertThat(bytes).hasSize(length));
    assertThat(fresh.range(14, 14).slice(0)).isEqualTo(sent.range(14, 14).slice(0));
  }

  @Test
  void entirelyNewBatchIsNotCopied() {
    assertThat(received.last(10)).isSameAs(sent);
  }
}
