package io.bowline.raft.grpc.internal.net;

import static io.bowline.raft.grpc.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.RaftHost;
import io.bowline.raft.client.ClientTransport;
import io.bowline.raft.grpc.CapturedWarnings;
import io.bowline.raft.grpc.GrpcClientTransport;
import io.bowline.raft.grpc.GrpcTransport;
import io.bowline.raft.grpc.NoDialTimeout;
import io.bowline.raft.grpc.TestHost;
import io.bowline.raft.model.ClientReply;
import io.bowline.raft.model.ConfigException;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.transport.LocalNode;
import java.io.IOException;
import java.net.InetAddress;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that a transport built with neither {@code tls(...)} nor {@code plaintext()} uses only
 * loopback addresses. Even if that restriction is broken, no traffic leaves the machine: remote IP
 * addresses are only validated, and host names resolve to the test's server.
 */
class LoopbackPolicyTest {
  private final AddressResolverProvider.HostResolver systemResolver =
      AddressResolverProvider.system;
  private final List<String> resolvedNames = new CopyOnWriteArrayList<>();

  @BeforeEach
  void resolveAllNamesToLoopback() {
    AddressResolverProvider.system =
        name -> {
          resolvedNames.add(name);
          return new InetAddress[] {InetAddress.getLoopbackAddress()};
        };
  }

  @AfterEach
  void restoreResolver() {
    AddressResolverProvider.system = systemResolver;
  }

  @ParameterizedTest
  @ValueSource(strings = {"127.0.0.1:1", "127.8.9.10:1", "[::1]:1", "localhost:1", "LOCALHOST:1"})
  void allowsLoopbackAddresses(String address) {
    assertThat(LoopbackPolicy.allows(HostPort.parse("address", address))).isTrue();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "0.0.0.0:1",
        "[::]:1",
        "192.0.2.1:1",
        "[2001:db8::1]:1",
        "localhost.test:1",
        "127.0.0.1.test:1"
      })
  void validationRejectsNonLoopbackAddresses(String address) {
    assertThatThrownBy(GrpcTransport.builder().listen(address)::build)
        .isInstanceOf(ConfigException.class)
        .hasMessageContainingAll("listen '" + address, "tls(...)", "plaintext()");
    assertThatThrownBy(GrpcTransport.builder().listen("127.0.0.1:0").advertise(address)::build)
        .hasMessageContaining("advertise '" + address);
    try (GrpcClientTransport confined = GrpcClientTransport.builder().build();
        GrpcClientTransport plaintext = GrpcClientTransport.plaintext()) {
      assertThat(confined.problem(address)).contains(address, "not a loopback address");
      assertThat(plaintext.problem(address)).isNull();
    }
  }

  @Test
  void peersConnectOverLoopbackWithAWarning() throws IOException {
    try (CapturedWarnings warnings = new CapturedWarnings();
        TestHost n1 = start("n1");
        TestHost n2 = start("n2")) {
      n1.setPeers(n2);

      await().until(() -> !n1.connected.isEmpty());
      assertThat(warnings.containing("node n1", "neither TLS nor plaintext")).hasSize(1);
      assertThat(resolvedNames).doesNotContain("localhost");
    }
  }

  @Test
  void hostDoesNotDialARemotePeer() throws IOException {
    try (CapturedWarnings warnings = new CapturedWarnings();
        TestHost n1 = start("n1");
        TestHost n2 = start("n2")) {
      n1.transport.peers(TestHost.GROUP, Map.of(n2.id, List.of(remoteName(n2))));

      await().until(() -> !warnings.containing(remoteName(n2), "not a loopback address").isEmpty());
      assertThat(resolvedNames).doesNotContain("remote.test");
      assertThat(n2.connected).isEmpty();
    }
  }

  /**
   * A node can redirect a client to any leader address, which the builder never saw. The transport
   * must therefore also refuse non-loopback addresses when it connects.
   */
  @Test
  void clientDoesNotDialARemoteNode() throws IOException {
    try (TestHost node = start("n1");
        GrpcClientTransport client = NoDialTimeout.clients(GrpcClientTransport.builder())) {
      assertThat(connect(client, remoteName(node))).contains("not a loopback address");
      assertThat(resolvedNames).doesNotContain("remote.test");
      assertThat(connect(client, node.transport.address())).isEqualTo("opened");
    }
  }

  @Test
  void adminApiCannotBeEnabledWithoutChoosingTlsOrPlaintext() throws Exception {
    GrpcTransport transport = GrpcTransport.builder().listen("127.0.0.1:0").build();
    try (RaftHost host =
        RaftHost.builder()
            .cluster(TestHost.CLUSTER)
            .node(NodeId.of("n1"))
            .transport(transport)
            .open()) {
      assertThatThrownBy(() -> transport.serveAdmin(host))
          .isInstanceOf(IllegalStateException.class)
          .hasMessageContainingAll("admin API", "plaintext()");
    }
  }

  private static TestHost start(String id) throws IOException {
    LocalNode local = new LocalNode(TestHost.CLUSTER, NodeId.of(id), 1, TestHost.MAX_MESSAGE_BYTES);
    return TestHost.start(GrpcTransport.builder().listen("localhost:0"), local).serve();
  }

  private static String remoteName(TestHost host) {
    return host.transport.address().replace("localhost", "remote.test");
  }

  /** Returns "opened", or the reason why the connection failed. */
  private static String connect(GrpcClientTransport client, String address) {
    CompletableFuture<String> result = new CompletableFuture<>();
    client.connect(
        address,
        new ClientTransport.Listener() {
          @Override
          public void opened() {
            result.complete("opened");
          }

          @Override
          public void closed(String reason) {
            result.complete(reason);
          }

          @Override
          public void replies(List<ClientReply> replies) {}

          @Override
          public void writable() {}
        });
    return result.orTimeout(30, TimeUnit.SECONDS).join();
  }
}
