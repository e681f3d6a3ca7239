package io.bowline.raft.grpc.internal.tls;

import com.google.common.base.Throwables;
import io.bowline.raft.grpc.Caller;
import io.bowline.raft.grpc.internal.net.NetworkInputChecks;
import io.bowline.raft.grpc.internal.net.ThrottledWarnings;
import java.io.IOException;
import java.net.Socket;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.List;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedTrustManager;
import javax.net.ssl.X509TrustManager;
import org.jspecify.annotations.Nullable;

/**
 * Validates certificate chains: the peer's during a handshake, and this side's own before use.
 *
 * <p>A chain must lead to a trusted CA. Its leaf must carry an identity, a name of the form {@code
 * bowline://CLUSTER/ROLE/NAME}, for this cluster, and no issuer may carry one. The identity
 * replaces host name verification, because a host name does not prove membership. Thread-safe.
 */
final class ClusterTrustManager extends X509ExtendedTrustManager {
  /** The authentication type that the JDK passes for a TLS 1.3 server. Ignored for clients. */
  private static final String TLS13_AUTH_TYPE = "UNKNOWN";

  private final List<X509Certificate> trusted;
  private final X509TrustManager pkixTrustManager;
  private final String cluster;
  private final ThrottledWarnings warnings;

  ClusterTrustManager(List<X509Certificate> trusted, String cluster, ThrottledWarnings warnings)
      throws GeneralSecurityException, IOException {
    KeyStore store = KeyStore.getInstance("PKCS12");
    store.load(null, null);
    for (int i = 0; i < trusted.size(); i++) {
      store.setCertificateEntry("authority " + i, trusted.get(i));
    }
    TrustManagerFactory factory = TrustManagerFactory.getInstance("PKIX");
    factory.init(store);
    this.pkixTrustManager = (X509TrustManager) factory.getTrustManagers()[0];
    this.cluster = cluster;
    this.trusted = List.copyOf(trusted);
    this.warnings = warnings;
  }

  /** Returns why a peer with the same CAs would reject this side's chain now, or null. */
  @Nullable String ownChainProblem(List<X509Certificate> ownChain) {
    X509Certificate[] chain = ownChain.toArray(X509Certificate[]::new);
    String asClient = problem(chain, TLS13_AUTH_TYPE, false);
    Certificates.Name name = Certificates.name(chain[0]);
    boolean isServer = name != null && name.caller().role() == Caller.Role.NODE;
    return asClient == null && isServer ? problem(chain, TLS13_AUTH_TYPE, true) : asClient;
  }

  /** Warns about a leaf that can sign certificates. OpenSSL creates such leaves by default. */
  void warnIfCa(X509Certificate leaf) {
    if (leaf.getBasicConstraints() >= 0) {
      warnings.warnUntrusted(
          "leaf certificate has CA:TRUE",
          Certificates.describe(leaf) + ". Reissue it with basicConstraints=CA:FALSE");
    }
  }

  private void check(X509Certificate[] chain, String authType, boolean asServer)
      throws CertificateException {
    String problem = problem(chain, authType, asServer);
    if (problem != null) {
      String message = Certificates.refusal(chain[0], problem);
      warnings.warnUntrusted("TLS", message);
      throw new CertificateException(message);
    }
    warnIfCa(chain[0]);
  }

  private @Nullable String problem(X509Certificate[] chain, String authType, boolean asServer) {
    String problem = Certificates.validityProblem(chain[0], Instant.now());
    problem = problem == null ? chainProblem(chain, authType, asServer) : problem;
    problem = problem == null ? issuerProblem(chain) : problem;
    return problem == null ? identityProblem(Certificates.name(chain[0]), asServer) : problem;
  }

  /**
   * Returns an error if an issuer in the chain has a {@code bowline://} name, which identifies a
   * node, client or operator; otherwise null. Without this check, a client whose certificate has
   * CA:TRUE could issue itself a certificate with any name.
   */
  private @Nullable String issuerProblem(X509Certificate[] chain) {
    return CertificateChains.issuerWithIdentity(List.of(chain), trusted)
        .map(
            issuer ->
                "an issuer carries a Bowline identity ("
                    + Certificates.describe(issuer)
                    + "); use a CA that has no bowline:// name")
        .orElse(null);
  }

  private @Nullable String chainProblem(
      X509Certificate[] chain, String authType, boolean asServer) {
    try {
      if (asServer) {
        pkixTrustManager.checkServerTrusted(chain, authType);
      } else {
        pkixTrustManager.checkClientTrusted(chain, authType);
      }
      return null;
    } catch (CertificateException e) {
      return "it does not chain to a trusted CA ("
          + NetworkInputChecks.sanitize(Throwables.getRootCause(e))
          + ")";
    }
  }

  private @Nullable String identityProblem(Certificates.@Nullable Name name, boolean asServer) {
    if (name == null) {
      return "it needs exactly one alternative name " + Certificates.IDENTITY_FORMAT;
    }
    if (!name.cluster().equals(cluster)) {
      return "the certificate belongs to another cluster; this is cluster '" + cluster + "'";
    }
    return asServer && name.caller().role() != Caller.Role.NODE
        ? "a server must have a node certificate"
        : null;
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String authType)
      throws CertificateException {
    check(chain, authType, false);
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String authType, Socket socket)
      throws CertificateException {
    check(chain, authType, false);
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
      throws CertificateException {
    check(chain, authType, false);
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String authType)
      throws CertificateException {
    check(chain, authType, true);
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String authType, Socket socket)
      throws CertificateException {
    check(chain, authType, true);
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
      throws CertificateException {
    check(chain, authType, true);
  }

  /**
   * Returns no issuers, so that a client always presents its certificate and any problem with it
   * can be reported.
   */
  @Override
  public X509Certificate[] getAcceptedIssuers() {
    return new X509Certificate[0];
  }
}
