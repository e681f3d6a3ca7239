package io.bowline.raft.grpc;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.client.RaftClient;
import io.bowline.raft.grpc.internal.tls.AccessControl;
import io.bowline.raft.model.Codec;
import io.grpc.Status;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import javax.net.ssl.SSLException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Checks that a failed handshake is reported with its real cause.
class TlsHandshakeFailureTest {
  private static final String NODE = "bowline://test/node/n1";

  @TempDir Path directory;
  private final TestCertificateAuthority ours = new TestCertificateAuthority("ours");

  TlsHandshakeFailureTest() throws Exception {}

  @ParameterizedTest
  @CsvSource({
    "ours, -1, ours, rejected this side's certificate, it has expired",
    "theirs, 30, ours, rejected this side's certificate, does not chain to a trusted CA",
    "ours, 30, theirs, the certificate of node 'n1', does not chain to a trusted CA"
  })
  void callFailsBeforeItsDeadlineWithTheCause(
      String issuer, int daysLeft, String trusted, String rejected, String cause) throws Exception {
    Tls tls =
        ca(issuer)
            .issue(directory.resolve("client"), "EC", -9, daysLeft, "bowline://test/client/shop")
            .trusting(ca(trusted))
            .tls();
    try (TestHost node = TlsProbe.startNode(ours.issue(directory, NODE).tls());
        GrpcClientTransport transport =
            NoDialTimeout.clients(GrpcClientTransport.builder().tls(tls));
        RaftClient<String, Long> client =
            RaftClient.builder()
                .group(TestHost.GROUP)
                .commands(Codec.utf8())
                .replies(Codec.int64())
                .addresses(List.of(node.transport.address()))
                .transport(transport)
                .attemptTimeout(Polling.TIMEOUT)
                .timeout(Polling.TIMEOUT)
                .open()) {
      assertThat(client.submitAndWait("a").toString())
          .contains("NotServed", rejected, cause)
          .doesNotContain("Pipeline", "\n");
    }
  }

  @Test
  void connectionClosedDuringTheHandshakeIsNotBlamedOnCertificates() throws Exception {
    Tls tls = ours.issue(directory, NODE).tls();
    try (ServerSocket server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      server.setSoTimeout(30_000);
      var error =
          CompletableFuture.supplyAsync(() ->
              TlsProbe.connect(
                  GrpcClientTransport.builder().tls(tls), "127.0.0.1:" + server.getLocalPort()));
      server.accept().close();

      assertThat(error.get())
          .contains("the remote side closed the connection")
          .doesNotContain("certificate", "Pipeline", "\n");
    }
  }

  @ParameterizedTest
  @CsvSource({
    "Insufficient buffer remaining for AEAD cipher fragment (2), closed the connection",
    "Received fatal alert: user_canceled, closed the connection",
    "handshake timed out after 10000ms, the TLS handshake timed out",
    "Received fatal alert: protocol_version, both sides need TLS 1.3"
  })
  void otherTlsErrorsAreNotBlamedOnCertificates(String error, String expected) throws Exception {
    AccessControl access =
        new AccessControl(ours.issue(directory, NODE).tls().context(), null, Authorizer.ALL_GROUPS);
    SSLException cause = new SSLException(error);
    Status status =
        Status.UNAVAILABLE
            .withDescription("io exception\nChannel Pipeline: [SslHandler#0]")
            .withCause(cause);

    assertThat(List.of(access.describeHandshakeFailure(cause), access.describe(status, false)))
        .allSatisfy(
            text -> assertThat(text).contains(expected).doesNotContain("certificate", "Pipeline"));
  }

  private TestCertificateAuthority ca(String name) throws Exception {
    return name.equals("ours") ? ours : new TestCertificateAuthority(name);
  }
}
