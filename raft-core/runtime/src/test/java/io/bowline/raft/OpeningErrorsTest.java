package io.bowline.raft;

import static io.bowline.raft.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.CommandTooLargeException;
import io.bowline.raft.model.ConfigException;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.GroupSettings;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.runtime.exec.NodeEnvironment;
import io.bowline.raft.transport.Transport;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests that invalid input produces a typed error that names the field, the value and the remedy.
class OpeningErrorsTest {
  private static final Membership SINGLE_MEMBER =
      Membership.of(Member.voter(NodeId.of("n1"), "local:1"));

  @TempDir Path directory;
  private final LoopbackNetwork network = new LoopbackNetwork();
  private RaftHost host;

  @BeforeEach
  void openHost() throws Exception {
    host = host("n1");
  }

  @AfterEach
  void closeHost() {
    host.close();
    network.close();
  }

  private RaftHost host(String node) throws RaftException {
    return RaftHost.builder()
        .cluster(ClusterId.of("test"))
        .node(NodeId.of(node))
        .transport(network.transport("local:1"))
        .open();
  }

  @Test
  void errorAfterTheTransportHasStartedClosesIt() {
    List<String> calls = new CopyOnWriteArrayList<>();
    Transport transport = intercept(Transport.class, network.transport("local:2"), calls::add);
    try (NodeEnvironment real = NodeEnvironment.real("n2", null, new FileDisk())) {
      Consumer<String> failOnceStarted =
          method -> {
            if (method.equals("schedule") && calls.contains("start")) {
              throw new OutOfMemoryError("unable to create native thread");
            }
          };
      RaftHost.Builder builder =
          RaftHost.builder()
              .cluster(ClusterId.of("test"))
              .node(NodeId.of("n2"))
              .transport(transport)
              .environment(intercept(NodeEnvironment.class, real, failOnceStarted));

      assertThatThrownBy(builder::open).isInstanceOf(OutOfMemoryError.class);
    }

    assertThat(calls).containsSubsequence("start", "close");
  }

  private static <T> T intercept(Class<T> type, T delegate, Consumer<String> beforeCall) {
    return type.cast(
        Proxy.newProxyInstance(
            type.getClassLoader(),
            new Class<?>[] {type},
            (_, method, arguments) -> {
              beforeCall.accept(method.getName());
              return method.invoke(delegate, arguments);
            }));
  }

  private GroupBuilder<String, Long> group() {
    return host.group(GroupId.of("sums"), new RunningTotalStateMachine())
        .commands(Codec.utf8())
        .replies(Codec.int64())
        .config(OneNodeGroups.CONFIG);
  }

  @Test
  void hostBuilderReportsAllMissingSettings() {
    assertThatThrownBy(() -> RaftHost.builder().open())
        .isInstanceOf(ConfigException.class)
        .hasMessageContaining("3 problems in RaftHost")
        .hasMessageContaining("cluster=null")
        .hasMessageContaining("node=null")
        .hasMessageContaining("transport=null");
  }

  @Test
  void groupBuilderReportsAllMissingSettings() {
    GroupBuilder<String, Long> empty =
        host.group(GroupId.of("sums"), new RunningTotalStateMachine());

    assertThatThrownBy(() -> empty.bootstrap(SINGLE_MEMBER))
        .isInstanceOf(ConfigException.class)
        .hasMessageContaining("3 problems in group 'sums'")
        .hasMessageContaining("commands=null")
        .hasMessageContaining("replies=null")
        .hasMessageContaining("set exactly one of them");
  }

  @Test
  void ownIdMissingFromTheMembersIsRefused() {
    Membership others = Membership.of(Member.voter(NodeId.of("n2"), "local:2"));

    assertThatThrownBy(() -> group().directory(directory.resolve("a")).bootstrap(others))
        .isInstanceOf(ConfigException.class)
        .hasMessageContaining("the member list [n2] does not name this node, 'n1'");
  }

  @Test
  void bootstrapReportsAllMemberListProblems() {
    GroupSettings settings = new GroupSettings(-1, 0, 0, 5, -1, 99, 1);
    Membership bad =
        new Membership(
            List.of(
                Member.voter(NodeId.of("n1"), "host:1"),
                Member.voter(NodeId.of("n2"), "host:1"),
                Member.voter(NodeId.of("n3"), "http://host:1"),
                Member.voter(NodeId.of("n4"), "host"),
                new Member(
                    NodeId.of("n5"), null, "host:5", Member.Role.LEARNER, 0, 1, 1, List.of())),
            settings);

    assertThatThrownBy(() -> group().directory(directory.resolve("a")).bootstrap(bad))
        .isInstanceOfSatisfying(
            ConfigException.class,
            problems ->
                assertThat(problems.problems())
                    .containsExactly(
                        "members 'n1' and 'n2' have the same address, 'host:1'. "
                            + "Give each node its own",
                        "address 'http://host:1' of 'n3' must be host:port, not a "
                            + "URL, and must not contain spaces",
                        "address 'host' of 'n4' has no port. Use host:port",
                        "member 'n5' is a LEARNER, but initial members must be "
                            + "voters. Add it after bootstrap",
                        "sessionLifetime=PT-0.000000001S is not within PT1S to PT8760H",
                        "maxSessions=0 is not within 1 to 1000000",
                        "maxRepliesPerSession=0 is not within 1 to 1048576",
                        "maxReplyBytes=5 is not within 1024 to 1099511627776",
                        "leaseBound=PT-0.000000001S is not within PT0S to PT1M",
                        "featureLevel=99 is not within 1 to " + Membership.FEATURE_LEVEL));
  }

  @Test
  @SuppressWarnings("NullAway") // passes null on purpose
  void errorNamesTheNullArgument() {
    assertThatThrownBy(() -> ClusterId.of(null)).hasMessage("cluster id is null: give it a name");
    assertThatThrownBy(() ->
            host.group(GroupId.of("sums"), (StateMachine<?, ?>) null).bootstrap(SINGLE_MEMBER))
        .isInstanceOf(ConfigException.class)
        .hasMessageContaining("stateMachine=null is not set");
  }

  @Test
  void decodingRejectsInvalidSessionLimits() {
    byte[] bad =
        new Membership(
                SINGLE_MEMBER.members(),
                new GroupSettings(1, 0, 1, GroupSettings.DEFAULT_REPLY_BYTES, 0, 1, 1))
            .encode();

    assertThatThrownBy(() -> Membership.decode(ByteBuffer.wrap(bad)))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("maxSessions=0");
  }

  @Test
  void rejectsDuplicateMemberId() {
    assertThatThrownBy(() ->
            Membership.of(
                Member.voter(NodeId.of("n1"), "local:1"), Member.voter(NodeId.of("n1"), "local:2")))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("member 'n1' is named twice");
  }

  @Test
  void rejectsNodeIdWithIllegalCharacters() {
    assertThatThrownBy(() -> NodeId.of("n 1"))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("node id 'n 1' must be 1 to 63 characters from [A-Za-z0-9._-]");
  }

  @Test
  void bootstrapRefusesExistingDirectory() throws Exception {
    group().directory(directory.resolve("a")).bootstrap(SINGLE_MEMBER).close();

    assertThatThrownBy(() -> group().directory(directory.resolve("a")).bootstrap(SINGLE_MEMBER))
        .isInstanceOf(RaftException.class)
        .hasMessageContaining(directory.resolve("a").toString());
  }

  @Test
  void resumeRefusesMissingDirectory() {
    assertThatThrownBy(() -> group().directory(directory.resolve("none")).resume())
        .isInstanceOf(RaftException.class)
        .hasMessageContaining("none");
  }

  @Test
  void groupCannotBeOpenedTwiceOnOneHost() throws Exception {
    group().directory(directory.resolve("a")).bootstrap(SINGLE_MEMBER);

    assertThatThrownBy(() -> group().directory(directory.resolve("b")).bootstrap(SINGLE_MEMBER))
        .isInstanceOf(ConfigException.class)
        .hasMessageContaining("group=sums is open on this host already");
  }

  @Test
  void proposingCommandOverTheSizeLimitThrows() throws Exception {
    RaftNode<String, Long> node =
        group()
            .directory(directory.resolve("a"))
            .config(RaftConfig.builder().maxCommandBytes(8).build())
            .bootstrap(SINGLE_MEMBER);

    assertThatThrownBy(() -> node.propose("123456789"))
        .isInstanceOf(CommandTooLargeException.class)
        .hasMessageContaining("9 bytes is over maxCommandBytes=8");
  }

  @Test
  void proposalIsRefusedWhenEncodingThrows() throws Exception {
    RaftNode<String, Long> node =
        group()
            .commands(new FailingCodec())
            .directory(directory.resolve("a"))
            .bootstrap(SINGLE_MEMBER);
    await().until(node::isLeader);

    RaftSession<String, Long> session = SingleNodeFixture.committed(node.openSession());
    for (var call : List.of(node.propose("bad"), session.propose("bad"))) {
      assertThat(SingleNodeFixture.refused(call))
          .isInstanceOf(Refusal.Invalid.class)
          .asString()
          .contains("no bad ones");
    }
    Outcome<Long> outcome = node.propose("3").join();

    assertThat(outcome)
        .isInstanceOfSatisfying(
            Outcome.Committed.class, done -> assertThat(done.reply()).isEqualTo(3L));
  }

  /// A codec that fails to encode the command "bad".
  private static final class FailingCodec implements Codec<String> {
    @Override
    public byte[] encode(String value) {
      if (value.equals("bad")) {
        throw new IllegalArgumentException("no bad ones");
      }
      return Codec.utf8().encode(value);
    }

    @Override
    public String decode(ByteBuffer bytes) {
      return Codec.utf8().decode(bytes);
    }
  }
}
