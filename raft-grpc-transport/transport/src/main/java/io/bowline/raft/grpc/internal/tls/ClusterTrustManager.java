package io.bowline.raft.grpc.internal.tls;

import static java.util.Objects.requireNonNull;

import com.google.common.base.Throwables;
import io.bowline.raft.grpc.Caller;
import io.bowline.raft.grpc.internal.net.NetworkInputChecks;
import io.bowline.raft.grpc.internal.net.ThrottledWarnings;
import java.io.IOException;
import java.net.Socket;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.SignatureException;
import java.security.cert.CertPathBuilderException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.List;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedTrustManager;
import javax.net.ssl.X509TrustManager;
import org.jspecify.annotations.Nullable;

/// Validates certificate chains: the peer's during a handshake, and this side's own before use.
///
/// A chain must lead to a trusted CA, or satisfy the user's trust manager. Its leaf must carry an
/// identity, a name of the form `bowline://CLUSTER/ROLE/NAME`, for this cluster, and no issuer may
/// carry one. The identity replaces host name verification, because a host name does not prove
/// membership. Thread-safe.
final class ClusterTrustManager extends X509ExtendedTrustManager {
  /// The authentication type that the JDK passes for a TLS 1.3 server. Ignored for clients.
  private static final String TLS13_AUTH_TYPE = "UNKNOWN";

  private final List<X509Certificate> trusted;

  /// Validates chains against [#trusted]. Null if the user's manager lists no CAs.
  private final @Nullable X509TrustManager pkixTrustManager;

  private final @Nullable X509TrustManager userTrustManager;
  private final IdentityMapper names;
  private final String cluster;
  private final ThrottledWarnings warnings;

  @FunctionalInterface
  private interface ChainValidation {
    void run() throws CertificateException;
  }

  ClusterTrustManager(
      TrustSources.Trust trust, IdentityMapper names, String cluster, ThrottledWarnings warnings)
      throws GeneralSecurityException, IOException {
    this.trusted = List.copyOf(trust.authorities());
    this.pkixTrustManager = trusted.isEmpty() ? null : pkix(trusted);
    this.userTrustManager = trust.manager();
    this.names = names;
    this.cluster = cluster;
    this.warnings = warnings;
  }

  private static X509TrustManager pkix(List<X509Certificate> trusted)
      throws GeneralSecurityException, IOException {
    KeyStore store = KeyStore.getInstance("PKCS12");
    store.load(null, null);
    for (int i = 0; i < trusted.size(); i++) {
      store.setCertificateEntry("authority " + i, trusted.get(i));
    }
    TrustManagerFactory factory = TrustManagerFactory.getInstance("PKIX");
    factory.init(store);
    return (X509TrustManager) factory.getTrustManagers()[0];
  }

  /// Returns why a peer with the same CAs would reject this side's chain now, or null.
  @Nullable String ownChainProblem(List<X509Certificate> ownChain) {
    X509Certificate[] chain = ownChain.toArray(X509Certificate[]::new);
    String asClient = problem(chain, false, () -> validateOwn(chain, false));
    Certificates.Name name = names.name(chain[0]);
    boolean isServer = name != null && name.caller().role() == Caller.Role.NODE;
    return asClient == null && isServer
        ? problem(chain, true, () -> validateOwn(chain, true))
        : asClient;
  }

  /// Warns about a leaf that can sign certificates. OpenSSL creates such leaves by default.
  void warnIfCa(X509Certificate leaf) {
    if (leaf.getBasicConstraints() >= 0) {
      warnings.warnUntrusted(
          "leaf certificate has CA:TRUE",
          names.describe(leaf) + ". Reissue it with basicConstraints=CA:FALSE");
    }
  }

  private void check(
      X509Certificate[] chain, String authType, boolean asServer, @Nullable SSLEngine engine)
      throws CertificateException {
    String problem =
        problem(chain, asServer, () -> validateRemote(chain, authType, asServer, engine));
    if (problem != null) {
      String message = names.refusal(chain[0], problem);
      warnings.warnUntrusted("TLS", message);
      throw new CertificateException(message);
    }
    warnIfCa(chain[0]);
  }

  private @Nullable String problem(
      X509Certificate[] chain, boolean asServer, ChainValidation validation) {
    String problem = Certificates.validityProblem(chain[0], Instant.now());
    problem = problem == null ? chainProblem(validation) : problem;
    problem = problem == null ? issuerProblem(chain) : problem;
    return problem == null ? identityProblem(chain[0], asServer) : problem;
  }

  /// Returns an error if an issuer in the chain has a `bowline://` or mapped name, which identifies
  /// a node, client or operator; otherwise null. Without this check, a client whose certificate has
  /// CA:TRUE could issue itself a certificate with any name.
  private @Nullable String issuerProblem(X509Certificate[] chain) {
    return CertificateChains.issuerWithIdentity(List.of(chain), trusted, names)
        .map(issuer ->
            "an issuer carries a Bowline identity ("
                + names.describe(issuer)
                + "); use a CA that has no bowline:// or mapped name")
        .orElse(null);
  }

  /// Does not consult the user's manager, which may work only during a handshake.
  private void validateOwn(X509Certificate[] chain, boolean asServer) throws CertificateException {
    if (pkixTrustManager != null) {
      validate(pkixTrustManager, chain, TLS13_AUTH_TYPE, asServer);
    }
  }

  private void validateRemote(
      X509Certificate[] chain, String authType, boolean asServer, @Nullable SSLEngine engine)
      throws CertificateException {
    if (engine == null || !(userTrustManager instanceof X509ExtendedTrustManager extended)) {
      validate(
          userTrustManager == null ? requireNonNull(pkixTrustManager) : userTrustManager,
          chain,
          authType,
          asServer);
    } else if (asServer) {
      // gRPC requests host name verification, which the identity check replaces.
      SSLParameters parameters = engine.getSSLParameters();
      parameters.setEndpointIdentificationAlgorithm("");
      engine.setSSLParameters(parameters);
      extended.checkServerTrusted(chain, authType, engine);
    } else {
      extended.checkClientTrusted(chain, authType, engine);
    }
  }

  private static void validate(
      X509TrustManager manager, X509Certificate[] chain, String authType, boolean asServer)
      throws CertificateException {
    if (asServer) {
      manager.checkServerTrusted(chain, authType);
    } else {
      manager.checkClientTrusted(chain, authType);
    }
  }

  private static @Nullable String chainProblem(ChainValidation validation) {
    try {
      validation.run();
      return null;
    } catch (CertificateException e) {
      Throwable cause = Throwables.getRootCause(e);
      boolean isUnknownIssuer =
          cause instanceof CertPathBuilderException || cause instanceof SignatureException;
      return (isUnknownIssuer
              ? "it does not chain to a trusted CA ("
              : "its chain fails validation (")
          + NetworkInputChecks.sanitize(cause)
          + ")";
    }
  }

  private @Nullable String identityProblem(X509Certificate leaf, boolean asServer) {
    Certificates.Name name = names.name(leaf);
    if (name == null) {
      return "it " + names.missingIdentity(leaf);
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
    check(chain, authType, false, null);
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String authType, Socket socket)
      throws CertificateException {
    check(chain, authType, false, null);
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
      throws CertificateException {
    check(chain, authType, false, engine);
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String authType)
      throws CertificateException {
    check(chain, authType, true, null);
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String authType, Socket socket)
      throws CertificateException {
    check(chain, authType, true, null);
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
      throws CertificateException {
    check(chain, authType, true, engine);
  }

  /// Returns no issuers, so that a client always presents its certificate and any problem with it
  /// can be reported.
  @Override
  public X509Certificate[] getAcceptedIssuers() {
    return new X509Certificate[0];
  }
}
