package io.bowline.raft.systemtests;

import io.bowline.raft.client.RaftClient;
import io.bowline.raft.examples.counter.Counters.Command;
import io.bowline.raft.examples.counter.Counters.Count;
import io.bowline.raft.fixtures.AckTimes;
import io.bowline.raft.fixtures.Pacer;
import io.bowline.raft.model.Outcome;
import java.time.Duration;
import java.util.List;

/// Measures availability by submitting a small write every 10 ms without waiting for replies.
final class AvailabilityProbe implements AutoCloseable {
  static final String COUNTER = "probe";

  private final CounterHistory history;
  private final int clientId;
  private final RaftClient<Command, List<Count>> client;
  private final Pacer pacer;
  final AckTimes acks = new AckTimes();

  AvailabilityProbe(List<String> addresses, CounterHistory history) {
    this.history = history;
    this.clientId = history.newClientId();
    client = IncrementWorkload.client(addresses, Duration.ofSeconds(15));
    pacer = Pacer.repeating(Duration.ofMillis(10), 100, this::probe);
  }

  private void probe() {
    CounterHistory.PendingCall pendingCall = history.beginAdd(clientId, COUNTER, 1);
    var _ =
        client
            .submit(new Command(COUNTER, 1))
            .whenComplete((outcome, _) -> {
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
    pacer.close();
    client.close();
  }
}
