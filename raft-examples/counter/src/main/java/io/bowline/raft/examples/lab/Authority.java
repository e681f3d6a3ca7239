package io.bowline.raft.examples.lab;

import io.bowline.raft.grpc.Tls;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;

/**
 * A certificate authority for trials, by the commands of {@code openssl} that
 * docs/operations/security.md shows. Each holder gets a directory with the three files of a secret
 * of Kubernetes.
 */
public final class Authority {
  private static final String KEY = "-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes";

  private final Path directory;
  private final String cluster;

  /** A new one, whose files lie there. */
  public Authority(Path directory, String cluster) throws IOException {
    this.directory = Files.createDirectories(directory).toAbsolutePath();
    this.cluster = cluster;
    openssl("req -x509 " + KEY + " -keyout ca.key -out ca.crt -subj /CN=" + cluster + " -days 365");
  }

  /** Of a holder's directory. */
  public static Tls tls(Path held) {
    return Tls.of(held.resolve("tls.crt"), held.resolve("tls.key"), held.resolve("ca.crt"));
  }

  /** Where the holders' directories are, such as {@code node/n1}. */
  public Path directory() {
    return directory;
  }

  /** For a holder such as {@code node/n1}, for 90 days; in place of the one that it has. */
  public Path issue(String holder) throws IOException {
    return issue(holder, cluster + "/" + holder, 90);
  }

  /** Into that place, for {@code bowline://NAME}; with days below 0 one that has expired. */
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
