package io.bowline.raft.grpc;

import static io.bowline.raft.grpc.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.CommittedBatch;
import io.bowline.raft.GroupBuilder;
import io.bowline.raft.RaftException;
import io.bowline.raft.RaftHost;
import io.bowline.raft.RaftListener;
import io.bowline.raft.RaftNode;
import io.bowline.raft.StateMachine;
import io.bowline.raft.grpc.internal.net.NettyEventLoops;
import io.bowline.raft.grpc.internal.net.ThrottledWarnings;
import io.bowline.raft.logging.GuardedLogger;
import io.bowline.raft.micrometer.MicrometerMetrics;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.storage.StorageOptions;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import io.grpc.health.v1.HealthGrpc;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/// Tests what the metrics and the liveness probe show after a halt or a failed open.
@Isolated("a dead thread fails the liveness of every host in the JVM")
class HaltVisibilityTest {
  private static final GroupId GROUP = GroupId.of("main");

  private final SimpleMeterRegistry registry = new SimpleMeterRegistry();
  private final Semaphore halts = new Semaphore(0);
  @TempDir Path directory;
  private RaftHost host;

  private static final class Failing implements StateMachine<String, String> {
    @Override
    public void apply(CommittedBatch<String, String> batch) {
      if (batch.next()) {
        throw new IllegalStateException(
            batch.command().equals("huge") ? new OutOfMemoryError() : null);
      }
    }

    @Override
    public String query(String query) {
      return query;
    }
  }

  @BeforeEach
  void openHost() throws RaftException {
    host =
        RaftHost.builder()
            .cluster(ClusterId.of("test"))
            .node(NodeId.of("n1"))
            .metrics(new MicrometerMetrics(registry))
            .transport(NoHelloTimeout.builder().plaintext().listen("127.0.0.1:0").build())
            .open();
  }

  @AfterEach
  void closeHost() {
    host.close();
  }

  @Test
  void nodeThatAnExceptionHaltedStaysLiveAndKeepsItsMetersUntilItIsClosed() throws Exception {
    RaftNode<String, String> node = haltWith("bug");
    await().until(() -> node.unclosed().isEmpty());

    assertThat(gauge("bowline.halted")).containsExactly(1.0);
    assertThat(gauge("bowline.leading")).containsExactly(0.0);
    assertThat(gauge("bowline.serving")).containsExactly(0.0);
    assertThat(liveness()).isEqualTo(ServingStatus.SERVING);
    node.close();
    assertThat(registry.getMeters()).isEmpty();
  }

  @Test
  void lackOfMemoryFailsLivenessUnlessTheEntryWasInTheLogAtStartup() throws Exception {
    haltWith("huge");
    assertThat(liveness()).isEqualTo(ServingStatus.NOT_SERVING);

    host.close();
    openHost();
    group().config(StableLeader.config().build()).directory(directory).resume();
    halts.acquire();
    assertThat(liveness()).isEqualTo(ServingStatus.SERVING);
  }

  @Test
  void eventLoopThatEndsBeforeItsTransportFailsLiveness() {
    var loops = new NettyEventLoops(new ThrottledWarnings(GuardedLogger.of(getClass()), () -> 0));
    try {
      assertThat(liveness()).isEqualTo(ServingStatus.SERVING);
      var _ = loops.acceptor.shutdownGracefully(0, 0, TimeUnit.SECONDS);
      await().until(() -> liveness() == ServingStatus.NOT_SERVING);
    } finally {
      loops.close();
    }
  }

  @Test
  void groupThatFailsToOpenCountsAsHaltedUntilTheHostCloses() {
    var broken =
        host.<String, String>group(
                GROUP,
                _ -> {
                  throw new IOException("locked");
                })
            .directory(directory);
    assertThatThrownBy(broken::resume).isInstanceOf(RaftException.class);
    assertThat(gauge("bowline.halted")).as("nothing is stored").isEmpty();

    assertThatThrownBy(() -> broken.bootstrapOrResume(members())).hasMessageContaining("locked");
    assertThat(gauge("bowline.halted")).containsExactly(1.0);
    host.close();
    assertThat(registry.getMeters()).isEmpty();
  }

  @Test
  void groupOfAHostDirectoryThatFailsToOpenCountsAsHaltedUntilItOpens() throws Exception {
    AtomicBoolean broken = new AtomicBoolean();
    var groups =
        host.directory(
            directory,
            StorageOptions.defaults(),
            (_, _) -> {
              if (broken.getAndSet(false)) {
                throw new IllegalStateException("no settings");
              }
              return group();
            });
    group().storage(groups.place(GROUP)).bootstrap(members()).close();
    broken.set(true);

    groups.resumeAll(_ -> {}).join();
    assertThat(gauge("bowline.halted")).containsExactly(1.0);
    groups.resumeAll(_ -> {}).join();
    await().untilAsserted(() -> assertThat(gauge("bowline.halted")).containsExactly(0.0));
  }

  private RaftNode<String, String> haltWith(String command) throws Exception {
    RaftNode<String, String> node =
        StableLeader.startAlone(
            host, group().config(StableLeader.config().build()).directory(directory));
    node.propose(command).join();
    halts.acquire();
    return node;
  }

  private GroupBuilder<String, String> group() {
    return host.group(GROUP, new Failing())
        .commands(Codec.utf8())
        .replies(Codec.utf8())
        .listener(
            new RaftListener() {
              @Override
              public void halted(String reason) {
                halts.release();
              }
            });
  }

  private Membership members() {
    return Membership.of(Member.voter(host.node(), host.address()));
  }

  private List<Double> gauge(String name) {
    return registry.find(name).gauges().stream().map(Gauge::value).toList();
  }

  private ServingStatus liveness() {
    ManagedChannel channel =
        Grpc.newChannelBuilder(host.address(), InsecureChannelCredentials.create())
            .proxyDetector(_ -> null)
            .build();
    try {
      return HealthGrpc.newBlockingStub(channel)
          .check(HealthCheckRequest.getDefaultInstance())
          .getStatus();
    } finally {
      channel.shutdownNow();
    }
  }
}
