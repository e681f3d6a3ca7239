package io.bowline.raft.examples.recipes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.bowline.raft.GroupBuilder;
import io.bowline.raft.RaftConfig;
import io.bowline.raft.RaftHost;
import io.bowline.raft.RaftListener;
import io.bowline.raft.RaftNode;
import io.bowline.raft.grpc.GrpcTransport;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.Command;
import io.bowline.raft.model.CommandType;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.QueryType;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.model.Rejection;
import io.bowline.raft.model.Reply;
import io.bowline.raft.rocksdb.KeyCodec;
import io.bowline.raft.rocksdb.RocksService;
import io.bowline.raft.rocksdb.Table;
import io.bowline.raft.rocksdb.TimerTable;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Sends requests that throw or need much memory to a real node.
class FailingRequestTest {
  private static final String PROPERTY = "bowline.rejectingExceptions";
  private static final Duration TIMEOUT = Duration.ofMinutes(1);

  /// Even a sole voter steps down if a write stalls for two election timeouts.
  private static final RaftConfig CONFIG =
      RaftConfig.builder().electionTimeout(Duration.ofSeconds(10)).proposalTimeout(TIMEOUT).build();

  private static final Table<Long, Long> COUNTS =
      Table.of("counts", KeyCodec.int64(), Codec.int64());
  private static final Table<Long, byte[]> BLOBS =
      Table.of("blobs", KeyCodec.int64(), Codec.bytes());
  private static final CommandType<Long, Long> DIVIDE =
      CommandType.of("divide", Codec.int64(), Codec.int64());
  private static final CommandType<Long, Long> FILL =
      CommandType.of("fill", Codec.int64(), Codec.int64());
  private static final TimerTable<Long> EXPIRY = TimerTable.of("expiry", KeyCodec.int64());
  private static final CommandType<Long, Long> EXPIRE =
      CommandType.of("expire", Codec.int64(), Codec.int64());
  private static final CommandType<Long, Long> OVERFLOW =
      CommandType.of("overflow", Codec.int64(), Codec.int64());
  private static final QueryType<String, Long> REJECT =
      QueryType.of("reject", Codec.utf8(), Codec.int64());
  private static final QueryType<String, Long> PARSE =
      QueryType.of("parse", Codec.utf8(), Codec.int64());
  private static final QueryType<Long, Long> EXPORT =
      QueryType.of("export", Codec.int64(), Codec.int64()).waitingOn(_ -> "", (_, _) -> true);

  private final BlockingQueue<String> halts = new LinkedBlockingQueue<>();
  private final Map<Integer, Integer> fillsByTransaction = new ConcurrentHashMap<>();
  private final RocksService service =
      RocksService.withoutSafeguards()
          .command(DIVIDE, (divisor, _) -> 60 / divisor)
          .command(
              FILL,
              (_, tx) -> {
                fillsByTransaction.merge(System.identityHashCode(tx), 1, Integer::sum);
                tx.put(BLOBS, 0L, new byte[9 << 20]);
                return tx.merge(COUNTS, 0L, 1L, Long::sum);
              })
          .command(
              EXPIRE,
              (key, tx) -> {
                EXPIRY.schedule(tx, key, Duration.ZERO);
                return key;
              })
          .command(
              OVERFLOW,
              (_, _) -> {
                throw new IllegalStateException(new StackOverflowError());
              })
          .lookup(
              REJECT,
              (_, reason) -> {
                throw new Rejection(reason);
              })
          .lookup(PARSE, (_, text) -> Long.parseLong(text))
          .timers(
              EXPIRY,
              (_, _) -> {
                throw new OutOfMemoryError("Java heap space");
              })
          .scan(
              EXPORT,
              (_, _) -> {
                throw new OutOfMemoryError("Java heap space");
              });

  @TempDir Path directory;
  private RaftHost host;
  private RaftNode<Command, Reply> node;

  @BeforeEach
  void start() throws Exception {
    host =
        RaftHost.builder()
            .cluster(ClusterId.of("test"))
            .node(NodeId.of("n1"))
            .transport(GrpcTransport.builder().plaintext().listen("127.0.0.1:0").build())
            .open();
    node = group().bootstrap(Membership.of(Member.voter(host.node(), host.address())));
    // A new leader refuses reads until its first commit.
    await().atMost(TIMEOUT).until(() -> node.status().join().lastApplied() > 0);
  }

  private void open() throws Exception {
    node = group().resume();
  }

  private GroupBuilder<Command, Reply> group() {
    return host.group(GroupId.of("failing"), service)
        .config(CONFIG)
        .directory(directory)
        .listener(
            new RaftListener() {
              @Override
              public void halted(String reason) {
                halts.add(reason);
              }
            });
  }

  @AfterEach
  void stop() {
    System.clearProperty(PROPERTY);
    host.close();
  }

  @Test
  void haltNamesTheCommandAndThePropertyEndsItOnlyForTheListedGroups() throws Exception {
    node.propose(DIVIDE.command(0L)).join();
    assertThat(halts.take()).contains("command 'divide'", PROPERTY + "=GROUP");

    node.close();
    System.setProperty(PROPERTY, "failing-too");
    open();
    assertThat(halts.take()).contains("ArithmeticException").doesNotContain("by zero");

    node.close();
    System.setProperty(PROPERTY, "failing-too, failing");
    open();
    try (var client = node.openClient()) {
      assertThat(client.submitAndWait(DIVIDE, 0L).toString()).contains("the handler threw");
      assertThat(client.submitAndWait(DIVIDE, 5L).orElseThrow()).isEqualTo(12);
    }
  }

  @Test
  void haltForAWrappedErrorDoesNotSuggestTheProperty() throws Exception {
    node.propose(OVERFLOW.command(0L)).join();

    assertThat(halts.take()).contains("StackOverflowError").doesNotContain(PROPERTY);
  }

  @Test
  void queryRejectionIsTruncatedBetweenCharacters() throws Exception {
    assertThat(refusalDetail(REJECT, "no such row")).isEqualTo("no such row");
    // Each euro sign takes three of the 1,024 bytes.
    assertThat(refusalDetail(REJECT, "€".repeat(400))).isEqualTo("€".repeat(341));
  }

  @Test
  void queryExceptionDoesNotEchoItsInput() throws Exception {
    assertThat(refusalDetail(PARSE, "x".repeat(20_000)))
        .contains("NumberFormatException")
        .doesNotContain("xxx");
  }

  private String refusalDetail(QueryType<String, Long> type, String request) throws Exception {
    try (var client = node.openClient()) {
      Outcome<Long> outcome = client.readAndWait(type, request);
      return outcome.fold(
          String::valueOf, refusal -> ((Refusal.Invalid) refusal).detail(), String::valueOf);
    }
  }

  @Test
  void timerThatRunsOutOfMemoryAsksForMoreMemoryAndOneRestart() throws Exception {
    node.propose(EXPIRE.command(1L)).join();
    assertThat(halts.take()).contains("table 'expiry'", "more memory");
    assertThat(host.needsRestart()).isTrue();

    node.close();
    open();
    assertThat(halts.take()).contains("more memory");
    assertThat(host.needsRestart()).isFalse();
  }

  @Test
  void queryOrWatchThatRunsOutOfMemoryFailsAlone() throws Exception {
    try (var client = node.openClient()) {
      assertThat(
              List.of(
                  client.read(EXPORT, 0L),
                  client.await(EXPORT, 0L, TIMEOUT),
                  node.read(EXPORT, 0L)))
          .allSatisfy(call ->
              assertThat(call.join().toString()).contains("Invalid", "query 'export'", "in pages"));
      assertThat(client.submitAndWait(DIVIDE, 5L).orElseThrow()).isEqualTo(12);
    }
  }

  @Test
  void haltAfterABatchEndedEarlyLosesNoCommand() throws Exception {
    LongStream.range(1, 500)
        .mapToObj(n -> node.propose(DIVIDE.command(n)))
        .toList()
        .forEach(call -> call.join().orElseThrow());
    // The first command is committed alone, and the others form one batch meanwhile.
    Command fill = FILL.command(0L);
    Stream.of(DIVIDE.command(1L), fill, fill, fill, DIVIDE.command(0L))
        .map(node::propose)
        .toList()
        .forEach(CompletableFuture::join);
    assertThat(halts.take()).contains("ArithmeticException").doesNotContain("by zero");

    node.close();
    System.setProperty(PROPERTY, "failing");
    open();
    try (var client = node.openClient()) {
      assertThat(client.submitAndWait(FILL, 0L).orElseThrow()).isEqualTo(4);
    }
  }

  @Test
  void batchWithLargeWritesEndsEarlyAndAppliesEachCommandOnce() throws Exception {
    try (var client = node.openClient()) {
      // Quick commands make the node choose large batches.
      LongStream.range(1, 500)
          .mapToObj(n -> client.submit(DIVIDE, n))
          .toList()
          .forEach(call -> call.join().orElseThrow());
      var calls = LongStream.range(0, 9).mapToObj(key -> client.submit(FILL, key)).toList();

      assertThat(calls)
          .map(call -> call.join().orElseThrow())
          .containsExactly(1L, 2L, 3L, 4L, 5L, 6L, 7L, 8L, 9L);
      assertThat(fillsByTransaction.values()).allMatch(fills -> fills <= 2);
      node.close();
      open();
      assertThat(client.submitAndWait(FILL, 0L).orElseThrow()).isEqualTo(10);
    }
  }
}
