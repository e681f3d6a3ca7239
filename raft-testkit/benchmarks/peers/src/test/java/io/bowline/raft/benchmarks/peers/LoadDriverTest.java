package io.bowline.raft.benchmarks.peers;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.benchmarks.peers.adapter.Client;
import io.bowline.raft.fixtures.Report;
import io.bowline.raft.model.Outcome;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

class LoadDriverTest {
  /// A counter whose writes add `step`, and whose reads lag by `lag`.
  private record Counter(AtomicLong count, int step, int lag) implements Client {
    Counter(int step, int lag) {
      this(new AtomicLong(), step, lag);
    }

    @Override
    public Supplier<CompletableFuture<Outcome<Long>>> writes(int bytes) {
      return () -> reply(count.addAndGet(step));
    }

    @Override
    public CompletableFuture<Outcome<Long>> read() {
      return reply(count.get() - lag);
    }

    @Override
    public long applied() {
      return count.get();
    }

    private static CompletableFuture<Outcome<Long>> reply(long count) {
      // Another thread replies, so that the callers block as they do on a real server.
      return CompletableFuture.supplyAsync(() -> Client.success(count));
    }
  }

  private static Report runOnce(Client client, Workload workload) {
    Report command = Report.parse("do=run seconds=0.05 workload=" + workload);
    return Report.parse(new LoadDriver(client, null).handle(command));
  }

  private static Report run(Counter counter, Workload workload) {
    Report result;
    do { // On a busy machine, a short window can end before its first call.
      result = runOnce(counter, workload);
    } while (result.number("calls") == 0);
    return result;
  }

  @Test
  void threadsReportEveryAppliedWrite() {
    Counter counter = new Counter(1, 0);

    assertThat(run(counter, Workload.THREADS_WRITE).number("calls")).isEqualTo(counter.applied());
  }

  @Test
  void windowFailsIfAcknowledgedWritesAreLost() {
    assertThatThrownBy(() -> run(new Counter(0, 0), Workload.THREADS_WRITE))
        .rootCause()
        .hasMessageStartingWith("0 writes were applied");
  }

  @Test
  void windowFailsIfReadsAreStale() {
    assertThatThrownBy(() -> run(new Counter(1, 1), Workload.THREADS_READ))
        .rootCause()
        .hasMessageContaining("reads did not return the count");
  }

  @Test
  void mixedWorkloadWritesInOneCallOfTen() {
    Counter counter = new Counter(1, 0);
    long calls = 0;
    long writes = 0;

    while (calls < 10_000) {
      long before = counter.applied();
      Report result = runOnce(counter, Workload.THREADS_MIXED);
      calls += result.number("calls");
      writes += counter.applied() - before - 1; // One write precedes each window.
    }

    assertThat((double) writes / calls).isBetween(0.08, 0.12);
  }

  @Test
  void mixedWindowFailsIfReadsMissItsWrites() {
    Counter counter = new Counter(1, 0);
    Client frozen =
        new Client() {
          private volatile long countAtStart;

          @Override
          public Supplier<CompletableFuture<Outcome<Long>>> writes(int bytes) {
            return counter.writes(bytes);
          }

          @Override
          public CompletableFuture<Outcome<Long>> read() {
            return Counter.reply(countAtStart);
          }

          @Override
          public long applied() {
            countAtStart = counter.applied();
            return countAtStart;
          }
        };

    assertThatThrownBy(
            () -> {
              for (long calls = 0; calls < 10_000; ) {
                calls += runOnce(frozen, Workload.THREADS_MIXED).number("calls");
              }
            })
        .rootCause()
        .hasMessageContaining("reads did not return the count");
  }
}
