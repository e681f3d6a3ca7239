package io.bowline.raft.systemtests;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.bowline.raft.client.RaftClient;
import io.bowline.raft.examples.counter.ClientCommands;
import io.bowline.raft.examples.counter.Counters;
import io.bowline.raft.examples.counter.Counters.Command;
import io.bowline.raft.examples.counter.Counters.Count;
import io.bowline.raft.examples.fixtures.AckGapTracker;
import io.bowline.raft.examples.fixtures.OpenLoopDriver;
import io.bowline.raft.model.Outcome;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongPredicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * An open-loop workload in which clients each increment their own counter with 32-byte commands. A
 * reply carries the new count, so each client must receive every number exactly once.
 */
final class OpenLoopWorkload implements AutoCloseable {
  private static final int CLIENTS = 16;

  /**
   * Maximum calls in flight per client, equal to the number of replies that the servers cache per
   * session. At 30,000 calls per second in total, one client sends this many in about two seconds.
   */
  private static final int IN_FLIGHT = 4_096;

  private record Call(long sentNanos, long latencyNanos, boolean committed) {}

  private final OpenLoopDriver driver = new OpenLoopDriver(ClientCommands.TRANSPORT);
  private final List<Caller> callers = new ArrayList<>();

  private final LongAdder acknowledged = new LongAdder();
  private final LongAdder failed = new LongAdder();
  private final AckGapTracker gaps = new AckGapTracker();
  private final StolenTime stolenTime = new StolenTime();
  private volatile String lastFailure = "none";

  /** The completed calls. Empty unless recording, because at high rates it would fill the heap. */
  private final Queue<Call> calls = new ConcurrentLinkedQueue<>();

  private final boolean isRecording;

  /** Creates sixteen clients, which make no calls until a rate is set. */
  OpenLoopWorkload(List<String> addresses) {
    this(addresses, CLIENTS, false);
  }

  private OpenLoopWorkload(List<String> addresses, int clients, boolean isRecording) {
    this.isRecording = isRecording;
    for (int i = 0; i < clients; i++) {
      callers.add(new Caller("client-%017d".formatted(i), addresses));
    }
    driver.start(callers);
  }

  /** Starts one client at the given rate, and records the latency and outcome of each call. */
  static OpenLoopWorkload recording(List<String> addresses, int perSecond) {
    OpenLoopWorkload workload = new OpenLoopWorkload(addresses, 1, true);
    workload.rate(perSecond);
    return workload;
  }

  /** Returns when each client has found the leader. */
  void connect() {
    for (Caller caller : callers) {
      await()
          .atMost(Duration.ofMinutes(1))
          .until(
              () -> caller.client.queryAndWait(new Command("any", 0)) instanceof Outcome.Committed);
    }
  }

  void rate(int value) {
    driver.rate(value);
  }

  /** Returns the longest gap between acknowledgements since the previous call. */
  Duration takeGap() {
    return gaps.getAndReset();
  }

  long acknowledged() {
    return acknowledged.sum();
  }

  long failed() {
    return failed.sum();
  }

  /**
   * Returns the p99 latency of the recorded calls that were sent after the given time, except in
   * seconds with much {@link StolenTime}.
   */
  Duration p99Since(long nanos) {
    LongPredicate isUndisturbed = stolenTime.undisturbedSince(nanos);
    long[] latencies =
        callsSince(nanos)
            .filter(call -> isUndisturbed.test(call.sentNanos()))
            .mapToLong(Call::latencyNanos)
            .sorted()
            .toArray();
    System.out.printf("the p99 covers %d of %d calls%n", latencies.length, countSince(nanos));
    return Duration.ofNanos(latencies[(int) (latencies.length * 0.99)]);
  }

  long failedSince(long nanos) {
    return callsSince(nanos).filter(call -> !call.committed()).count();
  }

  long countSince(long nanos) {
    return callsSince(nanos).count();
  }

  private Stream<Call> callsSince(long nanos) {
    assertThat(isRecording).as("the workload records its calls").isTrue();
    return calls.stream().filter(call -> call.sentNanos() - nanos > 0);
  }

  /** Stops the load and asserts that every call was committed and applied exactly once. */
  void stopAndVerify() throws InterruptedException {
    driver.close();
    long sent = callers.stream().mapToLong(caller -> caller.sent).sum();
    await().atMost(Duration.ofSeconds(20)).until(() -> acknowledged() + failed() == sent);
    assertThat(failed()).as("failed calls (last failure: %s)", lastFailure).isZero();
    for (Caller caller : callers) {
      caller.check();
    }
  }

  @Override
  public void close() {
    driver.close();
    stolenTime.close();
    callers.forEach(caller -> caller.client.close());
  }

  private final class Caller implements Runnable {
    private final Command add;
    private final RaftClient<Command, List<Count>> client;
    private final BitSet receivedCounts = new BitSet();
    private int sent;

    Caller(String name, List<String> addresses) {
      add = new Command(name, 1);
      client =
          RaftClient.builder()
              .group(ClientCommands.GROUP)
              .commands(Counters.COMMANDS)
              .replies(Counters.COUNTS)
              .addresses(addresses)
              .transport(driver.transport())
              .callbackExecutor(Runnable::run)
              .timeout(Duration.ofSeconds(10))
              .maxInFlight(IN_FLIGHT)
              .open();
    }

    @Override
    public void run() {
      sent++;
      long sentNanos = System.nanoTime();
      var unused =
          client
              .submit(add)
              .whenComplete((outcome, thrown) -> onOutcome(sentNanos, outcome, thrown));
    }

    private void onOutcome(
        long sentNanos, @Nullable Outcome<List<Count>> outcome, @Nullable Throwable thrown) {
      if (isRecording) {
        calls.add(
            new Call(
                sentNanos, System.nanoTime() - sentNanos, outcome instanceof Outcome.Committed));
      }
      if (outcome instanceof Outcome.Committed<List<Count>> done) {
        gaps.acknowledged(System.nanoTime());
        synchronized (receivedCounts) {
          receivedCounts.set(Math.toIntExact(done.reply().get(0).value()));
        }
        acknowledged.increment();
      } else {
        lastFailure = String.valueOf(thrown == null ? outcome : thrown);
        failed.increment();
      }
    }

    void check() throws InterruptedException {
      synchronized (receivedCounts) {
        assertThat(receivedCounts.nextClearBit(1) - 1)
            .as("consecutive counts received by %s", add.name())
            .isEqualTo(sent);
      }
      assertThat(client.queryAndWait(new Command(add.name(), 0)))
          .isInstanceOfSatisfying(
              Outcome.Committed.class,
              done -> assertThat(done.reply()).isEqualTo(List.of(new Count(add.name(), sent))));
    }
  }
}
