package io.bowline.raft.systemtests;

import io.bowline.raft.client.RaftClient;
import io.bowline.raft.examples.counter.Counters.Command;
import io.bowline.raft.examples.counter.Counters.Count;
import io.bowline.raft.examples.lab.Pacer;
import io.bowline.raft.model.Outcome;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ConcurrentLinkedQueue;

/** Submits small writes at a fixed rate, without waiting for replies, and records their latency. */
final class FixedRateWriter implements AutoCloseable {
  private record Write(long sentNanos, long latencyNanos, boolean committed) {}

  private final RaftClient<Command, List<Count>> client;
  private final Pacer pacer = new Pacer(Duration.ofMillis(1), this::write);
  private final ConcurrentLinkedQueue<Write> writes = new ConcurrentLinkedQueue<>();

  /** Starts sending one write every 10 ms. */
  FixedRateWriter(List<String> addresses) {
    this(addresses, 100);
  }

  FixedRateWriter(List<String> addresses, int perSecond) {
    client = IncrementWorkload.client(addresses, Duration.ofSeconds(15));
    pacer.rate(perSecond);
    pacer.start();
  }

  private void write(int count) {
    for (int i = 0; i < count; i++) {
      write();
    }
  }

  private void write() {
    long sent = System.nanoTime();
    var unused =
        client
            .submit(new Command("paced", 1))
            .whenComplete(
                (outcome, failure) ->
                    writes.add(
                        new Write(
                            sent, System.nanoTime() - sent, outcome instanceof Outcome.Committed)));
  }

  /** Returns the p99 latency of the completed writes that were sent after the given time. */
  Duration p99Since(long instantNanos) {
    long[] took =
        writes.stream()
            .filter(write -> write.sentNanos() - instantNanos > 0)
            .mapToLong(Write::latencyNanos)
            .sorted()
            .toArray();
    return Duration.ofNanos(took[(int) (took.length * 0.99)]);
  }

  /**
   * Counts the writes sent after the given time that completed with an outcome other than
   * committed.
   */
  long failedSince(long instantNanos) {
    return writes.stream()
        .filter(write -> write.sentNanos() - instantNanos > 0 && !write.committed())
        .count();
  }

  long countSince(long instantNanos) {
    return writes.stream().filter(write -> write.sentNanos() - instantNanos > 0).count();
  }

  @Override
  public void close() {
    pacer.close();
    client.close();
  }
}
