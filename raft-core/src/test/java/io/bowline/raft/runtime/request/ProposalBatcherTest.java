package io.bowline.raft.runtime.request;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class ProposalBatcherTest {
  private static final int OTHER_GROUPS = ProposalBatcher.MIN_REPLICATING_GROUPS - 1;

  private final AtomicInteger replicating = new AtomicInteger(OTHER_GROUPS);
  private final ProposalBatcher batcher = new ProposalBatcher(replicating);

  /** Completes one round of the given length, and starts another at time 0. */
  private void startRoundAfterOneOf(long nanos) {
    batcher.onAppended(1, -nanos);
    batcher.advance(1, 0);
    batcher.onAppended(2, 0);
  }

  @Test
  void holdsOnlySmallBatchesDuringARecentRound() {
    startRoundAfterOneOf(1);

    assertThat(batcher.shouldHold(1, 1, 0)).isTrue();
    assertThat(batcher.shouldHold(ProposalBatcher.FULL_BATCH_PROPOSALS, 1, 0)).isFalse();
    assertThat(batcher.shouldHold(1, ProposalBatcher.FULL_BATCH_BYTES, 0)).isFalse();
    assertThat(batcher.shouldHold(1, 1, ProposalBatcher.MAX_ROUND_AGE_NANOS)).isFalse();
  }

  @Test
  void groupWithADistantQuorumKeepsPipelining() {
    startRoundAfterOneOf(ProposalBatcher.MAX_FASTEST_ROUND_NANOS + 1);

    assertThat(batcher.shouldHold(1, 1, 0)).isFalse();
  }

  @Test
  void groupCountsOnceAndOnlyUntilItIsReset() {
    startRoundAfterOneOf(1);
    batcher.onAppended(3, 0);
    batcher.advance(2, 0);
    assertThat(replicating).hasValue(OTHER_GROUPS + 1);

    batcher.reset();
    batcher.advance(3, 0);
    assertThat(replicating).hasValue(OTHER_GROUPS);
  }
}
