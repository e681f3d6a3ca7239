package io.bowline.raft.cli;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.client.RaftClient;
import io.bowline.raft.fixtures.OpenLoopDriver;
import io.bowline.raft.grpc.GrpcClientTransport;
import io.bowline.raft.grpc.Tls;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Outcome;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/// Generates open-loop write load from 16 clients. Each client increments its own counter.
final class BackgroundWriteLoad implements AutoCloseable {
  private final GrpcClientTransport transport;
  private final OpenLoopDriver driver;
  private final Map<String, RaftClient<String, Long>> clients = new TreeMap<>();

  /// Log indexes of the acknowledged increments, by counter.
  private final Map<String, List<Long>> indexes = new TreeMap<>();

  BackgroundWriteLoad(List<String> addresses, Tls tls, int perSecond) throws InterruptedException {
    transport = GrpcClientTransport.builder().tls(tls).build();
    driver = new OpenLoopDriver(transport, Duration.ofSeconds(30));
    for (int i = 0; i < 16; i++) {
      addClient("word" + i, addresses);
    }
    driver.rampUp(perSecond, Duration.ofMillis(2L * perSecond)); // higher rates warm up longer
  }

  private void addClient(String word, List<String> addresses) throws InterruptedException {
    List<Long> acknowledged = Collections.synchronizedList(new ArrayList<>());
    RaftClient<String, Long> client =
        driver.addClient(
            RaftClient.builder()
                .group(GroupId.of("orders"))
                .commands(Codec.utf8())
                .replies(Codec.int64())
                .addresses(addresses),
            word,
            (outcome, _) -> {
              if (outcome instanceof Outcome.Committed<Long> done) {
                acknowledged.add(done.index());
              }
            });
    clients.put(word, client);
    indexes.put(word, acknowledged);
    client.queryAndWait("");
  }

  /// Stops the load, asserts that every write was applied exactly once, and returns the number of
  /// writes.
  long stopAndVerify() throws InterruptedException {
    driver.drain();
    assertThat(driver.failed.sum()).as("failed writes (last: %s)", driver.lastFailure()).isZero();
    Map<String, Long> all = countsAt(Long.MAX_VALUE);
    for (String word : all.keySet()) {
      assertThat(requireNonNull(clients.get(word)).queryAndWait(word))
          .extracting("reply")
          .isEqualTo(all.get(word));
    }
    return all.values().stream().mapToLong(Long::longValue).sum();
  }

  /// Computes from the acknowledged writes which value each counter must have at the given log
  /// index. Call it after [#stopAndVerify].
  Map<String, Long> countsAt(long index) {
    Map<String, Long> counts = new TreeMap<>();
    indexes.forEach(
        (word, all) -> counts.put(word, all.stream().filter(at -> at <= index).count()));
    return counts;
  }

  @Override
  public void close() {
    driver.close();
    transport.close();
  }
}
