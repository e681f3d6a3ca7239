package io.bowline.raft.spring;

import static java.util.Objects.requireNonNull;

import io.bowline.raft.grpc.Tls;
import io.bowline.raft.model.internal.Problems;
import io.bowline.raft.spring.BowlineProperties.TlsFiles;
import java.io.FileNotFoundException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import java.util.stream.Stream;
import javax.net.ssl.X509KeyManager;
import javax.net.ssl.X509TrustManager;
import org.springframework.boot.ssl.SslBundle;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.boot.ssl.SslStoreBundle;
import org.springframework.boot.ssl.pem.PemSslStoreBundle;
import org.springframework.boot.ssl.pem.PemSslStoreDetails;
import org.springframework.util.ResourceUtils;

/// Builds the [Tls] configuration from an SSL bundle, files or class path resources.
final class TlsLoader {
  private record Managers(X509KeyManager key, X509TrustManager trust) {}

  private TlsLoader() {}

  static Tls load(TlsFiles properties, Supplier<SslBundles> bundles) throws FileNotFoundException {
    Tls.Builder tls = Tls.builder();
    for (String mapping : properties.mapNames()) {
      int separator = mapping.lastIndexOf('=');
      tls.mapName(
          mapping.substring(0, separator).strip(), mapping.substring(separator + 1).strip());
    }
    if (!properties.bundle().isEmpty()) {
      useBundle(tls, bundles.get(), properties.bundle());
    } else if (properties
        .locations()
        .anyMatch(location -> location.startsWith(ResourceUtils.CLASSPATH_URL_PREFIX))) {
      useResources(tls, properties);
    } else {
      useFiles(tls, properties);
    }
    return tls.build();
  }

  private static void useFiles(Tls.Builder tls, TlsFiles files) throws FileNotFoundException {
    tls.certificate(path(files.certificate()))
        .key(path(files.key()))
        .authorities(path(files.authorities()));
    if (!files.keyPassword().isEmpty()) {
      tls.keyPassword(files.keyPassword().toCharArray());
    }
  }

  private static Path path(String location) throws FileNotFoundException {
    return location.startsWith(ResourceUtils.FILE_URL_PREFIX)
        ? ResourceUtils.getFile(location).toPath()
        : Path.of(location);
  }

  /// A resource inside a jar has no path, so Spring reads the PEM data, once.
  private static void useResources(Tls.Builder tls, TlsFiles files) {
    PemSslStoreDetails own =
        PemSslStoreDetails.forCertificates(files.certificate())
            .withPrivateKey(files.key())
            .withPrivateKeyPassword(files.keyPassword());
    SslStoreBundle stores =
        new PemSslStoreBundle(own, PemSslStoreDetails.forCertificates(files.authorities()));
    tls.keyStore(stores.getKeyStore()).trustStore(stores.getTrustStore());
  }

  private static void useBundle(Tls.Builder tls, SslBundles bundles, String name) {
    SslBundle bundle = bundles.getBundle(name);
    AtomicReference<Managers> current = new AtomicReference<>(managersOf(name, bundle));
    bundles.addBundleUpdateHandler(name, updated -> current.set(managersOf(name, updated)));
    tls.keyManager(() -> requireNonNull(current.get()).key())
        .trustManager(() -> requireNonNull(current.get()).trust());
    Optional.ofNullable(bundle.getKey().getAlias())
        .filter(alias -> !alias.isEmpty())
        .ifPresent(tls::keyAlias);
  }

  private static Managers managersOf(String name, SslBundle bundle) {
    Problems problems = new Problems("bowline.tls.bundle=" + name);
    problems.unless(
        bundle.getStores().getKeyStore() != null,
        "the bundle has no keystore: add one with this node's certificate and key");
    // Without a truststore, Spring would trust every public CA that the JVM knows.
    problems.unless(
        bundle.getStores().getTrustStore() != null,
        "the bundle has no truststore: add one with the cluster's CA certificates");
    problems.throwIfAny();
    return new Managers(
        first(X509KeyManager.class, bundle.getManagers().getKeyManagers()),
        first(X509TrustManager.class, bundle.getManagers().getTrustManagers()));
  }

  private static <T> T first(Class<T> type, Object[] managers) {
    return Stream.of(managers)
        .filter(type::isInstance)
        .map(type::cast)
        .findFirst()
        .orElseThrow(() ->
            new IllegalArgumentException("bowline.tls.bundle provides no " + type.getSimpleName()));
  }
}
