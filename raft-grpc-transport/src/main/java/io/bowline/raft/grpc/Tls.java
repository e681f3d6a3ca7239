package io.bowline.raft.grpc;

import io.bowline.raft.grpc.internal.tls.TlsContext;
import io.bowline.raft.logging.GuardedLogger;
import io.bowline.raft.model.ClusterId;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * Mutual TLS 1.3 from PEM files, for {@link GrpcTransport} and {@link GrpcClientTransport}; see
 * docs/operations/security.md. A certificate names its holder by the alternative name {@code
 * bowline://CLUSTER/ROLE/NAME}, with the role {@code node}, {@code client} or {@code admin}.
 *
 * <p>While a transport uses it, the files are read again each second. New ones count for new
 * connections, and those that are open stay until their certificate expires. New files are logged
 * and ignored if they do not match each other, name another identity, or would replace a valid
 * chain with one that fails validation against the CA file. An invalid chain at startup is logged
 * but still used.
 *
 * <p>Thread-safe; transports may share one instance.
 */
public final class Tls {
  private static final GuardedLogger LOG = GuardedLogger.of(Tls.class);

  private final TlsContext context;

  private Tls(TlsContext context) {
    this.context = context;
  }

  /**
   * Of a node, or of a client with a certificate.
   *
   * @param certificate its own, and behind it those that lead to an authority
   * @param key PKCS #8, not encrypted: EC, RSA or Ed25519
   * @param authorities whose certificates are believed; one or more
   * @throws io.bowline.raft.model.ConfigException naming all that is wrong with the files
   */
  public static Tls of(Path certificate, Path key, Path authorities) {
    return new Tls(TlsContext.of(certificate, key, authorities, LOG));
  }

  /**
   * Of a client that is known by a token.
   *
   * @param cluster whose nodes it talks to
   * @throws io.bowline.raft.model.ConfigException if the file holds no certificate
   */
  public static Tls trusting(ClusterId cluster, Path authorities) {
    return new Tls(TlsContext.trusting(cluster, authorities, LOG));
  }

  /**
   * Returns the days until the certificate in use or one of its issuers expires, whichever is
   * first. The result is negative after that time, and infinite for a client without a certificate.
   */
  public double daysLeft() {
    return context.daysLeft();
  }

  TlsContext context() {
    return context;
  }

  static @Nullable TlsContext contextOrNull(@Nullable Tls tls) {
    return tls == null ? null : tls.context;
  }
}
