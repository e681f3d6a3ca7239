package io.bowline.raft.grpc;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.client.ClientTransport;
import io.bowline.raft.grpc.ClientConnectionTest.RecordingListener;
import io.bowline.raft.grpc.internal.tls.CipherWarmup;
import io.bowline.raft.model.Payload;
import io.bowline.raft.protocol.ClientReply;
import io.bowline.raft.protocol.ClientRequest;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Tests which processes warm up the cipher. That happens once per JVM, so each gets a new one.
@Tag("slow")
@Timeout(120)
class CipherWarmupStartTest {
  /// Three of these pass the limit of 1 MiB only if requests and replies both count.
  private static final Payload LARGE = Payload.of(new byte[200 << 10]);

  @TempDir Path directory;

  @Test
  void hostWarmsUpWhenItStartsWithTls() throws Exception {
    var files = new TestCertificateAuthority("root").issue(directory, "bowline://test/node/n1");

    assertThat(runChild(files, "host")).containsExactly("false", "true");
  }

  @Test
  void clientWarmsUpOnlyAfterMuchTraffic() throws Exception {
    TestCertificateAuthority ca = new TestCertificateAuthority("root");
    Tls server = ca.issue(directory.resolve("n1"), "bowline://test/node/n1").tls();
    var files = ca.issue(directory.resolve("client"), "bowline://test/client/app");
    try (TestHost node = TlsProbe.startNode(server)) {
      node.answer = request -> new ClientReply.Done(request.id(), 1, LARGE);

      assertThat(runChild(files, node.transport.address()))
          .containsExactly("false", "false", "true");
    }
  }

  private List<String> runChild(TestCertificateAuthority.PemFiles files, String target)
      throws IOException {
    Process child =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-cp",
                System.getProperty("java.class.path"),
                getClass().getName(),
                target,
                files.certificate().toString(),
                files.key().toString(),
                files.authorities().toString())
            .redirectErrorStream(true)
            .start();
    String output = new String(child.getInputStream().readAllBytes(), UTF_8);
    assertThat(child.onExit().join().exitValue()).as(output).isZero();
    return output.lines().filter(line -> line.matches("true|false")).toList();
  }

  private static boolean awaitOpenOrClosed(RecordingListener listener) {
    Polling.await().until(() -> listener.opened || listener.closed.poll() != null);
    return listener.opened;
  }

  /// Prints after each step whether the warm-up has started.
  public static void main(String[] args) throws IOException {
    Tls tls = Tls.of(Path.of(args[1]), Path.of(args[2]), Path.of(args[3]));
    if (args[0].equals("host")) {
      TestHost.start("n1").close();
      System.out.println(CipherWarmup.isStarted());
      TlsProbe.startNode(tls).close();
      System.out.println(CipherWarmup.isStarted());
      return;
    }
    try (GrpcClientTransport transport = GrpcClientTransport.builder().tls(tls).build()) {
      RecordingListener listener = new RecordingListener();
      ClientTransport.Connection connection = transport.connect(args[0], listener);
      // The first handshake of a new JVM can time out on a busy machine.
      while (!awaitOpenOrClosed(listener)) {
        connection = transport.connect(args[0], listener);
      }
      for (int id = 1; id <= 3; id++) {
        connection.send(List.of(new ClientRequest.Query(id, TestHost.GROUP, 1, LARGE)));
        Polling.await().until(() -> listener.replies.poll() != null);
        System.out.println(CipherWarmup.isStarted());
      }
    }
  }
}
