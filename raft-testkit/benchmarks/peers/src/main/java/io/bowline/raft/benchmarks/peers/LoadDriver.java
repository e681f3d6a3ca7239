package io.bowline.raft.benchmarks.peers;

import io.bowline.raft.benchmarks.load.ClosedLoop;
import io.bowline.raft.benchmarks.measure.Sleeper;
import io.bowline.raft.benchmarks.peers.Workload.Shape;
import io.bowline.raft.benchmarks.peers.adapter.Client;
import io.bowline.raft.benchmarks.peers.adapter.StoreClient;
import io.bowline.raft.fixtures.Pacer;
import io.bowline.raft.fixtures.Report;
import io.bowline.raft.model.Outcome;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.HdrHistogram.Histogram;
import org.HdrHistogram.Recorder;

/// Generates the load in a system's client process, or in a server's. After every load it checks
/// that the replicated state counts each acknowledged write, that each read of a counter returned
/// the current count, and that the watchers received each change once.
final class LoadDriver {
  private static final double TIMEOUT_SECONDS = 60;

  /// The unmeasured load before a window, as a share of the window's length.
  private static final double LEAD_IN = 0.2;

  private static final Duration PACER_TICK = Duration.ofMillis(1);

  /// etcd accepts at most 128 operations in a transaction.
  private static final int KEYS_PER_BATCH = 128;

  private static final int OUTSTANDING_BATCHES = 8;

  private static final int READS_PER_WRITE = 9;

  private static final double RETRY_SECONDS = 0.01;
  private static final Outcome<Long> FAILURE = new Outcome.Unknown<>("the call threw");

  /// Keeps its threads between windows, so that a window does not pay for starting them.
  private static final Executor THREADS =
      Executors.newFixedThreadPool(
          Workload.THREADS_WRITE.outstanding,
          Thread.ofPlatform().daemon().name("caller").factory());

  private final Client client;
  private final Connections connections;

  private final LongAdder wrongReads = new LongAdder();
  private final LongAdder acknowledged = new LongAdder();
  private final LongAdder failed = new LongAdder();

  /// The writes among the reads of a mixed workload. They bound the count that a read may see.
  private final LongAdder mixedWritesStarted = new LongAdder();

  private final LongAdder mixedWritesAcknowledged = new LongAdder();

  LoadDriver(Client client, Connections connections) {
    this.client = client;
    this.connections = connections;
  }

  /// Runs a command. A failure ends the process, and leaves the cause in its log.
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

  /// Retries, because the system may be electing a leader.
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
    wrongReads.reset();
    acknowledged.reset();
    failed.reset();
    mixedWritesStarted.reset();
    mixedWritesAcknowledged.reset();
    List<Client> clients =
        switch (workload.shape) {
          case CONNECTIONS -> connections.open(workload.outstanding, workload.bytes);
          case FOLLOWER_THREADS -> connections.open(1, workload.bytes);
          case ONE_CLIENT, THREADS, VIRTUAL_THREADS -> List.of(client);
        };
    if (workload.readsCounter()) {
      // Raise the count, so that an earlier count is a wrong answer.
      client.writes(Workload.SMALL_1.bytes).get().exceptionally(_ -> FAILURE).join();
    }
    long appliedBefore = applied();
    List<Supplier<CompletableFuture<Outcome<Long>>>> calls =
        clients.stream().map(each -> calls(each, workload, appliedBefore)).toList();
    LongAdder events = new LongAdder();

    boolean watched = workload == Workload.WATCHED_PUT;
    AutoCloseable watchers = watched ? ((StoreClient) client).watch(events) : () -> {};
    try (watchers) {
      String result;
      if (workload.isPaced()) {
        result = measurePaced(calls.getFirst(), (int) command.number("rate"), seconds);
      } else if (workload.shape == Shape.THREADS) {
        result = measureThreads(THREADS, calls.getFirst(), workload.outstanding, seconds);
      } else if (workload.shape == Shape.VIRTUAL_THREADS
          || workload.shape == Shape.FOLLOWER_THREADS) {
        result =
            measureThreads(
                Thread::startVirtualThread, calls.getFirst(), workload.outstanding, seconds);
      } else {
        // Each client has its own loop. A callback must not call another client, because Ratis's
        // clients run callbacks under a lock, and would deadlock.
        List<ClosedLoop> loops = calls.stream().map(ClosedLoop::new).toList();
        // A watched write counts when its watcher has it, so a store gains nothing by delaying it.
        LongSupplier done =
            watched
                ? events::sum
                : () -> loops.stream().mapToLong(loop -> loop.committed.sum()).sum();
        result = measure(loops, done, workload.outstanding / loops.size(), seconds);
      }
      long applied = applied() - appliedBefore;
      boolean onlyWrites = workload.bytes > 0 && !workload.readsCounter();
      long writes = (onlyWrites ? acknowledged : mixedWritesAcknowledged).sum();
      long missing = writes - applied;
      // A failed write may have been applied too.
      if (missing > 0 || -missing > failed.sum()) {
        throw new IOException(
            "%d writes were applied, but %d were acknowledged and %s calls failed"
                .formatted(applied, writes, failed));
      }
      if (wrongReads.sum() > 0) {
        throw new IOException(wrongReads + " reads did not return the count that was current");
      }
      if (watched) {
        await("the watchers have " + applied + " changes", () -> events.sum() == applied);
      }
      return result + " calls=" + acknowledged + " failed=" + failed;
    }
  }

  private Supplier<CompletableFuture<Outcome<Long>>> calls(
      Client caller, Workload workload, long count) {
    if (!workload.readsCounter()) {
      return workload.bytes == 0 ? caller::read : caller.writes(workload.bytes);
    }
    if (workload.bytes == 0) {
      return () -> checkedRead(caller, count);
    }
    Supplier<CompletableFuture<Outcome<Long>>> write = caller.writes(workload.bytes);
    return () ->
        ThreadLocalRandom.current().nextInt(READS_PER_WRITE + 1) == 0
            ? countedWrite(write)
            : checkedRead(caller, count);
  }

  private CompletableFuture<Outcome<Long>> countedWrite(
      Supplier<CompletableFuture<Outcome<Long>>> write) {
    mixedWritesStarted.increment();
    return write
        .get()
        .whenComplete((outcome, _) -> {
          if (outcome instanceof Outcome.Committed) {
            mixedWritesAcknowledged.increment();
          }
        });
  }

  /// A read must see every write acknowledged before it began, and none that began after it.
  private CompletableFuture<Outcome<Long>> checkedRead(Client caller, long initialCount) {
    long lowest = initialCount + mixedWritesAcknowledged.sum();
    return caller
        .read()
        .whenComplete((outcome, _) -> {
          long highest = initialCount + mixedWritesStarted.sum();
          if (outcome instanceof Outcome.Committed<Long> done
              && (done.reply() < lowest || done.reply() > highest)) {
            wrongReads.increment();
          }
        });
  }

  private String measureThreads(
      Executor threads, Supplier<CompletableFuture<Outcome<Long>>> call, int count, double seconds)
      throws IOException {
    Recorder latencies = new Recorder(3);
    AtomicBoolean running = new AtomicBoolean(true);
    CountDownLatch stopped = new CountDownLatch(count);
    for (int i = 0; i < count; i++) {
      threads.execute(() -> {
        while (running.get()) {
          callAndWait(call, latencies);
        }
        stopped.countDown();
      });
    }
    Sleeper.seconds(LEAD_IN * seconds);
    latencies.reset();
    String result = format(rateOf(acknowledged::sum, seconds), latencies.getIntervalHistogram());
    running.set(false);
    await("all calls have completed", () -> stopped.getCount() == 0);
    return result;
  }

  private void callAndWait(Supplier<CompletableFuture<Outcome<Long>>> call, Recorder latencies) {
    long began = System.nanoTime();
    if (call.get().exceptionally(_ -> FAILURE).join() instanceof Outcome.Committed) {
      latencies.recordValue(System.nanoTime() - began);
      acknowledged.increment();
    } else {
      failed.increment();
      Sleeper.seconds(RETRY_SECONDS);
    }
  }

  private String measure(
      List<ClosedLoop> loops, LongSupplier done, int outstandingEach, double seconds)
      throws IOException {
    loops.forEach(loop -> loop.start(outstandingEach));
    Sleeper.seconds(LEAD_IN * seconds);
    loops.forEach(loop -> loop.measure(true));
    double rate = rateOf(done, seconds);
    loops.forEach(loop -> loop.measure(false));
    loops.forEach(ClosedLoop::stop);
    Histogram latencies = new Histogram(3);
    for (ClosedLoop loop : loops) {
      drain(loop);
      count(loop);
      latencies.add(loop.latencies());
    }
    return format(rate, latencies);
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
                var _ =
                    call.get()
                        .whenComplete((outcome, _) -> {
                          latencies.recordValue(System.nanoTime() - dueAt);
                          (outcome instanceof Outcome.Committed ? acknowledged : failed).add(1);
                        });
              }
            })) {
      pacer.rate(perSecond);
      pacer.start();
      Sleeper.seconds(LEAD_IN * seconds);
      latencies.reset();
      rate = rateOf(acknowledged::sum, seconds);
    }
    await("all calls have completed", () -> acknowledged.sum() + failed.sum() == sent.sum());
    return format(rate, latencies.getIntervalHistogram());
  }

  private static double rateOf(LongSupplier count, double seconds) {
    long before = count.getAsLong();
    long began = System.nanoTime();
    Sleeper.seconds(seconds);
    return (count.getAsLong() - before) / secondsSince(began);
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
