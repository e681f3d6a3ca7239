package io.bowline.raft.examples.peers;

import io.bowline.raft.examples.bench.load.ClosedLoop;
import io.bowline.raft.examples.bench.measure.Sleeper;
import io.bowline.raft.examples.fixtures.Pacer;
import io.bowline.raft.examples.lab.Report;
import io.bowline.raft.examples.peers.adapter.Client;
import io.bowline.raft.examples.peers.adapter.StoreClient;
import io.bowline.raft.model.Outcome;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.HdrHistogram.Histogram;
import org.HdrHistogram.Recorder;

/**
 * Generates the load in a system's client process. After every load it checks that the replicated
 * state counts each acknowledged write, and that the watchers received each change once.
 */
final class LoadDriver {
  private static final double TIMEOUT_SECONDS = 60;

  /** The unmeasured load before a window, as a share of the window's length. */
  private static final double LEAD_IN = 0.2;

  private static final Duration PACER_TICK = Duration.ofMillis(1);

  /** etcd accepts at most 128 operations in a transaction. */
  private static final int KEYS_PER_BATCH = 128;

  private static final int OUTSTANDING_BATCHES = 8;

  private final Client client;
  private final LongAdder acknowledged = new LongAdder();
  private final LongAdder failed = new LongAdder();

  LoadDriver(Client client) {
    this.client = client;
  }

  /** Runs a command. A failure ends the process, and leaves the cause in its log. */
  String handle(Report command) {
    try {
      return switch (command.text("do")) {
        case "load" -> load((int) command.number("first"), (int) command.number("end"));
        case "run" -> run(command);
        default -> "applied=" + applied();
      };
    } catch (Exception e) {
      throw new IllegalStateException("cannot run " + command.values(), e);
    }
  }

  /** Retries, because the system may be electing a leader. */
  private long applied() throws Exception {
    for (long began = System.nanoTime(); ; Sleeper.seconds(0.2)) {
      try {
        return client.applied();
      } catch (Exception e) {
        if (secondsSince(began) > TIMEOUT_SECONDS) {
          throw e;
        }
      }
    }
  }

  private String load(int first, int end) {
    Queue<CompletableFuture<Outcome<Long>>> batches = new ArrayDeque<>();
    for (int next = first; next < end || !batches.isEmpty(); ) {
      if (next < end && batches.size() < OUTSTANDING_BATCHES) {
        batches.add(client.load(next, Math.min(end, next + KEYS_PER_BATCH)));
        next += KEYS_PER_BATCH;
      } else if (!(batches.remove().join() instanceof Outcome.Committed)) {
        throw new IllegalStateException("the store rejected a batch of keys");
      }
    }
    return "loaded=" + end;
  }

  private String run(Report command) throws Exception {
    Workload workload = Workload.valueOf(command.text("workload"));
    double seconds = Double.parseDouble(command.text("seconds"));
    acknowledged.reset();
    failed.reset();
    long appliedBefore = applied();
    Supplier<CompletableFuture<Outcome<Long>>> call =
        workload.bytes == 0 ? ((StoreClient) client)::read : client.writes(workload.bytes);
    LongAdder events = new LongAdder();

    boolean watched = workload == Workload.WATCHED_PUT;
    AutoCloseable watchers = watched ? ((StoreClient) client).watch(events) : () -> {};
    try (watchers) {
      String result;
      if (workload.isPaced()) {
        result = measurePaced(call, (int) command.number("rate"), seconds);

      } else {
        // A watched write counts when its watcher has it, so a store gains nothing by delaying it.
        ClosedLoop loop = new ClosedLoop(call);
        result = measure(loop, watched ? events : loop.committed, workload, seconds);
      }
      long applied = applied() - appliedBefore;
      long missing = workload.bytes == 0 ? -applied : acknowledged.sum() - applied;
      // A failed write may have been applied too.
      if (missing > 0 || -missing > failed.sum()) {
        throw new IOException(
            "%d writes were applied, but %s calls were acknowledged and %s failed"
                .formatted(applied, acknowledged, failed));
      }
      if (watched) {
        await("the watchers have " + applied + " changes", () -> events.sum() == applied);
      }
      return result + " calls=" + acknowledged + " failed=" + failed;
    }
  }

  private String measure(ClosedLoop loop, LongAdder done, Workload workload, double seconds)
      throws IOException {
    loop.start(workload.outstanding);
    Sleeper.seconds(LEAD_IN * seconds);
    loop.measure(true);
    double rate = rateOf(done, seconds);
    loop.measure(false);
    drain(loop);
    count(loop);
    return format(rate, loop.latencies());
  }

  private String measurePaced(
      Supplier<CompletableFuture<Outcome<Long>>> call, int perSecond, double seconds)
      throws IOException {
    Recorder latencies = new Recorder(3);
    LongAdder sent = new LongAdder();
    double rate;
    try (Pacer pacer =
        new Pacer(
            PACER_TICK,
            due -> {
              long dueAt = System.nanoTime();
              sent.add(due);
              for (int i = 0; i < due; i++) {
                var unused =
                    call.get()
                        .whenComplete(
                            (outcome, failure) -> {
                              latencies.recordValue(System.nanoTime() - dueAt);
                              (outcome instanceof Outcome.Committed ? acknowledged : failed).add(1);
                            });
              }
            })) {
      pacer.rate(perSecond);
      pacer.start();
      Sleeper.seconds(LEAD_IN * seconds);
      latencies.reset();
      rate = rateOf(acknowledged, seconds);
    }
    await("all calls have completed", () -> acknowledged.sum() + failed.sum() == sent.sum());
    return format(rate, latencies.getIntervalHistogram());
  }

  private static double rateOf(LongAdder count, double seconds) {
    long before = count.sum();
    long began = System.nanoTime();
    Sleeper.seconds(seconds);
    return (count.sum() - before) / secondsSince(began);
  }

  private static String format(double rate, Histogram latencies) {
    return "rate=" + Math.round(rate) + " p99=" + latencies.getValueAtPercentile(99);
  }

  private static void drain(ClosedLoop loop) throws IOException {
    if (!loop.drain(TIMEOUT_SECONDS)) {
      throw new IOException("some calls never completed");
    }
  }

  private void count(ClosedLoop loop) {
    acknowledged.add(loop.committed.sum());
    failed.add(loop.notCommitted.sum() + loop.unknown.sum());
  }

  private static void await(String what, BooleanSupplier condition) throws IOException {
    for (long began = System.nanoTime(); !condition.getAsBoolean(); Sleeper.seconds(0.005)) {
      if (secondsSince(began) > TIMEOUT_SECONDS) {
        throw new IOException("timed out waiting until " + what);
      }
    }
  }

  private static double secondsSince(long nanos) {
    return (System.nanoTime() - nanos) / 1e9;
  }
}
