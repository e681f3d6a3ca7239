package io.bowline.raft.systemtests;

import io.bowline.raft.examples.counter.Counters.Count;
import io.bowline.raft.examples.counter.SingleNodeClient;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.protocol.ClientReply;
import io.bowline.raft.testkit.linearizability.Call;
import io.bowline.raft.testkit.linearizability.HistoryRecorder;
import io.bowline.raft.testkit.linearizability.HistoryText;
import io.bowline.raft.testkit.linearizability.LinearizabilityChecker;
import io.bowline.raft.testkit.linearizability.Models;
import io.bowline.raft.testkit.linearizability.Operation;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;

/// Records the calls and results that a test's clients observe, for linearizability checking.
/// Thread-safe.
final class CounterHistory {
  private final HistoryRecorder<Call, String> recorder = new HistoryRecorder<>();
  private final AtomicInteger clients = new AtomicInteger();

  /// Allocates a client ID.
  int newClientId() {
    return clients.incrementAndGet();
  }

  /// Records the start of an increment. Call it before sending the request.
  PendingCall beginAdd(int client, String name, long amount) {
    return new PendingCall(recorder.invoked(client, Call.on(name, "add", Long.toString(amount))));
  }

  /// Records the start of a read. Call it before sending the request.
  PendingCall beginGet(int client, String name) {
    return new PendingCall(recorder.invoked(client, Call.on(name, "get")));
  }

  /// A call in progress. Its outcome counts as unknown until a result is recorded.
  record PendingCall(HistoryRecorder<Call, String>.Asked call) {
    void returned(long value) {
      call.returned(Long.toString(value));
    }

    void complete(Outcome<List<Count>> outcome) {
      if (outcome instanceof Outcome.Committed<List<Count>> done) {
        returned(done.reply().getFirst().value());
      } else if (outcome instanceof Outcome.NotCommitted) {
        call.hadNoEffect();
      }
    }

    void completeFrom(CompletableFuture<ClientReply> answer) {
      var _ =
          answer.thenAccept(reply -> {
            if (reply instanceof ClientReply.Done done) {
              returned(SingleNodeClient.value(done));
            } else if (reply instanceof ClientReply.Refused) {
              call.hadNoEffect();
            }
          });
    }
  }

  /// Asserts that the history is linearizable, and saves it to a file if it is not.
  void assertLinearizable(String test) {
    List<Operation<Call, String>> history = recorder.history();
    long begin = System.nanoTime();
    long steps =
        new LinearizabilityChecker<>(Models.counter())
            .require(
                history, HistoryText.ofCalls(), Path.of("target", "histories", test + ".history"));
    System.out.printf(
        "%s: history of %d operations, %d without an answer, is linearizable: %d steps, %d ms%n",
        test,
        history.size(),
        history.stream().filter(operation -> !operation.isKnown()).count(),
        steps,
        (System.nanoTime() - begin) / 1_000_000);
  }
}
