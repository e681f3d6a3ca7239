package io.bowline.raft.benchmarks.measure;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.benchmarks.measure.StallHistory.Kind;
import io.bowline.raft.benchmarks.measure.StallHistory.Stall;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Tests that a stall counts as the cause of an election only if it was long enough and close enough
 * in time.
 */
class StallHistoryTest {
  private static final String SAFEPOINT =
      "[9000ms] Safepoint \"G1CollectForAllocation\", Time since last: 71 ns, Reaching safepoint: 9 ns,"
          + " At safepoint: 699999991 ns, Total: 700000000 ns";

  private final StallHistory history =
      new StallHistory(
          StallHistory.read(
              Stream.of(
                  SAFEPOINT,
                  "12:00:00.000 INFO a line of the node",
                  new Stall(Kind.DISK, 20_000, 5_000).line(),
                  new Stall(Kind.STANDSTILL, 30_000, 499).line())));

  @Test
  void longStallAtTimeOfElectionIsReportedAsItsCause() {
    assertThat(history.between(8_000, 8_500).causes()).containsExactly(Kind.SAFEPOINT);
    assertThat(history.between(16_000, 17_000).causes()).containsExactly(Kind.DISK);
  }

  @Test
  void shortStallOrStallAtAnotherTimeIsNotReportedAsElectionCause() {
    assertThat(history.between(9_001, 14_999).causes()).isEmpty();
    assertThat(history.between(29_000, 31_000).longest(Kind.STANDSTILL)).isEqualTo(499);
    assertThat(history.between(29_000, 31_000).causes()).isEmpty();
  }
}
