package io.bowline.raft.systemtests;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.bowline.raft.RaftHost;
import io.bowline.raft.client.RaftClient;
import io.bowline.raft.codec.JacksonCodec;
import io.bowline.raft.fixtures.ClosedLoopDriver;
import io.bowline.raft.fixtures.ProcessCluster;
import io.bowline.raft.grpc.GrpcClientTransport;
import io.bowline.raft.grpc.GrpcTransport;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.Command;
import io.bowline.raft.model.CommandType;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.QueryType;
import io.bowline.raft.model.Reply;
import io.bowline.raft.rocksdb.KeyCodec;
import io.bowline.raft.rocksdb.RocksService;
import io.bowline.raft.rocksdb.RocksView;
import io.bowline.raft.rocksdb.Table;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/// Sends requests that no member could survive to three processes whose table is larger than their
/// heap. Needs an idle machine: if garbage collections pause the leader for a second, the client
/// takes it for dead.
@Tag("long")
@Timeout(900)
@Isolated
class OversizedRequestTest {
  private static final GroupId GROUP = GroupId.of("main");
  private static final int ROW_COUNT = 2_000_000;
  private static final int ROW_BYTES = 132;
  private static final int PAGE_ROWS = 20_000;
  private static final Table<Long, byte[]> ROWS = Table.of("rows", KeyCodec.int64(), Codec.bytes());
  private static final Table<Long, Long> COUNTS =
      Table.of("counts", KeyCodec.int64(), Codec.int64());
  private static final CommandType<Long, Long> ADD = command("add");
  private static final CommandType<Long, Long> FILL = command("fill");
  private static final CommandType<Long, Long> REWRITE = command("rewrite");
  private static final CommandType<Long, Long> PURGE = command("purge");
  private static final CommandType<Long, Long> TAKE = command("take");
  private static final QueryType<Long, Long> LIST =
      QueryType.of("list", Codec.int64(), Codec.int64());
  private static final QueryType<Long, Long> DEPTH =
      QueryType.of("depth", Codec.int64(), Codec.int64());

  private static final QueryType<Long, String[]> EXPORT =
      QueryType.of("export", Codec.int64(), JacksonCodec.stable(String[].class));

  private static final RocksService SERVICE =
      RocksService.withoutSafeguards()
          .rejectingExceptions()
          .maxWriteBytes(16 << 20)
          .command(ADD, (amount, tx) -> tx.merge(COUNTS, 0L, amount, Long::sum))
          .command(
              FILL,
              (first, tx) -> {
                LongStream.range(first, first + PAGE_ROWS)
                    .forEach(key -> tx.put(ROWS, key, new byte[ROW_BYTES]));
                return first;
              })
          .command(
              REWRITE,
              (any, tx) -> {
                tx.scan(ROWS).forEach(row -> tx.put(ROWS, row.getKey(), row.getValue()));
                return any;
              })
          .command(
              PURGE,
              (any, tx) -> {
                tx.keys(ROWS.range()).forEach(key -> tx.delete(ROWS, key));
                return any;
              })
          .command(TAKE, (key, tx) -> tx.remove(COUNTS, key).orElseThrow())
          .scan(LIST, (view, limit) -> (long) view.scan(ROWS).limit(limit).toList().size())
          .scan(
              EXPORT,
              (_, count) ->
                  Collections.nCopies(count.intValue(), "x".repeat(1_000)).toArray(String[]::new))
          .lookup(DEPTH, OversizedRequestTest::depth);

  private static CommandType<Long, Long> command(String name) {
    return CommandType.of(name, Codec.int64(), Codec.int64());
  }

  /// Recurses for ever if the row exists.
  private static long depth(RocksView view, long key) {
    return view.get(ROWS, key).isPresent() ? 1 + depth(view, key) : 0;
  }

  static final class Server {
    public static void main(String[] args) throws Exception {
      var grpc = GrpcTransport.builder().plaintext().listen(args[1]).build();
      try (var host =
          RaftHost.builder()
              .cluster(ClusterId.of("test"))
              .node(NodeId.of(args[0]))
              .transport(grpc)
              .open()) {
        grpc.serveAdmin(host);
        host.group(GROUP, SERVICE).directory(Path.of(args[2])).bootstrap(Membership.parse(args[3]));
        System.in.readAllBytes();
      }
    }
  }

  private static List<String> commandLine(ProcessCluster nodes, int node) {
    String members = "n1=%s,n2=%s,n3=%s".formatted(nodes.addresses().toArray());
    return ProcessCluster.java(
        List.of(
            "-Xmx200m",
            "-Dbowline.log=WARN",
            "-XX:TieredStopAtLevel=1",
            "-XX:+ExitOnOutOfMemoryError"),
        Server.class.getName(),
        List.of(
            nodes.name(node), nodes.addresses().get(node), nodes.data(node).toString(), members));
  }

  @Test
  void eachRequestFailsAloneUnderSteadyWrites(
      @TempDir(cleanup = CleanupMode.ON_SUCCESS) Path directory) throws Exception {
    try (var nodes = new ProcessCluster(directory, 3, OversizedRequestTest::commandLine);
        var transport = GrpcClientTransport.builder().plaintext().build();
        var client =
            RaftClient.builder()
                .cluster(ClusterId.of("test"))
                .transport(transport)
                .group(GROUP)
                .addresses(nodes.addresses())
                .commands(Command.codec(List.of(ADD)))
                .replies(Reply.codec(List.of(ADD)))
                .timeout(Duration.ofMinutes(3))
                .open()) {
      nodes.startAll();
      await()
          .atMost(Duration.ofMinutes(3))
          .until(() -> client.submitAndWait(ADD, 0L) instanceof Outcome.Committed);
      for (long first = 0; first < ROW_COUNT; first += PAGE_ROWS) {
        client.submitAndWait(FILL, first).orElseThrow();
      }
      ClosedLoopDriver load =
          new ClosedLoopDriver(() -> client.submit(ADD, 1L).thenApply(outcome -> outcome));
      load.start(2);

      assertInvalid(client.read(LIST, Long.MAX_VALUE), "query 'list'");
      assertInvalid(client.read(EXPORT, 300_000L), "query 'export'");
      assertInvalid(client.read(DEPTH, 0L), "StackOverflowError");
      assertInvalid(client.submit(REWRITE, 0L), "maxWriteBytes");
      assertInvalid(client.submit(PURGE, 0L), "maxWriteBytes");
      assertInvalid(client.submit(TAKE, 7L), "the handler threw");

      assertThat(client.readAndWait(LIST, 200_000L).orElseThrow()).isEqualTo(200_000);
      assertThat(load.drain(120)).isTrue();
      assertThat(load.unknown.sum()).isZero();
      assertThat(client.submitAndWait(ADD, 0L).orElseThrow())
          .isPositive()
          .isEqualTo(load.committed.sum());
      int refusingMembers = 0;
      for (int node = 0; node < nodes.size(); node++) {
        Path log = nodes.log(node);
        await().atMost(Duration.ofMinutes(1)).until(() -> Files.readString(log).contains("'take'"));
        assertThat(nodes.process(node).isAlive()).isTrue();
        assertThat(Files.readString(log)).contains("command 'purge'").doesNotContain("node halted");
        refusingMembers += Files.readString(log).contains("query 'list'") ? 1 : 0;
      }
      assertThat(refusingMembers).as("members that ran the unpaged read").isEqualTo(1);
      String addresses = String.join(",", nodes.addresses());
      String report =
          await()
              .atMost(Duration.ofMinutes(3))
              .until(
                  () ->
                      BowlineCli.run(
                              "doctor", "--compare-state", "--plaintext", "--nodes", addresses)
                          .output(),
                  output -> !output.contains("[not_compared]"));
      assertThat(report).contains("is equal on").doesNotContain("diverged");
    }
  }

  private static void assertInvalid(CompletableFuture<? extends Outcome<?>> call, String reason) {
    long start = System.nanoTime();
    String outcome = call.join().toString();
    System.out.printf("after %d ms: %s%n", (System.nanoTime() - start) / 1_000_000, outcome);
    assertThat(outcome).contains("Invalid", reason);
  }
}
