package io.bowline.raft.runtime.request;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.ReadMode;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.runtime.ManuallySteppedNode;
import io.bowline.raft.runtime.exec.DeadlineTimer;
import io.bowline.raft.runtime.exec.ManualEnvironment;
import io.bowline.raft.runtime.observe.RecordedMetrics;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests that expired reads are released even if no further read arrives.
class ReadTrackerTest {
  private final CompletionBatch outcomes =
      new CompletionBatch(new AdmissionControl(ManuallySteppedNode.CONFIG, () -> 0));
  private final List<Refusal> refusals = new ArrayList<>();
  private final ReadTracker reads =
      new ReadTracker(
          outcomes,
          () -> 1,
          new DeadlineTimer(new ManualEnvironment(), Runnable::run, () -> {}),
          RecordedMetrics.reportingTo(new RecordedMetrics()),
          _ -> {},
          () -> 0,
          () -> false);

  private Query queryWithDeadline(long deadline) {
    return new Query(ReadMode.linearizable(), 0, deadline, null) {
      @Override
      protected Answer run(long lastApplied) {
        throw new AssertionError("an expired query must not run");
      }

      @Override
      protected void refused(Refusal refusal) {
        refusals.add(refusal);
      }
    };
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void expiredReadsAreRefusedAndNoLongerRetained(boolean confirmed) {
    reads.add(List.of(queryWithDeadline(20), queryWithDeadline(10)));
    reads.submit(0, _ -> {});
    assertThat(reads.trackedBatches()).isOne();
    if (confirmed) {
      reads.onConfirmed(1, 1);
    }

    assertThat(reads.expire(9)).isEqualTo(10);
    assertThat(reads.expire(11)).isEqualTo(20);
    assertThat(reads.expire(21)).isEqualTo(DeadlineTimer.NEVER);
    assertThat(reads.trackedBatches()).isZero();
    outcomes.deliver(Runnable::run);
    assertThat(refusals)
        .hasSize(2)
        .allMatch(
            late -> late.toString().contains(confirmed ? "the read was confirmed" : "no quorum"));
  }
}
