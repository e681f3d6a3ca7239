package io.bowline.raft.examples.lab;

import io.bowline.raft.grpc.Tls;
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
public final class Authority {
  private static final String KEY = "-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes";

  private final Path directory;
  private final String cluster;

  /** Generates a new CA key and self-signed certificate in {@code directory}. */
  public Authority(Path directory, String cluster) throws IOException {
    this.directory = Files.createDirectories(directory).toAbsolutePath();
    this.cluster = cluster;
    openssl("req -x509 " + KEY + " -keyout ca.key -out ca.crt -subj /CN=" + cluster + " -days 365");
  }

  /** Returns the TLS configuration for a directory returned by {@code issue}. */
  public static Tls tls(Path held) {
    return Tls.of(held.resolve("tls.crt"), held.resolve("tls.key"), held.resolve("ca.crt"));
  }

  /** Returns the CA's directory, which has a subdirectory per identity, such as {@code node/n1}. */
  public Path directory() {
    return directory;
  }

  /** Issues a 90-day certificate for an identity such as {@code node/n1}, replacing any old one. */
  public Path issue(String holder) throws IOException {
    return issue(holder, cluster + "/" + holder, 90);
  }

  /**
   * Issues a certificate for {@code bowline://NAME} into the given subdirectory. A negative {@code
   * days} produces an expired certificate.
   */
  public Path issue(String place, String name, int days) throws IOException {
    Path held = Files.createDirectories(directory.resolve(place));
    openssl(
        "req -new "
            + KEY
            + " -keyout tls.key -out next.csr -subj /CN=holder -addext subjectAltName=URI:bowline://"
            + name);
    openssl(
        "x509 -req -in next.csr -copy_extensions copy -CA ca.crt -CAkey ca.key -out tls.crt -days "
            + days);
    Files.copy(directory.resolve("ca.crt"), directory.resolve("next.crt"));
    Files.move(
        directory.resolve("next.crt"), held.resolve("ca.crt"), StandardCopyOption.ATOMIC_MOVE);
    for (String file : List.of("tls.key", "tls.crt")) {
      Files.move(directory.resolve(file), held.resolve(file), StandardCopyOption.ATOMIC_MOVE);
    }
    return held;
  }

  private void openssl(String words) throws IOException {
    Process run =
        new ProcessBuilder(("openssl " + words).split(" ", -1))
            .directory(directory.toFile())
            .redirectErrorStream(true)
            .start();
    String said = new String(run.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    if (run.onExit().join().exitValue() != 0) {
      throw new IOException("openssl " + words + ": " + said);
    }
  }
}
