package io.bowline.raft.grpc;

import static io.bowline.raft.grpc.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.RaftHost;
import io.bowline.raft.client.RaftClient;
import io.bowline.raft.client.RaftClientBuilder;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.ReadMode;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import io.grpc.health.v1.HealthGrpc;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// End-to-end tests of three nodes and a client, over loopback gRPC and with real files.
class RaftOverGrpcTest {
  private static final GroupId GROUP = GroupId.of("counts");
  private static final int LEADER = 2;

  @TempDir Path directory;
  private final List<TimedTransport> transports = new ArrayList<>();
  private final List<RaftHost> hosts = new ArrayList<>();

  private final GrpcClientTransport clients = GrpcClientTransport.plaintext();

  @BeforeEach
  void start() throws Exception {

    for (String id : List.of("n1", "n2", "n3")) {
      TimedTransport transport =
          new TimedTransport(NoHelloTimeout.builder().plaintext().listen("127.0.0.1:0").build());
      RaftHost host =
          RaftHost.builder()
              .cluster(ClusterId.of("test"))
              .node(NodeId.of(id))
              .transport(transport)
              .open();
      transports.add(transport);
      hosts.add(host);
    }
    StableLeader.start(
        hosts,
        host ->
            host.group(GROUP, new WordCountStateMachine())
                .commands(Codec.utf8())
                .replies(Codec.int64())
                .config(StableLeader.config().build())
                .directory(directory.resolve(host.node().value())));
  }

  @AfterEach
  void stop() {
    clients.close();
    StableLeader.close(hosts);
  }

  private RaftClient<String, Long> client() {
    return builder().open();
  }

  private RaftClientBuilder<String, Long> builder() {
    return RaftClient.builder()
        .cluster(ClusterId.of("test"))
        .group(GROUP)
        .commands(Codec.utf8())
        .replies(Codec.int64())
        .addresses(hosts.stream().map(RaftHost::address).toList())
        .transport(clients)
        .timeout(Polling.TIMEOUT);
  }

  private static Outcome<Long> awaitOutcome(CompletableFuture<Outcome<Long>> call) {
    return call.orTimeout(60, TimeUnit.SECONDS).join();
  }

  @Test
  void commandsApplyExactlyOnceAcrossLeaderLoss() throws Exception {
    try (RaftClient<String, Long> client = client()) {
      List<CompletableFuture<Outcome<Long>>> calls = new ArrayList<>();
      for (int i = 0; i < 1_000; i++) {
        calls.add(client.submit("word"));
      }
      assertThat(awaitOutcome(calls.getFirst())).isInstanceOf(Outcome.Committed.class);
      hosts.get(LEADER).close();
      for (int i = 0; i < 1_000; i++) {
        calls.add(client.submit("word"));
      }

      long committed =
          calls.stream().filter(call -> awaitOutcome(call) instanceof Outcome.Committed).count();

      assertThat(committed).isEqualTo(2_000);
      assertThat(client.queryAndWait("word"))
          .isInstanceOfSatisfying(
              Outcome.Committed.class, read -> assertThat(read.reply()).isEqualTo(2_000L));
    }
  }

  @Test
  void followerReadsSeeOwnWritesAndFailOver() throws Exception {
    RaftHost follower = hosts.getFirst();
    try (RaftClient<String, Long> client = builder().readFrom(follower.address()).open()) {
      for (long count = 1; count <= 2; count++) {
        Outcome.Committed<Long> written = (Outcome.Committed<Long>) client.submitAndWait("word");
        for (ReadMode mode :
            List.of(
                ReadMode.atLeast(written),
                ReadMode.anyMember(),
                ReadMode.atMostOld(Duration.ofNanos(1)))) {
          assertThat(client.queryAndWait("word", mode))
              .as("%s", mode)
              .extracting("reply")
              .isEqualTo(count);
        }
        follower.close();
      }

      assertThat(client.queryAndWait("word", ReadMode.lease()).toString())
          .contains("Invalid", "leaseBound");
    }
  }

  @Test
  @Tag("slow")
  void hostCallbacksOccupyTransportThreadsForOnlyMicroseconds() throws Exception {
    try (RaftClient<String, Long> client = client()) {
      List<CompletableFuture<Outcome<Long>>> calls = new ArrayList<>();
      for (int round = 0; round < 200; round++) {
        for (int i = 0; i < 50; i++) {
          calls.add(client.submit("word" + i));
        }
        awaitOutcome(calls.getLast());
      }
    }

    // Use the median, because the slowest callbacks reflect scheduling noise.
    for (TimedTransport transport : transports) {
      assertThat(transport.callbackNanos()).hasSizeGreaterThan(100);
      assertThat(transport.percentile(50)).as("median callback time in ns").isLessThan(500_000);
    }
  }

  @Test
  void groupReportsServingOnceLeaderIsKnown() {
    for (RaftHost host : hosts) {
      ManagedChannel channel =
          Grpc.newChannelBuilder("dns:///" + host.address(), InsecureChannelCredentials.create())
              .proxyDetector(_ -> null)
              .build();
      try {
        HealthGrpc.HealthBlockingStub health = HealthGrpc.newBlockingStub(channel);
        HealthCheckRequest request =
            HealthCheckRequest.newBuilder().setService(GROUP.value()).build();
        await().until(() -> health.check(request).getStatus() == ServingStatus.SERVING);
      } finally {
        channel.shutdownNow();
      }
    }
  }
}
