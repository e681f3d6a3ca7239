package io.bowline.raft.runtime.request;

import static io.bowline.raft.runtime.exec.ManualEnvironment.MILLI;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.Refusal;
import org.junit.jupiter.api.Test;

/** Tests the estimate of a new request's wait from recent apply timings. */
class ApplyDelayEstimatorTest {
  private final ApplyDelayEstimator pace = new ApplyDelayEstimator(800 * MILLI);
  private long now = 5_000 * MILLI;
  private long index = 1_000;

  private void applies(int entries, long millis) {
    pace.begins(now);
    now += millis * MILLI;
    index += entries;
    pace.applied(entries, index, now);
  }

  private void answers(int queries, long millis) {
    pace.begins(now);
    now += millis * MILLI;
    pace.answered(queries, now);
  }

  private static Refusal waits(long millis) {
    return new Refusal.Overloaded("applyBacklogMillis", 800, millis);
  }

  @Test
  void entriesReadsAndTheRunningTurnAddUp() {
    applies(20, 200);
    answers(40, 200);
    answers(0, 100); // all queries had already expired
    assertThat(pace.refusal(60, 40, now)).isNull();
    assertThat(pace.refusal(60, 41, now)).isEqualTo(waits(805));

    pace.begins(now);

    assertThat(pace.refusal(60, 40, now + 7 * MILLI)).isEqualTo(waits(807));
  }

  @Test
  void committedEntriesOfOthersCountUntilASnapshotTakesTheirPlace() {
    applies(20, 200);
    pace.target(index + 90);
    assertThat(pace.refusal(1, 0, now)).isEqualTo(waits(900));

    pace.begins(now);
    pace.restored(index + 10);

    assertThat(pace.refusal(1, 0, now + MILLI)).isNull();
  }

  @Test
  void oneShortStretchSaysNothing() {
    applies(1, 100);
    answers(1, 100);

    assertThat(pace.refusal(1_000, 1_000, now)).isNull();
  }

  @Test
  void aFewMayAlwaysWait() {
    applies(1, 5_000);

    assertThat(pace.refusal(8, 0, now)).isNull();
    assertThat(pace.refusal(9, 0, now)).isEqualTo(waits(900));
  }

  @Test
  void aLongQuickPastIsSoonForgotten() {
    answers(1_000_000, 10_000);
    for (int i = 0; i < 60; i++) {
      answers(10, 100);
    }

    assertThat(pace.refusal(0, 75, now)).isNull();
    assertThat(pace.refusal(0, 90, now)).isNotNull();
  }
}
