package io.bowline.raft.systemtests.disaster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;

import io.bowline.raft.CommittedBatch;
import io.bowline.raft.GroupBuilder;
import io.bowline.raft.RaftHost;
import io.bowline.raft.RaftNode;
import io.bowline.raft.Snapshottable;
import io.bowline.raft.StateMachine;
import io.bowline.raft.StateSnapshot;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.CommandType;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.QueryType;
import io.bowline.raft.rocksdb.KeyCodec;
import io.bowline.raft.rocksdb.RocksConfig;
import io.bowline.raft.rocksdb.RocksService;
import io.bowline.raft.rocksdb.RocksTransaction;
import io.bowline.raft.rocksdb.Table;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/// The service of the disaster tests, in a database or in memory. Each command appends one row, so
/// that a lost, repeated or reordered command shows.
final class Rows {
  private static final Table<String, Long> COUNT =
      Table.of("count", KeyCodec.utf8(), Codec.int64());
  private static final Table<Long, String> ROWS = Table.of("rows", KeyCodec.int64(), Codec.utf8());
  private static final CommandType<String, Long> APPEND =
      CommandType.of("append", Codec.utf8(), Codec.int64());
  private static final QueryType<String, String> LIST =
      QueryType.of("list", Codec.utf8(), Codec.utf8());
  private static final RocksService SERVICE =
      RocksService.of(COUNT, ROWS)
          .config(RocksConfig.defaults().withMemoryBytes(4 << 20))
          .command(APPEND, Rows::append)
          .scan(LIST, (view, _) -> view.scan(ROWS).map(row -> row.getValue()).collect(joining()));

  /// A command, without its padding, and its log index.
  record Row(long index, String key) {}

  private final boolean isInDatabase;

  Rows(boolean isInDatabase) {
    this.isInDatabase = isInDatabase;
  }

  GroupBuilder<?, ?> describe(RaftHost host, GroupId group) {
    return isInDatabase
        ? host.group(group, SERVICE)
        : host.group(group, new InMemory()).commands(Codec.utf8()).replies(Codec.utf8());
  }

  CompletableFuture<? extends Outcome<?>> propose(RaftNode<?, ?> node, String command) {
    return isInDatabase ? node.propose(APPEND, command) : inMemory(node).propose(command);
  }

  /// Reads all rows linearizably, for [#parse].
  Outcome<String> read(RaftNode<?, ?> node) {
    return (isInDatabase ? node.read(LIST, "") : inMemory(node).read("")).join();
  }

  static List<Row> parse(String lines) {
    return lines
        .lines()
        .map(line -> line.split(" ", 2))
        .map(fields -> new Row(Long.parseLong(fields[0]), fields[1]))
        .toList();
  }

  private static long append(String command, RocksTransaction tx) {
    tx.put(ROWS, tx.merge(COUNT, "rows", 1L, Long::sum), line(tx.index(), command));
    return tx.index();
  }

  private static String line(long index, String command) {
    return index + " " + command.strip() + "\n";
  }

  @SuppressWarnings("unchecked") // describe() has set these codecs
  private static RaftNode<String, String> inMemory(RaftNode<?, ?> node) {
    return (RaftNode<String, String>) node;
  }

  private static final class InMemory implements StateMachine<String, String>, Snapshottable {
    private volatile String lines = "";

    @Override
    public void apply(CommittedBatch<String, String> batch) {
      StringBuilder next = new StringBuilder(lines);
      while (batch.next()) {
        lines = next.append(line(batch.index(), batch.command())).toString();
        batch.reply("");
      }
    }

    @Override
    public String query(String any) {
      return lines;
    }

    @Override
    public StateSnapshot snapshot() {
      byte[] copy = lines.getBytes(UTF_8);
      return out -> out.write(copy);
    }

    @Override
    public void restore(InputStream state) throws IOException {
      lines = new String(state.readAllBytes(), UTF_8);
    }
  }
}
