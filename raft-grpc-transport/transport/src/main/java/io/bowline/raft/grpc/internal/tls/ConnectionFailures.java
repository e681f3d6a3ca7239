package io.bowline.raft.grpc.internal.tls;

import io.bowline.raft.grpc.internal.net.DependencyCheck;
import io.bowline.raft.grpc.internal.net.NettySocketErrors;
import io.bowline.raft.grpc.internal.net.NetworkInputChecks;
import io.bowline.raft.logging.CauseChain;
import io.grpc.Status;
import java.io.IOException;
import java.net.ConnectException;
import java.net.UnknownHostException;
import java.nio.channels.ClosedChannelException;
import java.security.cert.CertificateException;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/// Explains why a connection failed. A certificate is mentioned only if one side rejected it or it
/// has a known defect, because handshakes also fail when a machine is merely slow.
///
/// The JDK reveals TLS alerts only in exception messages, so this class matches their text.
public final class ConnectionFailures {
  private static final String CLOSED = "the remote side closed the connection";
  private static final Pattern CERTIFICATE_ALERT =
      Pattern.compile("Received fatal alert: (\\w*certificate\\w*|unknown_ca)");

  /// A client that gives up before it has the handshake keys sends an unencrypted alert. The server
  /// reports that alert as a record that is too short to decrypt.
  private static final Pattern ABANDONED =
      Pattern.compile("Insufficient buffer remaining for AEAD|close_notify|user_canceled");

  private ConnectionFailures() {}

  /// Whether either side rejected the other's certificate in the TLS handshake.
  public static boolean isCertificateRejection(Status status) {
    return CauseChain.of(status.getCause()).stream()
        .anyMatch(
            cause -> cause instanceof CertificateException || certificateAlert(cause) != null);
  }

  /// Explains the failed TLS handshake of an accepted connection.
  static String describeIncoming(Throwable error, TlsContext tls) {
    String known = describeTlsError(error, tls);
    if (known != null) {
      return known;
    }
    return wasClosed(error)
        ? CLOSED + ": it may have timed out or stopped, or be a TCP probe" + ownDefect(tls)
        : NetworkInputChecks.sanitize(error);
  }

  /// Explains why an outgoing stream closed.
  static String describeOutgoing(Status status, boolean wasOpen, @Nullable TlsContext tls) {
    // Mixed gRPC modules fail in a client only once it connects.
    if (status.getCause() instanceof LinkageError error) {
      return DependencyCheck.describeIncompatibility(error);
    }
    String known = tls == null ? null : describeTlsError(status.getCause(), tls);
    if (known != null) {
      return known;
    }
    String description = String.valueOf(status.getDescription());
    boolean closed =
        wasClosed(status.getCause())
            || description.startsWith("Network closed")
            || description.startsWith("Connection closed");
    if (wasOpen || !closed) {
      return format(status);
    }
    // A rejected certificate can look like this too, if the connection closes before the alert.
    return CLOSED
        + ": check its log"
        + (tls == null ? ", and whether it requires TLS" : ownDefect(tls));
  }

  private static @Nullable String describeTlsError(@Nullable Throwable error, TlsContext tls) {
    List<Throwable> causes = CauseChain.of(error);
    // Check these first, because their messages quote names that the remote side chose.
    for (Throwable cause : causes) {
      if (cause instanceof CertificateException) {
        return cause.getMessage();
      }
    }
    for (Throwable cause : causes) {
      String alert = certificateAlert(cause);
      String message = tlsMessage(cause);
      if (alert != null) {
        return describeRejection(alert, tls);
      } else if (cause.getClass().getSimpleName().equals("NotSslRecordException")) {
        return "the remote side uses plaintext or another protocol, but this side uses TLS";
      } else if (message.contains("handshake timed out")) {
        return "the TLS handshake timed out: check the network and the load on both machines";
      } else if (message.contains("Empty client certificate chain")) {
        return "the remote side sent no certificate: give it one, or set an authenticator for tokens";
      } else if (message.contains("protocol_version") || message.contains("TLSv1")) {
        return "both sides need TLS 1.3 (" + NetworkInputChecks.sanitize(message) + ")";
      }
    }
    return null;
  }

  private static String describeRejection(String alert, TlsContext tls) {
    if (tls.name() == null) {
      return "the node requires a client certificate: set one, or give the node an authenticator";
    }
    String defect = tls.ownProblem();
    return "the remote side rejected this side's certificate (TLS alert "
        + alert
        + "); "
        + (defect != null
            ? defect
            : tls.describeOwn()
                + ". Check the remote side's CAs, cluster, name mapping and clock;"
                + " its log has the reason");
  }

  private static String ownDefect(TlsContext tls) {
    String defect = tls.ownProblem();
    return defect == null ? "" : ". A possible cause is that " + defect;
  }

  private static boolean wasClosed(@Nullable Throwable error) {
    return CauseChain.of(error).stream()
        .anyMatch(cause ->
            cause instanceof ClosedChannelException
                || (cause instanceof IOException
                    && !(cause instanceof UnknownHostException)
                    && !(cause instanceof ConnectException)
                    && NettySocketErrors.isReset(cause))
                || ABANDONED.matcher(tlsMessage(cause)).find());
  }

  private static @Nullable String certificateAlert(Throwable error) {
    Matcher alert = CERTIFICATE_ALERT.matcher(tlsMessage(error));
    return alert.find() ? alert.group(1) : null;
  }

  private static String tlsMessage(Throwable error) {
    return error instanceof SSLException ? String.valueOf(error.getMessage()) : "";
  }

  private static String format(Status status) {
    StringBuilder text = new StringBuilder(status.getCode().toString());
    if (status.getDescription() != null) {
      text.append(": ").append(status.getDescription());
    }
    Throwable cause = status.getCause();
    if (cause != null && cause.getMessage() != null) {
      text.append(" (").append(cause.getMessage()).append(')');
    }
    // gRPC appends the names of Netty's handlers, which do not help an operator.
    return text.toString().replaceAll("\nChannel Pipeline: \\[[^\\]]*]", "");
  }
}
