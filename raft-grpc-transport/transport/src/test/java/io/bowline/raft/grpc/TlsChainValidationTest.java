package io.bowline.raft.grpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.bowline.raft.grpc.TestCertificateAuthority.PemFiles;
import java.nio.file.Files;
import java.nio.file.Path;
import javax.net.ssl.SSLContext;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// Validation of a [Tls]'s own certificate chain, at startup and on reload.
class TlsChainValidationTest {
  private static final String NODE = "bowline://test/node/n1";
  private static final String CLIENT = "bowline://test/client/shop";

  enum Defect {
    UNKNOWN_CA,
    WRONG_CA_FILE,
    MISSING_INTERMEDIATE,
    EXPIRED_INTERMEDIATE,
    SERVER_AUTH_ONLY,
    CLIENT_AUTH_ONLY,
    ISSUER_WITH_IDENTITY,
    INDIRECT_ISSUER_WITH_IDENTITY
  }

  @TempDir Path directory;
  private final TestCertificateAuthority root = new TestCertificateAuthority("root");
  private final CapturedWarnings warnings = new CapturedWarnings(Tls.class);

  TlsChainValidationTest() throws Exception {}

  @AfterEach
  void close() {
    warnings.close();
  }

  @ParameterizedTest
  @EnumSource
  void reloadKeepsLastGoodFilesUntilDefectIsFixed(Defect defect) throws Exception {
    Tls tls = issueBy(root).tls();
    SSLContext good = tls.context().sslContext();

    issueWith(defect);
    tls.context().reload();
    tls.context().reload();

    assertThat(tls.context().sslContext()).isSameAs(good);
    assertThat(warnings.containing("reload rejected")).hasSize(1);
    assertThat(tls.context().problems()).singleElement().asString().contains("reload rejected");

    issueBy(root.subordinate("intermediate", -1, 50));
    tls.context().reload();

    assertThat(tls.context().sslContext()).isNotSameAs(good);
    assertThat(tls.context().problems()).isEmpty();
  }

  @ParameterizedTest
  @EnumSource
  void invalidCertificateChainIsReportedAtStartup(Defect defect) throws Exception {
    Tls tls = issueWith(defect).tls();

    assertThat(warnings.containing("will reject the certificate of node 'n1'")).hasSize(1);
    assertThat(tls.context().problems()).hasSize(1);
  }

  @Test
  void clientCertificateDoesNotNeedServerAuthKeyUsage() throws Exception {
    PemFiles files = root.issueFor(KeyPurposeId.id_kp_clientAuth, directory, CLIENT).trusting(root);

    assertThat(files.tls().context().problems()).isEmpty();
  }

  @Test
  void clientCanRenewCertificateIssuedByADifferentCaThanTheNodes() throws Exception {
    TestCertificateAuthority clientCa = new TestCertificateAuthority("clients");
    Tls tls = clientCa.issue(directory, CLIENT).trusting(root).tls();

    clientCa.issue(directory, "EC", -1, 60, CLIENT);
    tls.context().reload();

    assertThat(tls.daysLeft()).isCloseTo(60, within(0.01));
  }

  @Test
  void pinnedCertificateIsValidOnlyForItsOwnIdentity() throws Exception {
    TestCertificateAuthority pinned = root.subordinate("shop", -1, 30, CLIENT);

    assertThat(pinned.asLeaf(directory).trusting(pinned).tls().context().problems()).isEmpty();
    assertThat(leafOnly(pinned.issue(directory, NODE)).tls().context().problems())
        .singleElement()
        .asString()
        .contains("an issuer carries a Bowline identity");
    assertThat(
            new TestCertificateAuthority("other")
                .issueLookalike(directory, pinned, NODE)
                .tls()
                .context()
                .problems())
        .hasSize(1);
  }

  @Test
  void daysUntilExpiryAccountsForIntermediateAndRootCertificates() throws Exception {
    Tls tls = issueBy(root.subordinate("intermediate", -90, 2)).tls();
    tls.context().reload();

    assertThat(tls.daysLeft()).isCloseTo(2, within(0.01));
    assertThat(warnings.containing("renew the certificate of 'CN=intermediate'")).hasSize(1);
    assertThat(root.issue(directory, "EC", -1, 500, NODE).tls().daysLeft())
        .isCloseTo(100, within(0.01));
  }

  @Test
  void daysUntilExpiryIgnoresCaOutsideTheCertificateChain() throws Exception {
    Tls tls = issueBy(root).trusting(root.subordinate("retired", -90, 1), root).tls();

    assertThat(tls.daysLeft()).isCloseTo(30, within(0.01));
  }

  private PemFiles issueWith(Defect defect) throws Exception {
    return switch (defect) {
      case UNKNOWN_CA -> issueBy(new TestCertificateAuthority("other"));
      case WRONG_CA_FILE -> issueBy(root).trusting(new TestCertificateAuthority("other"));
      case MISSING_INTERMEDIATE -> leafOnly(issueBy(root.subordinate("intermediate", -1, 50)));
      case EXPIRED_INTERMEDIATE -> issueBy(root.subordinate("intermediate", -9, -1));
      case SERVER_AUTH_ONLY ->
          root.issueFor(KeyPurposeId.id_kp_serverAuth, directory, NODE).trusting(root);
      case CLIENT_AUTH_ONLY ->
          root.issueFor(KeyPurposeId.id_kp_clientAuth, directory, NODE).trusting(root);
      case ISSUER_WITH_IDENTITY -> issueBy(root.subordinate("shop", -1, 50, CLIENT));
      case INDIRECT_ISSUER_WITH_IDENTITY ->
          issueBy(root.subordinate("shop", -1, 50, CLIENT).subordinate("nameless", -1, 50));
    };
  }

  private PemFiles issueBy(TestCertificateAuthority issuer) throws Exception {
    return issuer.issue(directory, NODE).trusting(root);
  }

  private static PemFiles leafOnly(PemFiles files) throws Exception {
    String chain = Files.readString(files.certificate());
    Files.writeString(files.certificate(), chain.substring(0, chain.indexOf("-----BEGIN", 1)));
    return files;
  }
}
