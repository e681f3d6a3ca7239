package io.bowline.raft.systemtests;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.examples.counter.SingleNodeClient;
import io.bowline.raft.fixtures.Pacer;
import io.bowline.raft.protocol.ClientReply;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/// Detects stale reads by polling one node while a writer increments the counter. A successful read
/// must return at least the value that was acknowledged before the read was sent.
final class StaleReadDetector implements AutoCloseable {
  static final String COUNTER = "fresh";
  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  /// A read that was served.
  record ServedRead(long sentNanos, long acknowledgedBefore, long value) {}

  private final SingleNodeClient connection;
  private final AtomicLong acknowledged;
  private final CounterHistory history;
  private final int client;
  private final Pacer pacer;
  private final ConcurrentLinkedQueue<ServedRead> served = new ConcurrentLinkedQueue<>();
  private final ConcurrentLinkedQueue<CompletableFuture<?>> replies = new ConcurrentLinkedQueue<>();

  /// Starts polling. The writer must keep `acknowledged` at its highest acknowledged value.
  StaleReadDetector(String address, AtomicLong acknowledged, CounterHistory history)
      throws Exception {
    this.connection = SingleNodeClient.connect(address, ChaosCluster.TIMEOUT);
    this.acknowledged = acknowledged;
    this.history = history;
    this.client = history.newClientId();
    pacer = Pacer.repeating(Duration.ofMillis(5), 200, this::read);
  }

  private void read() {
    long sent = System.nanoTime();
    long before = acknowledged.get();
    CounterHistory.PendingCall read = history.beginGet(client, COUNTER);
    CompletableFuture<ClientReply> answer = connection.query(COUNTER, TIMEOUT);
    read.completeFrom(answer);
    replies.add(
        answer.thenAccept(reply -> {
          if (reply instanceof ClientReply.Done done) {
            served.add(new ServedRead(sent, before, SingleNodeClient.value(done)));
          }
        }));
  }

  /// Stops polling, waits for pending replies and returns all successful reads.
  List<ServedRead> stop() throws Exception {
    pacer.close();
    CompletableFuture.allOf(replies.toArray(CompletableFuture[]::new))
        .get(TIMEOUT.plusSeconds(5).toMillis(), TimeUnit.MILLISECONDS);
    return served();
  }

  /// Returns the successful reads so far.
  List<ServedRead> served() {
    return List.copyOf(served);
  }

  static void assertFresh(List<ServedRead> reads) {
    assertThat(reads)
        .allSatisfy(
            read -> assertThat(read.value()).isGreaterThanOrEqualTo(read.acknowledgedBefore()));
  }

  @Override
  public void close() {
    pacer.close();
    connection.close();
  }
}
