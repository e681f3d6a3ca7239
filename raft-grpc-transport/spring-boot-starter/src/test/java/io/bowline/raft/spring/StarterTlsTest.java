package io.bowline.raft.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.bowline.raft.RaftSettings;
import io.bowline.raft.client.RaftClient;
import io.bowline.raft.grpc.Tls;
import java.io.IOException;
import java.net.ServerSocket;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.Key;
import java.security.KeyStore;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import javax.crypto.Cipher;
import javax.crypto.EncryptedPrivateKeyInfo;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.PBEKeySpec;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.util.ClassUtils;

/// Runs a node and its client over TLS, with certificates that keytool issues for a SPIFFE name.
@Tag("slow")
class StarterTlsTest {
  private static final String PASSWORD = "changeit";

  @TempDir static Path files;
  @TempDir Path directory;

  @BeforeAll
  static void issueCertificates() throws Exception {
    generate("ca", "-ext bc:c -validity 100");
    Files.copy(files.resolve("all.p12"), files.resolve("ca.p12"));
    generate("n1", "-signer ca -ext san=uri:spiffe://example.org/n1 -validity 40");
    generate("renewed", "-signer ca -ext san=uri:spiffe://example.org/n1 -validity 80");
  }

  /// Adds a key to all.p12, and exports it as ALIAS.crt and ALIAS.key.
  private static void generate(String alias, String options) throws Exception {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "keytool").toString());
    String arguments =
        "-genkeypair -keyalg EC -keystore all.p12 -storepass %s -alias %s -dname CN=%s %s"
            .formatted(PASSWORD, alias, alias, options);
    command.addAll(List.of(arguments.split(" ")));
    Path log = files.resolve("keytool.log");
    int status =
        new ProcessBuilder(command)
            .directory(files.toFile())
            .redirectErrorStream(true)
            .redirectOutput(log.toFile())
            .start()
            .waitFor();
    assertThat(status).as(Files.readString(log)).isZero();

    KeyStore store =
        KeyStore.getInstance(files.resolve("all.p12").toFile(), PASSWORD.toCharArray());
    writePem(alias + ".crt", "CERTIFICATE", store.getCertificate(alias).getEncoded());
    writePem(
        alias + ".key", "PRIVATE KEY", store.getKey(alias, PASSWORD.toCharArray()).getEncoded());
  }

  private static void writePem(String name, String type, byte[] der) throws IOException {
    Files.write(
        files.resolve(name),
        List.of(
            "-----BEGIN " + type + "-----",
            Base64.getMimeEncoder().encodeToString(der),
            "-----END " + type + "-----"));
  }

  private ConfigurableApplicationContext node(String... properties) throws IOException {
    int port;
    try (ServerSocket free = new ServerSocket(0)) {
      port = free.getLocalPort();
    }
    return new SpringApplicationBuilder(BowlineAutoConfigurationTest.Service.class)
        .environment(BowlineAutoConfigurationTest.isolatedEnvironment())
        .properties(
            "spring.main.banner-mode=off",
            "spring.main.web-application-type=none",
            "files=" + files,
            "bowline.cluster=test",
            "bowline.node=n1",
            "bowline.start=bootstrap",
            "bowline.timeout=30s",
            "bowline.members.n1=127.0.0.1:" + port,
            "bowline.directory=" + directory,
            "bowline.tls.map-names[0]=spiffe://example.org/*=bowline://test/node/*")
        .properties(properties)
        .run();
  }

  @SuppressWarnings("unchecked")
  private static void assertClientCanWrite(ConfigurableApplicationContext context) {
    RaftClient<Long, Long> client = context.getBean(RaftClient.class);
    assertThat(client.submit(5L).join().orElseThrow()).isEqualTo(12);
    assertThat(context.getBean(SharedTls.class).tls()).isPresent();
    assertThat(context.getBean(RaftSettings.class).warnings()).isEmpty();
  }

  @Test
  void usesPemBundleAndFollowsItsRenewal(@TempDir Path mounted) throws IOException {
    mount("n1", mounted);
    try (var context =
        node(
            "bowline.tls.bundle=raft",
            "spring.ssl.bundle.watch.file.quiet-period=200ms",
            "spring.ssl.bundle.pem.raft.reload-on-update=true",
            "spring.ssl.bundle.pem.raft.keystore.certificate=" + mounted.resolve("tls.crt"),
            "spring.ssl.bundle.pem.raft.keystore.private-key=" + mounted.resolve("tls.key"),
            "spring.ssl.bundle.pem.raft.truststore.certificate=${files}/ca.crt")) {
      Tls tls = context.getBean(SharedTls.class).tls().orElseThrow();
      assertThat(tls.daysLeft()).isBetween(39.0, 41.0);

      mount("renewed", mounted);

      await().atMost(Duration.ofSeconds(30)).until(() -> tls.daysLeft() > 79);
      assertClientCanWrite(context);
    }
  }

  private static void mount(String alias, Path target) throws IOException {
    for (String suffix : List.of(".crt", ".key")) {
      Files.write(
          target.resolve("tls" + suffix), Files.readAllBytes(files.resolve(alias + suffix)));
    }
  }

  @Test
  void usesTheAliasOfAKeyStoreBundle() throws IOException {
    try (var context =
        node(
            "bowline.tls.bundle=raft",
            "spring.ssl.bundle.jks.raft.key.alias=n1",
            "spring.ssl.bundle.jks.raft.keystore.location=${files}/all.p12",
            "spring.ssl.bundle.jks.raft.keystore.password=" + PASSWORD,
            "spring.ssl.bundle.jks.raft.truststore.location=${files}/ca.p12",
            "spring.ssl.bundle.jks.raft.truststore.password=" + PASSWORD)) {
      assertClientCanWrite(context);
      assertThat(context.getBean(SharedTls.class).tls().orElseThrow().daysLeft()).isLessThan(41);
    }
  }

  @Test
  void acceptsPathsAndFileUrls() throws IOException {
    try (var context =
        node(
            "bowline.tls.certificate=file:${files}/n1.crt",
            "bowline.tls.key=" + files.resolve("n1.key").toUri(),
            "bowline.tls.authorities=${files}/ca.crt ")) {
      assertClientCanWrite(context);
    }
  }

  @Test
  void decryptsTheKeyFileWithItsPassword() throws Exception {
    char[] password = PASSWORD.toCharArray();
    Key key =
        KeyStore.getInstance(files.resolve("all.p12").toFile(), password).getKey("n1", password);
    Cipher cipher = Cipher.getInstance("PBEWithSHA1AndDESede");
    cipher.init(
        Cipher.WRAP_MODE,
        SecretKeyFactory.getInstance(cipher.getAlgorithm())
            .generateSecret(new PBEKeySpec(password)));
    var encrypted = new EncryptedPrivateKeyInfo(cipher.getParameters(), cipher.wrap(key));
    writePem("encrypted.key", "ENCRYPTED PRIVATE KEY", encrypted.getEncoded());

    try (var context =
        node(
            "bowline.tls.certificate=${files}/n1.crt",
            "bowline.tls.key=${files}/encrypted.key",
            "bowline.tls.key-password=" + PASSWORD,
            "bowline.tls.authorities=${files}/ca.crt")) {
      assertClientCanWrite(context);
    }
  }

  @Test
  void readsAClassPathResourceFromAJar() throws IOException {
    Path jar = files.resolve("resources.jar");
    try (var zip = FileSystems.newFileSystem(jar, Map.of("create", "true"))) {
      Files.copy(files.resolve("ca.crt"), zip.getPath("ca.crt"));
    }
    ClassLoader original = Thread.currentThread().getContextClassLoader();
    try (var loader = new URLClassLoader(new URL[] {jar.toUri().toURL()}, original)) {
      ClassUtils.overrideThreadContextClassLoader(loader);
      try (var context =
          node(
              "bowline.tls.certificate=${files}/n1.crt",
              "bowline.tls.key=${files}/n1.key",
              "bowline.tls.authorities=classpath:ca.crt")) {
        assertClientCanWrite(context);
      }
    } finally {
      ClassUtils.overrideThreadContextClassLoader(original);
    }
  }

  @Test
  void bundleWithoutTruststoreIsRefused() {
    assertThatThrownBy(() ->
            node(
                "bowline.tls.bundle=raft",
                "spring.ssl.bundle.pem.raft.keystore.certificate=${files}/n1.crt",
                "spring.ssl.bundle.pem.raft.keystore.private-key=${files}/n1.key"))
        .rootCause()
        .hasMessageContainingAll("bowline.tls.bundle=raft", "no truststore");
  }

  @Test
  void conflictingPropertiesAreRefusedWithoutShowingThePassword() {
    assertThatThrownBy(() ->
            node(
                "bowline.tls.bundle=raft",
                "bowline.tls.key=n1.key",
                "bowline.tls.key-password=" + PASSWORD,
                "bowline.plaintext=true",
                "bowline.tls.map-names[0]=n1"))
        .rootCause()
        .hasMessageContainingAll(
            "either a bundle or files", "bowline.plaintext=true", "NAME=IDENTITY")
        .hasMessageNotContaining(PASSWORD);
  }
}
