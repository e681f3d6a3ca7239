package io.bowline.raft.grpc;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;

import io.bowline.raft.grpc.TestCertificateAuthority.PemFiles;
import io.bowline.raft.grpc.internal.tls.AccessControl;
import io.bowline.raft.model.GroupId;
import io.grpc.Attributes;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.util.AdvancedTlsX509KeyManager;
import io.grpc.util.AdvancedTlsX509TrustManager;
import io.grpc.util.CertificateUtils;
import java.io.InputStream;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.concurrent.atomic.AtomicReference;
import javax.net.ssl.SSLSession;
import javax.net.ssl.X509TrustManager;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Tests name mapping and the user's own managers.
class TlsBuilderTest {
  private static final String N1 = "spiffe://example.org/node/n1";
  private static final String APP = "spiffe://example.org/app/shop";

  @TempDir Path directory;
  private final TestCertificateAuthority ca = new TestCertificateAuthority("root");

  TlsBuilderTest() throws Exception {}

  @ParameterizedTest
  @CsvSource({
    "bowline://other/client/shop, belongs to another cluster",
    "spiffe://example.org/web, it has [spiffe://example.org/web]",
    "spiffe://example.org/app/a/b, needs exactly one",
    "spiffe://exampleXorg/app/a, needs exactly one",
    "spiffe://example.org/app/a spiffe://example.org/node/n2, needs exactly one"
  })
  void identityIsCheckedEvenIfTheTrustManagerAcceptsEverything(String names, String cause)
      throws Exception {
    String[] uris = names.split(" ", -1);
    Tls.Builder client = withKey(issue(ca, uris)).trustManager(acceptAll());
    if (names.startsWith("bowline")) {
      client.mapName(N1, "bowline://other/node/n1");
    } else {
      client.mapName(N1, "bowline://test/node/n1").mapName(uris[0], "bowline://test/client/shop");
    }
    try (CapturedWarnings warnings = new CapturedWarnings(Tls.class)) {
      assertThat(TlsProbe.connect(client.build(), permissive(ca, N1)))
          .isNotEqualTo(TlsProbe.CONNECTED);
      assertThat(warnings.containing("is refused", cause)).isNotEmpty();
    }
  }

  @Test
  void roleNodeIdAndIssuerAreCheckedEvenIfTheTrustManagerAcceptsEverything() throws Exception {
    Tls node = permissive(ca, N1);
    Tls client = permissive(ca, APP);

    assertThat(TlsProbe.connect(client, node)).isEqualTo(TlsProbe.CONNECTED);
    assertThat(TlsProbe.connect(permissive(ca, "bowline://test/admin/ann"), node))
        .contains("wrong role");
    assertThat(TlsProbe.connect(client, permissive(ca.subordinate("shop", -1, 30, APP), N1)))
        .contains("an issuer carries a Bowline identity");
    assertThatThrownBy(() -> TlsProbe.startNode(permissive(ca, "spiffe://example.org/node/n2")))
        .hasMessageContaining("identifies node 'n2'");
  }

  @Test
  void trustManagerCanRefuseAndCanBeReplaced() throws Exception {
    AtomicReference<X509TrustManager> manager =
        new AtomicReference<>(AdvancedTlsX509TrustManager.newBuilder().build());
    Tls client =
        mapped(withKey(issue(ca, APP))).trustManager(() -> requireNonNull(manager.get())).build();
    assertThat(TlsProbe.connect(client, permissive(ca, N1))).contains("its chain fails validation");

    manager.set(acceptAll());
    client.context().reload();

    assertThat(TlsProbe.connect(client, permissive(ca, N1))).isEqualTo(TlsProbe.CONNECTED);
  }

  @Test
  void renewalInsideAKeyManagerIsPickedUp() throws Exception {
    AdvancedTlsX509KeyManager manager = new AdvancedTlsX509KeyManager();
    renew(manager, 10);
    Tls tls = mapped(Tls.builder()).keyManager(manager).trustManager(acceptAll()).build();

    renew(manager, 60);
    tls.context().reload();

    assertThat(tls.daysLeft()).isCloseTo(60, within(0.01));
    assertThat(TlsProbe.connect(tls, tls)).isEqualTo(TlsProbe.CONNECTED);
  }

  @Test
  void reportsAllInvalidSettings() {
    Tls.Builder builder =
        Tls.builder()
            .certificate(directory)
            .keyStore(directory, new char[0])
            .mapName("*.*.example.org", "bowline://test/node/*")
            .mapName("a.example.org", "bowline://test/node/*");

    assertThatThrownBy(builder::build)
        .hasMessageContainingAll(
            "are set together", "no CA is set", "at most one *", "invalid identity");
  }

  @Test
  void dnsLabelIdentifiesANodeInAnyCaseButAUriDoesNot() throws Exception {
    Tls node = byDns("N1.RAFT.EXAMPLE.ORG", "n1.raft.example.org");
    assertThat(TlsProbe.connect(byDns("App.apps.example.org"), node)).isEqualTo(TlsProbe.CONNECTED);
    assertThatThrownBy(() -> TlsProbe.startNode(permissive(ca, "spiffe://example.org/node/N1")))
        .hasMessageContaining("identifies node 'N1'");
  }

  @ParameterizedTest
  @CsvSource({"APP, false", "other, true"})
  void denialOfAnUpperCaseDnsLabelIsFinal(String denied, boolean isAllowed) throws Exception {
    X509Certificate[] chain;
    try (InputStream in = Files.newInputStream(issue(ca, "APP.apps.example.org").certificate())) {
      chain = CertificateUtils.getX509Certificates(in);
    }
    Object session =
        Proxy.newProxyInstance(
            getClass().getClassLoader(), new Class<?>[] {SSLSession.class}, (_, _, _) -> chain);
    AccessControl access =
        new AccessControl(
            byDns("n1.raft.example.org").context(),
            null,
            (caller, _) -> !caller.name().equals(denied));
    Caller caller =
        access.authenticate(
            AccessControl.Endpoint.CLIENT,
            Attributes.newBuilder()
                .set(Grpc.TRANSPORT_ATTR_SSL_SESSION, (SSLSession) session)
                .build(),
            new Metadata());
    assertThat(access.denialReason(caller, GroupId.of("g")) == null).isEqualTo(isAllowed);
  }

  private Tls byDns(String... names) throws Exception {
    PemFiles files = issue(ca, names);
    return withKey(files)
        .trustManager(acceptAll())
        .mapName("*.raft.example.org", "bowline://test/node/*")
        .mapName("*.apps.example.org", "bowline://test/client/*")
        .build();
  }

  private void renew(AdvancedTlsX509KeyManager manager, int days) throws Exception {
    PemFiles files = ca.issue(directory, "EC", -1, days, N1);
    try (InputStream chain = Files.newInputStream(files.certificate());
        InputStream key = Files.newInputStream(files.key())) {
      manager.updateIdentityCredentials(
          CertificateUtils.getX509Certificates(chain), CertificateUtils.getPrivateKey(key));
    }
  }

  private PemFiles issue(TestCertificateAuthority issuer, String... names) throws Exception {
    return issuer.issue(Files.createTempDirectory(directory, "holder"), names);
  }

  private Tls permissive(TestCertificateAuthority issuer, String name) throws Exception {
    return mapped(withKey(issue(issuer, name))).trustManager(acceptAll()).build();
  }

  private static Tls.Builder withKey(PemFiles files) {
    return Tls.builder().certificate(files.certificate()).key(files.key());
  }

  private static Tls.Builder mapped(Tls.Builder builder) {
    return builder
        .mapName("spiffe://example.org/node/*", "bowline://test/node/*")
        .mapName("spiffe://example.org/app/*", "bowline://test/client/*");
  }

  private static X509TrustManager acceptAll() throws CertificateException {
    return AdvancedTlsX509TrustManager.newBuilder()
        .setVerification(AdvancedTlsX509TrustManager.Verification.INSECURELY_SKIP_ALL_VERIFICATION)
        .build();
  }
}
