package io.bowline.raft.grpc.internal.tls;

import static io.bowline.raft.grpc.internal.tls.CredentialException.collect;

import io.bowline.raft.grpc.internal.tls.CredentialSource.Content;
import io.bowline.raft.model.internal.Problems;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.Supplier;
import javax.net.ssl.X509TrustManager;
import org.jspecify.annotations.Nullable;

/// Loads the CAs to trust from a certificate file, a trust store or a user's trust manager.
public final class TrustSources {
  /// The basis for validating chains.
  ///
  /// @param authorities the trusted CAs; empty only if the manager does not list them
  /// @param manager the user's replacement for the JDK's validation of remote chains, or null
  public record Trust(List<X509Certificate> authorities, @Nullable X509TrustManager manager) {}

  private TrustSources() {}

  public static CredentialSource<Trust> file(Path path) {
    return () -> {
      CredentialFile file = CredentialFile.read("authorities", path);
      return new Content<>(
          file,
          problems ->
              collect(file.setting(), problems, () -> new Trust(file.certificates(), null)));
    };
  }

  public static CredentialSource<Trust> store(Path path, char[] password) {
    return () -> {
      CredentialFile file = CredentialFile.read("trustStore", path);
      return new Content<>(
          file,
          problems -> collect(file.setting(), problems, () -> fromStore(file.keyStore(password))));
    };
  }

  /// Copies the CAs at once, because a key store is not safe to read while its owner changes it.
  public static CredentialSource<Trust> store(KeyStore store, Problems problems) {
    Trust trust = collect("trustStore", problems, () -> fromStore(store));
    return () -> new Content<>(List.of(), _ -> trust);
  }

  public static CredentialSource<Trust> manager(Supplier<? extends X509TrustManager> supplier) {
    return () -> {
      X509TrustManager manager = supplier.get();
      X509Certificate[] issuers = manager.getAcceptedIssuers();
      Trust trust = new Trust(issuers == null ? List.of() : List.of(issuers), manager);
      return new Content<>(trust, _ -> trust);
    };
  }

  private static Trust fromStore(KeyStore store) throws GeneralSecurityException {
    List<X509Certificate> authorities = new ArrayList<>();
    for (String alias : Collections.list(store.aliases())) {
      if (store.isCertificateEntry(alias)) {
        authorities.add((X509Certificate) store.getCertificate(alias));
      }
    }
    if (authorities.isEmpty()) {
      throw new CredentialException(
          "has no certificate that is marked as trusted: add the CA with `keytool -importcert`");
    }
    return new Trust(authorities, null);
  }
}
