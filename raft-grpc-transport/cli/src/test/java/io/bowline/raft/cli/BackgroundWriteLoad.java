package io.bowline.raft.cli;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.bowline.raft.client.RaftClient;
import io.bowline.raft.examples.fixtures.OpenLoopDriver;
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
import java.util.Queue;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;

/** Generates open-loop write load from 16 clients. Each client increments its own counter. */
final class BackgroundWriteLoad implements AutoCloseable {
  private static final long SLOW_NANOS = 500_000_000L;

  private final GrpcClientTransport transport;
  private final OpenLoopDriver pace;
  private final Map<String, RaftClient<String, Long>> clients = new TreeMap<>();

  /** Log indexes of the acknowledged increments, by counter. */
  private final Map<String, List<Long>> indexes = new TreeMap<>();

  private final Queue<Object> failures = new ConcurrentLinkedQueue<>();
  private final AtomicLong inFlight = new AtomicLong();
  private volatile long lastReportNanos = System.nanoTime();

  BackgroundWriteLoad(List<String> addresses, Tls tls, int perSecond) throws InterruptedException {
    transport = GrpcClientTransport.builder().tls(tls).build();
    pace = new OpenLoopDriver(transport);
    for (int i = 0; i < 16; i++) {
      RaftClient<String, Long> client =
          RaftClient.builder()
              .group(GroupId.of("orders"))
              .commands(Codec.utf8())
              .replies(Codec.int64())
              .addresses(addresses)
              .transport(pace.transport())
              .callbackExecutor(Runnable::run)
              .maxInFlight(4_096)
              .timeout(Duration.ofSeconds(30))
              .open();
      clients.put("word" + i, client);
      indexes.put("word" + i, Collections.synchronizedList(new ArrayList<>()));
      client.queryAndWait("");
    }
    pace.start(clients.keySet().stream().<Runnable>map(word -> () -> write(word)).toList());
    for (int step = 1; step <= 10; step++) { // ramp up during JIT warm-up
      pace.rate(perSecond * step / 10);
      await().pollDelay(Duration.ofMillis(perSecond / 5)).until(() -> inFlight.get() < 1_000);
    }
  }

  private void write(String word) {
    inFlight.incrementAndGet();
    long began = System.nanoTime();
    CompletableFuture<?> unused =
        requireNonNull(clients.get(word))
            .submit(word)
            .thenAccept(
                outcome -> {
                  if (outcome instanceof Outcome.Committed<Long> done) {
                    requireNonNull(indexes.get(word)).add(done.index());
                  } else {
                    failures.add(outcome);
                  }
                  inFlight.decrementAndGet();
                  reportIfSlow(word, began);
                });
  }

  /** Prints slow writes as they complete, so the console shows which admin command delayed them. */
  private void reportIfSlow(String word, long began) {
    long now = System.nanoTime();
    if (now - began > SLOW_NANOS && now - lastReportNanos > SLOW_NANOS / 2) {
      lastReportNanos = now;
      System.out.println(
          "a write of "
              + word
              + " took "
              + (now - began) / 1_000_000
              + " ms; "
              + inFlight
              + " in flight");
    }
  }

  /**
   * Stops the load, asserts that every write was applied exactly once, and returns the number of
   * writes.
   */
  long stopAndVerify() throws InterruptedException {
    pace.close();
    await().atMost(Duration.ofSeconds(40)).until(() -> inFlight.get() == 0);
    assertThat(failures).isEmpty();
    Map<String, Long> all = countsAt(Long.MAX_VALUE);
    for (String word : all.keySet()) {
      assertThat(requireNonNull(clients.get(word)).queryAndWait(word))
          .extracting("reply")
          .isEqualTo(all.get(word));
    }
    return all.values().stream().mapToLong(Long::longValue).sum();
  }

  /**
   * Computes from the acknowledged writes which value each counter must have at the given log
   * index. Call it after {@link #stopAndVerify}.
   */
  Map<String, Long> countsAt(long index) {
    Map<String, Long> counts = new TreeMap<>();
    indexes.forEach(
        (word, all) -> counts.put(word, all.stream().filter(at -> at <= index).count()));
    return counts;
  }

  @Override
  public void close() {
    pace.close();
    clients.values().forEach(RaftClient::close);
    transport.close();
  }
}
