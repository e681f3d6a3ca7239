package io.bowline.raft.grpc;

import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;
import static org.junit.jupiter.api.Named.named;

import io.bowline.raft.grpc.TestCertificateAuthority.PemFiles;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// Loads PEM files as editors, Windows and copying from other documents leave them.
class PemVariantsTest {
  @TempDir Path directory;
  private final TestCertificateAuthority root = new TestCertificateAuthority("root");

  PemVariantsTest() throws Exception {}

  static List<Named<Function<String, byte[]>>> variants() {
    return List.of(
        text("BOM before each block", pem -> pem.replace("-----BEGIN", "\ufeff-----BEGIN")),
        text("CRLF", pem -> pem.replace("\n", "\r\n")),
        text("CR", pem -> pem.replace("\n", "\r")),
        text("one line", pem -> pem.replace("\n", "")),
        text("spaces for line breaks", pem -> pem.replace("\n", " ")),
        text("JSON string", pem -> "\"" + pem.replace("\n", "\\n") + "\""),
        text("indented", pem -> pem.indent(4)),
        text("trailing spaces and blank lines", pem -> pem.replace("\n", " \t\n\n")),
        text("comments", pem -> pem.replace("-----BEGIN", "# Zürich\n-----BEGIN") + "end"),
        named("UTF-16 LE", pem -> ("\ufeff" + pem).getBytes(UTF_16LE)),
        named("UTF-16 BE", pem -> pem.getBytes(UTF_16)));
  }

  @ParameterizedTest
  @MethodSource("variants")
  void variantLoadsLikeTheCleanFiles(Function<String, byte[]> save) throws Exception {
    PemFiles files = issue().trusting(new TestCertificateAuthority("unrelated"), root);
    for (Path file : List.of(files.certificate(), files.key(), files.authorities())) {
      Files.write(file, save.apply(Files.readString(file).replace("\r", "")));
    }

    Tls tls = files.tls();

    assertThat(tls.context().problems()).isEmpty();
    assertThat(tls.daysLeft()).isCloseTo(20, within(0.01));
  }

  @Test
  void commentedOutCaIsNotTrusted() throws Exception {
    PemFiles files = issue().trusting(root);
    Files.writeString(
        files.authorities(), Files.readString(files.authorities()).replaceAll("(?m)^", "# "));

    assertThatThrownBy(files::tls).hasMessageContaining("ca.crt has no BEGIN CERTIFICATE");
  }

  private PemFiles issue() throws Exception {
    return root.subordinate("intermediate", -1, 20).issue(directory, "bowline://test/node/n1");
  }

  private static Named<Function<String, byte[]>> text(String name, UnaryOperator<String> change) {
    return named(name, pem -> change.apply(pem).getBytes(UTF_8));
  }
}
