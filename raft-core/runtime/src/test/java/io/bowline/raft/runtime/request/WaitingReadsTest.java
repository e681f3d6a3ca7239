package io.bowline.raft.runtime.request;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.ReadMode;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.runtime.ManuallySteppedNode;
import io.bowline.raft.runtime.exec.GuardedEnvironment;
import io.bowline.raft.runtime.exec.ManualEnvironment;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests that each iteration answers a bounded number of reads, so that writes are not starved.
class WaitingReadsTest {
  private final ManualEnvironment environment = new ManualEnvironment();
  private final ApplyDelayEstimator estimator =
      new ApplyDelayEstimator(200 * ManualEnvironment.MILLI);
  private final AdmissionControl admission =
      new AdmissionControl(ManuallySteppedNode.CONFIG, environment::nanoTime);
  private final WaitingReads reads =
      new WaitingReads(
          environment,
          estimator,
          new CompletionBatch(admission),
          new ViewReads(
              new GuardedEnvironment(environment, GroupId.of("g"), NodeId.of("a")),
              admission,
              () -> {}));
  private int answered;

  private List<Query> add(int count, long millis, int bytes) {
    List<Query> queries = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      queries.add(
          new Query(ReadMode.linearizable(), 0, Long.MAX_VALUE, null) {
            @Override
            protected Answer run(long lastApplied) {
              answered++;
              environment.pause(millis * ManualEnvironment.MILLI);
              return new Answer(() -> {}, bytes);
            }

            @Override
            protected void refused(Refusal refusal) {
              throw new AssertionError(refusal);
            }
          });
    }
    reads.add(new WaitingReads.Ready(queries, 5));
    reads.drainIncoming();
    return queries;
  }

  private static Query scan() {
    return new Query(ReadMode.linearizable(), 0, Long.MAX_VALUE, null) {
      @Override
      protected ViewCall<?, ?> view() {
        return new ViewCall<AutoCloseable, String>(() -> () -> {}, (_, _) -> "");
      }

      @Override
      protected Answer run(long lastApplied) {
        return new Answer(() -> {}, 0);
      }

      @Override
      protected void refused(Refusal refusal) {
        throw new AssertionError(refusal);
      }
    };
  }

  @ParameterizedTest
  @CsvSource({"0, 0, 2048", "0, 262144, 5", "60, 0, 1", "20, 0, 4", "2, 0, 32", "1, 0, 64"})
  void iterationIsBoundedByCountBytesAndTime(long millis, int bytes, int share) {
    add(share + 1, millis, bytes);
    reads.answer(4);
    assertThat(answered).isZero();

    reads.answer(5);
    assertThat(answered).isEqualTo(share);
    assertThat(reads.hasWork()).isTrue();

    reads.answer(5);
    assertThat(answered).isEqualTo(share + 1);
    assertThat(reads.hasWork()).isFalse();
  }

  @Test
  void readsOfWatchesNeitherDelayNorCrowdOutOtherReads() {
    add(10_000, 1, 0).forEach(query -> query.isWatch = true);
    Query other = add(1, 1, 0).getFirst();

    reads.answer(5);

    assertThat(other.isCompleted()).isTrue();
    assertThat(answered).isEqualTo(64);
    assertThat(estimator.checkBacklog(0, 10_001 - 64, environment.nanoTime())).isNull();
    assertThat(reads.hasWork()).isTrue();
  }

  @Test
  void stopsSoonAfterTheTimeLimitWhenSlowReadsFollowManyFastOnes() {
    add(513, 0, 0);
    add(100, 60, 0);

    reads.answer(5);

    assertThat(answered).isEqualTo(512 + 16);
  }

  @Test
  void expiredReadsDoNotPostponeTheClockCheckAfterASlowRead() {
    add(16, 0, 0).forEach(Query::tryComplete);
    add(16, 60, 0);

    reads.answer(5);

    assertThat(answered).isEqualTo(1);
  }

  @Test
  void scansDoNotPostponeTheClockCheckAfterASlowRead() {
    List<Query> scans = Stream.generate(WaitingReadsTest::scan).limit(16).toList();
    reads.add(new WaitingReads.Ready(scans, 5));
    add(16, 60, 0);

    reads.answer(5);

    assertThat(answered).isEqualTo(1);
  }

  /// The time spent on reads must update the estimated wait, both when all reads fit into one
  /// iteration (4) and when the iteration ends early (20).
  @ParameterizedTest
  @ValueSource(ints = {4, 20})
  void readDurationsUpdateDelayEstimate(int count) {
    add(count, 10, 0);

    reads.answer(5);

    assertThat(estimator.checkBacklog(0, 20, environment.nanoTime())).isNull();
    assertThat(estimator.checkBacklog(0, 21, environment.nanoTime())).isNotNull();
  }
}
