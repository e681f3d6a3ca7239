package io.bowline.raft.runtime.apply;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class StateScanQueueTest {
  private final StateScanQueue queue = new StateScanQueue();
  private final List<Long> started = new ArrayList<>();

  /// Returns the future that closes the view.
  private CompletableFuture<Boolean> add(boolean mayBeCopy, long rank) {
    CompletableFuture<Boolean> closed = new CompletableFuture<>();
    queue.add(
        new StateScanQueue.Scan(
            mayBeCopy, rank, () -> started.add(rank), () -> closed.complete(false), closed));
    return closed;
  }

  private List<Long> scanBurst(long... ranks) {
    started.clear();
    LongStream.of(ranks)
        .mapToObj(rank -> add(true, rank))
        .toList()
        .forEach(closed -> closed.complete(true));
    return started;
  }

  @Test
  void burstOfCopiesKeepsTheLowestRanksInAnyOrder() {
    assertThat(scanBurst(1, 2, 3, 4, 5, 6, 7, 8)).containsExactly(1L, 2L, 3L, 4L, 5L);
    assertThat(scanBurst(8, 7, 6, 5, 4, 3, 2, 1)).containsExactly(8L, 4L, 3L, 2L, 1L);
  }

  @Test
  void viewThatIsClosedWhileItWaitsStartsNoSecondScan() {
    CompletableFuture<Boolean> running = add(false, 1);
    CompletableFuture<Boolean> abandoned = add(false, 2);
    var _ = add(false, 3);

    abandoned.complete(false);
    assertThat(started).containsExactly(1L);

    running.complete(true);
    assertThat(started).containsExactly(1L, 3L);
  }
}
