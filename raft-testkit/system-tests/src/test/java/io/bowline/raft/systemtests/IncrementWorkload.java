package io.bowline.raft.systemtests;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.bowline.raft.client.RaftClient;
import io.bowline.raft.client.RaftClientBuilder;
import io.bowline.raft.examples.counter.ClientCommands;
import io.bowline.raft.examples.counter.CounterMain;
import io.bowline.raft.examples.counter.Counters;
import io.bowline.raft.examples.counter.Counters.Command;
import io.bowline.raft.examples.counter.Counters.Count;
import io.bowline.raft.fixtures.AckTimes;
import io.bowline.raft.fixtures.ClosedLoopDriver;
import io.bowline.raft.model.Outcome;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.Collectors;

/// A workload that adds random amounts to several counters and records every outcome, so that a
/// lost or duplicated increment shows in the totals. It keeps a fixed number of calls in flight,
/// starting a new one whenever one completes.
final class IncrementWorkload implements AutoCloseable {
  private static final int COUNTERS = 16;

  /// A completed call and its outcome.
  record Call(String name, long amount, long sentNanos, long endNanos, Outcome<?> outcome) {}

  private final RaftClient<Command, List<Count>> client;
  private final Duration timeout;
  private final CounterHistory history;
  private final Random random = new Random();
  private final List<ClosedLoopDriver> callers = new ArrayList<>();
  final ConcurrentLinkedQueue<Call> calls = new ConcurrentLinkedQueue<>();
  final AckTimes acks = new AckTimes();

  IncrementWorkload(List<String> addresses, Duration timeout, CounterHistory history) {
    this.timeout = timeout;
    this.history = history;
    this.client = client(addresses, timeout);
  }

  static RaftClient<Command, List<Count>> client(List<String> addresses, Duration timeout) {
    return clientBuilder(addresses).timeout(timeout).open();
  }

  static RaftClientBuilder<Command, List<Count>> clientBuilder(List<String> addresses) {
    return RaftClient.builder()
        .cluster(ClientCommands.CLUSTER)
        .group(CounterMain.GROUP)
        .commands(Counters.COMMANDS)
        .replies(Counters.COUNTS)
        .addresses(addresses)
        .transport(ClientCommands.TRANSPORT);
  }

  IncrementWorkload start(int slots) {
    for (int slot = 0; slot < slots; slot++) {
      int clientId = history.newClientId();
      ClosedLoopDriver caller = new ClosedLoopDriver(() -> submit(clientId));
      callers.add(caller);
      caller.start(1);
    }
    return this;
  }

  /// Waits until this many further calls are acknowledged.
  void awaitAcks(int count) {
    int target = acks.count() + count;
    await()
        .pollInterval(Duration.ofMillis(1))
        .atMost(timeout)
        .until(acks::count, now -> now >= target);
  }

  /// Stops submitting and asserts that all calls in flight complete by their deadline.
  void stop() {
    callers.forEach(ClosedLoopDriver::stop);
    await("all calls complete by their deadline")
        .pollInterval(Duration.ofMillis(1))
        .atMost(timeout.plusSeconds(5))
        .until(() -> callers.stream().allMatch(caller -> caller.drain(0)));
  }

  private CompletableFuture<Outcome<List<Count>>> submit(int clientId) {
    String name = "c" + random.nextInt(COUNTERS);
    long amount = 1 + (random.nextLong() >>> 24);
    CounterHistory.PendingCall pendingCall = history.beginAdd(clientId, name, amount);
    long sent = System.nanoTime();
    return client
        .submit(new Command(name, amount))
        .exceptionally(failure -> new Outcome.Unknown<>(failure.toString()))
        .whenComplete((outcome, _) -> {
          pendingCall.complete(outcome);
          long end = System.nanoTime();
          calls.add(new Call(name, amount, sent, end, outcome));
          if (outcome instanceof Outcome.Committed) {
            acks.add(end);
          }
        });
  }

  List<Call> acknowledged() {
    return calls.stream().filter(call -> call.outcome() instanceof Outcome.Committed).toList();
  }

  /// Asserts that each counter equals its acknowledged increments plus some subset of the
  /// increments whose outcome is unknown.
  void assertExactlyOnce() throws InterruptedException {
    Map<String, Long> actual = new TreeMap<>();
    Map<String, CounterHistory.PendingCall> reads = new TreeMap<>();
    int reader = history.newClientId();
    for (int i = 0; i < COUNTERS; i++) {
      reads.put("c" + i, history.beginGet(reader, "c" + i));
    }
    Outcome<List<Count>> all = client.queryAndWait(new Command("", Long.MAX_VALUE));
    assertThat(all).isInstanceOf(Outcome.Committed.class);
    ((Outcome.Committed<List<Count>>) all)
        .reply()
        .forEach(count -> actual.put(count.name(), count.value()));
    reads.forEach((name, read) -> read.returned(actual.getOrDefault(name, 0L)));
    calls.stream()
        .collect(Collectors.groupingBy(Call::name))
        .forEach((name, of) -> assertTotalMatchesCalls(name, actual.getOrDefault(name, 0L), of));
  }

  private static void assertTotalMatchesCalls(String name, long value, List<Call> calls) {
    long remainder = value;
    List<Long> unknown = new ArrayList<>();
    for (Call call : calls) {
      if (call.outcome() instanceof Outcome.Committed) {
        remainder -= call.amount();
      } else if (call.outcome() instanceof Outcome.Unknown) {
        unknown.add(call.amount());
      }
    }
    assertThat(isSubsetSum(unknown, remainder, 0))
        .as(
            "%s exceeds its acknowledged total by %d; increments with unknown outcome: %s",
            name, remainder, unknown)
        .isTrue();
  }

  private static boolean isSubsetSum(List<Long> amounts, long sum, int from) {
    if (sum == 0) {
      return true;
    }
    return sum > 0
        && from < amounts.size()
        && (isSubsetSum(amounts, sum - amounts.get(from), from + 1)
            || isSubsetSum(amounts, sum, from + 1));
  }

  @Override
  public void close() {
    callers.forEach(ClosedLoopDriver::stop);
    client.close();
  }
}
