package io.bowline.raft.grpc.internal.tls;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.util.Objects.requireNonNull;

import io.bowline.raft.grpc.internal.net.NetworkInputChecks;
import io.bowline.raft.grpc.internal.net.ThrottledWarnings;
import io.bowline.raft.model.Problems;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.util.Comparator;
import java.util.List;
import javax.net.ssl.KeyManager;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.Nullable;

/**
 * An immutable, consistent set of credentials, parsed from one read of a {@link TlsContext}'s
 * files.
 *
 * @param chain the certificates sent in a handshake, leaf first; empty for a client without any
 * @param path the leaf and its issuers, including the trusted CA if the chain leads to one
 */
record TlsCredentials(
    SSLContext context,
    ClusterTrustManager trust,
    List<X509Certificate> chain,
    List<X509Certificate> path) {
  private static final int MAX_FILE_BYTES = 1 << 20;

  /** A PEM file and the name of the setting that refers to it. */
  record Source(String field, Path path) {
    /**
     * Reads the file. A read error is returned in the result instead of thrown, so that a reload
     * can detect any change by comparing two results.
     */
    FileContent read() {
      try (InputStream in = Files.newInputStream(path)) {
        return new FileContent(this, new String(in.readNBytes(MAX_FILE_BYTES), ISO_8859_1), null);
      } catch (IOException e) {
        return new FileContent(
            this,
            "",
            "cannot be read ("
                + e.getClass().getSimpleName()
                + "): check the path and its permissions");
      }
    }
  }

  /** The content of a PEM file, or the error from reading it. */
  record FileContent(Source source, String pem, @Nullable String readError) {
    /** Parses the content. On failure, adds to {@code problems} and returns null. */
    <T> @Nullable T parse(Parser<T> parser, Problems problems) {
      String problem = readError;
      if (problem == null) {
        try {
          return parser.parse(pem);
        } catch (GeneralSecurityException | IllegalArgumentException e) {
          problem =
              e.getClass() == GeneralSecurityException.class
                  ? e.getMessage()
                  : "is corrupt or of the wrong type (" + NetworkInputChecks.sanitize(e) + ")";
        }
      }
      problems.unless(false, "%s=%s %s", source.field(), source.path(), problem);
      return null;
    }

    /** Omits the content, which may be a private key. */
    @Override
    public String toString() {
      return source.toString();
    }
  }

  @FunctionalInterface
  interface Parser<T> {
    T parse(String pem) throws GeneralSecurityException;
  }

  /**
   * Parses the certificate, key and CA files. Throws a ConfigException that lists every problem.
   */
  static TlsCredentials of(
      FileContent certificate,
      FileContent key,
      FileContent authorities,
      ThrottledWarnings warnings) {
    Problems problems = new Problems("Tls");
    List<X509Certificate> chain = certificate.parse(PemParser::certificates, problems);
    PrivateKey secret =
        chain == null ? null : key.parse(pem -> PemParser.key(pem, chain.get(0)), problems);
    List<X509Certificate> trusted = authorities.parse(PemParser::certificates, problems);
    Certificates.Name name = chain == null ? null : Certificates.name(chain.get(0));
    problems.unless(
        chain == null || name != null,
        "certificate=%s needs exactly one alternative name %s",
        certificate.source().path(),
        Certificates.IDENTITY_FORMAT);
    problems.throwIfAny();
    String cluster = requireNonNull(name).cluster();
    return create(secret, requireNonNull(chain), requireNonNull(trusted), cluster, warnings);
  }

  /** Parses only the CA file, for a client without a certificate. */
  static TlsCredentials of(String cluster, FileContent authorities, ThrottledWarnings warnings) {
    Problems problems = new Problems("Tls");
    List<X509Certificate> trusted = authorities.parse(PemParser::certificates, problems);
    problems.throwIfAny();
    return create(null, List.of(), requireNonNull(trusted), cluster, warnings);
  }

  private static TlsCredentials create(
      @Nullable PrivateKey key,
      List<X509Certificate> chain,
      List<X509Certificate> trusted,
      String cluster,
      ThrottledWarnings warnings) {
    try {
      ClusterTrustManager trust = new ClusterTrustManager(trusted, cluster, warnings);
      SSLContext context = SSLContext.getInstance("TLSv1.3");
      context.init(key == null ? null : keys(key, chain), new TrustManager[] {trust}, null);
      return new TlsCredentials(
          context,
          trust,
          chain,
          chain.isEmpty() ? List.of() : CertificateChains.path(chain, trusted));
    } catch (GeneralSecurityException | IOException e) {
      throw new IllegalArgumentException(
          "this JDK cannot create a TLS 1.3 context from these files: " + e, e);
    }
  }

  private static KeyManager[] keys(PrivateKey key, List<X509Certificate> chain)
      throws GeneralSecurityException, IOException {
    char[] none = {};
    KeyStore store =
        // This key store stays in memory, so use JKS and avoid PKCS12's slow key derivation.
        KeyStore.getInstance("JKS");
    store.load(null, null);
    store.setKeyEntry("own", key, none, chain.toArray(new X509Certificate[0]));
    KeyManagerFactory factory = KeyManagerFactory.getInstance("SunX509");
    factory.init(store, none);
    return factory.getKeyManagers();
  }

  /** Returns the local identity, or null without a certificate. */
  Certificates.@Nullable Name name() {
    X509Certificate own = own();
    return own == null ? null : Certificates.name(own);
  }

  /** Returns the leaf certificate, or null for a client without one. */
  @Nullable X509Certificate own() {
    return chain.isEmpty() ? null : chain.get(0);
  }

  /**
   * Returns whichever of the local certificate and its issuers expires first, or null without a
   * certificate.
   */
  @Nullable X509Certificate firstToExpire() {
    return path.stream().min(Comparator.comparing(X509Certificate::getNotAfter)).orElse(null);
  }

  /** Returns why peers would reject these credentials now, with the remedy, or null. */
  @Nullable String problem() {
    String problem = chain.isEmpty() ? null : trust.ownChainProblem(chain);
    return problem == null
        ? null
        : "peers with the same CA file will reject the certificate of "
            + Certificates.describe(chain.get(0))
            + ": "
            + problem
            + ". Check the dates, the CA file, the intermediate certificates after the leaf,"
            + " and the key usages (clientAuth, and for a node also serverAuth)";
  }
}
