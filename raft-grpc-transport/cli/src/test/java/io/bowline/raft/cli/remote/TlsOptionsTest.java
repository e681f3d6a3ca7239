package io.bowline.raft.cli.remote;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.fixtures.OpenSslCa;
import io.bowline.raft.grpc.Tls;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

/// Tests how options and environment variables select the connection's security.
class TlsOptionsTest {
  private static Optional<Tls> resolve(Map<String, String> environment, String... arguments) {
    return CommandLine.populateCommand(new TlsOptions(environment), arguments).resolve();
  }

  @Test
  void plaintextMustBeRequested() {
    assertThat(resolve(Map.of("BOWLINE_PLAINTEXT", "TRUE", "BOWLINE_TLS", ""))).isEmpty();
    assertThat(resolve(Map.of("BOWLINE_TLS", "missing"), "--plaintext")).isEmpty();
    assertThatThrownBy(() -> resolve(Map.of("BOWLINE_PLAINTEXT", "false")))
        .hasMessageContaining("BOWLINE_PLAINTEXT=true (it is 'false')");
  }

  @Test
  void environmentCannotTurnOffConfiguredTls() {
    assertThatThrownBy(() -> resolve(Map.of("BOWLINE_PLAINTEXT", "true", "BOWLINE_TLS", "missing")))
        .hasMessageContaining("missing");
    assertThatThrownBy(() -> resolve(Map.of("BOWLINE_PLAINTEXT", "true"), "--cert", "a.pem"))
        .hasMessageContaining("no trusted CA");
  }

  /// A sourced file with CRLF line ends leaves the CR in each value.
  @Test
  void whitespaceAroundAVariableIsIgnored() {
    assertThat(resolve(Map.of("BOWLINE_PLAINTEXT", "true\r", "BOWLINE_TLS", "\r"))).isEmpty();
    assertThatThrownBy(() -> resolve(Map.of("BOWLINE_TLS", "missing\r")))
        .hasMessageContaining(Path.of("missing", "tls.crt").toString());
  }

  @Test
  @Tag("slow")
  void loadsEncryptedKeyAndKeyStore(@TempDir Path directory) throws Exception {
    Path files = new OpenSslCa(directory, "shop").issue("admin/ann");
    openSsl(files, "pkcs8 -topk8 -in tls.key -out secret.key -passout pass:secret");
    openSsl(files, "pkcs12 -export -in tls.crt -inkey tls.key -out ann.p12 -passout pass:secret");
    String[] encrypted = {"--tls", files.toString(), "--key", files + "/secret.key"};

    assertThatThrownBy(() -> resolve(Map.of(), encrypted))
        .hasMessageContaining("BOWLINE_KEY_PASSWORD");
    assertThat(resolve(Map.of("BOWLINE_KEY_PASSWORD", "secret"), encrypted)).isPresent();
    assertThat(
            resolve(
                Map.of(
                    "BOWLINE_KEYSTORE_PASSWORD",
                    "secret",
                    "BOWLINE_CA",
                    files + "/ca.crt",
                    "BOWLINE_CERT",
                    "overridden"),
                "--keystore",
                files + "/ann.p12"))
        .isPresent();
  }

  private static void openSsl(Path directory, String arguments) throws Exception {
    ProcessBuilder command = new ProcessBuilder(("openssl " + arguments).split(" "));
    assertThat(command.directory(directory.toFile()).start().waitFor()).isZero();
  }
}
