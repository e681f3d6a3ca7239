package io.bowline.raft.systemtests;

import io.bowline.raft.client.RaftClient;
import io.bowline.raft.examples.counter.Counters.Command;
import io.bowline.raft.examples.counter.Counters.Count;
import io.bowline.raft.examples.lab.AckTimes;
import io.bowline.raft.model.Outcome;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/** Measures availability by submitting a small write every 10 ms without waiting for replies. */
final class AvailabilityProbe implements AutoCloseable {
  static final String COUNTER = "probe";
  private static final long INTERVAL_MILLIS = 10;

  private final CounterHistory history;
  private final int clientId;
  private final RaftClient<Command, List<Count>> client;
  private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
  final AckTimes acks = new AckTimes();

  AvailabilityProbe(List<String> addresses, CounterHistory history) {
    this.history = history;
    this.clientId = history.newClientId();
    client = IncrementWorkload.client(addresses, Duration.ofSeconds(15));
    var unused = timer.scheduleAtFixedRate(this::probe, 0, INTERVAL_MILLIS, TimeUnit.MILLISECONDS);
  }

  private void probe() {
    CounterHistory.PendingCall pendingCall = history.beginAdd(clientId, COUNTER, 1);
    var unused =
        client
            .submit(new Command(COUNTER, 1))
            .whenComplete(
                (outcome, failure) -> {
                  if (outcome != null) {
                    pendingCall.complete(outcome);
                  }
                  if (outcome instanceof Outcome.Committed) {
                    acks.add();
                  }
                });
  }

  @Override
  public void close() {
    timer.shutdownNow();
    client.close();
  }
}
