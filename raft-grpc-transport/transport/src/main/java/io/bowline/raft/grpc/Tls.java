package io.bowline.raft.grpc;

import static java.util.Objects.requireNonNull;

import io.bowline.raft.grpc.internal.tls.CertifiedKey;
import io.bowline.raft.grpc.internal.tls.CredentialSource;
import io.bowline.raft.grpc.internal.tls.IdentityMapper;
import io.bowline.raft.grpc.internal.tls.KeySources;
import io.bowline.raft.grpc.internal.tls.TlsContext;
import io.bowline.raft.grpc.internal.tls.TrustSources;
import io.bowline.raft.logging.GuardedLogger;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.internal.Problems;
import java.nio.file.Path;
import java.security.KeyStore;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;
import javax.net.ssl.X509KeyManager;
import javax.net.ssl.X509TrustManager;
import org.jspecify.annotations.Nullable;

/// Mutual TLS 1.3 credentials for [GrpcTransport] and [GrpcClientTransport]; see
/// docs/operations/security.md. A certificate identifies its holder by the subject alternative name
/// `bowline://CLUSTER/ROLE/NAME`, where the role is `node`, `client` or `admin`. Use [#builder] for
/// other names, encrypted keys, key stores and custom managers.
///
/// While a transport uses this object, the files are reloaded every second. Changes apply to new
/// connections; existing connections stay open until their certificate expires. New files are
/// logged and ignored if they do not match each other, name another identity, or would replace a
/// valid chain with one that fails validation against the CA file. An invalid chain at startup is
/// logged but still used.
///
/// Thread-safe; transports may share one instance.
public final class Tls {
  private static final GuardedLogger LOG = GuardedLogger.of(Tls.class);

  private final TlsContext context;

  private Tls(TlsContext context) {
    this.context = context;
  }

  /// Loads the credentials of a node, client or operator that has its own certificate.
  ///
  /// @param certificate the leaf certificate and any intermediate certificates, in any order
  /// @param key an unencrypted private key; see [Builder#key(Path)]
  /// @param authorities one or more trusted CA certificates
  /// @throws io.bowline.raft.model.ConfigException if the files are invalid; it lists every problem
  public static Tls of(Path certificate, Path key, Path authorities) {
    return builder().certificate(certificate).key(key).authorities(authorities).build();
  }

  /// Loads only the trusted CAs, for a client that authenticates with a token.
  ///
  /// @param cluster the cluster that the nodes' certificates must name
  /// @throws io.bowline.raft.model.ConfigException if the file contains no certificate
  public static Tls trusting(ClusterId cluster, Path authorities) {
    return builder().cluster(cluster).authorities(authorities).build();
  }

  /// Returns a builder for credentials in any supported form.
  public static Builder builder() {
    return new Builder();
  }

  /// Returns the days until the certificate in use or one of its issuers expires, whichever is
  /// first. The result is negative after that time, and infinite for a client without a
  /// certificate.
  public double daysLeft() {
    return context.daysLeft();
  }

  /// Returns the days for which the certificate that [#daysLeft] describes was issued.
  public double lifetimeDays() {
    return context.lifetimeDays();
  }

  TlsContext context() {
    return context;
  }

  static @Nullable TlsContext contextOrNull(@Nullable Tls tls) {
    return tls == null ? null : tls.context;
  }

  /// Builds a [Tls]. Set one of `certificate`, `keyStore` and `keyManager`, and one of
  /// `authorities`, `trustStore` and `trustManager`; a second call of these throws
  /// [IllegalStateException]. A client that authenticates with a token sets `cluster` instead of a
  /// certificate.
  ///
  /// Files may be at most 1 MiB. Passwords are copied and kept for reloads. Not thread-safe.
  public static final class Builder {
    // Both maps are keyed by the name of the setting, so that build() can report conflicts.
    private final Map<String, BiFunction<KeySources, Problems, CredentialSource<CertifiedKey>>>
        keys = new LinkedHashMap<>();
    private final Map<String, Function<Problems, CredentialSource<TrustSources.Trust>>> trust =
        new LinkedHashMap<>();
    private final List<Map.Entry<String, String>> mappings = new ArrayList<>();
    private @Nullable Path key;
    private char @Nullable [] keyPassword;
    private @Nullable String keyAlias;
    private @Nullable ClusterId cluster;

    private Builder() {}

    /// Sets a PEM, DER or PKCS #7 file with the leaf certificate and any intermediate certificates,
    /// in any order.
    public Builder certificate(Path file) {
      requireNonNull(file, "file");
      keys.put("certificate", (sources, _) -> sources.files(file, key));
      return this;
    }

    /// Sets a PEM or DER file with an EC, RSA or Ed25519 private key in PKCS #8, PKCS #1 or SEC 1
    /// format. By default, the key is read from the [#certificate] file.
    public Builder key(Path file) {
      this.key = requireNonNull(file, "file");
      return this;
    }

    /// Sets the password of an encrypted PKCS #8 key or of a key store entry. For a key store file,
    /// the default is the store's password.
    public Builder keyPassword(char[] password) {
      this.keyPassword = password.clone();
      return this;
    }

    /// Selects the key if the key store or key manager has several.
    public Builder keyAlias(String alias) {
      this.keyAlias = requireNonNull(alias, "alias");
      return this;
    }

    /// Reads the key and its chain from a PKCS12 or JKS file. The password may be empty.
    public Builder keyStore(Path file, char[] password) {
      requireNonNull(file, "file");
      char[] copy = password.clone();
      keys.put("keyStore", (sources, _) -> sources.store(file, copy));
      return this;
    }

    /// Takes the key and its chain from a loaded store. Changes after [#build] are ignored.
    public Builder keyStore(KeyStore store) {
      requireNonNull(store, "store");
      keys.put("keyStore", (sources, problems) -> sources.store(store, problems));
      return this;
    }

    /// Takes the key and its chain from a thread-safe manager, which is polled every second for a
    /// renewed certificate. All connections use one key: that of [#keyAlias(String)], or else the
    /// only one that `getClientAliases` lists. The key need not be exportable.
    public Builder keyManager(X509KeyManager manager) {
      requireNonNull(manager, "manager");
      return keyManager(() -> manager);
    }

    /// Like [#keyManager(X509KeyManager)], for a manager that is replaced on renewal. The supplier
    /// is called every second on a shared thread, and must not block.
    public Builder keyManager(Supplier<? extends X509KeyManager> supplier) {
      requireNonNull(supplier, "supplier");
      keys.put("keyManager", (sources, _) -> sources.manager(supplier));
      return this;
    }

    /// A second source would silently replace the CAs of the first.
    private Builder trustOnce(
        String setting, Function<Problems, CredentialSource<TrustSources.Trust>> source) {
      if (trust.putIfAbsent(setting, source) != null) {
        throw new IllegalStateException(setting + " is already set: give all CAs in one call");
      }
      return this;
    }

    /// Trusts the CA certificates in a PEM, DER or PKCS #7 file.
    public Builder authorities(Path file) {
      requireNonNull(file, "file");
      return trustOnce("authorities", _ -> TrustSources.file(file));
    }

    /// Trusts the certificate entries of a PKCS12 or JKS file. The password may be empty.
    public Builder trustStore(Path file, char[] password) {
      requireNonNull(file, "file");
      char[] copy = password.clone();
      return trustOnce("trustStore", _ -> TrustSources.store(file, copy));
    }

    /// Trusts the certificate entries of a loaded store. Changes after [#build] are ignored.
    public Builder trustStore(KeyStore store) {
      requireNonNull(store, "store");
      return trustOnce("trustStore", problems -> TrustSources.store(store, problems));
    }

    /// Validates remote chains with a thread-safe manager. Bowline still checks the leaf's dates,
    /// cluster, role and node ID, and that no issuer has an identity.
    ///
    /// The manager should list its CAs in `getAcceptedIssuers`. Otherwise, the issuer check and
    /// [Tls#daysLeft] cover only the certificates in the chain, and this side's own chain is not
    /// validated.
    public Builder trustManager(X509TrustManager manager) {
      requireNonNull(manager, "manager");
      return trustManager(() -> manager);
    }

    /// Like [#trustManager(X509TrustManager)], for a manager that is replaced when the CAs change.
    /// The supplier is called every second on a shared thread. It must not block, and must return
    /// the same instance until there is a change.
    public Builder trustManager(Supplier<? extends X509TrustManager> supplier) {
      requireNonNull(supplier, "supplier");
      return trustOnce("trustManager", _ -> TrustSources.manager(supplier));
    }

    /// Adds a rule that gives an identity to local and remote certificates that have no
    /// `bowline://` name. Such a certificate is refused unless the rules yield exactly one
    /// identity.
    ///
    /// @param name a URI or DNS subject alternative name, such as `spiffe://example.org/shop/*`. It
    ///   may contain one asterisk, which matches within one path segment or DNS label. DNS names
    ///   match in any case.
    /// @param identity such as `bowline://shop/node/*`, where the asterisk is the matched text
    public Builder mapName(String name, String identity) {
      mappings.add(Map.entry(name.strip(), identity.strip()));
      return this;
    }

    /// Sets the cluster that all certificates must name. The default is that of this side's
    /// certificate.
    public Builder cluster(ClusterId cluster) {
      this.cluster = requireNonNull(cluster, "cluster");
      return this;
    }

    /// Loads the credentials.
    ///
    /// @throws io.bowline.raft.model.ConfigException if the settings or the credentials are invalid
    public Tls build() {
      Problems problems = new Problems("Tls");
      problems.unless(keys.size() <= 1, "%s are set together: set one of them", keys.keySet());
      problems.unless(trust.size() <= 1, "%s are set together: set one of them", trust.keySet());
      problems.unless(
          !trust.isEmpty(), "no CA is set: set authorities, trustStore or trustManager");
      problems.unless(
          !keys.isEmpty() || cluster != null,
          "no certificate is set: set certificate, keyStore or keyManager,"
              + " or set cluster for a client that uses a token");
      problems.unless(
          key == null || keys.containsKey("certificate"),
          "key=%s has no certificate: set certificate",
          key);
      IdentityMapper names = new IdentityMapper(mappings, problems);
      problems.throwIfAny();

      KeySources sources = new KeySources(names, keyPassword, keyAlias);
      var keySource =
          keys.isEmpty()
              ? KeySources.none()
              : keys.values().iterator().next().apply(sources, problems);
      var trustSource = trust.values().iterator().next().apply(problems);
      problems.throwIfAny();
      return new Tls(new TlsContext(keySource, trustSource, names, cluster, LOG));
    }
  }
}
