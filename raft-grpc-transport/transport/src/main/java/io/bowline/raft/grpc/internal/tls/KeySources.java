package io.bowline.raft.grpc.internal.tls;

import static io.bowline.raft.grpc.internal.tls.CredentialException.collect;

import io.bowline.raft.grpc.internal.tls.CredentialSource.Content;
import io.bowline.raft.model.internal.Problems;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.UnrecoverableKeyException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.net.ssl.X509KeyManager;
import org.jspecify.annotations.Nullable;

/// Creates the sources of this side's key. Each checks that the certificate has an identity.
public final class KeySources {
  private final IdentityMapper names;
  private final char @Nullable [] keyPassword;
  private final @Nullable String keyAlias;

  public KeySources(
      IdentityMapper names, char @Nullable [] keyPassword, @Nullable String keyAlias) {
    this.names = names;
    this.keyPassword = keyPassword;
    this.keyAlias = keyAlias;
  }

  /// Returns the source for a client without a certificate. It loads null and reports no problem.
  public static CredentialSource<CertifiedKey> none() {
    return () -> new Content<>(List.of(), _ -> null);
  }

  public CredentialSource<CertifiedKey> files(Path certificate, @Nullable Path key) {
    return () -> {
      CredentialFile chainFile = CredentialFile.read("certificate", certificate);
      CredentialFile keyFile = key == null ? chainFile : CredentialFile.read("key", key);
      return new Content<>(
          List.of(chainFile, keyFile), problems -> fromFiles(chainFile, keyFile, problems));
    };
  }

  public CredentialSource<CertifiedKey> store(Path path, char[] password) {
    return () -> {
      CredentialFile file = CredentialFile.read("keyStore", path);
      return new Content<>(
          file,
          problems ->
              collect(
                  file.setting(), problems, () -> fromStore(file.keyStore(password), password)));
    };
  }

  /// Copies the key at once, because a key store is not safe to read while its owner changes it.
  public CredentialSource<CertifiedKey> store(KeyStore store, Problems problems) {
    CertifiedKey key = collect("keyStore", problems, () -> fromStore(store, new char[0]));
    return () -> new Content<>(List.of(), _ -> key);
  }

  public CredentialSource<CertifiedKey> manager(Supplier<? extends X509KeyManager> supplier) {
    return () -> {
      X509KeyManager manager = supplier.get();
      Map<List<X509Certificate>, String> aliases = aliasesByChain(manager);
      return new Content<>(
          aliases.keySet(),
          problems ->
              collect("keyManager", problems, () -> fromManager(manager, aliases.values())));
    };
  }

  private @Nullable CertifiedKey fromFiles(
      CredentialFile chainFile, CredentialFile keyFile, Problems problems) {
    List<X509Certificate> chain = collect(chainFile.setting(), problems, chainFile::certificates);
    if (chain == null) {
      return null;
    }
    CertifiedKey key =
        collect(
            keyFile.setting(),
            problems,
            () -> CertifiedKey.of(keyFile.privateKey(keyPassword), chain));
    // Without the key, any of the certificates could be the leaf.
    List<X509Certificate> leaves = key == null ? chain : key.chain().subList(0, 1);
    problems.unless(
        leaves.stream().anyMatch(leaf -> names.name(leaf) != null),
        "%s %s",
        chainFile.setting(),
        names.missingIdentity(leaves.getFirst()));
    return key;
  }

  private CertifiedKey fromStore(KeyStore store, char[] storePassword)
      throws GeneralSecurityException {
    List<String> aliases = new ArrayList<>();
    for (String alias : Collections.list(store.aliases())) {
      if (store.getCertificateChain(alias) != null) {
        aliases.add(alias);
      }
    }
    String alias = chooseAlias(aliases);
    try {
      PrivateKey key =
          (PrivateKey) store.getKey(alias, keyPassword == null ? storePassword : keyPassword);
      return withIdentity(
          key,
          Stream.of(store.getCertificateChain(alias)).map(X509Certificate.class::cast).toList());
    } catch (UnrecoverableKeyException e) {
      throw new CredentialException(
          "cannot decrypt the key '" + alias + "': keyPassword is wrong or missing", e);
    }
  }

  /// Lists each chain once, because the JDK's PKIX key manager invents new aliases on every call.
  private Map<List<X509Certificate>, String> aliasesByChain(X509KeyManager manager) {
    List<String> aliases = new ArrayList<>();
    if (keyAlias != null) {
      aliases.add(keyAlias);
    }
    for (String type : PrivateKeyParser.ALGORITHMS) {
      Stream.ofNullable(manager.getClientAliases(type, null))
          .flatMap(Arrays::stream)
          .forEach(aliases::add);
    }
    Map<List<X509Certificate>, String> found = new LinkedHashMap<>();
    for (String alias : aliases) {
      X509Certificate[] chain = manager.getCertificateChain(alias);
      if (chain != null) {
        found.putIfAbsent(List.of(chain), alias);
      }
    }
    return found;
  }

  private CertifiedKey fromManager(X509KeyManager manager, Collection<String> aliases)
      throws GeneralSecurityException {
    String alias = chooseAlias(aliases);
    PrivateKey key = manager.getPrivateKey(alias);
    if (key == null) {
      throw new CredentialException("returned no private key for '" + alias + "'");
    }
    return withIdentity(key, List.of(manager.getCertificateChain(alias)));
  }

  private String chooseAlias(Collection<String> aliases) throws CredentialException {
    if (aliases.isEmpty()) {
      throw new CredentialException(
          "has no private key with a certificate: check that it is not the trust store");
    }
    // The JDK's PKIX key manager puts two numbers before the alias of the key store.
    String wanted = keyAlias == null ? ".*" : "(?i)(\\d+\\.\\d+\\.)?" + Pattern.quote(keyAlias);
    List<String> matching = aliases.stream().filter(alias -> alias.matches(wanted)).toList();
    if (matching.size() != 1) {
      throw new CredentialException(
          (keyAlias == null ? "has several keys" : "has no key '" + keyAlias + "'")
              + ": set keyAlias to one of "
              + String.join(", ", aliases));
    }
    return matching.getFirst();
  }

  private CertifiedKey withIdentity(PrivateKey key, List<X509Certificate> chain)
      throws GeneralSecurityException {
    CertifiedKey certified = CertifiedKey.of(key, chain);
    X509Certificate leaf = certified.chain().getFirst();
    if (names.name(leaf) == null) {
      throw new CredentialException("has a certificate that " + names.missingIdentity(leaf));
    }
    return certified;
  }
}
