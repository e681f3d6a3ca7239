package io.bowline.raft.benchmarks.load;

import io.bowline.raft.client.RaftClient;
import io.bowline.raft.fixtures.ClosedLoopDriver;
import io.bowline.raft.model.Outcome;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.HdrHistogram.Histogram;
import org.HdrHistogram.Recorder;

/// A [ClosedLoopDriver] that also records latencies.
public final class ClosedLoop extends ClosedLoopDriver {
  private static final long MAX_LATENCY_NANOS = TimeUnit.MINUTES.toNanos(2);

  /// Has two significant digits, because hundreds of loops with three would crowd the caches.
  private final Recorder latency = new Recorder(MAX_LATENCY_NANOS, 2);

  private volatile boolean measuring;

  public ClosedLoop(RaftClient<byte[], Long> client, int payloadBytes) {
    super(writes(client, payloadBytes));
  }

  public ClosedLoop(Supplier<CompletableFuture<Outcome<Long>>> call) {
    super(call);
  }

  private static Supplier<CompletableFuture<Outcome<Long>>> writes(
      RaftClient<byte[], Long> client, int payloadBytes) {
    byte[] payload = new byte[payloadBytes];
    new Random(7).nextBytes(payload);
    return () -> client.submit(payload);
  }

  /// Starts or stops latency recording. Starting discards earlier samples.
  public void measure(boolean on) {
    if (on) {
      latency.reset();
    }
    measuring = on;
  }

  /// Returns and resets the recorded latencies, in nanoseconds.
  public Histogram latencies() {
    return latency.getIntervalHistogram();
  }

  @Override
  protected void onCommitted(long beginNanos, long endNanos) {
    if (measuring) {
      latency.recordValue(Math.min(endNanos - beginNanos, MAX_LATENCY_NANOS));
    }
  }
}
