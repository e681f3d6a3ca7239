package io.bowline.raft.grpc;

import static io.bowline.raft.grpc.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;

import io.bowline.raft.grpc.TestCertificateAuthority.PemFiles;
import io.bowline.raft.grpc.internal.net.ThrottledWarnings;
import io.bowline.raft.logging.GuardedLogger;
import io.bowline.raft.model.ConfigException;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.transport.LocalNode;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests loading and reloading the files of a [Tls].
class TlsFilesTest {
  private static final String N1 = "bowline://test/node/n1";

  @TempDir Path directory;
  private final TestCertificateAuthority ca = new TestCertificateAuthority("ours");

  TlsFilesTest() throws Exception {}

  @ParameterizedTest
  @ValueSource(strings = {"EC", "RSA", "Ed25519"})
  void loadsPrivateKeysOfEverySupportedAlgorithm(String kind) throws Exception {
    assertThat(ca.issue(directory, kind, -1, 30, N1).trusting(ca).tls().daysLeft())
        .isCloseTo(30, within(0.01));
  }

  @Test
  void reportsAllFileProblems() throws Exception {
    PemFiles nameless = ca.issue(directory.resolve("a"), N1, "bowline://test/node/n2");
    PemFiles other = ca.issue(directory.resolve("b"), N1);

    assertThatThrownBy(() -> Tls.of(nameless.certificate(), other.key(), directory.resolve("none")))
        .isInstanceOf(ConfigException.class)
        .hasMessageContainingAll(
            "3 problems",
            "tls.key is not the key of the certificate",
            "none cannot be read",
            "needs exactly one alternative name");
    assertThatThrownBy(() -> Tls.of(other.key(), other.key(), other.authorities()))
        .hasMessageContaining("has no BEGIN CERTIFICATE");
    assertThatThrownBy(() -> Tls.of(other.certificate(), other.certificate(), other.authorities()))
        .hasMessageContaining("openssl pkcs8");
  }

  @Test
  void keyTextInPlaceOfAPathIsNotQuoted() throws Exception {
    PemFiles files = ca.issue(directory, N1);
    Path text = Path.of("-----BEGIN PRIVATE KEY----- c2VjcmV0 -----END PRIVATE KEY-----");

    assertThatThrownBy(() -> Tls.of(files.certificate(), text, files.authorities()))
        .hasMessageNotContaining("c2VjcmV0")
        .hasMessageContaining("key is PEM text");
  }

  @Test
  void startFailsWithAnotherNodesCertificate() throws Exception {
    GrpcTransport.Builder builder =
        GrpcTransport.builder().listen("127.0.0.1:0").tls(ca.issue(directory, N1).tls());

    assertThatThrownBy(() ->
            TestHost.start(builder, new LocalNode(TestHost.CLUSTER, NodeId.of("n2"), 1, 1 << 20)))
        .hasMessageContainingAll(
            "certificate identifies node 'n1'", "use a certificate for bowline://test/node/n2");
  }

  @Test
  void tokensAndAuthorizerRequireTls() {
    assertThatThrownBy(() -> GrpcClientTransport.builder().token(() -> "secret").build())
        .hasMessageContaining("set tls");
    assertThatThrownBy(() ->
            GrpcTransport.builder().listen("127.0.0.1:0").authorizer(Authorizer.ALL_GROUPS).build())
        .hasMessageContaining("set tls");
  }

  @Test
  void reloadRequiresValidCertificateWithSameIdentity() throws Exception {
    Tls tls = ca.issue(directory, "EC", -95, 5, N1).trusting(ca).tls();
    try (CapturedWarnings warnings = new CapturedWarnings(Tls.class)) {
      AtomicReference<@Nullable String> reported = new AtomicReference<>();
      Runnable unwatch = tls.context().watch(reported::set);
      try {
        await().until(() -> !warnings.containing("renew the certificate", "node 'n1'").isEmpty());
        ca.issue(directory, "EC", -1, 40, "bowline://test/node/n2");
        await()
            .until(() -> !warnings.containing("reload rejected", "identifies node 'n2'").isEmpty());
        ca.issue(directory, "EC", 1, 50, N1);
        await().until(() -> !warnings.containing("reload rejected", "not valid yet").isEmpty());
        assertThat(tls.daysLeft()).isLessThan(6);
        assertThat(reported.get()).contains("reload rejected");

        ca.issue(directory, "EC", -1, 60, N1);
        await().until(() -> tls.daysLeft() > 59 && reported.get() == null);
      } finally {
        unwatch.run();
      }
    }
  }

  @Test
  void warningsTriggeredByRemoteCallersAreLimitedToTenPerMinute() {
    AtomicLong now = new AtomicLong();
    ThrottledWarnings bounded =
        new ThrottledWarnings(GuardedLogger.of(TlsFilesTest.class), now::get);
    try (CapturedWarnings warnings = new CapturedWarnings(TlsFilesTest.class)) {
      IntStream.range(0, 1_000).forEach(i -> bounded.warnUntrusted("refused", "name " + i / 2));
      assertThat(warnings.containing("refused")).hasSize(10);

      now.addAndGet(Duration.ofMinutes(1).toNanos());
      bounded.warnUntrusted("refused", "the next");
      assertThat(warnings.containing("the next", "suppressedBefore=981")).hasSize(1);
    }
  }
}
