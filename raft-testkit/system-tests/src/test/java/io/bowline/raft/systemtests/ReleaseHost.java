package io.bowline.raft.systemtests;

import io.bowline.raft.AutopilotConfig;
import io.bowline.raft.RaftConfig;
import io.bowline.raft.RaftHost;
import io.bowline.raft.StateMachineFactory;
import io.bowline.raft.codec.JacksonCodec;
import io.bowline.raft.fixtures.NodeArguments;
import io.bowline.raft.fixtures.ParentLink;
import io.bowline.raft.grpc.GrpcTransport;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.Command;
import io.bowline.raft.model.CommandType;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Reply;
import io.bowline.raft.rocksdb.KeyCodec;
import io.bowline.raft.rocksdb.RocksService;
import io.bowline.raft.rocksdb.RocksStateMachine;
import io.bowline.raft.rocksdb.RocksView;
import io.bowline.raft.rocksdb.Table;
import io.bowline.raft.rocksdb.TimerTable;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicReference;

/// Main class of a host that runs one release of a service with declared tables, under autopilot.
/// It takes the [NodeArguments], and `release`.
final class ReleaseHost {
  /// The first release, and second ones that each make one mistake.
  enum Release {
    FIRST,
    RENAMED_TABLE,
    RENAMED_TIMER_TABLE,
    RETYPED_KEY,
    RENAMED_FIELD,
    UNGUARDED_INDEX
  }

  record Ban(String reason) {}

  record RenamedBan(String cause) {}

  static final GroupId GROUP = GroupId.of("shop");

  /// Stores an order, which touches no table that a release changes, except for the index.
  static final CommandType<Long, Long> ORDER =
      CommandType.of("order", Codec.int64(), Codec.int64());

  /// Bans a customer for a day.
  static final CommandType<String, String> BAN = CommandType.of("ban", Codec.utf8(), Codec.utf8());

  private static final Table<Long, Long> ORDERS =
      Table.of("orders", KeyCodec.int64(), Codec.int64());
  private static final Table<Long, Long> BY_ITEM =
      Table.of("by-item", KeyCodec.int64(), Codec.int64());
  private static final Table<String, Ban> BANS =
      Table.of("bans", KeyCodec.utf8(), JacksonCodec.stable(Ban.class));
  private static final TimerTable<String> PARDONS = TimerTable.of("pardons", KeyCodec.utf8());

  private ReleaseHost() {}

  private static RocksService service(Release release) {
    Table<?, ?> bans =
        switch (release) {
          case RENAMED_TABLE -> Table.of("banned", KeyCodec.utf8(), JacksonCodec.stable(Ban.class));
          case RETYPED_KEY -> Table.of("bans", KeyCodec.int64(), JacksonCodec.stable(Ban.class));
          case RENAMED_FIELD ->
              Table.of("bans", KeyCodec.utf8(), JacksonCodec.stable(RenamedBan.class));
          default -> BANS;
        };
    TimerTable<String> pardons =
        release == Release.RENAMED_TIMER_TABLE
            ? TimerTable.of("expiries", KeyCodec.utf8())
            : PARDONS;
    boolean indexes = release == Release.UNGUARDED_INDEX;
    RocksService service =
        RocksService.withoutSafeguards()
            .tables(ORDERS, bans)
            .applicationLevel(release == Release.FIRST ? 1 : 2)
            .timers(pardons, (customer, tx) -> tx.delete(BANS, customer))
            .command(
                BAN,
                (customer, tx) -> {
                  tx.put(BANS, customer, new Ban("fraud"));
                  pardons.schedule(tx, customer, Duration.ofDays(1));
                  return customer;
                })
            .command(
                ORDER,
                (item, tx) -> {
                  tx.put(ORDERS, tx.index(), item);
                  if (indexes) {
                    tx.put(BY_ITEM, item, tx.index());
                  }
                  return item;
                });
    return indexes ? service.tables(BY_ITEM) : service;
  }

  private static String countRows(RocksView view) {
    return "orders=%d bans=%d pardons=%d"
        .formatted(
            view.scan(ORDERS).count(),
            view.scan(BANS).count(),
            PARDONS.nextDeadline(view).stream().count());
  }

  public static void main(String[] args) throws Exception {
    NodeArguments arguments = NodeArguments.parse(args);
    RocksService service = service(Release.valueOf(arguments.options().text("release")));
    AtomicReference<RocksStateMachine<Command, Reply>> state = new AtomicReference<>();
    StateMachineFactory<Command, Reply> factory =
        directory -> {
          state.set(service.open(directory));
          return state.get();
        };
    GrpcTransport transport = arguments.newTransport();
    AutopilotConfig hosts = AutopilotConfig.of(arguments.options().text("nodes"));
    try (RaftHost host =
        arguments.hostBuilder("shop").transport(transport).autopilot(hosts).open()) {
      Runtime.getRuntime().addShutdownHook(new Thread(host::close));
      transport.serveAdmin(host);
      var _ =
          host.group(GROUP, factory)
              .config(RaftConfig.builder().electionTimeout(Duration.ofSeconds(3)).build())
              .directory(arguments.data())
              .open();
      ParentLink.serve(_ -> state.get().inspect(ReleaseHost::countRows));
    }
  }
}
