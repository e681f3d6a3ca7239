package io.bowline.raft.grpc.internal.tls;

import static java.util.Objects.requireNonNull;

import io.bowline.raft.grpc.internal.net.ThrottledWarnings;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.internal.Problems;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.util.Comparator;
import java.util.List;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.Nullable;

/// An immutable, consistent set of credentials, parsed from one read of a [TlsContext]'s sources.
///
/// @param chain the certificates sent in a handshake, leaf first; empty for a client without any
/// @param path the leaf and its issuers, including the trusted CA if the chain leads to one
record TlsCredentials(
    SSLContext context,
    ClusterTrustManager trust,
    IdentityMapper names,
    List<X509Certificate> chain,
    List<X509Certificate> path) {

  /// Parses the key and the CAs. Throws a ConfigException that lists every problem.
  ///
  /// @param cluster the expected cluster; may be null if there is a key
  static TlsCredentials load(
      CredentialSource.Content<CertifiedKey> keyContent,
      CredentialSource.Content<TrustSources.Trust> trustContent,
      IdentityMapper names,
      @Nullable ClusterId cluster,
      ThrottledWarnings warnings) {
    Problems problems = new Problems("Tls");
    CertifiedKey key = keyContent.loader().load(problems);
    TrustSources.Trust trusted = trustContent.loader().load(problems);
    List<X509Certificate> chain = key == null ? List.of() : key.chain();
    Certificates.Name name = key == null ? null : names.name(chain.getFirst());
    problems.unless(
        name == null || cluster == null || name.cluster().equals(cluster.value()),
        "cluster=%s does not match the certificate of %s: use a certificate of that cluster",
        cluster,
        name);
    problems.throwIfAny();
    String clusterName = name == null ? requireNonNull(cluster).value() : name.cluster();
    try {
      ClusterTrustManager trust =
          new ClusterTrustManager(requireNonNull(trusted), names, clusterName, warnings);
      SSLContext context = SSLContext.getInstance("TLSv1.3");
      context.init(key == null ? null : new KeyManager[] {key}, new TrustManager[] {trust}, null);
      return new TlsCredentials(
          context,
          trust,
          names,
          chain,
          chain.isEmpty() ? List.of() : CertificateChains.path(chain, trusted.authorities()));
    } catch (GeneralSecurityException | IOException e) {
      throw new IllegalArgumentException(
          "this JDK cannot create a TLS 1.3 context from these credentials: " + e, e);
    }
  }

  /// Returns the local identity, or null without a certificate.
  Certificates.@Nullable Name name() {
    X509Certificate own = own();
    return own == null ? null : names.name(own);
  }

  /// Returns the leaf certificate, or null for a client without one.
  @Nullable X509Certificate own() {
    return chain.isEmpty() ? null : chain.getFirst();
  }

  /// Returns whichever of the local certificate and its issuers expires first, or null without a
  /// certificate.
  @Nullable X509Certificate firstToExpire() {
    return path.stream().min(Comparator.comparing(X509Certificate::getNotAfter)).orElse(null);
  }

  /// Returns why peers would reject these credentials now, with the remedy, or null.
  @Nullable String problem() {
    String problem = chain.isEmpty() ? null : trust.ownChainProblem(chain);
    return problem == null
        ? null
        : "peers with the same CA file will reject the certificate of "
            + names.describe(chain.getFirst())
            + ": "
            + problem
            + ". Check the dates, the CA file, the intermediate certificates,"
            + " and the key usages (clientAuth, and for a node also serverAuth)";
  }
}
