package io.bowline.raft.grpc;

import static io.bowline.raft.grpc.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.GroupBuilder;
import io.bowline.raft.HostDirectory;
import io.bowline.raft.RaftConfig;
import io.bowline.raft.RaftException;
import io.bowline.raft.RaftHost;
import io.bowline.raft.RaftNode;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.EntryBatch;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.Founding;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.Message;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.storage.Identity;
import io.bowline.raft.storage.StorageOptions;
import io.bowline.raft.transport.Transport;
import io.bowline.raft.transport.TransportHandler;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks that deprecated names behave like their replacements, for callers and implementers. */
@SuppressWarnings("deprecation")
class DeprecatedApiTest {
  private static final NodeId N1 = NodeId.of("n1");
  private static final GroupId GROUP = GroupId.of("main");

  private static final Set<String> OLD = Set.of("carriesWords", "tell", "told");
  private static final Set<String> NEW =
      Set.of("supportsHostMessages", "sendHostMessage", "onHostMessage");

  @TempDir Path directory;

  /**
   * The renamed transport methods carry host-to-host messages. The test exercises them by creating
   * a group on a remote host, which sends such a message in each direction.
   */
  @Test
  void transportWrappersWorkWithEitherDeprecatedOrNewMethodNames() throws Exception {
    try (RaftHost n1 = host("n1", decorator(Transport.class, grpc(), NEW));
        RaftHost n2 = host("n2", decorator(Transport.class, grpc(), OLD))) {
      Membership members =
          Membership.of(
              Member.voter(n1.node(), n1.address()), Member.voter(n2.node(), n2.address()));
      List<RaftNode<String, Long>> nodes = new ArrayList<>();
      for (RaftHost host : List.of(n1, n2)) {
        HostDirectory shared =
            host.directory(
                directory.resolve(host.node().value()),
                StorageOptions.defaults(),
                DeprecatedApiTest::group);
        nodes.add(group(host, GROUP).storage(shared.place(GROUP)).bootstrap(members));
      }
      await().until(() -> nodes.get(0).leader() != null);

      assertThat(
              nodes
                  .get(0)
                  .admin()
                  .within(Polling.TIMEOUT)
                  .groups()
                  .create(GroupId.of("second"), members)
                  .join()
                  .problems())
          .isEmpty();
    }
  }

  @Test
  void deprecatedRestAfterSetsTheSameValueAsQuiesceAfter() {
    Duration tooLong = Duration.ofDays(2);

    assertThatThrownBy(RaftHost.builder().quiesceAfter(Duration.ZERO).restAfter(tooLong)::open)
        .hasMessageContaining("quiesceAfter=");
    assertThatThrownBy(RaftHost.builder().restAfter(Duration.ZERO).quiesceAfter(tooLong)::open)
        .hasMessageContaining("quiesceAfter=");
  }

  @Test
  void deprecatedRaftConfigConstructorUsesDefaultMaxPendingProposals() {
    Duration heartbeat = Duration.ofMillis(10);
    Duration election = Duration.ofSeconds(2);
    Duration proposal = Duration.ofSeconds(3);
    int pending = RaftConfig.defaults().maxPendingProposals();

    assertThat(
            new RaftConfig(
                heartbeat, election, proposal, 1, 2000, 3, 4, 5000, 6000, 7, 8, true, false))
        .isEqualTo(
            new RaftConfig(
                heartbeat, election, proposal, 1, 2000, pending, 3, 4, 5000, 6000, 7, 8, true,
                false));
  }

  @Test
  void deprecatedAccessorsReturnTheValuesOfTheRenamedFields() {
    Membership members = Membership.of(Member.voter(N1, "127.0.0.1:1"));
    Identity identity =
        Identity.begun(
            TestHost.CLUSTER, GROUP, N1, new Incarnation(1, 2), members, Founding.FRESH, 3);
    EntryBatch entries = TestHost.entries(1, 1, 1, 1);

    assertThat(identity.initial()).isEqualTo(members);
    assertThat(new Message.AppendEntries(N1, 1, 7, EntryId.ZERO, entries, 0).session())
        .isEqualTo(7);
    assertThat(new Message.AppendReply(N1, 1, 7, true, 0, 0, List.of()).session()).isEqualTo(7);
    assertThat(new Message.Heartbeat(N1, 1, 7, 0, 0, 0).session()).isEqualTo(7);
    assertThat(new Message.HeartbeatReply(N1, 1, 7, 0).session()).isEqualTo(7);
  }

  @Test
  void clientTransportFromDeprecatedFactoryConnectsOnlyToLoopback() {
    try (GrpcClientTransport transport = GrpcClientTransport.create()) {
      assertThat(transport.problem("127.0.0.1:4000")).isNull();
      assertThat(transport.problem("192.0.2.1:4000")).contains("not a loopback address");
    }
  }

  @Test
  void deprecatedMicrometerMetricsClassStillRegistersMeters() {
    SimpleMeterRegistry registry = new SimpleMeterRegistry();

    new MicrometerMetrics(registry).node(GROUP, N1).set("bowline.term", 5);

    assertThat(registry.get("bowline.term").tag("node", "n1").gauge().value()).isEqualTo(5);
  }

  /**
   * Returns a wrapper that forwards all methods except those in {@code unknown}, which keep their
   * default implementation. This imitates a user's class that knows only the deprecated method
   * names, or only the new ones. A wrapped transport also wraps its {@code TransportHandler}.
   */
  private static <T> T decorator(Class<T> type, T delegate, Set<String> unknown) {
    InvocationHandler calls =
        (proxy, method, args) -> {
          if (unknown.contains(method.getName())) {
            return InvocationHandler.invokeDefault(proxy, method, args);
          }
          if (method.getName().equals("start")) {
            args[1] = decorator(TransportHandler.class, (TransportHandler) args[1], unknown);
          }
          return method.invoke(delegate, args);
        };
    return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, calls));
  }

  private static Transport grpc() {
    return GrpcTransport.builder().plaintext().listen("127.0.0.1:0").build();
  }

  /**
   * Opens a host with leader balancing, so that opening fails unless the transport reports support
   * for host-to-host messages.
   */
  private static RaftHost host(String id, Transport transport) throws RaftException {
    return RaftHost.builder()
        .cluster(TestHost.CLUSTER)
        .node(NodeId.of(id))
        .transport(transport)
        .balanceLeaders()
        .open();
  }

  private static GroupBuilder<String, Long> group(RaftHost host, GroupId id) {
    return host.group(id, new WordCountStateMachine())
        .commands(Codec.utf8())
        .replies(Codec.int64());
  }
}
