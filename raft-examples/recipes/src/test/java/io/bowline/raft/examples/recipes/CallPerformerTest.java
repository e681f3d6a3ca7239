package io.bowline.raft.examples.recipes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.bowline.raft.CallPerformer;
import io.bowline.raft.RaftNode;
import io.bowline.raft.ServiceStatus;
import io.bowline.raft.grpc.LocalCluster;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.Command;
import io.bowline.raft.model.CommandType;
import io.bowline.raft.model.QueryType;
import io.bowline.raft.model.Reply;
import io.bowline.raft.rocksdb.CallTable;
import io.bowline.raft.rocksdb.KeyCodec;
import io.bowline.raft.rocksdb.RocksService;
import io.bowline.raft.rocksdb.RocksTransaction;
import io.bowline.raft.rocksdb.Table;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// Tests what the simulator cannot: the threads, interrupts and cost of calls on real nodes.
@Tag("slow")
@Timeout(400)
class CallPerformerTest {
  private static final CallTable<Long, String> JOBS =
      CallTable.of("jobs", Codec.int64(), Codec.utf8());
  private static final Table<String, Long> COUNTS =
      Table.of("counts", KeyCodec.utf8(), Codec.int64());

  /// Starts as many calls as the request says. Their requests count from 1.
  private static final CommandType<Long, Long> START =
      CommandType.of("start", Codec.int64(), Codec.int64());

  private static final CommandType<String, Long> ADD =
      CommandType.of("add", Codec.utf8(), Codec.int64());
  private static final QueryType<String, Long> COUNT =
      QueryType.of("count", Codec.utf8(), Codec.int64());
  private static final RocksService SERVICE =
      RocksService.of(COUNTS)
          .command(START, CallPerformerTest::start)
          .command(ADD, CallPerformerTest::add)
          .calls(JOBS, (_, _, tx) -> add("done", tx))
          .lookup(COUNT, (view, key) -> view.get(COUNTS, key).orElse(0L));

  private static long add(String counter, RocksTransaction tx) {
    return tx.merge(COUNTS, counter, 1L, Long::sum);
  }

  private static long start(long calls, RocksTransaction tx) {
    long last = tx.merge(COUNTS, "started", calls, Long::sum);
    LongStream.rangeClosed(last - calls + 1, last).forEach(n -> JOBS.start(tx, "secret" + n, n));
    return last;
  }

  private static LocalCluster<Command, Reply> cluster(int size, CallPerformer<?, ?> performer) {
    return LocalCluster.start(size, node -> node.group(SERVICE).performing(performer));
  }

  private static void start(LocalCluster<Command, Reply> nodes, long calls) throws Exception {
    for (long left = calls; left > 0; left -= 1_000) {
      nodes.client().submitAndWait(START, Math.min(left, 1_000)).orElseThrow();
    }
  }

  private static void awaitThat(Callable<Boolean> condition) {
    await().atMost(Duration.ofMinutes(2)).pollInterval(Duration.ofMillis(10)).until(condition);
  }

  private static void awaitDone(LocalCluster<Command, Reply> nodes, long calls) {
    var leader = nodes.node(nodes.leader()); // A local read does not load the other nodes.
    awaitThat(() -> leader.readStale(COUNT, "done").get().orElseThrow() == calls);
  }

  private static List<ServiceStatus.Failure> failures(LocalCluster<Command, Reply> nodes) {
    return nodes.node(nodes.leader()).status().join().service().failures();
  }

  private static ServiceStatus.Failure awaitFailure(LocalCluster<Command, Reply> nodes) {
    awaitThat(() -> !failures(nodes).isEmpty());
    return failures(nodes).getFirst();
  }

  @Test
  void hangingCallsDelayNoOtherBelowTheBoundAndAreInterruptedOnClose() throws Exception {
    Set<Long> hanging = ConcurrentHashMap.newKeySet();
    var performer =
        JOBS.by((_, number) -> {
          if (Thread.currentThread().isVirtual() && (number == 1 || number > 20)) {
            try {
              hanging.add(number);
              new CountDownLatch(1).await();
            } finally {
              hanging.remove(number);
            }
          }
          return "";
        });
    try (var nodes = cluster(1, performer.withMaxConcurrent(3).withTimeout(Duration.ofHours(1)))) {
      start(nodes, 30);
      awaitDone(nodes, 19);
      awaitThat(() -> hanging.size() >= 3);
      start(nodes, 1);

      assertThat(hanging).containsExactlyInAnyOrder(1L, 21L, 22L);
    }
    awaitThat(hanging::isEmpty);
  }

  @Test
  void attemptThatIgnoresItsTimeoutIsReportedAndItsLateResultCounts() throws Exception {
    var attempts = new AtomicInteger();
    var release = new Semaphore(0);
    var wasInterrupted = new AtomicBoolean();
    var performer =
        JOBS.by((_, _) -> {
          attempts.incrementAndGet();
          release.acquireUninterruptibly();
          wasInterrupted.set(Thread.interrupted());
          return "";
        });
    try (var nodes = cluster(1, performer.withTimeout(Duration.ofMillis(100)))) {
      start(nodes, 1);
      assertThat(awaitFailure(nodes).lastError()).contains("have not returned");
      release.release();

      awaitDone(nodes, 1);
      assertThat(wasInterrupted).isTrue();
      assertThat(attempts).hasValue(1);
    }
  }

  @Test
  void failingCallsAreReportedWithoutTheirKeysUntilTheySucceed() throws Exception {
    var isDown = new AtomicBoolean(true);
    var performer =
        JOBS.by((key, _) -> {
          if (isDown.get()) {
            throw new IOException("cannot send " + key);
          }
          return "";
        });
    try (var nodes = cluster(1, performer)) {
      start(nodes, 1);
      assertThat(awaitFailure(nodes).work()).isEqualTo("call jobs");
      assertThat(awaitFailure(nodes).lastError()).contains("IOException").doesNotContain("secret");

      isDown.set(false);
      awaitDone(nodes, 1);
      awaitThat(() -> failures(nodes).isEmpty());
    }
  }

  @Test
  void withoutCallsOverridesTheFunctionAndLeavesCallsPending() throws Exception {
    var isCopy = new AtomicBoolean(true);
    var performer = JOBS.by((_, _) -> "");
    try (var nodes =
        LocalCluster.start(
            1,
            node -> {
              var group = node.group(SERVICE);
              return (isCopy.get() ? group.withoutCalls() : group).performing(performer);
            })) {
      for (int i = 0; i < 20; i++) {
        start(nodes, 1);
      }
      assertThat(nodes.client().readAndWait(COUNT, "done").orElseThrow()).isZero();

      var id = nodes.leader();
      nodes.stop(id);
      isCopy.set(false);
      nodes.restart(id);
      awaitDone(nodes, 20);
    }
  }

  @Test
  void groupNeedsExactlyOneFunctionForEachDeclaredTable() {
    var performer = JOBS.by((_, _) -> "");
    var other = CallTable.of("other", Codec.utf8(), Codec.utf8()).by((_, _) -> "");

    assertThatThrownBy(() -> cluster(1, other))
        .hasMessageContainingAll("'jobs' has no function", "does not declare call table 'other'");
    assertThatThrownBy(() ->
            LocalCluster.start(
                1, node -> node.group(SERVICE).performing(performer).performing(performer)))
        .hasMessageContaining("'jobs' has two functions");
  }

  @Test
  @Tag("long")
  void completionsReachAThirdOfTheRateOfPlainCommands() throws Exception {
    int count = 20_000;
    var permits = new Semaphore(0);
    var performer =
        JOBS.by((_, _) -> {
          permits.acquire();
          return "";
        });
    double[] ratios = new double[7];
    try (var nodes = cluster(3, performer.withTimeout(Duration.ofHours(1)))) {
      for (int round = 0; round < ratios.length; round++) {
        start(nodes, count);
        long began = System.nanoTime();
        permits.release(count);
        awaitDone(nodes, (round + 1L) * count);
        long completed = System.nanoTime();
        proposePlainCommands(nodes.node(nodes.leader()), count);
        long ended = System.nanoTime();
        ratios[round] = (double) (ended - completed) / (completed - began);
        System.out.printf(
            "completions/s=%.0f commands/s=%.0f%n",
            1e9 * count / (completed - began), 1e9 * count / (ended - completed));
      }
    }

    Arrays.sort(ratios);
    assertThat(ratios[ratios.length / 2]).isGreaterThan(1.0 / 3);
  }

  private static void proposePlainCommands(RaftNode<Command, Reply> leader, int count)
      throws InterruptedException {
    var window = new Semaphore(128);
    for (int i = 0; i < count; i++) {
      window.acquire();
      var _ =
          leader
              .propose(ADD, "plain")
              .thenAccept(outcome -> {
                var _ = outcome.orElseThrow();
                window.release();
              });
    }
    window.acquire(128);
  }

  @Test
  @Tag("long")
  void backlogOfAMillionNeedsNoMoreHeapThanOneOfAThousand() throws Exception {
    var attempts = new AtomicInteger();
    var performer =
        JOBS.by((_, _) -> {
          attempts.incrementAndGet();
          new CountDownLatch(1).await();
          return "";
        });
    try (var nodes = cluster(1, performer.withTimeout(Duration.ofHours(1)))) {
      start(nodes, 1_000);
      long withAThousand = usedHeap();
      start(nodes, 999_000);
      long growth = usedHeap() - withAThousand;

      System.out.println("heapGrowthBytes=" + growth);
      assertThat(growth).isLessThan(2_000_000);
      assertThat(attempts).hasValue(128);
    }
  }

  private static long usedHeap() {
    ManagementFactory.getMemoryMXBean().gc();
    return ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed();
  }
}
