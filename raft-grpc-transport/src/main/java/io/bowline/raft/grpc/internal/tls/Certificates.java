package io.bowline.raft.grpc.internal.tls;

import com.google.common.base.Ascii;
import io.bowline.raft.grpc.Caller;
import io.bowline.raft.grpc.internal.net.NetworkInputChecks;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import javax.security.auth.x500.X500Principal;
import org.jspecify.annotations.Nullable;

/**
 * Inspects certificates. A certificate's identity is its single subject alternative name of the
 * form {@code bowline://CLUSTER/ROLE/NAME}. DNS plays no part.
 */
public final class Certificates {
  static final String IDENTITY_FORMAT =
      "bowline://CLUSTER/node/ID, bowline://CLUSTER/client/NAME or bowline://CLUSTER/admin/NAME";

  // The type code of a URI subject alternative name (RFC 5280 §4.2.1.6).
  private static final int URI_NAME = 6;
  private static final Pattern NAME =
      Pattern.compile("bowline://([\\w.-]{1,63})/(node|client|admin)/([\\w.-]{1,63})");

  /** The identity in a certificate. */
  record Name(String cluster, Caller caller) {
    @Override
    public String toString() {
      return caller + " of cluster '" + cluster + "'";
    }
  }

  private Certificates() {}

  /** Returns the certificate's identity, or null if it has none or more than one. */
  static @Nullable Name name(X509Certificate certificate) {
    List<Matcher> found =
        uris(certificate).stream().map(NAME::matcher).filter(Matcher::matches).toList();
    if (found.size() != 1) {
      return null;
    }
    Matcher name = found.get(0);
    return new Name(
        name.group(1),
        new Caller(Caller.Role.valueOf(name.group(2).toUpperCase(Locale.ROOT)), name.group(3)));
  }

  /** Whether the certificate has any {@code bowline://} name, even a malformed or ambiguous one. */
  static boolean hasIdentity(X509Certificate certificate) {
    return uris(certificate).stream().anyMatch(uri -> uri.startsWith("bowline://"));
  }

  private static List<String> uris(X509Certificate certificate) {
    try {
      Collection<List<?>> all = certificate.getSubjectAlternativeNames();
      return all == null
          ? List.of()
          : all.stream()
              .filter(one -> one.get(0).equals(URI_NAME))
              .map(one -> String.valueOf(one.get(1)))
              .toList();
    } catch (CertificateParsingException e) {
      return List.of();
    }
  }

  /**
   * Returns why the certificate is outside its validity period at {@code now}, or null if it is
   * valid.
   */
  static @Nullable String validityProblem(X509Certificate certificate, Instant now) {
    if (now.isAfter(certificate.getNotAfter().toInstant())) {
      return "it has expired";
    }
    return now.isBefore(certificate.getNotBefore().toInstant())
        ? "it is not valid yet, by this machine's clock"
        : null;
  }

  /**
   * Returns the nanoseconds until just after {@code end}, capped at a century to avoid overflow.
   */
  public static long nanosUntil(Instant end) {
    long millis =
        Math.min(Duration.between(Instant.now(), end).toMillis(), TimeUnit.DAYS.toMillis(36_500));
    return TimeUnit.MILLISECONDS.toNanos(millis + 10);
  }

  /** Returns the remote side's leaf certificate, or null if it presented none. */
  public static @Nullable X509Certificate peerCertificate(@Nullable SSLSession session) {
    try {
      return session == null ? null : (X509Certificate) session.getPeerCertificates()[0];
    } catch (SSLPeerUnverifiedException none) {
      return null;
    }
  }

  static String refusal(X509Certificate certificate, String why) {
    return "the certificate of " + describe(certificate) + ", is refused: " + why;
  }

  /** Describes a certificate for logs. Its names are untrusted, so they are sanitized. */
  static String describe(X509Certificate certificate) {
    Name name = name(certificate);
    return (name == null ? quoted(certificate.getSubjectX500Principal()) : name)
        + ", issued by "
        + quoted(certificate.getIssuerX500Principal())
        + ", valid from "
        + certificate.getNotBefore().toInstant()
        + " to "
        + certificate.getNotAfter().toInstant();
  }

  private static String quoted(X500Principal principal) {
    return "'" + NetworkInputChecks.sanitize(Ascii.truncate(principal.getName(), 100, "…")) + "'";
  }
}
