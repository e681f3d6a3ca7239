package io.bowline.raft.grpc;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;

import io.bowline.raft.RaftHost;
import io.bowline.raft.client.RaftClient;
import io.bowline.raft.model.ConfigException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.Provider;
import java.security.Security;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509KeyManager;
import javax.net.ssl.X509TrustManager;
import org.bouncycastle.jce.provider.BouncyCastleProvider;
import org.bouncycastle.jsse.provider.BouncyCastleJsseProvider;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvFileSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Connects with files from `openssl` and `keytool`. The CA and the certificates in subdirectories
/// come from the commands in docs/operations/security.md.
@Tag("slow")
class TlsFormatsTest {
  private static final char[] PASSWORD = "secret".toCharArray();

  /// `issue NAME [ALTERNATIVE_NAMES [CA]]` certifies NAME.key as NAME.crt.
  private static final String FUNCTIONS =
      """
      issue() {
        openssl req -x509 -key $1.key -passin pass:secret -out $1.crt -subj /CN=n1 \\
          -CA ${3:-ca}.crt -CAkey ${3:-ca}.key -addext basicConstraints=CA:FALSE \\
          -addext "subjectAltName=${2:-URI:bowline://test/node/n1}"
      }
      keytool() {
        "$JAVA_HOME/bin/keytool" -J-XX:TieredStopAtLevel=1 "$@" -storepass secret -noprompt
      }
      encrypt() { openssl pkcs8 -topk8 -in ec.key -out x.key -passout pass:secret "$@"; }
      rm -f x.*
      """;

  @TempDir static Path directory;

  @BeforeAll
  static void generateSharedFiles() throws Exception {
    String page = Files.readString(Path.of("../../docs/operations/security.md"));
    int start = page.indexOf("cluster=shop");
    run(page.substring(start, page.indexOf("```", start)).replace("=shop", "=test"));
    run(
        """
        cp n1/tls.key ec.key; cp n1/tls.crt ec.crt
        openssl genrsa -traditional -out rsa.key 2048; issue rsa
        openssl ecparam -genkey -name prime256v1 -out sub.key
        openssl req -x509 -key sub.key -out sub.crt -subj /CN=sub -CA ca.crt -CAkey ca.key
        cp ec.key leaf.key; issue leaf "" sub
        openssl pkcs12 -export -in leaf.crt -inkey leaf.key -certfile sub.crt -name n1 \\
          -out n1.p12 -passout pass:secret
        keytool -importkeystore -srckeystore n1.p12 -srcstorepass secret -srcalias n1 \\
          -destkeystore n1.jks -deststoretype JKS -destkeypass another
        cp n1.p12 two.p12
        keytool -genkeypair -keystore two.p12 -alias own -keyalg RSA -dname CN=n1 \\
          -ext san=uri:bowline://test/node/n1
        keytool -importcert -keystore trust.p12 -file ca.crt
        keytool -importcert -keystore trust.jks -storetype JKS -file ca.crt
        """);
  }

  @ParameterizedTest(name = "{0}")
  @CsvFileSource(resources = "/tls-formats.csv", delimiter = '|')
  void connectsOrNamesTheCause(
      String form, @Nullable String commands, String settings, String expected) throws Exception {
    if (commands != null) {
      run(commands);
    }
    Tls.Builder builder = configure(settings);

    if (expected.equals(TlsProbe.CONNECTED)) {
      Tls tls = builder.build();
      assertThat(TlsProbe.connect(tls, tls)).as(form).isEqualTo(expected);
      assertThat(tls.context().problems()).as(form).isEmpty();
    } else {
      assertThatThrownBy(builder::build, form)
          .isInstanceOf(ConfigException.class)
          .hasMessageContaining(expected)
          .hasMessageNotContaining("secret");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"pair=ec", "keyStore=n1.p12"})
  void connectsWithBouncyCastleAsTheFirstProviders(String settings) throws Exception {
    Tls jdk = configure("pair=ec").build();
    Security.insertProviderAt(new BouncyCastleProvider(), 1);
    Security.insertProviderAt(new BouncyCastleJsseProvider(), 2);
    try {
      Tls tls = configure(settings).build();

      assertThat(tls.context().sslContext().getProvider().getName()).isEqualTo("BCJSSE");
      assertThat(TlsProbe.connect(tls, tls)).isEqualTo(TlsProbe.CONNECTED);
      assertThat(TlsProbe.connect(jdk, tls)).isEqualTo(TlsProbe.CONNECTED);
      assertThat(TlsProbe.connect(tls, jdk)).isEqualTo(TlsProbe.CONNECTED);
    } finally {
      Security.removeProvider(BouncyCastleJsseProvider.PROVIDER_NAME);
      Security.removeProvider(BouncyCastleProvider.PROVIDER_NAME);
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"pair=ec", "pair=rsa", "keyStore=n1.p12", "keyStore=n1.jks keyPassword=another"})
  void runtimeWithoutEllipticCurvesNamesTheMissingModule(String settings) {
    List<Provider> providers = List.of(Security.getProviders());
    Provider curves = Security.getProvider("SunEC");
    Security.removeProvider(curves.getName());
    try {
      assertThatThrownBy(configure(settings)::build)
          .hasMessageContaining("jdk.crypto.ec")
          .message()
          .doesNotContain("corrupt", "keyPassword");
    } finally {
      Security.insertProviderAt(curves, providers.indexOf(curves) + 1);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"SunX509", "PKIX"})
  void connectsWithJdkManagersAndLoadedStores(String algorithm) throws Exception {
    KeyStore keys = KeyStore.getInstance(directory.resolve("two.p12").toFile(), PASSWORD);
    KeyStore cas = KeyStore.getInstance(directory.resolve("trust.jks").toFile(), PASSWORD);
    KeyManagerFactory keyFactory = KeyManagerFactory.getInstance(algorithm);
    keyFactory.init(keys, PASSWORD);
    TrustManagerFactory trustFactory = TrustManagerFactory.getInstance(algorithm);
    trustFactory.init(cas);
    Tls managers =
        Tls.builder()
            .keyManager((X509KeyManager) keyFactory.getKeyManagers()[0])
            .keyAlias("n1")
            .trustManager((X509TrustManager) trustFactory.getTrustManagers()[0])
            .build();
    Tls stores =
        Tls.builder().keyStore(keys).keyAlias("n1").keyPassword(PASSWORD).trustStore(cas).build();
    var initial = managers.context().sslContext();

    assertThat(TlsProbe.connect(managers, stores)).isEqualTo(TlsProbe.CONNECTED);
    assertThat(TlsProbe.connect(stores, managers)).isEqualTo(TlsProbe.CONNECTED);
    assertThat(managers.context().sslContext())
        .as("not reloaded without a change")
        .isSameAs(initial);
  }

  @Test
  void plaintextClusterKeepsItsDataAfterOneRestartWithTheDocumentedCertificates(@TempDir Path data)
      throws Exception {
    Map<String, String> addresses = new HashMap<>();
    try (ThreeNodeCluster cluster = new ThreeNodeCluster(data, host -> host);
        RaftClient<String, Long> client = cluster.client().open()) {
      assertThat(client.submitAndWait("word").orElseThrow()).isEqualTo(1);
      cluster.leader();
      cluster.hosts.forEach(host -> addresses.put(host.node().value(), host.address()));
    }

    try (ThreeNodeCluster cluster =
            new ThreeNodeCluster(
                data,
                host -> host,
                (id, transport) ->
                    transport.listen(requireNonNull(addresses.get(id))).tls(documented(id)));
        GrpcClientTransport transport =
            GrpcClientTransport.builder().tls(documented("app")).build();
        RaftClient<String, Long> client = cluster.client().transport(transport).open();
        GrpcAdmin admin = GrpcAdmin.of(documented("admin"))) {
      cluster.serveAdmin();
      assertThat(client.submitAndWait("word").orElseThrow()).isEqualTo(2);
      for (RaftHost host : cluster.hosts) {
        assertThat(admin.status(host.address(), "", Duration.ofSeconds(30)).getCertificateDays())
            .isCloseTo(90, within(0.1));
        assertThat(TlsProbe.connect(GrpcClientTransport.builder().plaintext(), host.address()))
            .contains("whether it requires TLS");
      }
    }
  }

  private static Tls documented(String holder) {
    Path files = directory.resolve(holder);
    return Tls.of(files.resolve("tls.crt"), files.resolve("tls.key"), files.resolve("ca.crt"));
  }

  private static Tls.Builder configure(String settings) {
    Tls.Builder builder = Tls.builder();
    if (!settings.contains("trustStore") && !settings.contains("authorities=")) {
      builder.authorities(directory.resolve("ca.crt"));
    }
    char[] storePassword = PASSWORD;
    for (String setting : settings.split(" ", -1)) {
      String value = setting.substring(setting.indexOf('=') + 1);
      switch (setting.substring(0, setting.indexOf('='))) {
        case "pair" ->
            builder
                .certificate(directory.resolve(value + ".crt"))
                .key(directory.resolve(value + ".key"));
        case "certificate" -> builder.certificate(directory.resolve(value));
        case "key" -> builder.key(directory.resolve(value));
        case "authorities" -> builder.authorities(directory.resolve(value));
        case "storePassword" -> storePassword = value.toCharArray();
        case "keyStore" -> builder.keyStore(directory.resolve(value), storePassword);
        case "trustStore" -> builder.trustStore(directory.resolve(value), storePassword);
        case "keyPassword" -> builder.keyPassword(value.toCharArray());
        case "keyAlias" -> builder.keyAlias(value);
        case "nodes" -> builder.mapName(value, "bowline://test/node/*");
        default -> throw new IllegalArgumentException(setting);
      }
    }
    return builder;
  }

  private static void run(String commands) throws Exception {
    Path script = Files.writeString(directory.resolve("generate.sh"), FUNCTIONS + commands);
    ProcessBuilder builder =
        new ProcessBuilder("sh", "-e", script.toString())
            .directory(directory.toFile())
            .redirectErrorStream(true);
    builder.environment().put("JAVA_HOME", System.getProperty("java.home"));
    Process process = builder.start();
    process.getOutputStream().close();
    String output = new String(process.getInputStream().readAllBytes(), UTF_8);
    assertThat(process.waitFor()).as("%s%n%s", commands, output).isZero();
  }
}
