package io.bowline.raft.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.client.ScriptedNodes.ScriptedConnection;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.Refusal;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/// Base class for tests that run a client on virtual time against scripted nodes.
abstract class RaftClientTestBase {
  static final Duration TIMEOUT = Duration.ofSeconds(10);
  static final Duration ATTEMPT = Duration.ofSeconds(1);

  final VirtualTime time = new VirtualTime(1);
  final ScriptedNodes nodes = new ScriptedNodes();
  final RaftClient<String, String> client = builder().open();

  /// Collects futures that the test does not inspect individually.
  final List<CompletableFuture<Outcome<String>>> outcomes = new ArrayList<>();

  RaftClientBuilder<String, String> builder() {
    return RaftClient.builder()
        .commands(Codec.utf8())
        .replies(Codec.utf8())
        .group(GroupId.of("g"))
        .addresses(List.of("a", "b", "c"))
        .transport(nodes)
        // Disable idle connections to followers, because the tests expect one connection at a
        // time.
        .standby(false)
        .environment(time)
        .timeout(TIMEOUT)
        .attemptTimeout(ATTEMPT)
        .maxInFlight(8)
        .maxInFlightBytes(100)
        .maxCommandBytes(50);
  }

  /// Opens session 7, commits one command, and returns the connection to the leader.
  ScriptedConnection connected() {
    CompletableFuture<Outcome<String>> first = client.submit("first");
    ScriptedConnection connection = nodes.last().open();
    connection.openSession(7);
    connection.done(connection.lastRequest(), 8, "");
    time.settle();
    assertThat(first).isCompletedWithValue(new Outcome.Committed<>(new FoundingId(1, 2), 8, ""));
    return connection;
  }

  static Refusal refusal(CompletableFuture<Outcome<String>> outcome) {
    assertThat(outcome).isDone();
    return ((Outcome.NotCommitted<String>) outcome.join()).refusal();
  }
}
