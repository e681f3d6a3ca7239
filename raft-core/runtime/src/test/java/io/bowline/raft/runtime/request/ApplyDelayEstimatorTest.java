package io.bowline.raft.runtime.request;

import static io.bowline.raft.runtime.exec.ManualEnvironment.MILLI;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.Refusal;
import org.junit.jupiter.api.Test;

/// Tests the estimate of a new request's wait from recent apply timings.
class ApplyDelayEstimatorTest {
  private final ApplyDelayEstimator estimator = new ApplyDelayEstimator(800 * MILLI);
  private long now = 5_000 * MILLI;
  private long index = 1_000;

  private void recordApply(int entries, long millis) {
    estimator.onCallStarted(now);
    now += millis * MILLI;
    index += entries;
    estimator.onApplied(entries, index, now);
  }

  private void recordQueries(int queries, long millis) {
    estimator.onCallStarted(now);
    now += millis * MILLI;
    estimator.onQueriesAnswered(queries, now);
  }

  private static Refusal backlogRefusal(long millis) {
    return new Refusal.Overloaded("applyBacklogMillis", 800, millis);
  }

  @Test
  void estimatedWaitIncludesQueuedEntriesQueuedReadsAndTheRunningBatch() {
    recordApply(20, 200);
    recordQueries(40, 200);
    recordQueries(0, 100); // a run that answered no query must not affect the estimate
    assertThat(estimator.checkBacklog(60, 40, now)).isNull();
    assertThat(estimator.checkBacklog(60, 41, now)).isEqualTo(backlogRefusal(805));

    estimator.onCallStarted(now);

    assertThat(estimator.checkBacklog(60, 40, now + 7 * MILLI)).isEqualTo(backlogRefusal(807));
  }

  @Test
  void unappliedCommittedEntriesAddToTheWaitUntilASnapshotCoversThem() {
    recordApply(20, 200);
    estimator.setTargetIndex(index + 90);
    assertThat(estimator.checkBacklog(1, 0, now)).isEqualTo(backlogRefusal(900));

    estimator.onCallStarted(now);
    estimator.onRestored(index + 10);

    assertThat(estimator.checkBacklog(1, 0, now + MILLI)).isNull();
  }

  @Test
  void oneShortTimingSampleIsNotEnoughToRefuseRequests() {
    recordApply(1, 100);
    recordQueries(1, 100);

    assertThat(estimator.checkBacklog(1_000, 1_000, now)).isNull();
  }

  @Test
  void admitsEightProposalsEvenIfApplyIsSlow() {
    recordApply(1, 5_000);

    assertThat(estimator.checkBacklog(8, 0, now)).isNull();
    assertThat(estimator.checkBacklog(9, 0, now)).isEqualTo(backlogRefusal(900));
  }

  @Test
  void adaptsQuicklyToSlowdown() {
    recordQueries(1_000_000, 10_000);
    for (int i = 0; i < 60; i++) {
      recordQueries(10, 100);
    }

    assertThat(estimator.checkBacklog(0, 75, now)).isNull();
    assertThat(estimator.checkBacklog(0, 90, now)).isNotNull();
  }
}
