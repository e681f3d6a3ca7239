package io.bowline.raft.compatibility;

import io.bowline.raft.grpc.Tls;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;

/** Issues the certificates of {@link MixedClusterTest} with the JDK's keytool. */
final class NodeCertificates {
  static final String CLUSTER = "mixed";

  private static final String STORE = "keys.p12";
  private static final String PASSWORD = "password";

  private NodeCertificates() {}

  /** Writes PEM files for a CA and for the nodes n0, n1 and so on. */
  static void issue(Path directory, int nodes) throws Exception {
    generate(directory, "ca", "-ext", "bc:c");
    for (int number = 0; number < nodes; number++) {
      String name = "SAN=uri:bowline://" + CLUSTER + "/node/n" + number;
      generate(directory, "n" + number, "-signer", "ca", "-ext", name);
    }
  }

  static Tls tls(Path directory, String node) {
    return Tls.of(
        directory.resolve(node + ".crt"),
        directory.resolve(node + ".key"),
        directory.resolve("ca.crt"));
  }

  private static void generate(Path directory, String alias, String... options) throws Exception {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "keytool").toString());
    command.addAll(List.of("-J-XX:TieredStopAtLevel=1", "-genkeypair", "-keyalg", "EC"));
    command.addAll(List.of("-groupname", "secp256r1", "-keystore", STORE, "-storepass", PASSWORD));
    command.addAll(List.of("-alias", alias, "-dname", "CN=" + alias));
    command.addAll(List.of(options));
    new BuildCommands(directory.resolve("keytool.log")).runOrFail(directory, command);

    KeyStore store =
        KeyStore.getInstance(directory.resolve(STORE).toFile(), PASSWORD.toCharArray());
    byte[] key = store.getKey(alias, PASSWORD.toCharArray()).getEncoded();
    writePem(directory.resolve(alias + ".key"), "PRIVATE KEY", key);
    writePem(
        directory.resolve(alias + ".crt"), "CERTIFICATE", store.getCertificate(alias).getEncoded());
  }

  private static void writePem(Path file, String label, byte[] der) throws IOException {
    String base64 = Base64.getMimeEncoder().encodeToString(der);
    Files.writeString(
        file, "-----BEGIN %s-----\n%s\n-----END %s-----\n".formatted(label, base64, label));
  }
}
