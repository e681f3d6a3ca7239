package io.bowline.raft.benchmarks.load;

import io.bowline.raft.benchmarks.measure.Cell;
import io.bowline.raft.client.RaftClient;
import io.bowline.raft.fixtures.AckTimes;
import io.bowline.raft.fixtures.ClosedLoopDriver;
import io.bowline.raft.model.Outcome;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.HdrHistogram.Histogram;
import org.HdrHistogram.Recorder;
import org.jspecify.annotations.Nullable;

/** A {@link ClosedLoopDriver} that also records latencies and the times of acknowledgements. */
public final class ClosedLoop extends ClosedLoopDriver {
  private static final long MAX_LATENCY_NANOS = TimeUnit.MINUTES.toNanos(2);

  private final Recorder latency = new Recorder(MAX_LATENCY_NANOS, 3);
  // The time of each acknowledgement. Null unless the benchmark asks for these times, because
  // recording them takes a lock.
  private @Nullable AckTimes acks;
  private volatile boolean measuring;

  public ClosedLoop(RaftClient<byte[], Long> client, Cell.Op op, int payloadBytes) {
    super(call(client, op, payloadBytes));
  }

  public ClosedLoop(Supplier<CompletableFuture<Outcome<Long>>> call) {
    super(call);
  }

  private static Supplier<CompletableFuture<Outcome<Long>>> call(
      RaftClient<byte[], Long> client, Cell.Op op, int payloadBytes) {
    byte[] payload = new byte[payloadBytes];
    new Random(7).nextBytes(payload);
    return op == Cell.Op.WRITE ? () -> client.submit(payload) : () -> client.query(payload);
  }

  public ClosedLoop recording(AckTimes times) {
    acks = times;
    return this;
  }

  /** Starts or stops latency recording. Starting discards earlier samples. */
  public void measure(boolean on) {
    if (on) {
      latency.reset();
    }
    measuring = on;
  }

  /** Returns and resets the recorded latencies, in nanoseconds. */
  public Histogram latencies() {
    return latency.getIntervalHistogram();
  }

  @Override
  protected void onCommitted(long beginNanos, long endNanos) {
    if (acks != null) {
      acks.add(endNanos);
    }
    if (measuring) {
      latency.recordValue(Math.min(endNanos - beginNanos, MAX_LATENCY_NANOS));
    }
  }
}
