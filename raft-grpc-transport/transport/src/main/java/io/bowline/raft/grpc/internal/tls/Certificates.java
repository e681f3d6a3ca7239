package io.bowline.raft.grpc.internal.tls;

import com.google.common.base.Ascii;
import io.bowline.raft.grpc.Caller;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/// Inspects certificates. [IdentityMapper] determines whom they identify.
public final class Certificates {
  /// The identity in a certificate.
  ///
  /// @param ignoresCase whether the name comes from a DNS label, whose case has no meaning (RFC
  ///   5280 §7.2)
  record Name(String cluster, Caller caller, boolean ignoresCase) {
    /// Returns whether a certificate with this name proves the other identity.
    boolean proves(Name other) {
      return cluster.equals(other.cluster)
          && caller.role() == other.caller.role()
          && (ignoresCase
              ? Ascii.equalsIgnoreCase(caller.name(), other.caller.name())
              : caller.name().equals(other.caller.name()));
    }

    @Override
    public String toString() {
      return caller + " of cluster '" + cluster + "'";
    }
  }

  private Certificates() {}

  /// Returns why the certificate is outside its validity period at `now`, or null if it is valid.
  static @Nullable String validityProblem(X509Certificate certificate, Instant now) {
    if (now.isAfter(certificate.getNotAfter().toInstant())) {
      return "it has expired";
    }
    return now.isBefore(certificate.getNotBefore().toInstant())
        ? "it is not valid yet, by this machine's clock"
        : null;
  }

  /// Returns the nanoseconds until just after `end`, capped at a century to avoid overflow.
  public static long nanosUntil(Instant end) {
    long millis =
        Math.min(Duration.between(Instant.now(), end).toMillis(), TimeUnit.DAYS.toMillis(36_500));
    return TimeUnit.MILLISECONDS.toNanos(millis + 10);
  }

  /// Returns the remote side's leaf certificate, or null if it presented none.
  public static @Nullable X509Certificate peerCertificate(@Nullable SSLSession session) {
    try {
      return session == null ? null : (X509Certificate) session.getPeerCertificates()[0];
    } catch (SSLPeerUnverifiedException _) {
      return null;
    }
  }
}
