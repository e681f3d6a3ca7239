package io.bowline.raft.grpc;

import static io.bowline.raft.grpc.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.io.MoreFiles;
import com.google.common.io.RecursiveDeleteOption;
import io.bowline.raft.CommittedBatch;
import io.bowline.raft.RaftConfig;
import io.bowline.raft.RaftException;
import io.bowline.raft.RaftHost;
import io.bowline.raft.RaftNode;
import io.bowline.raft.StateMachine;
import io.bowline.raft.client.RaftClient;
import io.bowline.raft.micrometer.MicrometerMetrics;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Outcome;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthGrpc;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.lang.reflect.Modifier;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/// Checks that opening and closing groups and clients on long-lived hosts leaks no resources.
@Timeout(300)
@EnabledOnOs(value = OS.LINUX, disabledReason = "needs Linux: reads /proc")
@Tag("slow")
class GroupAndClientLeakTest {
  private static final List<String> GROUP_CLASSES =
      List.of(
          "RaftNode",
          "runtime.NodeRuntime",
          "runtime.NodeLoop",
          "core.RaftCore",
          "runtime.log.LogWriter",
          "runtime.apply.ApplyPipeline",
          "runtime.session.SessionTable",
          "runtime.log.TailCache",
          "storage.log.SegmentedLog",
          "storage.group.TermVoteFile",
          "grpc.internal.peer.GroupStreamBinding",
          "grpc.internal.peer.PeerDialer",
          "grpc.internal.peer.InboundPeerStream",
          "grpc.internal.peer.OutboundPeerStream");
  private static final List<String> CLIENT_CLASSES =
      List.of(
          "client.RaftClient",
          "client.ClientLoop",
          "client.RequestDispatcher",
          "client.ConnectionRouter",
          "client.NodeConnection",
          "grpc.internal.client.GrpcClientConnection");
  private static final RaftConfig CONFIG =
      RaftConfig.builder()
          .heartbeatInterval(Duration.ofMillis(20))
          .electionTimeout(Duration.ofMillis(200))
          .proposalTimeout(Duration.ofSeconds(5))
          .build();

  /// Counts commands.
  private static final class Count implements StateMachine<String, Long> {
    private long count;

    @Override
    public void apply(CommittedBatch<String, Long> batch) {
      while (batch.next()) {
        batch.command();
        batch.reply(++count);
      }
    }

    @Override
    public Long query(String any) {
      return count;
    }
  }

  @TempDir Path directory;
  private final SimpleMeterRegistry meters = new SimpleMeterRegistry();
  private final List<RaftHost> hosts = new ArrayList<>();
  private final List<Member> members = new ArrayList<>();

  @BeforeEach
  void start() throws Exception {
    for (String id : List.of("n1", "n2", "n3")) {
      RaftHost host =
          RaftHost.builder()
              .cluster(ClusterId.of("test"))
              .node(NodeId.of(id))
              .transport(GrpcTransport.builder().plaintext().listen("127.0.0.1:0").build())
              .metrics(new MicrometerMetrics(meters))
              .open();
      hosts.add(host);
      members.add(Member.voter(NodeId.of(id), host.address()));
    }
  }

  @AfterEach
  void stop() {
    hosts.forEach(RaftHost::close);
  }

  private List<RaftNode<String, Long>> open(GroupId group) throws RaftException {
    List<RaftNode<String, Long>> nodes = new ArrayList<>();
    for (RaftHost host : hosts) {
      nodes.add(
          host.group(group, new Count())
              .commands(Codec.utf8())
              .replies(Codec.int64())
              .config(CONFIG)
              .directory(groupDirectory(group, host))
              .bootstrap(Membership.of(members.toArray(new Member[0]))));
    }
    return nodes;
  }

  private Path groupDirectory(GroupId group, RaftHost host) {
    return directory.resolve(host.node().value()).resolve(group.value());
  }

  private static RaftNode<String, Long> leader(List<RaftNode<String, Long>> nodes) {
    await()
        .atMost(Duration.ofSeconds(20))
        .pollInterval(Duration.ofMillis(5))
        .until(() -> nodes.stream().anyMatch(RaftNode::isLeader));
    return nodes.stream().filter(RaftNode::isLeader).findFirst().orElseThrow();
  }

  /// Opens a group, commits across a leader change, then closes its nodes and deletes their files.
  private void runGroupLifecycle(GroupId group) throws Exception {
    List<RaftNode<String, Long>> nodes = new ArrayList<>(open(group));
    propose(nodes, 20);
    RaftNode<String, Long> first = leader(nodes);
    assertThat(first.close(Duration.ofSeconds(10))).isTrue();
    nodes.remove(first);
    propose(nodes, 1);
    for (RaftNode<String, Long> node : nodes) {
      assertThat(node.close(Duration.ofSeconds(10))).isTrue();
    }
    for (RaftHost host : hosts) {
      delete(groupDirectory(group, host));
    }
  }

  /// Proposes to the current leader with retries, because the short election timeout can cause
  /// extra elections on a busy machine.
  private static void propose(List<RaftNode<String, Long>> nodes, int times) {
    int committed = 0;
    for (int tries = 0; committed < times; tries++) {
      assertThat(tries).as("proposals that were not committed").isLessThan(times + 100);
      Outcome<Long> outcome = leader(nodes).propose("x").orTimeout(20, TimeUnit.SECONDS).join();
      committed += outcome instanceof Outcome.Committed ? 1 : 0;
    }
  }

  private static void delete(Path groupDirectory) throws IOException {
    MoreFiles.deleteRecursively(groupDirectory, RecursiveDeleteOption.ALLOW_INSECURE);
  }

  /// The leak tests count live instances by class name. A missing or abstract class has no
  /// instances, so a wrong name would make them pass without checking anything.
  @Test
  void countedClassesExistAndAreConcrete() {
    assertThat(Stream.concat(GROUP_CLASSES.stream(), CLIENT_CLASSES.stream()))
        .allSatisfy(name -> {
          Class<?> type = Class.forName(LiveResourceCounts.PREFIX + name);
          assertThat(Modifier.isAbstract(type.getModifiers())).as("%s is abstract", name).isFalse();
        });
  }

  @Test
  void fewClosedGroupsLeakNothing() throws Exception {
    assertGroupsDoNotLeak(3);
  }

  @Test
  @Tag("long")
  void manyClosedGroupsLeakNothing() throws Exception {
    assertGroupsDoNotLeak(100);
  }

  private void assertGroupsDoNotLeak(int groups) throws Exception {
    // Exclude objects that other tests left behind.
    Map<String, Long> baseline = LiveResourceCounts.of(GROUP_CLASSES);
    // Run one group first, so that resources that a host creates only once are not mistaken for
    // leaks.
    runGroupLifecycle(GroupId.of("first"));
    int threads = LiveResourceCounts.threads();
    long files = LiveResourceCounts.files();

    for (int i = 0; i < groups; i++) {
      runGroupLifecycle(GroupId.of("g" + i));
    }

    assertThat(meters.getMeters()).isEmpty();
    await()
        .atMost(Duration.ofSeconds(20))
        .untilAsserted(() -> assertThat(countsAbove(baseline, GROUP_CLASSES)).isEmpty());
    assertThat(LiveResourceCounts.filesUnder(directory)).isZero();
    assertThat(LiveResourceCounts.files()).isLessThanOrEqualTo(files + 8);
    assertThat(LiveResourceCounts.threads())
        .isLessThanOrEqualTo(threads + 16); // The hosts' thread pools may grow a little.
    assertNoHealthEntry("g0");
  }

  private static Map<String, Long> countsAbove(Map<String, Long> before, List<String> names) {
    Map<String, Long> now = LiveResourceCounts.of(names);
    now.entrySet().removeIf(one -> one.getValue() <= before.getOrDefault(one.getKey(), 0L));
    return now;
  }

  private void assertNoHealthEntry(String group) {
    ManagedChannel channel =
        Grpc.newChannelBuilder(
                "dns:///" + hosts.getFirst().address(), InsecureChannelCredentials.create())
            .proxyDetector(_ -> null)
            .build();
    try {
      HealthGrpc.HealthBlockingStub health = HealthGrpc.newBlockingStub(channel);
      HealthCheckRequest request = HealthCheckRequest.newBuilder().setService(group).build();
      assertThatThrownBy(() -> health.check(request)).hasMessageContaining("NOT_FOUND");
    } finally {
      channel.shutdownNow();
    }
  }

  @Test
  @Tag("long")
  void manyClosedClientsLeakNothing() throws Exception {
    GroupId group = GroupId.of("served");
    Map<String, Long> baseline = LiveResourceCounts.of(CLIENT_CLASSES);
    leader(open(group));
    GrpcClientTransport transport = GrpcClientTransport.plaintext();
    openClientAndSubmit(group, transport).close();
    int threads = LiveResourceCounts.threads();

    for (int i = 0; i < 2_000; i++) {
      openClientAndSubmit(group, transport).close();
    }
    await()
        .atMost(Duration.ofSeconds(20))
        .untilAsserted(() -> assertThat(countsAbove(baseline, CLIENT_CLASSES)).isEmpty());
    assertThat(LiveResourceCounts.threads()).isLessThanOrEqualTo(threads + 4);

    transport.close();
  }

  private RaftClient<String, Long> openClientAndSubmit(GroupId group, GrpcClientTransport transport)
      throws InterruptedException {
    RaftClient<String, Long> client =
        RaftClient.builder()
            .cluster(ClusterId.of("test"))
            .group(group)
            .commands(Codec.utf8())
            .replies(Codec.int64())
            .addresses(hosts.stream().map(RaftHost::address).toList())
            .transport(transport)
            .timeout(Duration.ofSeconds(20))
            .open();
    assertThat(client.submitAndWait("x")).isInstanceOf(Outcome.Committed.class);
    return client;
  }
}
