package io.bowline.raft.grpc;

import static io.bowline.raft.grpc.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.RaftException;
import io.bowline.raft.client.RaftClient;
import io.bowline.raft.client.RaftClientBuilder;
import io.bowline.raft.model.ConfigException;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.ReadMode;
import io.bowline.raft.model.Refusal;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests large numbers of clients, and clients that use a wrong group, a bad address or a halted
/// node.
class RaftClientOverGrpcTest {
  /// A timeout that no test waits for, so a call that ends did not depend on it.
  private static final Duration NEVER = Duration.ofHours(1);

  @TempDir Path directory;
  private ThreeNodeCluster group;

  @BeforeEach
  void open() throws RaftException {
    group = new ThreeNodeCluster(directory, host -> host);
  }

  @AfterEach
  void close() {
    group.close();
  }

  private static long clientThreads() {
    return Thread.getAllStackTraces().keySet().stream()
        .filter(thread -> thread.getName().startsWith("raft-client"))
        .count();
  }

  @Test
  void thousandClientsShareThreadsAndLeakNone() {
    group.leader();
    List<RaftClient<String, Long>> clients =
        Stream.generate(() -> group.client().open()).limit(1_000).toList();
    try {
      List<CompletableFuture<Outcome<Long>>> calls =
          clients.stream().map(client -> client.submit("word")).toList();

      assertThat(calls)
          .allSatisfy(call -> assertThat(call.join()).isInstanceOf(Outcome.Committed.class));
      assertThat(clientThreads()).isBetween(1L, 65L);
    } finally {
      clients.forEach(RaftClient::close);
    }
    await().until(() -> clientThreads() == 0);
  }

  @Test
  void unknownGroupFailsFastWithNotServed() {
    try (RaftClient<String, Long> client =
        group.client().group(GroupId.of("cuonts")).timeout(NEVER).open()) {
      assertThat(client.submit("word"))
          .succeedsWithin(Polling.TIMEOUT)
          .extracting("refusal")
          .isInstanceOf(Refusal.NotServed.class)
          .asString()
          .contains("serves no group 'cuonts'");
    }
  }

  @Test
  void clientSkipsHaltedNodeBeforeAttemptTimeout() throws Exception {
    int follower = (group.leader() + 1) % 3;
    group.broken = group.hosts.get(follower).node();
    try (RaftClient<String, Long> writer = group.client().open()) {
      writer.submitAndWait("word");
    }
    await().until(() -> group.nodes.get(follower).status().join().haltedBecause() != null);

    try (RaftClient<String, Long> client =
        group
            .client()
            .readFrom(group.hosts.get(follower).address())
            .attemptTimeout(NEVER)
            .timeout(NEVER)
            .open()) {
      assertThat(client.query("word", ReadMode.anyMember()))
          .succeedsWithin(Polling.TIMEOUT)
          .extracting("reply")
          .isEqualTo(1L);
    }
  }

  @Test
  void openReportsAllInvalidAddresses() {
    RaftClientBuilder<String, Long> builder =
        group
            .client()
            .addresses(List.of("n1", "http://n2:4000", "n3:4000", "n4:0", "n5/x:1"))
            .readFrom("n6:port");

    assertThatThrownBy(builder::open)
        .isInstanceOfSatisfying(
            ConfigException.class, refused -> assertThat(refused.problems()).hasSize(5))
        .hasMessageContainingAll(
            "'n1' is not host:port",
            "'http://n2:4000'",
            "'n4:0' has port 0",
            "'n5/x:1'",
            "'n6:port'");
  }
}
