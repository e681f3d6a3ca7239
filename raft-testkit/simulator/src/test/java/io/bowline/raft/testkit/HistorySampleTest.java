package io.bowline.raft.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.testkit.linearizability.Budget;
import io.bowline.raft.testkit.linearizability.Call;
import io.bowline.raft.testkit.linearizability.HistoryRecorder;
import io.bowline.raft.testkit.linearizability.HistoryText;
import io.bowline.raft.testkit.linearizability.LinearizabilityChecker;
import io.bowline.raft.testkit.linearizability.Models;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

/// The sample of docs/guide/testing-reference.md#check-a-history-for-linearizability.
class HistorySampleTest {
  @Test
  void recordedCallIsLinearizable() {
    HistoryRecorder<Call, String> recorder = new HistoryRecorder<>(); // Thread-safe.
    var call = recorder.invoked(0, Call.on("c1", "add", "5")); // Before client 0 sends the request.
    call.returned("5"); // After the reply arrives.

    new LinearizabilityChecker<>(Models.counter(), new Budget(20_000_000, 64L << 20))
        .require(recorder.history(), HistoryText.ofCalls(), Path.of("target/history.txt"));

    assertThat(recorder.history()).hasSize(1);
  }
}
