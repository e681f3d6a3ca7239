package io.bowline.raft.grpc.internal.limit;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.grpc.internal.limit.ConnectionResourcePool.Sample;
import io.bowline.raft.grpc.internal.limit.ConnectionResourcePool.StallDetector;
import io.bowline.raft.grpc.internal.limit.ConnectionResourcePool.State;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class StallDetectorTest {
  private final StallDetector<Integer> detector = new StallDetector<>();
  private final Map<Integer, Sample> pool = new HashMap<>();

  private void fillBorrowQueue(int length) {
    pool.put(0, new Sample(State.BORROWING, 0));
    IntStream.range(1, length).forEach(i -> pool.put(i, new Sample(State.PAUSED, 0)));
  }

  /// Runs the periodic stall check the given number of times, and returns the connections that it
  /// chose to close.
  private List<Integer> sweep(int times) {
    List<Integer> closed = new ArrayList<>();
    for (int i = 0; i < times; i++) {
      detector.sweep(pool).ifPresent(closed::add);
      closed.forEach(pool::remove);
    }
    return closed;
  }

  @Test
  void pausedConnectionsAreNotEvictedWhileThoseAheadMakeProgress() {
    fillBorrowQueue(40);

    for (int borrower = 0; borrower < 40; borrower++) {
      pool.put(borrower, new Sample(State.BORROWING, 0));
      assertThat(sweep(StallDetector.MAX_STALLED_SWEEPS - 1)).isEmpty();
      pool.put(borrower, new Sample(State.WITHIN_SHARE, 1));
    }
  }

  @Test
  void evictsOneConnectionPerCheckWhenAllWaitingConnectionsAreStalled() {
    fillBorrowQueue(40);

    assertThat(sweep(StallDetector.MAX_STALLED_SWEEPS)).isEmpty();
    assertThat(sweep(40)).hasSize(40);
  }

  @Test
  void stalledConnectionsAreEvictedEvenIfUnrelatedOnesMakeProgress() {
    fillBorrowQueue(3);

    for (int progress = 0; progress < StallDetector.MAX_STALLED_SWEEPS + 3; progress++) {
      pool.put(8, new Sample(State.WITHIN_SHARE, progress));
      pool.put(9, new Sample(State.NOT_READING, progress));
      sweep(1);
    }

    assertThat(pool).containsOnlyKeys(8, 9);
  }

  @Test
  void connectionThatReadsNoRepliesIsEvictedEvenIfOthersMakeProgress() {
    pool.put(9, new Sample(State.NOT_READING, 0));

    for (int progress = 0; progress <= StallDetector.MAX_STALLED_SWEEPS; progress++) {
      pool.put(0, new Sample(State.BORROWING, progress));
      sweep(1);
    }

    assertThat(pool).containsOnlyKeys(0);
  }
}
