package io.bowline.raft.systemtests;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.bowline.raft.client.RaftClient;
import io.bowline.raft.examples.counter.ClientCommands;
import io.bowline.raft.examples.counter.Counters.Command;
import io.bowline.raft.examples.counter.Counters.Count;
import io.bowline.raft.fixtures.OpenLoopDriver;
import io.bowline.raft.model.Outcome;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongPredicate;
import java.util.stream.Stream;

/// An open-loop workload in which clients each increment their own counter with 32-byte commands. A
/// reply carries the new count, so each client must receive every number exactly once.
final class OpenLoopWorkload implements AutoCloseable {
  private static final int CLIENTS = 16;

  private record Call(long sentNanos, long latencyNanos, boolean committed) {}

  final OpenLoopDriver driver =
      new OpenLoopDriver(ClientCommands.TRANSPORT, Duration.ofSeconds(10));
  private final List<Caller> callers = new ArrayList<>();
  private final StolenTime stolenTime = new StolenTime();

  /// The completed calls. Empty unless recording, because at high rates it would fill the heap.
  private final Queue<Call> calls = new ConcurrentLinkedQueue<>();

  private final boolean isRecording;

  /// Creates sixteen clients, which make no calls until a rate is set.
  OpenLoopWorkload(List<String> addresses) {
    this(addresses, CLIENTS, false);
  }

  private OpenLoopWorkload(List<String> addresses, int clients, boolean isRecording) {
    this.isRecording = isRecording;
    for (int i = 0; i < clients; i++) {
      callers.add(new Caller("client-%017d".formatted(i), addresses));
    }
  }

  /// Starts one client at the given rate, and records the latency and outcome of each call.
  static OpenLoopWorkload recording(List<String> addresses, int perSecond) {
    OpenLoopWorkload workload = new OpenLoopWorkload(addresses, 1, true);
    workload.driver.rate(perSecond);
    return workload;
  }

  /// Returns when each client has found the leader.
  void connect() {
    for (Caller caller : callers) {
      await()
          .atMost(Duration.ofMinutes(1))
          .until(
              () -> caller.client.queryAndWait(new Command("any", 0)) instanceof Outcome.Committed);
    }
  }

  /// Waits until the calls of the given time from now have completed.
  void runFor(Duration span) {
    driver.awaitCalls(span);
  }

  /// Returns the longest gap between acknowledgements since the previous call.
  Duration takeGap() {
    return driver.gaps.getAndReset();
  }

  /// Returns the p99 latency of the recorded calls that were sent after the given time, except in
  /// seconds with much [StolenTime].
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

  /// Stops the load and asserts that every call was committed and applied exactly once.
  void stopAndVerify() throws InterruptedException {
    driver.drain();
    assertThat(driver.failed.sum()).as("failed calls (last: %s)", driver.lastFailure()).isZero();
    for (Caller caller : callers) {
      caller.check();
    }
  }

  @Override
  public void close() {
    driver.close();
    stolenTime.close();
  }

  private final class Caller {
    private final Command add;
    private final RaftClient<Command, List<Count>> client;
    private final BitSet receivedCounts = new BitSet();
    private final AtomicInteger completed = new AtomicInteger();

    Caller(String name, List<String> addresses) {
      add = new Command(name, 1);
      client = driver.addClient(IncrementWorkload.clientBuilder(addresses), add, this::onOutcome);
    }

    private void onOutcome(Outcome<List<Count>> outcome, long sentNanos) {
      completed.incrementAndGet();
      if (isRecording) {
        calls.add(
            new Call(
                sentNanos, System.nanoTime() - sentNanos, outcome instanceof Outcome.Committed));
      }
      if (outcome instanceof Outcome.Committed<List<Count>> done) {
        synchronized (receivedCounts) {
          receivedCounts.set(Math.toIntExact(done.reply().getFirst().value()));
        }
      }
    }

    void check() throws InterruptedException {
      int sent = completed.get();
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
