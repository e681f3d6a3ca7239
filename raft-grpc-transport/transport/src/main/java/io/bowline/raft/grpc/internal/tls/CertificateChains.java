package io.bowline.raft.grpc.internal.tls;

import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// Finds the issuers of a certificate. The JDK's trust manager validates a chain but does not
/// reveal the path that it used.
///
/// A chain starts with the leaf. Like the JDK, these methods accept the remaining certificates in
/// any order.
final class CertificateChains {
  private CertificateChains() {}

  /// Returns the leaf and its issuers, up to a trusted CA or as far as they are known. If a CA has
  /// several certificates, the path uses the one that expires last.
  static List<X509Certificate> path(List<X509Certificate> chain, List<X509Certificate> trusted) {
    List<X509Certificate> path = new ArrayList<>();
    List<X509Certificate> remaining = new ArrayList<>(chain);
    Optional<X509Certificate> next = Optional.of(chain.getFirst());
    while (next.isPresent()) {
      X509Certificate certificate = next.get();
      path.add(certificate);
      if (trusted.contains(certificate)) {
        break;
      }
      remaining.remove(certificate);
      next = issuerOf(certificate, trusted).or(() -> issuerOf(certificate, remaining));
    }
    return List.copyOf(path);
  }

  /// Finds an issuer of the leaf that itself has an identity. Such a certificate belongs to a node,
  /// client or operator, and must not act as a CA. All possible issuers are searched, because the
  /// peer supplies the chain and could add a second, harmless path to hide the real one.
  static Optional<X509Certificate> issuerWithIdentity(
      List<X509Certificate> chain, List<X509Certificate> trusted, IdentityMapper names) {
    X509Certificate leaf = chain.getFirst();
    if (trusted.contains(leaf)) {
      return Optional.empty(); // The leaf is trusted directly, so its issuers do not matter.
    }
    return Stream.concat(chain.stream(), trusted.stream())
        .filter(candidate -> !candidate.equals(leaf) && names.hasIdentity(candidate))
        .filter(candidate ->
            chain.stream().anyMatch(certificate -> isIssuedBy(certificate, candidate))
                || (trusted.contains(candidate) && hasSameSubjectAndKey(leaf, candidate)))
        .findFirst();
  }

  /// Returns whether the leaf has the same subject and public key as a trusted certificate. The JDK
  /// trusts such a leaf regardless of who signed it.
  private static boolean hasSameSubjectAndKey(X509Certificate leaf, X509Certificate trusted) {
    return leaf.getSubjectX500Principal().equals(trusted.getSubjectX500Principal())
        && leaf.getPublicKey().equals(trusted.getPublicKey());
  }

  private static Optional<X509Certificate> issuerOf(
      X509Certificate certificate, List<X509Certificate> candidates) {
    return candidates.stream()
        .filter(candidate -> isIssuedBy(certificate, candidate))
        .max(Comparator.comparing(X509Certificate::getNotAfter));
  }

  private static boolean isIssuedBy(X509Certificate certificate, X509Certificate issuer) {
    if (!certificate.getIssuerX500Principal().equals(issuer.getSubjectX500Principal())) {
      return false;
    }
    try {
      certificate.verify(issuer.getPublicKey());
      return true;
    } catch (GeneralSecurityException _) {
      // Another key has signed it.
      return false;
    }
  }
}
