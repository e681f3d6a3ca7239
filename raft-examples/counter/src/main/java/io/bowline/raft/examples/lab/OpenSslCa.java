package io.bowline.raft.examples.lab;

import io.bowline.raft.grpc.Tls;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;

/**
 * A CA for tests and demos that runs {@code openssl}. Each identity gets a directory laid out like
 * a Kubernetes TLS secret: {@code tls.crt}, {@code tls.key} and {@code ca.crt}. Not thread-safe.
 */
public final class OpenSslCa {
  private static final String KEY_OPTIONS = "-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes";

  private final Path directory;
  private final String cluster;

  /** Generates a new CA key and self-signed certificate in {@code directory}. */
  public OpenSslCa(Path directory, String cluster) throws IOException {
    this.directory = Files.createDirectories(directory).toAbsolutePath();
    this.cluster = cluster;
    openssl(
        "req -x509 "
            + KEY_OPTIONS
            + " -keyout ca.key -out ca.crt -subj /CN="
            + cluster
            + " -days 365");
  }

  /** Returns whether OpenSSL 3 or later is on the {@code PATH}. */
  public static boolean isAvailable() {
    try (BufferedReader output = new ProcessBuilder("openssl", "version").start().inputReader()) {
      return output.lines().anyMatch(line -> line.matches("OpenSSL [3-9].*"));
    } catch (IOException notInstalled) {
      return false;
    }
  }

  /** Returns the TLS configuration for a directory returned by {@code issue}. */
  public static Tls tls(Path certificateDirectory) {
    return Tls.of(
        certificateDirectory.resolve("tls.crt"),
        certificateDirectory.resolve("tls.key"),
        certificateDirectory.resolve("ca.crt"));
  }

  /** Returns the CA's directory, which has a subdirectory per identity, such as {@code node/n1}. */
  public Path directory() {
    return directory;
  }

  /** Issues a 90-day certificate for an identity such as {@code node/n1}, replacing any old one. */
  public Path issue(String identity) throws IOException {
    return issue(identity, cluster + "/" + identity, 90);
  }

  /**
   * Issues a certificate for {@code bowline://NAME} into the given subdirectory. A negative {@code
   * days} produces an expired certificate.
   */
  public Path issue(String subdirectory, String name, int days) throws IOException {
    Path certificateDirectory = Files.createDirectories(directory.resolve(subdirectory));
    openssl(
        "req -new "
            + KEY_OPTIONS
            + " -keyout tls.key -out next.csr -subj /CN=holder -addext subjectAltName=URI:bowline://"
            + name);
    openssl(
        "x509 -req -in next.csr -copy_extensions copy -CA ca.crt -CAkey ca.key -out tls.crt -days "
            + days);
    Files.copy(directory.resolve("ca.crt"), directory.resolve("next.crt"));
    Files.move(
        directory.resolve("next.crt"),
        certificateDirectory.resolve("ca.crt"),
        StandardCopyOption.ATOMIC_MOVE);
    for (String file : List.of("tls.key", "tls.crt")) {
      Files.move(
          directory.resolve(file),
          certificateDirectory.resolve(file),
          StandardCopyOption.ATOMIC_MOVE);
    }
    return certificateDirectory;
  }

  private void openssl(String arguments) throws IOException {
    Process run =
        new ProcessBuilder(("openssl " + arguments).split(" ", -1))
            .directory(directory.toFile())
            .redirectErrorStream(true)
            .start();
    String output = new String(run.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    if (run.onExit().join().exitValue() != 0) {
      throw new IOException("openssl " + arguments + ": " + output);
    }
  }
}
