package io.bowline.raft.grpc;

import java.io.IOException;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.Date;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.cert.X509v3CertificateBuilder;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;

/// A certificate authority that writes PEM files, as an operator's would.
final class TestCertificateAuthority {
  /// The certificate, key and CA files of one identity.
  record PemFiles(Path certificate, Path key, Path authorities) {
    static PemFiles in(Path directory) throws IOException {
      Files.createDirectories(directory);
      return new PemFiles(
          directory.resolve("tls.crt"), directory.resolve("tls.key"), directory.resolve("ca.crt"));
    }

    Tls tls() {
      return Tls.of(certificate, key, authorities);
    }

    PemFiles trusting(TestCertificateAuthority... all) throws IOException {
      replace(
          authorities,
          Stream.of(all).map(authority -> authority.pem).collect(Collectors.joining()));
      return this;
    }
  }

  private static final AtomicLong SERIALS = new AtomicLong();

  private final X500Name name;
  private final KeyPair keys = generateKeyPair("EC");
  private final String pem;

  /// The intermediate CA certificates, in PEM format, that are appended to each certificate that
  /// this CA issues. Empty for a root CA.
  private final String intermediates;

  TestCertificateAuthority(String name) throws Exception {
    this.intermediates = "";
    this.name = new X500Name("CN=" + name);
    this.pem =
        signed(
            certificateBuilder(this.name, keys, -100, 100)
                .addExtension(Extension.basicConstraints, true, new BasicConstraints(true)));
  }

  private TestCertificateAuthority(
      TestCertificateAuthority parent, String name, int from, int to, String... uris)
      throws Exception {
    this.name = new X500Name("CN=" + name);
    this.pem =
        parent.signed(
            parent
                .certificateBuilder(this.name, keys, from, to, uris)
                .addExtension(Extension.basicConstraints, true, new BasicConstraints(true)));
    this.intermediates = pem + parent.intermediates;
  }

  /// Issues a CA:TRUE certificate that is valid between the given days, counted from now.
  TestCertificateAuthority subordinate(String name, int from, int to, String... uris)
      throws Exception {
    return new TestCertificateAuthority(this, name, from, to, uris);
  }

  /// Writes this intermediate CA's own certificate chain and key, so that a test can use them as a
  /// node's or client's credentials.
  PemFiles asLeaf(Path directory) throws IOException {
    return write(directory, intermediates, keys);
  }

  /// Issues a leaf that has the subject and key of `original`.
  PemFiles issueLookalike(Path directory, TestCertificateAuthority original, String uri)
      throws Exception {
    return write(
        directory,
        signed(certificateBuilder(original.name, original.keys, -1, 30, uri)),
        original.keys);
  }

  /// Issues a leaf with a single extended key usage.
  PemFiles issueFor(KeyPurposeId usage, Path directory, String uri) throws Exception {
    KeyPair own = generateKeyPair("EC");
    X509v3CertificateBuilder certificate =
        certificateBuilder(new X500Name("CN=somebody"), own, -1, 30, uri)
            .addExtension(Extension.extendedKeyUsage, false, new ExtendedKeyUsage(usage));
    return write(directory, signed(certificate) + intermediates, own);
  }

  /// Issues a certificate that is valid from yesterday until 30 days from now, with a CA file that
  /// trusts this CA.
  PemFiles issue(Path directory, String... uris) throws Exception {
    return issue(directory, "EC", -1, 30, uris).trusting(this);
  }

  /// Issues a certificate that is valid between the given days, counted from now. Leaves the CA
  /// file unchanged.
  PemFiles issue(Path directory, String kind, int from, double to, String... uris)
      throws Exception {
    KeyPair own = generateKeyPair(kind);
    X509v3CertificateBuilder certificate =
        certificateBuilder(new X500Name("CN=somebody"), own, from, to, uris);
    return write(directory, signed(certificate) + intermediates, own);
  }

  private static PemFiles write(Path directory, String chain, KeyPair own) throws IOException {
    PemFiles files = PemFiles.in(directory);
    replace(files.certificate, chain);
    replace(files.key, pem("PRIVATE KEY", own.getPrivate().getEncoded()));
    return files;
  }

  private X509v3CertificateBuilder certificateBuilder(
      X500Name subject, KeyPair of, int from, double to, String... uris) throws IOException {
    X509v3CertificateBuilder certificate =
        new JcaX509v3CertificateBuilder(
            name,
            BigInteger.valueOf(SERIALS.incrementAndGet()),
            day(from),
            day(to),
            subject,
            of.getPublic());
    if (uris.length > 0) {
      GeneralName[] names =
          Stream.of(uris)
              .map(uri ->
                  new GeneralName(
                      uri.contains(":")
                          ? GeneralName.uniformResourceIdentifier
                          : GeneralName.dNSName,
                      uri))
              .toArray(GeneralName[]::new);
      certificate.addExtension(Extension.subjectAlternativeName, false, new GeneralNames(names));
    }
    return certificate;
  }

  private static Date day(double fromNow) {
    return Date.from(Instant.now().plus(Duration.ofSeconds((long) (fromNow * 86_400))));
  }

  private String signed(X509v3CertificateBuilder certificate) throws Exception {
    return pem(
        "CERTIFICATE",
        certificate
            .build(new JcaContentSignerBuilder("SHA256withECDSA").build(keys.getPrivate()))
            .getEncoded());
  }

  private static KeyPair generateKeyPair(String kind) throws Exception {
    return KeyPairGenerator.getInstance(kind).generateKeyPair();
  }

  private static String pem(String kind, byte[] der) {
    return "-----BEGIN "
        + kind
        + "-----\n"
        + Base64.getMimeEncoder().encodeToString(der)
        + "\n-----END "
        + kind
        + "-----\n";
  }

  private static void replace(Path file, String text) throws IOException {
    Files.move(
        Files.writeString(file.resolveSibling("next"), text), file, StandardCopyOption.ATOMIC_MOVE);
  }
}
