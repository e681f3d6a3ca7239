package io.bowline.raft.systemtests;

import static java.util.stream.Collectors.joining;

import io.bowline.raft.AutopilotConfig;
import io.bowline.raft.RaftConfig;
import io.bowline.raft.RaftHost;
import io.bowline.raft.RaftNode;
import io.bowline.raft.fixtures.NodeArguments;
import io.bowline.raft.fixtures.ParentLink;
import io.bowline.raft.fixtures.Report;
import io.bowline.raft.grpc.GrpcTransport;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.CommandType;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.QueryType;
import io.bowline.raft.rocksdb.KeyCodec;
import io.bowline.raft.rocksdb.RocksService;
import io.bowline.raft.rocksdb.Table;
import java.time.Duration;
import java.util.List;

/// Main class of a host that runs a [RocksService] under autopilot, with mutual TLS. It takes the
/// [NodeArguments], and `level`, the highest application level that it supports.
final class RowsHost {
  static final String CLUSTER = "shop";
  static final GroupId GROUP = GroupId.of("rows");

  /// Increments a row, so that the row shows how often the command was applied.
  static final CommandType<Long, Long> ADD = CommandType.of("add", Codec.int64(), Codec.int64());

  /// Deletes all rows below a key.
  static final CommandType<Long, Long> DELETE_BELOW =
      CommandType.of("deleteBelow", Codec.int64(), Codec.int64()).since(2);

  /// Returns the rows from a key on, as `KEY=COUNT` separated by spaces.
  static final QueryType<Long, String> LIST = QueryType.of("list", Codec.int64(), Codec.utf8());

  private static final Table<Long, Long> ROWS = Table.of("rows", KeyCodec.int64(), Codec.int64());

  private RowsHost() {}

  private static RocksService service(long level) {
    RocksService first =
        RocksService.withoutSafeguards()
            .command(ADD, (key, tx) -> tx.merge(ROWS, key, 1L, Long::sum))
            .scan(
                LIST,
                (view, key) ->
                    view.scan(ROWS.range().from(key))
                        .map(row -> row.getKey() + "=" + row.getValue())
                        .collect(joining(" ")));
    return level < 2
        ? first
        : first.command(
            DELETE_BELOW,
            (limit, tx) -> {
              List<Long> keys = tx.keys(ROWS.range().before(limit)).toList();
              keys.forEach(key -> tx.delete(ROWS, key));
              return (long) keys.size();
            });
  }

  public static void main(String[] args) throws Exception {
    NodeArguments arguments = NodeArguments.parse(args);
    Report options = arguments.options();
    GrpcTransport transport = arguments.newTransport();
    try (RaftHost host =
        arguments
            .hostBuilder(CLUSTER)
            .transport(transport)
            .autopilot(AutopilotConfig.of(options.text("nodes")))
            .open()) {
      transport.serveAdmin(host);
      RaftNode<?, ?> node =
          host.group(GROUP, service(options.number("level")))
              .config(RaftConfig.builder().electionTimeout(Duration.ofSeconds(3)).build())
              .directory(arguments.data())
              .open();
      ParentLink.serve(_ -> "leads=" + node.isLeader());
    }
  }
}
