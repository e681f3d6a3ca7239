package io.bowline.raft.grpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchIOException;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.Collections;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

class AdminOutageTest {
  @Test
  @EnabledOnOs(value = OS.LINUX, disabledReason = "needs Linux, where a bound port refuses")
  void concurrentCallsToAStoppedNodeAllReportTheRefusedConnection() throws Exception {
    Set<String> errors = new TreeSet<>();
    ExecutorService callers = Executors.newFixedThreadPool(8);
    try (Socket notListening = new Socket();
        GrpcAdmin admin = GrpcAdmin.plaintext()) {
      notListening.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
      String address = "127.0.0.1:" + notListening.getLocalPort();
      Callable<String> call =
          () ->
              catchIOException(() -> admin.status(address, "", Duration.ofMinutes(1))).getMessage();

      for (Future<String> error : callers.invokeAll(Collections.nCopies(400, call))) {
        errors.add(error.get());
      }
    } finally {
      callers.shutdownNow();
    }

    assertThat(errors).containsExactly("connection refused");
  }
}
