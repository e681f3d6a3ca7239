package io.bowline.raft.systemtests;

import io.bowline.raft.client.RaftClient;
import io.bowline.raft.examples.counter.Counters.Command;
import io.bowline.raft.examples.counter.Counters.Count;
import io.bowline.raft.fixtures.ClosedLoopDriver;
import io.bowline.raft.model.Outcome;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;

/// A background writer that sequentially increments the counter read by [StaleReadDetector].
final class SequentialWriter implements AutoCloseable {
  private final RaftClient<Command, List<Count>> client;
  private final CounterHistory history;
  private final ClosedLoopDriver driver;
  final AtomicLong acknowledged = new AtomicLong();

  SequentialWriter(List<String> addresses, CounterHistory history) {
    this.history = history;
    client = IncrementWorkload.client(addresses, Duration.ofSeconds(20));
    int clientId = history.newClientId();
    driver = new ClosedLoopDriver(() -> write(clientId));
    driver.start(1);
  }

  private CompletableFuture<Outcome<List<Count>>> write(int clientId) {
    CounterHistory.PendingCall pendingCall =
        history.beginAdd(clientId, StaleReadDetector.COUNTER, 1);
    return client
        .submit(new Command(StaleReadDetector.COUNTER, 1))
        .thenApply(outcome -> {
          pendingCall.complete(outcome);
          if (outcome instanceof Outcome.Committed<List<Count>> done) {
            acknowledged.set(done.reply().getFirst().value());
          }
          return outcome;
        });
  }

  @Override
  public void close() {
    driver.stop();
    client.close();
  }
}
