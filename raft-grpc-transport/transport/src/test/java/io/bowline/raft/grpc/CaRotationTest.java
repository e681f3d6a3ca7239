package io.bowline.raft.grpc;

import static io.bowline.raft.grpc.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.client.RaftClient;
import io.bowline.raft.grpc.TestCertificateAuthority.PemFiles;
import io.bowline.raft.model.Outcome;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/// Rotates a group's CA while a client writes, following docs/operations/security-reference.md.
class CaRotationTest {
  @TempDir Path directory;
  private final Map<String, PemFiles> files = new LinkedHashMap<>();
  private final Map<String, Tls> holders = new LinkedHashMap<>();

  private static String uri(String holder) {
    return "bowline://test/" + (holder.equals("shop") ? "client/" : "node/") + holder;
  }

  /// Applies a change to the TLS files and waits until every node and client has reloaded them.
  private void change(Executable update) throws Throwable {
    List<SSLContext> before = sslContexts();
    update.execute();
    await().until(() -> sslContexts().stream().noneMatch(before::contains));
  }

  private List<SSLContext> sslContexts() {
    return holders.values().stream().map(tls -> tls.context().sslContext()).toList();
  }

  private void trust(TestCertificateAuthority... all) throws IOException {
    for (PemFiles held : files.values()) {
      held.trusting(all);
    }
  }

  @Test
  void requestsSucceedDuringCaRotationAndOldCaIsRejectedAfterwards() throws Throwable {
    TestCertificateAuthority old = new TestCertificateAuthority("old");
    TestCertificateAuthority next = new TestCertificateAuthority("next");
    for (String holder : List.of("n1", "n2", "n3", "shop")) {
      files.put(holder, old.issue(directory.resolve("tls-" + holder), uri(holder)));
    }
    files.forEach((holder, held) -> holders.put(holder, held.tls()));
    Tls shop = Objects.requireNonNull(holders.get("shop"));
    Tls outdated = old.issue(directory.resolve("outdated"), uri("shop")).trusting(old, next).tls();
    AtomicBoolean stopped = new AtomicBoolean();

    try (ThreeNodeCluster group =
            new ThreeNodeCluster(
                directory,
                host -> host,
                (id, transport) -> transport.tls(Objects.requireNonNull(holders.get(id))));
        GrpcClientTransport transport = GrpcClientTransport.builder().tls(shop).build();
        RaftClient<String, Long> client = group.client().transport(transport).open()) {
      CompletableFuture<Long> written = CompletableFuture.supplyAsync(() -> write(client, stopped));
      try {
        change(() -> trust(old, next));
        change(() -> {
          for (String holder : files.keySet()) {
            next.issue(directory.resolve("tls-" + holder), "EC", -1, 90, uri(holder));
          }
        });
        change(() -> trust(next));
      } finally {
        stopped.set(true);
      }

      assertThat(written.join()).isPositive();
      assertThat(read(group, shop, 30)).extracting("reply").isEqualTo(written.join());
      assertThat(read(group, outdated, 1)).isInstanceOf(Outcome.NotCommitted.class);
    }
  }

  private static long write(RaftClient<String, Long> client, AtomicBoolean stopped) {
    long count = 0;
    do {
      assertThat(client.submit("word").join()).extracting("reply").isEqualTo(++count);
    } while (!stopped.get());
    return count;
  }

  /// Runs a query over new connections.
  private static Outcome<Long> read(ThreeNodeCluster group, Tls tls, int seconds) {
    try (GrpcClientTransport transport = GrpcClientTransport.builder().tls(tls).build();
        RaftClient<String, Long> client =
            group.client().transport(transport).timeout(Duration.ofSeconds(seconds)).open()) {
      return client.query("word").join();
    }
  }
}
