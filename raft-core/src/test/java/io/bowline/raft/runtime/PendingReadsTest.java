package io.bowline.raft.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.ReadMode;
import io.bowline.raft.model.Refusal;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Reads that have ended are let go, also when no other read comes behind them. */
class PendingReadsTest {
  private final PendingReads reads = new PendingReads();
  private final Outcomes outcomes = new Outcomes(new Admission(ManualNode.CONFIG, () -> 0));
  private final List<Refusal> told = new ArrayList<>();

  private Query until(long deadline) {
    return new Query(ReadMode.linearizable(), 0, deadline, null) {
      @Override
      protected Answer run(long lastApplied) {
        throw new AssertionError("nothing is applied");
      }

      @Override
      protected void refused(Refusal refusal) {
        told.add(refusal);
      }
    };
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void eachEndsAtItsDeadlineAndIsNotLookedAtAgain(boolean confirmed) {
    CountedList<Query> queries = new CountedList<>(List.of(until(20), until(10)));
    reads.add(1, queries);
    if (confirmed) {
      reads.confirm(1);
    }

    assertThat(reads.expire(9, 0, outcomes)).isEqualTo(10);
    assertThat(reads.expire(11, 0, outcomes)).isEqualTo(20);
    assertThat(reads.expire(21, 0, outcomes)).isEqualTo(Alarm.NEVER);
    queries.looks = 0;
    reads.expire(30, 0, outcomes);

    assertThat(queries.looks).isZero();
    outcomes.deliver(Runnable::run);
    assertThat(told)
        .hasSize(2)
        .allMatch(late -> late.toString().contains(confirmed ? "it was confirmed" : "no quorum"));
  }
}
