package io.bowline.raft.runtime.request;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.function.LongUnaryOperator;
import org.junit.jupiter.api.Test;

/// Tests the batch size that the model converges to under constant load. Mistaking a fixed cost for
/// a per-entry cost would keep batches tiny.
class ApplyCostModelTest {
  private static final long MILLI = 1_000_000L;

  private final ApplyCostModel cost = new ApplyCostModel(50 * MILLI);

  private long batchLimitAfter(int batches, LongUnaryOperator nanosOf) {
    for (int i = 0; i < batches; i++) {
      long count = cost.batchLimit();
      cost.add(count, nanosOf.applyAsLong(count));
    }
    return cost.batchLimit();
  }

  private void recordSingleEntryBatches(LongUnaryOperator nanosOf) {
    for (int i = 0; i < 200; i++) {
      cost.add(1, nanosOf.applyAsLong(1));
    }
  }

  @Test
  void perEntryCostLimitsBatchSize() {
    assertThat(batchLimitAfter(20, count -> count * MILLI)).isBetween(25L, 100L);
  }

  @Test
  void choosesLargeBatchesWhenTheCostIsPerBatchRatherThanPerEntry() {
    recordSingleEntryBatches(_ -> 25 * MILLI);

    assertThat(batchLimitAfter(10, _ -> 25 * MILLI)).isGreaterThan(1000);
  }

  /// If the overhead of a batch alone exceeds the target duration, small batches cannot meet the
  /// target either. Batches should then grow until their entries take about as long as the
  /// overhead.
  @Test
  void choosesLargeBatchesEvenIfPerBatchOverheadExceedsTheTargetDuration() {
    recordSingleEntryBatches(_ -> 150 * MILLI);

    long limit = batchLimitAfter(50, count -> 150 * MILLI + count * MILLI / 10);

    assertThat(limit).isBetween(750L, 3000L);
  }

  @Test
  void verySlowEntriesLimitBatchToTwo() {
    assertThat(batchLimitAfter(1, count -> count * 1000 * MILLI)).isOne();
    for (int i = 0; i < 100; i++) {
      assertThat(batchLimitAfter(1, count -> count * 1000 * MILLI)).isLessThanOrEqualTo(2);
    }
  }

  @Test
  void batchShrinksWhenStateMachineSlowsDown() {
    batchLimitAfter(50, count -> count * MILLI / 1000);

    assertThat(batchLimitAfter(8, count -> count * MILLI)).isLessThan(200);
  }

  @Test
  void estimateChargesFixedCostOncePerBatch() {
    recordSingleEntryBatches(_ -> 25 * MILLI);
    batchLimitAfter(10, _ -> 25 * MILLI);

    assertThat(cost.estimateNanos(1000)).isLessThan(100 * MILLI);
  }

  @Test
  void fallsBackToMeanCostPerEntryWhenAllBatchesHaveTheSameSize() {
    for (int i = 0; i < 3; i++) {
      cost.add(10, 30 * MILLI);
    }

    assertThat(cost.batchLimit()).isEqualTo(16);
    assertThat(Math.round(cost.estimateNanos(100) / MILLI)).isEqualTo(300);
  }

  @Test
  void variedBatchSizesSeparateFixedAndPerEntryCost() {
    for (long count : new long[] {1, 20, 5, 12}) {
      cost.add(count, (10 + 3 * count) * MILLI);
    }

    assertThat(cost.batchLimit()).isEqualTo(13);
    assertThat(Math.round(cost.estimateNanos(100) / MILLI)).as("eight batches").isEqualTo(380);
  }
}
