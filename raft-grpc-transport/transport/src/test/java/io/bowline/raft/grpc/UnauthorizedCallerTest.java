package io.bowline.raft.grpc;

import static io.bowline.raft.grpc.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.client.ClientTransport;
import io.bowline.raft.client.RaftClient;
import io.bowline.raft.grpc.ClientConnectionTest.RecordingListener;
import io.bowline.raft.grpc.TestCertificateAuthority.PemFiles;
import io.bowline.raft.grpc.internal.net.HostPort;
import io.bowline.raft.grpc.internal.peer.GrpcChannels;
import io.bowline.raft.grpc.internal.tls.AccessControl;
import io.bowline.raft.grpc.internal.wire.ConnectionKind;
import io.bowline.raft.grpc.internal.wire.HelloValidator;
import io.bowline.raft.grpc.internal.wire.OutgoingMessage;
import io.bowline.raft.grpc.internal.wire.Packet;
import io.bowline.raft.grpc.internal.wire.PeerBatchCodec;
import io.bowline.raft.grpc.internal.wire.RpcMethods;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Payload;
import io.bowline.raft.protocol.ClientReply;
import io.bowline.raft.protocol.ClientRequest;
import io.bowline.raft.transport.LocalNode;
import io.grpc.Attributes;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Checks that a node with TLS rejects unauthorized callers before they reach the host, and logs
/// the reason.
class UnauthorizedCallerTest {
  @TempDir Path directory;
  private final TestCertificateAuthority ours = new TestCertificateAuthority("ours");
  private final CapturedWarnings tlsWarnings = new CapturedWarnings(Tls.class);
  private final CapturedWarnings transportWarnings = new CapturedWarnings();
  private final List<AutoCloseable> open = new ArrayList<>(List.of(tlsWarnings, transportWarnings));

  UnauthorizedCallerTest() throws Exception {}

  @AfterEach
  void close() throws Exception {
    for (AutoCloseable one : open) {
      one.close();
    }
  }

  private Tls tls(String uri) throws Exception {
    return ours.issue(Files.createTempDirectory(directory, "holder"), "bowline://" + uri).tls();
  }

  private TestHost node(String id, UnaryOperator<GrpcTransport.Builder> configure)
      throws Exception {
    GrpcTransport.Builder builder =
        NoHelloTimeout.builder().listen("127.0.0.1:0").tls(tls("test/node/" + id));
    TestHost host =
        TestHost.start(
                configure.apply(builder),
                new LocalNode(TestHost.CLUSTER, NodeId.of(id), 1, 1 << 20))
            .serve();
    open.add(host);
    return host;
  }

  private GrpcClientTransport clients(GrpcClientTransport.Builder builder) {
    GrpcClientTransport clients = NoDialTimeout.clients(builder);
    open.add(clients);
    return clients;
  }

  /// Connects a client that must be rejected, and returns the reason that it receives.
  private String refusal(GrpcClientTransport.Builder client, String address) {
    RecordingListener observed = new RecordingListener();
    clients(client).connect(address, observed);
    await().until(() -> !observed.closed.isEmpty());
    assertThat(observed.opened).isFalse();
    return observed.closed.element();
  }

  private ClientReply answer(GrpcClientTransport.Builder client, TestHost node, GroupId group) {
    RecordingListener observed = new RecordingListener();
    ClientTransport.Connection connection =
        clients(client).connect(node.transport.address(), observed);
    await().until(() -> observed.opened);
    connection.send(List.of(new ClientRequest.Query(1, group, 1_000_000, Payload.EMPTY)));
    await().until(() -> !observed.replies.isEmpty());
    return observed.replies.element();
  }

  @ParameterizedTest
  @CsvSource({
    "ours, -30, -1, bowline://test/client/shop, it has expired",
    "ours, 1, 30, bowline://test/client/shop, it is not valid yet",
    "theirs, -1, 30, bowline://test/client/shop, does not chain to a trusted CA",
    "ours, -1, 30, bowline://staging/client/shop, this is cluster 'staging'"
  })
  void rejectionOfInvalidCertificateIncludesItsValidityDates(
      String issuer, int from, int to, String uri, String why) throws Exception {
    TestHost node = node("n1", builder -> builder);
    PemFiles held =
        (issuer.equals("ours") ? ours : new TestCertificateAuthority(issuer))
            .issue(directory, "EC", from, to, uri)
            .trusting(ours);

    String observed =
        refusal(GrpcClientTransport.builder().tls(held.tls()), node.transport.address());

    assertThat(observed).containsPattern("valid from 20.* to 20");
    await().until(() -> !tlsWarnings.containing("is refused", "valid from 20", why).isEmpty());
    assertThat(node.requests).hasValue(0);
  }

  @Test
  void clientsOnASharedStreamAreEachCheckedWithTheirOwnToken() throws Exception {
    TestHost node =
        node(
            "n1",
            builder ->
                builder
                    .authenticator(
                        token -> Optional.of(token).filter(name -> !name.equals("expired")))
                    .authorizer((caller, _) -> caller.name().equals("shop")));
    Tls none = Tls.trusting(TestHost.CLUSTER, ours.issue(directory).authorities());
    Queue<String> tokens = new ArrayDeque<>(List.of("shop", "blog", "expired"));
    GrpcClientTransport clients =
        clients(GrpcClientTransport.builder().tls(none).token(tokens::remove));
    RecordingListener shop = new RecordingListener();
    RecordingListener blog = new RecordingListener();
    RecordingListener expired = new RecordingListener();
    String address = node.transport.address();
    var connections = List.of(clients.connect(address, shop), clients.connect(address, blog));
    clients.connect(address, expired);
    await().until(() -> shop.opened && blog.opened && !expired.closed.isEmpty());

    connections.forEach(c -> c.send(List.of(ClientConnectionTest.command(1, 1))));

    await().until(() -> !shop.replies.isEmpty() && !blog.replies.isEmpty());
    assertThat(expired.closed.element()).endsWith("UNAUTHENTICATED: refused");
    assertThat(blog.replies.element().toString()).contains("client 'blog' may not use group");
    assertThat(node.requests).hasValue(1);
  }

  @Test
  void clientRejectsNodeFromUntrustedCa() throws Exception {
    TestHost node = node("n1", builder -> builder);
    PemFiles wary =
        ours.issue(directory, "bowline://test/client/shop")
            .trusting(new TestCertificateAuthority("theirs"));

    assertThat(refusal(GrpcClientTransport.builder().tls(wary.tls()), node.transport.address()))
        .contains("node 'n1'", "does not chain to a trusted CA");
    await()
        .until(() ->
            !transportWarnings
                .containing("rejected this side's certificate", "node 'n1'", "valid from 20")
                .isEmpty());
  }

  @Test
  void plaintextAndTlsCannotConnect() throws Exception {
    TestHost node = node("n1", builder -> builder);
    TestHost plain = TestHost.start("n2").serve();
    open.add(plain);

    assertThat(refusal(GrpcClientTransport.builder().plaintext(), node.transport.address()))
        .contains("is closed");
    await().until(() -> !transportWarnings.containing("the remote side uses plaintext").isEmpty());
    assertThat(
            refusal(
                GrpcClientTransport.builder().tls(tls("test/client/shop")),
                plain.transport.address()))
        .contains("the remote side uses plaintext");
  }

  @Test
  void largeMessagesArriveAlthoughTlsDecryptionIsThrottled() throws Exception {
    TestHost node = node("n1", builder -> builder);
    GrpcClientTransport client =
        clients(GrpcClientTransport.builder().tls(tls("test/client/shop")));
    List<RecordingListener> all =
        List.of(new RecordingListener(), new RecordingListener(), new RecordingListener());
    List<ClientTransport.Connection> streams =
        all.stream().map(observed -> client.connect(node.transport.address(), observed)).toList();
    await().until(() -> all.stream().allMatch(observed -> observed.opened));
    Payload large = Payload.of(new byte[6 << 20]);

    streams.forEach(
        one -> one.send(List.of(new ClientRequest.Query(1, TestHost.GROUP, 1_000_000, large))));

    await()
        .failFast(() -> all.stream().anyMatch(observed -> !observed.closed.isEmpty()))
        .until(() -> all.stream().noneMatch(observed -> observed.replies.isEmpty()));
  }

  @Test
  void tls12IsRejected() throws Exception {
    HostPort at = HostPort.parse("address", node("n1", builder -> builder).transport.address());
    try (SSLSocket socket =
        (SSLSocket)
            tls("test/client/shop")
                .context()
                .sslContext()
                .getSocketFactory()
                .createSocket(at.host(), at.port())) {
      socket.setEnabledProtocols(new String[] {"TLSv1.2"});

      assertThatThrownBy(socket::startHandshake).isInstanceOf(IOException.class);
    }
  }

  /// Starts a peer handshake that claims to be from n2, with arbitrary TLS credentials. It bypasses
  /// GrpcTransport, which refuses to start with another identity's certificate. Returns why the
  /// stream closed.
  private String helloAsN2(TestHost node, Tls with) throws Exception {
    AccessControl accessControl =
        new AccessControl(Tls.contextOrNull(with), null, Authorizer.ALL_GROUPS);
    ManagedChannel channel = GrpcChannels.forOperator(node.transport.address(), accessControl);
    open.add(channel::shutdownNow);
    ClientCall<OutgoingMessage, byte[]> call =
        channel.newCall(
            RpcMethods.clientMethod(RpcMethods.PEER, ConnectionKind.CONTROL.rpc()),
            GrpcChannels.OPTIONS);
    CompletableFuture<String> ended = new CompletableFuture<>();
    call.start(
        new ClientCall.Listener<>() {
          @Override
          public void onClose(Status status, Metadata trailers) {
            ended.complete(accessControl.describe(status, false));
          }
        },
        new Metadata());
    call.request(Integer.MAX_VALUE);
    LocalNode n2 = new LocalNode(TestHost.CLUSTER, NodeId.of("n2"), 1, 1 << 20);
    call.sendMessage(
        PeerBatchCodec.encode(
            List.of(
                new Packet.NodeHello(
                    HelloValidator.PROTOCOL, n2, ConnectionKind.CONTROL.code(), 0))));
    return ended.get(1, TimeUnit.MINUTES);
  }

  @Test
  void peerNeedsNodeCertificateMatchingItsId() throws Exception {
    TestHost node = node("n1", builder -> builder.authenticator(Optional::of));
    Tls none = Tls.trusting(TestHost.CLUSTER, ours.issue(directory).authorities());

    assertThat(helloAsN2(node, tls("test/node/n3")))
        .contains("claims to be n2 but has the certificate of node 'n3'");
    assertThat(helloAsN2(node, tls("test/client/n2"))).contains("a peer needs a node certificate");
    assertThat(helloAsN2(node, none)).isEqualTo("UNAUTHENTICATED: refused");
    assertThat(transportWarnings.containing("refused a peer")).hasSize(3);
  }

  @Test
  void tokenIdentifiesClientAndAuthorizerRestrictsGroups() throws Exception {
    TestHost node =
        node(
            "n1",
            builder ->
                builder
                    .authenticator(
                        token -> token.equals("secret") ? Optional.of("shop") : Optional.empty())
                    .authorizer((caller, group) ->
                        caller.equals(new Caller(Caller.Role.CLIENT, "shop"))
                            && group.equals(TestHost.GROUP)));
    Tls none = Tls.trusting(TestHost.CLUSTER, ours.issue(directory).authorities());
    String address = node.transport.address();

    assertThat(refusal(GrpcClientTransport.builder().tls(none), address))
        .endsWith("UNAUTHENTICATED: refused");
    assertThat(refusal(GrpcClientTransport.builder().tls(none).token(() -> "guess"), address))
        .endsWith("UNAUTHENTICATED: refused");
    assertThat(transportWarnings.containing("needs a certificate or a token")).hasSize(1);
    assertThat(transportWarnings.containing("invalid token")).hasSize(1);
    assertThat(
            answer(
                    GrpcClientTransport.builder().tls(none).token(() -> "secret"),
                    node,
                    GroupId.of("payroll"))
                .toString())
        .contains("client 'shop' may not use group 'payroll'");
    assertThat(
            answer(GrpcClientTransport.builder().tls(tls("test/client/blog")), node, TestHost.GROUP)
                .toString())
        .contains("client 'blog' may not use");
    assertThat(node.requests).hasValue(0);

    answer(GrpcClientTransport.builder().tls(none).token(() -> "secret"), node, TestHost.GROUP);
    answer(GrpcClientTransport.builder().tls(tls("test/client/shop")), node, TestHost.GROUP);
    assertThat(node.requests).hasValue(2);
  }

  @Test
  void certificateIsRequiredWithoutAuthenticator() throws Exception {
    TestHost node = node("n1", builder -> builder);
    Tls none = Tls.trusting(TestHost.CLUSTER, ours.issue(directory).authorities());

    refusal(
        GrpcClientTransport.builder().tls(none).token(() -> "secret"), node.transport.address());

    assertThat(node.requests).hasValue(0);
  }

  @Test
  void plaintextListenerWarnsAboutExposure() throws IOException {
    open.add(TestHost.start("n1", "127.0.0.1:0", TestHost.CLUSTER, 1 << 20));
    open.add(TestHost.start("n2", "0.0.0.0:0", TestHost.CLUSTER, 1 << 20));

    assertThat(transportWarnings.containing("node n1", "listening without TLS: any local user"))
        .hasSize(1);
    assertThat(
            transportWarnings.containing("node n2", "listening without TLS: anyone who can reach"))
        .hasSize(1);
  }

  @Test
  void callerMustPassEveryAuthorizer() throws Exception {
    TestHost node =
        node(
            "n1",
            builder ->
                builder
                    .authorizer((caller, _) -> !caller.name().equals("blog"))
                    .authorizer((caller, _) -> !caller.name().equals("wiki")));

    for (String name : List.of("blog", "wiki")) {
      var client = GrpcClientTransport.builder().tls(tls("test/client/" + name));
      assertThat(answer(client, node, TestHost.GROUP).toString()).contains(name + "' may not use");
    }
    answer(GrpcClientTransport.builder().tls(tls("test/client/shop")), node, TestHost.GROUP);
    assertThat(node.requests).hasValue(1);
  }

  @Test
  void secondAuthenticatorIsRefused() {
    GrpcTransport.Builder builder = NoHelloTimeout.builder().authenticator(Optional::of);

    assertThatThrownBy(() -> builder.authenticator(Optional::of))
        .hasMessageContaining("authenticator is already set");
  }

  @Test
  void secondFileOfAuthoritiesIsRefused() {
    Tls.Builder builder = Tls.builder().authorities(directory.resolve("old.crt"));

    assertThatThrownBy(() -> builder.authorities(directory.resolve("new.crt")))
        .hasMessageContaining("authorities is already set");
  }

  @Test
  void transportNeedsTlsOrPlaintext() {
    assertThatThrownBy(NoHelloTimeout.builder().listen("127.0.0.1:0")::build)
        .hasMessageContainingAll("tls(...)", "plaintext()");
    assertThatThrownBy(GrpcClientTransport.builder()::build)
        .hasMessageContainingAll("tls(...)", "plaintext()");
  }

  @Test
  void adminCertificateCannotUseClientService() throws Exception {
    TestHost node = node("n1", builder -> builder);

    assertThat(
            refusal(
                GrpcClientTransport.builder().tls(tls("test/admin/ann")), node.transport.address()))
        .contains("the certificate of admin 'ann'", "/client/NAME");
  }

  @Test
  @Tag("slow")
  void streamClosesWhenCertificateExpires() throws Exception {
    TestHost node = node("n1", builder -> builder);
    PemFiles brief =
        ours.issue(directory, "EC", -1, 5 / 86_400.0, "bowline://test/client/shop").trusting(ours);
    RecordingListener observed = new RecordingListener();

    clients(GrpcClientTransport.builder().tls(brief.tls()))
        .connect(node.transport.address(), observed);

    await().until(() -> !observed.closed.isEmpty());
    assertThat(observed.opened).isTrue();
    assertThat(observed.closed.element()).contains("has expired: reconnect");
  }

  @ParameterizedTest
  @ValueSource(strings = {"secret\n", "secret\r\n", "\0secret", "secreté"})
  void malformedTokenIsNeitherSentNorIncludedInTheError(String token) throws Exception {
    TestHost node = node("n1", builder -> builder.authenticator(_ -> Optional.empty()));
    Tls anonymous = Tls.trusting(TestHost.CLUSTER, ours.issue(directory).authorities());

    assertThat(
            refusal(
                GrpcClientTransport.builder().tls(anonymous).token(() -> token),
                node.transport.address()))
        .contains("not printable ASCII")
        .doesNotContain("secret");
  }

  @Test
  void bearerSchemeIsCaseInsensitive() throws Exception {
    AccessControl accessControl =
        new AccessControl(tls("test/node/n1").context(), Optional::of, Authorizer.ALL_GROUPS);
    Metadata headers = new Metadata();
    headers.put(AccessControl.AUTHORIZATION, "bearer shop");

    assertThat(accessControl.authenticate(AccessControl.Endpoint.CLIENT, Attributes.EMPTY, headers))
        .isEqualTo(new Caller(Caller.Role.CLIENT, "shop"));
  }

  @Test
  void leafWithCaFlagConnectsButCannotIssueIdentities() throws Exception {
    TestHost node = node("n1", builder -> builder);
    TestCertificateAuthority client =
        ours.subordinate("shop", -1, 30, "bowline://test/client/shop");
    Tls own = client.asLeaf(directory.resolve("own")).trusting(ours).tls();
    Tls issued = client.issue(directory, "bowline://test/node/n2").trusting(ours).tls();

    answer(GrpcClientTransport.builder().tls(own), node, TestHost.GROUP);
    refusal(GrpcClientTransport.builder().tls(issued), node.transport.address());

    assertThat(node.requests).hasValue(1);
    assertThat(tlsWarnings.containing("CA:TRUE", "client 'shop'"))
        .as("from the client and the node")
        .hasSize(2);
    assertThat(tlsWarnings.containing("is refused", "an issuer carries a Bowline identity"))
        .isNotEmpty();
  }

  @Test
  void callWithRejectedCredentialsFailsBeforeItsDeadline() throws Exception {
    TestHost node = node("n1", builder -> builder.authenticator(_ -> Optional.empty()));
    Tls none = Tls.trusting(TestHost.CLUSTER, ours.issue(directory).authorities());
    try (RaftClient<String, Long> client =
        RaftClient.builder()
            .group(TestHost.GROUP)
            .commands(Codec.utf8())
            .replies(Codec.int64())
            .addresses(List.of(node.transport.address()))
            .transport(clients(GrpcClientTransport.builder().tls(none).token(() -> "old")))
            .attemptTimeout(Duration.ofHours(1))
            .timeout(Duration.ofHours(1))
            .open()) {
      assertThat(client.submit("a").get(1, TimeUnit.MINUTES).toString())
          .contains("NotServed", "check the client's certificate and token");
    }
  }

  @Test
  void callTimesOutWhileTheTokenSupplierBlocks() throws Exception {
    TestHost node = node("n1", builder -> builder.authenticator(Optional::of));
    Tls none = Tls.trusting(TestHost.CLUSTER, ours.issue(directory).authorities());
    CompletableFuture<String> token = new CompletableFuture<>();
    try (RaftClient<String, Long> client =
        RaftClient.builder()
            .group(TestHost.GROUP)
            .commands(Codec.utf8())
            .replies(Codec.int64())
            .addresses(List.of(node.transport.address()))
            .transport(clients(GrpcClientTransport.builder().tls(none).token(token::join)))
            .timeout(Duration.ofMillis(50))
            .open()) {
      assertThat(CompletableFuture.supplyAsync(() -> client.submit("a").join()))
          .succeedsWithin(Polling.TIMEOUT)
          .asString()
          .contains("TimedOut");
    } finally {
      token.complete("shop");
    }
  }
}
