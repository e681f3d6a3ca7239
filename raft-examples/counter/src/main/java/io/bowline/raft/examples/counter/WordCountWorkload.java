package io.bowline.raft.examples.counter;

import io.bowline.raft.client.RaftClient;
import io.bowline.raft.examples.counter.Counters.Command;
import io.bowline.raft.examples.counter.Counters.Count;
import io.bowline.raft.fixtures.AckTimes;
import io.bowline.raft.model.Outcome;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/// The demo's workload: several pipelined clients submit one increment per word. Each completed
/// call starts the next one, on the client's callback thread.
final class WordCountWorkload implements AutoCloseable {
  private static final int CLIENTS = 4;
  private static final int IN_FLIGHT = 256;
  private static final int THROTTLED_IN_FLIGHT = 4;
  private static final long RETRY_MILLIS = 10;

  private final List<String> words;
  private final List<RaftClient<Command, List<Count>>> clients = new ArrayList<>();
  private final AtomicInteger next = new AtomicInteger();
  private final AtomicInteger completed = new AtomicInteger();
  private final LongAdder acknowledged = new LongAdder();
  private final LongAdder refusals = new LongAdder();
  private final long[] sentNanos;
  private final long[] doneNanos;

  /// For each call that throttling has postponed, the client that will make it. Guarded by `this`.
  private final List<RaftClient<Command, List<Count>>> suspendedSlots = new ArrayList<>();

  private boolean throttled;
  private volatile String lastError = "none";

  WordCountWorkload(List<String> words, List<String> addresses) {
    this.words = words;
    this.sentNanos = new long[words.size()];
    this.doneNanos = new long[words.size()];
    for (int i = 0; i < CLIENTS; i++) {
      clients.add(ClientCommands.client(addresses));
    }
  }

  void start() {
    for (RaftClient<Command, List<Count>> client : clients) {
      for (int i = 0; i < IN_FLIGHT; i++) {
        sendNext(client);
      }
    }
  }

  private void sendNext(RaftClient<Command, List<Count>> client) {
    int word = next.getAndIncrement();
    if (word < words.size()) {
      sentNanos[word] = System.nanoTime();
      send(client, word);
    }
  }

  private void send(RaftClient<Command, List<Count>> client, int word) {
    var _ =
        client
            .submit(new Command(words.get(word), 1))
            .whenComplete((outcome, failure) -> onOutcome(client, word, outcome, failure));
  }

  private void onOutcome(
      RaftClient<Command, List<Count>> client,
      int word,
      @Nullable Outcome<List<Count>> outcome,
      @Nullable Throwable failure) {
    if (outcome instanceof Outcome.Committed<List<Count>>) {
      acknowledged.increment();
      doneNanos[word] = System.nanoTime();
    } else if (outcome instanceof Outcome.NotCommitted<List<Count>> refused
        && refused.refusal().retryable()) {
      // The increment was definitely not committed, so retrying it cannot count the word twice.
      refusals.increment();
      CompletableFuture.delayedExecutor(RETRY_MILLIS, TimeUnit.MILLISECONDS)
          .execute(() -> send(client, word));
      return;
    } else {
      lastError = failure == null ? String.valueOf(outcome) : failure.toString();
    }
    completed.incrementAndGet();
    if (!suspendIfThrottled(client)) {
      sendNext(client);
    }
  }

  private synchronized boolean suspendIfThrottled(RaftClient<Command, List<Count>> client) {
    return throttled
        && suspendedSlots.size() < CLIENTS * IN_FLIGHT - THROTTLED_IN_FLIGHT
        && suspendedSlots.add(client);
  }

  /// Slows the workload by keeping fewer calls in flight, so that it does not run out of words
  /// before the demo has injected all its faults.
  synchronized void throttle() {
    throttled = true;
  }

  /// Restores full concurrency after [#throttle].
  void unthrottle() {
    List<RaftClient<Command, List<Count>>> woken;
    synchronized (this) {
      throttled = false;
      woken = List.copyOf(suspendedSlots);
      suspendedSlots.clear();
    }
    woken.forEach(this::sendNext);
  }

  /// Returns the number of words with a final outcome, successful or not.
  int completed() {
    return completed.get();
  }

  long acknowledged() {
    return acknowledged.sum();
  }

  /// Returns the number of retries, both inside the clients and by this workload.
  long retried() {
    return refusals.sum() + clients.stream().mapToLong(client -> client.stats().retries()).sum();
  }

  /// Describes the most recent failure that could not be retried safely.
  String lastError() {
    return lastError;
  }

  /// Acknowledgements per second, from the first call to the last answer.
  double perSecond() {
    long first = Arrays.stream(sentNanos).min().orElse(0);
    long last = Arrays.stream(doneNanos).max().orElse(0);
    return last > first ? acknowledged() * 1e9 / (last - first) : 0;
  }

  /// Returns the latency of acknowledged calls at the given quantile, from 0 to 1.
  Duration latency(double quantile) {
    long[] nanos = new long[words.size()];
    int count = 0;
    for (int word = 0; word < nanos.length; word++) {
      if (doneNanos[word] != 0) {
        nanos[count++] = doneNanos[word] - sentNanos[word];
      }
    }
    Arrays.sort(nanos, 0, count);
    return Duration.ofNanos(count == 0 ? 0 : nanos[(int) (quantile * (count - 1))]);
  }

  /// Returns the longest gap between acknowledgements that ended after the given time.
  Duration gapAfter(long instantNanos) {
    AckTimes acks = new AckTimes();
    Arrays.stream(doneNanos).filter(nanos -> nanos != 0).forEach(acks::add);
    return acks.gapAfter(instantNanos);
  }

  @Override
  public void close() {
    clients.forEach(RaftClient::close);
  }
}
