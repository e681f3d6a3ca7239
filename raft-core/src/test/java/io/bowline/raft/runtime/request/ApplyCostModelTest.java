package io.bowline.raft.runtime.request;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.function.LongUnaryOperator;
import org.junit.jupiter.api.Test;

/**
 * Tests the batch size that the model converges to under constant load. Mistaking a fixed cost for
 * a per-entry cost would keep batches tiny.
 */
class ApplyCostModelTest {
  private static final long MILLI = 1_000_000L;

  private final ApplyCostModel cost = new ApplyCostModel(50 * MILLI);

  private long after(int turns, LongUnaryOperator nanosOf) {
    for (int i = 0; i < turns; i++) {
      long count = cost.fits();
      cost.add(count, nanosOf.applyAsLong(count));
    }
    return cost.fits();
  }

  private void oneByOne(LongUnaryOperator nanosOf) {
    for (int i = 0; i < 200; i++) {
      cost.add(1, nanosOf.applyAsLong(1));
    }
  }

  @Test
  void whereEachEntryCostsATurnIsShort() {
    assertThat(after(20, count -> count * MILLI)).isBetween(25L, 100L);
  }

  @Test
  void whereATurnCostsItTakesMany() {
    oneByOne(count -> 25 * MILLI);

    assertThat(after(10, count -> 25 * MILLI)).isGreaterThan(1000);
  }

  /** The target duration is unreachable, so the entries get as much time as the fixed cost. */
  @Test
  void whereATurnCostsMoreThanItMayTakeItTakesManyToo() {
    oneByOne(count -> 150 * MILLI);

    long fits = after(50, count -> 150 * MILLI + count * MILLI / 10);

    assertThat(fits).isBetween(750L, 3000L);
  }

  @Test
  void whereAnEntryTakesASecondItTakesOneOrTwo() {
    assertThat(after(1, count -> count * 1000 * MILLI)).isOne();
    for (int i = 0; i < 100; i++) {
      assertThat(after(1, count -> count * 1000 * MILLI)).isLessThanOrEqualTo(2);
    }
  }

  @Test
  void aMachineThatBecomesSlowIsGivenLess() {
    after(50, count -> count * MILLI / 1000);

    assertThat(after(8, count -> count * MILLI)).isLessThan(200);
  }

  @Test
  void whatWaitsIsNotTakenForAsManyTurns() {
    oneByOne(count -> 25 * MILLI);
    after(10, count -> 25 * MILLI);

    assertThat(cost.of(1000)).isLessThan(100 * MILLI);
  }

  @Test
  void turnsOfOneSizeTellTheMeanOfAnEntry() {
    for (int i = 0; i < 3; i++) {
      cost.add(10, 30 * MILLI);
    }

    assertThat(cost.fits()).isEqualTo(16);
    assertThat(Math.round(cost.of(100) / MILLI)).isEqualTo(300);
  }

  @Test
  void turnsOfSeveralSizesTellBothParts() {
    for (long count : new long[] {1, 20, 5, 12}) {
      cost.add(count, (10 + 3 * count) * MILLI);
    }

    assertThat(cost.fits()).isEqualTo(13);
    assertThat(Math.round(cost.of(100) / MILLI)).as("eight batches").isEqualTo(380);
  }
}
