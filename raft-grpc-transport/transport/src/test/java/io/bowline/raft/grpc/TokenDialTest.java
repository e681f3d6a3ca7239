package io.bowline.raft.grpc;

import static io.bowline.raft.grpc.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.client.ClientTransport;
import io.bowline.raft.grpc.ClientConnectionTest.RecordingListener;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.protocol.ClientReply;
import io.bowline.raft.protocol.ClientRequest;
import io.bowline.raft.transport.LocalNode;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests when, and in which order, the dials of a client transport call its token supplier.
class TokenDialTest {
  private final AtomicInteger calls = new AtomicInteger();
  private volatile Supplier<String> supplier = () -> "shop";
  private TestHost node;
  private String address;
  private GrpcClientTransport clients;

  @BeforeEach
  void start(@TempDir Path directory) throws Exception {
    var files = new TestCertificateAuthority("ours").issue(directory, "bowline://test/node/n1");
    node =
        TestHost.start(
                NoHelloTimeout.builder()
                    .listen("127.0.0.1:0")
                    .tls(files.tls())
                    .authenticator(Optional::of),
                new LocalNode(TestHost.CLUSTER, NodeId.of("n1"), 1, 1 << 20))
            .serve();
    address = node.transport.address();
    clients =
        NoDialTimeout.clients(
            GrpcClientTransport.builder()
                .tls(Tls.trusting(TestHost.CLUSTER, files.authorities()))
                .token(() -> {
                  calls.incrementAndGet();
                  return supplier.get();
                }));
  }

  @AfterEach
  void close() {
    clients.close();
    node.close();
  }

  /// Dials the node, and waits until the connection has opened or failed.
  private RecordingListener dial() {
    RecordingListener listener = new RecordingListener();
    clients.connect(address, listener);
    await()
        .pollInterval(Duration.ofMillis(1))
        .until(() -> listener.opened || !listener.closed.isEmpty());
    return listener;
  }

  private void failSupplier(boolean throwing) {
    supplier =
        () -> {
          if (throwing) {
            throw new IllegalStateException("the provider is down");
          }
          return "shop\n";
        };
  }

  @Test
  void dialOfAnAddressInBackoffFetchesNoToken() {
    node.close();
    int made = 1;

    while (!dial().closed.element().startsWith("backing off")) {
      assertThat(made++).isLessThan(1_000);
    }

    assertThat(calls).hasValue(made - 1);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void occasionalSupplierFailureKeepsTheSharedChannel(boolean throwing) {
    assertThat(dial().opened).isTrue();
    var shared = clients.channels().acquire(address);

    for (int i = 0; i < 5; i++) {
      failSupplier(throwing);
      assertThat(dial().opened).isFalse();
      supplier = () -> "shop";
      assertThat(dial().opened).isTrue();
    }

    var afterwards = clients.channels().acquire(address);
    assertThat(afterwards).isSameAs(shared);
    List.of(shared, afterwards).forEach(clients.channels()::release);
  }

  @ParameterizedTest
  @CsvSource({"true, the provider is down", "false, not printable ASCII"})
  void failingSupplierIsCalledWithABackoffUntilItRecovers(boolean throwing, String reason) {
    failSupplier(throwing);
    long began = System.nanoTime();
    for (int i = 0; i < 50; i++) {
      assertThat(dial().closed.element()).contains(reason);
    }
    long millis = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - began);

    assertThat((long) calls.get()).isBetween(3L, 9 + millis / 125);
    supplier = () -> "shop";
    await().until(() -> dial().opened);
  }

  @ParameterizedTest
  @CsvSource({"3, 0, 1", "6, 5, 0"})
  void newestAndOldestDialsAlternateOnlyIfTheOldQueueIsLong(int waiting, int first, int second) {
    CompletableFuture<String> token = new CompletableFuture<>();
    supplier = token::join;
    Queue<Integer> served = new ConcurrentLinkedQueue<>();
    try {
      clients.connect(address, new RecordingListener());
      await().until(() -> calls.get() == 1);
      for (int i = 0; i < waiting; i++) {
        clients.connect(address, new OrderListener(served, i));
      }
      await().during(Duration.ofSeconds(1)).until(served::isEmpty);
    } finally {
      token.complete("shop");
    }

    await().until(() -> served.size() == waiting);
    assertThat(served).startsWith(first, second);
  }

  /// Records when its dial has got a token.
  private record OrderListener(Queue<Integer> served, int number)
      implements ClientTransport.Listener {
    @Override
    public List<ClientRequest> takeFirstRequests() {
      served.add(number);
      return List.of();
    }

    @Override
    public void opened() {}

    @Override
    public void replies(List<ClientReply> batch) {}

    @Override
    public void writable() {}

    @Override
    public void closed(String reason) {}
  }
}
