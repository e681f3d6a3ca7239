package io.bowline.raft.grpc.internal.peer;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.netty.shaded.io.netty.channel.unix.Errors;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/// Checks that fast failover recognizes a dead peer when the C library speaks German.
@Tag("slow")
@EnabledOnOs(OS.LINUX)
class TranslatedSocketErrorTest {
  @Test
  void refusedAndResetConnectionsAreRecognized(@TempDir Path locales) throws Exception {
    // The C library chooses its messages by the locale's name, and few machines have a German one.
    Files.createSymbolicLink(locales.resolve("de_DE.UTF-8"), Path.of("/usr/lib/locale/C.utf8"));
    ProcessBuilder builder =
        new ProcessBuilder(
            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            "-cp",
            System.getProperty("java.class.path"),
            getClass().getName());
    builder
        .environment()
        .putAll(Map.of("LOCPATH", locales.toString(), "LC_ALL", "de_DE.UTF-8", "LANGUAGE", "de"));
    Process child = builder.redirectErrorStream(true).start();
    String output = new String(child.getInputStream().readAllBytes(), UTF_8);

    assertThat(output).contains("refused=true reset=true");
    assumeTrue(output.contains("abgelehnt"), "needs the German messages of the C library");
  }

  public static void main(String[] args) throws IOException {
    try (Socket notListening = new Socket()) {
      notListening.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
      ManagedChannel channel =
          Grpc.newChannelBuilderForAddress(
                  "127.0.0.1", notListening.getLocalPort(), InsecureChannelCredentials.create())
              .build();
      try {
        System.out.println(
            HealthGrpc.newBlockingStub(channel).check(HealthCheckRequest.getDefaultInstance()));
      } catch (StatusRuntimeException refused) {
        Status reset =
            Status.UNAVAILABLE.withCause(
                new Errors.NativeIoException("read", Errors.ERRNO_ECONNRESET_NEGATIVE));
        System.out.printf(
            "%s: refused=%s reset=%s%n",
            refused.getCause().getMessage(),
            GrpcChannels.wasRefused(refused.getStatus()),
            GrpcChannels.wasReset(reset));
      } finally {
        channel.shutdownNow();
      }
    }
  }
}
