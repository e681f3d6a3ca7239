package io.bowline.raft.grpc;

import static io.bowline.raft.grpc.Polling.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.CommittedBatch;
import io.bowline.raft.GroupBuilder;
import io.bowline.raft.RaftConfig;
import io.bowline.raft.RaftHost;
import io.bowline.raft.RaftListener;
import io.bowline.raft.RaftNode;
import io.bowline.raft.StateMachine;
import io.bowline.raft.client.RaftClient;
import io.bowline.raft.codec.JacksonCodec;
import io.bowline.raft.grpc.Stock.Add;
import io.bowline.raft.grpc.Stock.Command;
import io.bowline.raft.grpc.Stock.CommandV1;
import io.bowline.raft.grpc.Stock.Drop;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.MembershipOutcome;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.model.Submitter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests the checks that precede a proposal: legacy codecs and the admission rule.
class CommandValidationTest {
  private static final NodeId N1 = NodeId.of("n1");
  private static final String VALIDATOR = "io.bowline.raft.host.request.CommandValidator";

  private static long reply(Outcome<Long> outcome) {
    assertThat(outcome).isInstanceOf(Outcome.Committed.class);
    return ((Outcome.Committed<Long>) outcome).reply();
  }

  private static Refusal refusal(Outcome<?> outcome) {
    assertThat(outcome).isInstanceOf(Outcome.NotCommitted.class);
    return ((Outcome.NotCommitted<?>) outcome).refusal();
  }

  private static void assertInvalid(Outcome<?> outcome, String... fragments) {
    assertThat(refusal(outcome)).isInstanceOf(Refusal.Invalid.class).asString().contains(fragments);
  }

  // An old node is never called through its command type, so the cluster can hold both versions.
  @SuppressWarnings("unchecked")
  private static GroupBuilder<Command, Long> versionOne(LocalCluster.Node node) {
    GroupBuilder<?, Long> group =
        node.group(new Stock.V1())
            .commands(JacksonCodec.of(CommandV1.class))
            .replies(Codec.int64());
    return (GroupBuilder<Command, Long>) group;
  }

  @Test
  void newCommandsAreRefusedUntilTheLevelIsRaised() throws Exception {
    Set<NodeId> upgraded = ConcurrentHashMap.newKeySet();
    NodeId old = NodeId.of("n3");
    upgraded.addAll(List.of(N1, NodeId.of("n2")));
    try (LocalCluster<Command, Long> cluster =
        LocalCluster.start(
            3,
            node ->
                (upgraded.contains(node.id())
                        ? Stock.configure(node.group(new Stock()))
                        : versionOne(node))
                    .config(config(node.id())))) {
      RaftClient<Command, Long> client = cluster.client();
      assertThat(reply(client.submitAndWait(new Add("Pear", null)))).isEqualTo(1);
      assertInvalid(client.submitAndWait(new Drop("Pear")), "drop");

      await().until(() -> transferred(cluster, N1));
      // This write moves the client to n1. An old follower would refuse the next command itself.
      assertThat(reply(client.submitAndWait(new Add("Pear", null)))).isEqualTo(2);

      assertInvalid(client.submitAndWait(new Add("Pear", 5L)), "application level 1", "count");
      assertInvalid(cluster.node(N1).propose(new Drop("Pear")).join(), "raise the level", "drop");
      assertThat(refusal(cluster.node(NodeId.of("n2")).propose(new Drop("Pear")).join()))
          .isInstanceOf(Refusal.NotLeader.class);

      long applied = cluster.node(N1).status().join().lastApplied();
      await().until(() -> cluster.node(old).status().join().lastApplied() >= applied);

      upgraded.add(old);
      cluster.restart(old);
      // The leader refuses until the restarted node has reported its level.
      await()
          .until(() ->
              cluster.node(cluster.leader()).admin().raiseApplicationLevel(2).join()
                  instanceof MembershipOutcome.Done);
      assertThat(reply(client.submitAndWait(new Add("PEAR", 5L)))).isEqualTo(5);
      // Skip the last leader's transfer, which could wait a whole election timeout for a stopped
      // node.
      cluster.nodes().forEach(id -> cluster.node(id).close(Duration.ZERO));
    }
  }

  @Test
  void secondRuleOrListenerDoesNotReplaceTheFirst() throws Exception {
    List<String> events = new CopyOnWriteArrayList<>();
    Function<String, RaftListener> failingListener =
        name ->
            new RaftListener() {
              @Override
              public void leadershipGained(long term) {
                events.add(name);
                throw new IllegalStateException("must not affect the other listener");
              }
            };
    try (LocalCluster<Command, Long> cluster =
        LocalCluster.start(
            1,
            node ->
                Stock.configure(node.group(new Stock()))
                    .admit((_, command) -> !command.equals(new Add("first", null)))
                    .admit((_, command) -> !command.equals(new Add("second", null)))
                    .listener(failingListener.apply("first"))
                    .listener(failingListener.apply("second")))) {
      assertInvalid(cluster.client().submitAndWait(new Add("first", null)), "does not admit");
      assertInvalid(cluster.client().submitAndWait(new Add("second", null)), "does not admit");
      assertThat(reply(cluster.client().submitAndWait(new Add("third", null)))).isEqualTo(1);
      await().untilAsserted(() -> assertThat(events).startsWith("first", "second"));
    }
  }

  @Test
  void secondLegacyCodecOfALevelIsRefused() {
    assertThatThrownBy(() ->
            LocalCluster.start(
                    1,
                    node ->
                        Stock.configure(node.group(new Stock())).legacyCommands(1, Codec.utf8()))
                .close())
        .hasStackTraceContaining("legacyCommands is already set for level 1");
  }

  /// Only n2 has a short election timeout. It leads first, and its successor keeps the lead.
  private static RaftConfig config(NodeId id) {
    RaftConfig.Builder config = StableLeader.config();
    if (id.value().equals("n2")) {
      config.electionTimeout(Duration.ofSeconds(1));
    }
    return config.build();
  }

  private static boolean transferred(LocalCluster<?, ?> cluster, NodeId to) {
    var _ = cluster.node(cluster.leader()).admin().transfer(to).join();
    return cluster.leader().equals(to);
  }

  /// Blocks in the command "block" until it is released.
  private static final class Gate implements StateMachine<String, Long> {
    final CompletableFuture<Void> entered = new CompletableFuture<>();
    final CompletableFuture<Void> released = new CompletableFuture<>();

    @Override
    public void apply(CommittedBatch<String, Long> batch) {
      while (batch.next()) {
        if (batch.command().equals("block")) {
          entered.complete(null);
          released.join();
        }
        batch.reply((long) batch.applicationLevel());
      }
    }

    @Override
    public Long query(String query) {
      return 0L;
    }
  }

  private static GroupBuilder<String, Long> withCodecs(GroupBuilder<String, Long> group) {
    return group
        .commands(Codec.utf8())
        .replies(Codec.int64())
        .config(StableLeader.config().build());
  }

  /// Returns a sole voter that supports level 2, in a group at level 1.
  private static LocalCluster<String, Long> upgradedNode(
      Gate gate, UnaryOperator<GroupBuilder<String, Long>> options) {
    AtomicBoolean upgraded = new AtomicBoolean();
    var cluster =
        LocalCluster.<String, Long>start(
            1,
            node ->
                upgraded.getAndSet(true)
                    ? options.apply(withCodecs(node.group(gate)).applicationLevel(2))
                    : withCodecs(node.group(new Gate())));
    cluster.restart(N1);
    // The check of a command's level is a read, which a leader refuses before its first commit.
    await().until(() -> cluster.node(N1).read("").join().hasReply());
    return cluster;
  }

  @Test
  void newCommandWaitsForARaiseThatIsCommittedButNotApplied() {
    Gate gate = new Gate();
    Codec<String> withoutNew =
        Codec.of(_ -> new byte[0], bytes -> bytes.get() == 'n' ? null : "old");
    try (var cluster = upgradedNode(gate, group -> group.legacyCommands(1, withoutNew))) {
      RaftNode<String, Long> leader = cluster.node(N1);
      assertInvalid(leader.propose("new").join(), "decoded it to null");
      CompletableFuture<Outcome<Long>> blocked = leader.propose("block");
      gate.entered.join();
      assertThat(leader.admin().raiseApplicationLevel(2).join())
          .isInstanceOf(MembershipOutcome.Done.class);
      assertThat(leader.applicationLevel()).isEqualTo(1);

      CompletableFuture<Outcome<Long>> early = leader.propose("new");
      gate.released.complete(null);

      assertThat(reply(blocked.join())).isEqualTo(1);
      assertThat(reply(early.join())).isEqualTo(2);
    }
  }

  @Test
  void leaderWithoutALegacyCodecWarnsOnce() throws Exception {
    try (CapturedWarnings warnings = new CapturedWarnings(VALIDATOR);
        var cluster = upgradedNode(new Gate(), group -> group)) {
      reply(cluster.client().submitAndWait("a"));
      reply(cluster.client().submitAndWait("b"));

      assertThat(warnings.containing("level 2", "at level 1", "legacyCommands")).hasSize(1);
    }
  }

  @Test
  void legacyCodecMustBelongToALowerLevel() {
    assertThatThrownBy(() ->
            LocalCluster.start(
                1, node -> withCodecs(node.group(new Gate())).legacyCommands(1, Codec.utf8())))
        .hasMessageContaining("legacyCommands(1) with applicationLevel=1");
  }

  @Test
  void plaintextCallersAreAnonymousAndLocalOnesAreMembers() throws Exception {
    try (var cluster =
        LocalCluster.start(
            1,
            node ->
                withCodecs(node.group(new Gate()))
                    .config(StableLeader.config().build())
                    .admit((submitter, command) ->
                        submitter.isMember() || command.charAt(1) == 'k'))) {
      reply(cluster.client().submitAndWait("ok"));
      assertInvalid(cluster.client().submitAndWait("no"), "from an anonymous caller");
      assertInvalid(cluster.client().submitAndWait(""), "admission check threw");
      reply(cluster.client().queryAndWait("no"));
      reply(cluster.node(N1).propose("no").join());
    }
  }

  @Test
  void admissionRuleSeesTheCertificateOfTheCaller(@TempDir Path directory) throws Exception {
    TestCertificateAuthority authority = new TestCertificateAuthority("ours");
    Tls nodeTls = authority.issue(directory.resolve("n1"), "bowline://test/node/n1").tls();
    Tls clientTls = authority.issue(directory.resolve("c"), "bowline://test/client/n1").tls();
    List<Submitter> seen = new CopyOnWriteArrayList<>();
    try (RaftHost host =
            RaftHost.builder()
                .cluster(TestHost.CLUSTER)
                .node(N1)
                .transport(GrpcTransport.builder().listen("127.0.0.1:0").tls(nodeTls).build())
                .open();
        GrpcClientTransport outside = GrpcClientTransport.builder().tls(clientTls).build()) {
      RaftNode<String, Long> node =
          withCodecs(host.group(TestHost.GROUP, new Gate()))
              .admit((submitter, _) -> seen.add(submitter) && submitter.isMember())
              .config(StableLeader.config().build())
              .directory(directory.resolve("data"))
              .bootstrap(Membership.of(Member.voter(N1, host.address())));
      try (var member = node.openClient();
          var client = node.clientBuilder().transport(outside).open()) {
        reply(member.submitAndWait("a"));
        assertInvalid(client.submitAndWait("b"), "from client 'n1'");
      }
    }

    assertThat(seen)
        .containsOnly(
            new Submitter(Submitter.Role.MEMBER, "n1"), new Submitter(Submitter.Role.CLIENT, "n1"));
  }

  record Labels(String owner, Map<String, String> values) {}

  @Test
  void omittingNullsDropsPropertiesButKeepsMapValues() {
    Labels labels = new Labels(null, Collections.singletonMap("a", null));
    JacksonCodec<Labels> plain = JacksonCodec.of(Labels.class);

    assertThat(new String(plain.omittingNulls().withStableDecoding().encode(labels), UTF_8))
        .isEqualTo("{\"values\":{\"a\":null}}");
    assertThat(new String(plain.encode(labels), UTF_8)).contains("\"owner\":null");
  }
}
