package io.bowline.raft.examples.bench.load;

import io.bowline.raft.client.RaftClient;
import io.bowline.raft.examples.bench.measure.Cell;
import io.bowline.raft.examples.lab.AckTimes;
import io.bowline.raft.model.Outcome;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import org.HdrHistogram.Histogram;
import org.HdrHistogram.Recorder;
import org.jspecify.annotations.Nullable;

/**
 * A closed-loop load generator: keeps a fixed number of calls outstanding by starting a new call
 * whenever one completes. Backs off briefly after a failed call.
 */
public final class ClosedLoop {
  private static final long RETRY_MILLIS = 10;
  private static final long MAX_LATENCY_NANOS = TimeUnit.MINUTES.toNanos(2);

  private final Supplier<CompletableFuture<Outcome<Long>>> call;
  private final AtomicInteger inFlight = new AtomicInteger();
  private final Recorder latency = new Recorder(MAX_LATENCY_NANOS, 3);
  public final LongAdder committed = new LongAdder();
  public final LongAdder notCommitted = new LongAdder();
  public final LongAdder unknown = new LongAdder();
  // The time of each acknowledgement. Null unless the benchmark asks for these times, because
  // recording them takes a lock.
  private @Nullable AckTimes acks;
  private volatile boolean running;
  private volatile boolean measuring;

  public ClosedLoop(RaftClient<byte[], Long> client, Cell.Op op, int payloadBytes) {
    byte[] payload = new byte[payloadBytes];
    new Random(7).nextBytes(payload);
    this.call = op == Cell.Op.WRITE ? () -> client.submit(payload) : () -> client.query(payload);
  }

  public ClosedLoop(Supplier<CompletableFuture<Outcome<Long>>> call) {
    this.call = call;
  }

  public ClosedLoop recording(AckTimes times) {
    acks = times;
    return this;
  }

  public void start(int outstanding) {
    running = true;
    for (int i = 0; i < outstanding; i++) {
      inFlight.incrementAndGet();
      next();
    }
  }

  /**
   * Sends one extra call outside the loop, so that recovery is seen even while all regular calls
   * are stalled.
   */
  public void probe() {
    var unused = call.get().whenComplete((outcome, failure) -> count(outcome, System.nanoTime()));
  }

  /** Stops sending and waits for outstanding calls. Returns whether all completed in time. */
  public boolean drain(double seconds) {
    running = false;
    long deadline = System.nanoTime() + (long) (seconds * 1e9);
    while (inFlight.get() > 0 && System.nanoTime() < deadline) {
      LockSupport.parkNanos(1_000_000);
    }
    return inFlight.get() == 0;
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

  private void next() {
    if (!running) {
      inFlight.decrementAndGet();
      return;
    }
    long begin = System.nanoTime();
    var unused = call.get().whenComplete((outcome, failure) -> onCompletion(begin, outcome));
  }

  private void onCompletion(long begin, @Nullable Outcome<Long> outcome) {
    long now = System.nanoTime();
    if (count(outcome, now)) {
      if (measuring) {
        latency.recordValue(Math.min(now - begin, MAX_LATENCY_NANOS));
      }
      next();
    } else {
      CompletableFuture.delayedExecutor(RETRY_MILLIS, TimeUnit.MILLISECONDS).execute(this::next);
    }
  }

  private boolean count(@Nullable Outcome<Long> outcome, long now) {
    if (outcome instanceof Outcome.Committed<Long>) {
      committed.increment();
      if (acks != null) {
        acks.add(now);
      }
      return true;
    }
    (outcome instanceof Outcome.NotCommitted<Long> ? notCommitted : unknown).increment();
    return false;
  }
}
