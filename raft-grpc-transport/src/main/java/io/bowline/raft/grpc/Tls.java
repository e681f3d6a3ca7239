package io.bowline.raft.grpc;

import io.bowline.raft.grpc.internal.tls.TlsContext;
import io.bowline.raft.logging.GuardedLogger;
import io.bowline.raft.model.ClusterId;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * Mutual TLS 1.3 credentials from PEM files, for {@link GrpcTransport} and {@link
 * GrpcClientTransport}; see docs/operations/security.md. A certificate identifies its holder by the
 * subject alternative name {@code bowline://CLUSTER/ROLE/NAME}, where the role is {@code node},
 * {@code client} or {@code admin}.
 *
 * <p>While a transport uses this object, the files are reloaded every second. Changes apply to new
 * connections; existing connections stay open until their certificate expires. New files are logged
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
   * Loads the credentials of a node, client or operator that has its own certificate.
   *
   * @param certificate the leaf certificate, followed by any intermediate certificates
   * @param key an unencrypted PKCS #8 private key: EC, RSA or Ed25519
   * @param authorities one or more trusted CA certificates
   * @throws io.bowline.raft.model.ConfigException if the files are invalid; it lists every problem
   */
  public static Tls of(Path certificate, Path key, Path authorities) {
    return new Tls(TlsContext.of(certificate, key, authorities, LOG));
  }

  /**
   * Loads only the trusted CAs, for a client that authenticates with a token.
   *
   * @param cluster the cluster that the nodes' certificates must name
   * @throws io.bowline.raft.model.ConfigException if the file contains no certificate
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
