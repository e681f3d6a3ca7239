package io.bowline.raft.runtime.request;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class ProposalBatcherTest {
  private static final int OTHER_GROUPS = ProposalBatcher.MIN_REPLICATING_GROUPS - 1;

  private final AtomicInteger replicating = new AtomicInteger(OTHER_GROUPS);
  private final ProposalBatcher batcher = new ProposalBatcher(replicating);

  /// Completes one round of the given length, and starts another at time 0.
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
    startRoundAfterOneOf(RoundTimer.MAX_FASTEST_ROUND_NANOS + 1);

    assertThat(batcher.shouldHold(1, 1, 0)).isFalse();
  }

  @Test
  void loneGroupSpacesRoundsThatQueue() {
    SteadyArrivals load = new SteadyArrivals();
    load.run(200, 100);

    assertThat(load.run(4_000, 500)).isPositive();
  }

  @Test
  void loneGroupDoesNotSpaceTheRoundsOfCallersThatBatch() {
    SteadyArrivals load = new SteadyArrivals();
    load.requestSize = 8;
    load.run(200, 100);

    assertThat(load.run(4_000, 500)).isZero();
  }

  @Test
  void loneGroupHoldsNothingAtASteadyDistance() {
    assertThat(new SteadyArrivals().run(2_000, 10_000)).isZero();
  }

  @Test
  void loneGroupHoldsNothingFourSecondsAfterItHasMovedApart() {
    SteadyArrivals load = new SteadyArrivals();
    load.run(200, 5_000);
    load.run(10_000, 4_100);

    assertThat(load.run(10_000, 10_000)).isZero();
  }

  /// Sends a request to a group that is alone on its host every 100 microseconds of virtual time.
  private static final class SteadyArrivals {
    private static final long INTERVAL_NANOS = 100_000;

    private final ProposalBatcher batcher = new ProposalBatcher(new AtomicInteger());
    private final Queue<Long> commitTimes = new ArrayDeque<>();
    private int requestSize = 1;
    private long now;
    private long committed;

    /// Returns how many requests were held.
    int run(long roundMicros, long millis) {
      int held = 0;
      for (long end = now + millis * 1_000_000; now < end; now += INTERVAL_NANOS) {
        for (; !commitTimes.isEmpty() && commitTimes.peek() <= now; committed++) {
          commitTimes.remove();
        }
        batcher.advance(committed, now);
        batcher.onRequest(requestSize);
        if (batcher.shouldHold(requestSize, 1, now)) {
          held++;
        } else {
          commitTimes.add(now + roundMicros * 1_000);
          batcher.onAppended(committed + commitTimes.size(), now);
        }
      }
      return held;
    }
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
