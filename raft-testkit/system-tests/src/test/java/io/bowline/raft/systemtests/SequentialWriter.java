package io.bowline.raft.systemtests;

import io.bowline.raft.client.RaftClient;
import io.bowline.raft.examples.counter.Counters.Command;
import io.bowline.raft.examples.counter.Counters.Count;
import io.bowline.raft.model.Outcome;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;

/**
 * A background writer that sequentially increments the counter read by {@link StaleReadDetector}.
 */
final class SequentialWriter implements AutoCloseable {
  private final RaftClient<Command, List<Count>> client;
  private final CounterHistory history;
  private final Thread writer = new Thread(this::write, "fresh writes");
  final AtomicLong acknowledged = new AtomicLong();
  private volatile boolean running = true;

  SequentialWriter(List<String> addresses, CounterHistory history) {
    this.history = history;
    client = IncrementWorkload.client(addresses, Duration.ofSeconds(20));
    writer.setDaemon(true);
    writer.start();
  }

  private void write() {
    int number = history.newClientId();
    try {
      while (running) {
        CounterHistory.PendingCall pendingCall =
            history.beginAdd(number, StaleReadDetector.COUNTER, 1);
        Outcome<List<Count>> outcome =
            client.submitAndWait(new Command(StaleReadDetector.COUNTER, 1));
        pendingCall.complete(outcome);
        if (outcome instanceof Outcome.Committed<List<Count>> done) {
          acknowledged.set(done.reply().get(0).value());
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  @Override
  public void close() {
    running = false;
    client.close();
  }
}
