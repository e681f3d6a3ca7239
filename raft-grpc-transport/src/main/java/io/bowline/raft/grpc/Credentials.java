package io.bowline.raft.grpc;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.util.Objects.requireNonNull;

import io.bowline.raft.model.Problems;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.function.Consumer;
import javax.net.ssl.KeyManager;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.Nullable;

/**
 * The files of a {@link Tls} as they were at one time, all fitting each other.
 *
 * @param own null for a client that has no certificate
 */
record Credentials(SSLContext context, String cluster, @Nullable X509Certificate own) {
  private static final int MOST_BYTES = 1 << 20;

  /** One file, and the setting that names it. */
  record Source(String field, Path path) {
    /** Its text, or why there is none; both are compared with the last time. */
    Text read() {
      try (InputStream in = Files.newInputStream(path)) {
        return new Text(this, new String(in.readNBytes(MOST_BYTES), ISO_8859_1), null);
      } catch (IOException e) {
        return new Text(
            this,
            "",
            "cannot be read ("
                + e.getClass().getSimpleName()
                + "): give a file that this user may read");
      }
    }
  }

  /** The content of one. */
  record Text(Source source, String pem, @Nullable String unread) {
    /** Null, and a problem is noted, if it is not what it should be. */
    <T> @Nullable T parse(Parser<T> parser, Problems problems) {
      String problem = unread;
      if (problem == null) {
        try {
          return parser.parse(pem);
        } catch (GeneralSecurityException | IllegalArgumentException e) {
          problem =
              e.getClass() == GeneralSecurityException.class
                  ? e.getMessage()
                  : "is damaged, or of another kind (" + Bounds.text(e) + ")";
        }
      }
      problems.unless(false, "%s=%s %s", source.field(), source.path(), problem);
      return null;
    }

    /** Never the key. */
    @Override
    public String toString() {
      return source.toString();
    }
  }

  @FunctionalInterface
  interface Parser<T> {
    T parse(String pem) throws GeneralSecurityException;
  }

  /** Of certificate, key and authorities; throws a ConfigException that names all that is wrong. */
  static Credentials of(Text certificate, Text key, Text authorities, Consumer<String> refused) {
    Problems problems = new Problems("Tls");
    List<X509Certificate> chain = certificate.parse(Pem::certificates, problems);
    PrivateKey secret =
        chain == null ? null : key.parse(pem -> Pem.key(pem, chain.get(0)), problems);
    List<X509Certificate> trusted = authorities.parse(Pem::certificates, problems);
    Certificates.Name name = chain == null ? null : Certificates.name(chain.get(0));
    problems.unless(
        chain == null || name != null,
        "certificate=%s needs exactly one alternative name %s",
        certificate.source().path(),
        Certificates.FORM);
    problems.throwIfAny();
    String cluster = requireNonNull(name).cluster();
    return new Credentials(
        context(secret, requireNonNull(chain), requireNonNull(trusted), cluster, refused),
        cluster,
        chain.get(0));
  }

  /** Of authorities alone. */
  static Credentials of(String cluster, Text authorities, Consumer<String> refused) {
    Problems problems = new Problems("Tls");
    List<X509Certificate> trusted = authorities.parse(Pem::certificates, problems);
    problems.throwIfAny();
    return new Credentials(
        context(null, List.of(), requireNonNull(trusted), cluster, refused), cluster, null);
  }

  private static SSLContext context(
      @Nullable PrivateKey key,
      List<X509Certificate> chain,
      List<X509Certificate> trusted,
      String cluster,
      Consumer<String> refused) {
    try {
      SSLContext context = SSLContext.getInstance("TLSv1.3");
      context.init(
          key == null ? null : keys(key, chain),
          new TrustManager[] {new ClusterTrust(trusted, cluster, refused)},
          null);
      return context;
    } catch (GeneralSecurityException | IOException e) {
      throw new IllegalArgumentException("this JDK makes no TLS 1.3 of these files: " + e, e);
    }
  }

  private static KeyManager[] keys(PrivateKey key, List<X509Certificate> chain)
      throws GeneralSecurityException, IOException {
    char[] none = {};
    KeyStore store =
        KeyStore.getInstance(
            "JKS"); // in memory only; PKCS12 would derive a key from no password, slowly
    store.load(null, null);
    store.setKeyEntry("own", key, none, chain.toArray(new X509Certificate[0]));
    KeyManagerFactory factory = KeyManagerFactory.getInstance("SunX509");
    factory.init(store, none);
    return factory.getKeyManagers();
  }

  /** The holder; null without a certificate. */
  Certificates.@Nullable Name name() {
    return own == null ? null : Certificates.name(own);
  }
}
