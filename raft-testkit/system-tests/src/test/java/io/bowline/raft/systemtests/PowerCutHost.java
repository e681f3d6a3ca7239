package io.bowline.raft.systemtests;

import static java.util.stream.Collectors.joining;

import io.bowline.raft.NodeStatus;
import io.bowline.raft.RaftConfig;
import io.bowline.raft.RaftHost;
import io.bowline.raft.RaftNode;
import io.bowline.raft.SnapshotConfig;
import io.bowline.raft.StateMachine;
import io.bowline.raft.disk.DiskFile;
import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.disk.ForwardingDisk;
import io.bowline.raft.disk.ForwardingDiskFile;
import io.bowline.raft.fixtures.NodeArguments;
import io.bowline.raft.fixtures.NodeStartup;
import io.bowline.raft.fixtures.ParentLink;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.Command;
import io.bowline.raft.model.CommandType;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.QueryType;
import io.bowline.raft.model.Reply;
import io.bowline.raft.rocksdb.KeyCodec;
import io.bowline.raft.rocksdb.RocksService;
import io.bowline.raft.rocksdb.RocksStateMachine;
import io.bowline.raft.rocksdb.RocksTransaction;
import io.bowline.raft.rocksdb.Table;
import io.bowline.raft.storage.StorageOptions;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.locks.LockSupport;

/// Main class of a node whose small log makes it sync and compact several times a second. Its
/// memtables never fill, so only a sync makes the database durable. It does not rebuild from its
/// peers, which would hide a loss. It takes the [NodeArguments], and `sync=skipped`, which plants a
/// missing fsync. After the line `stall`, no write of its log ends.
final class PowerCutHost {
  static final GroupId GROUP = GroupId.of("writes");

  /// Records that the write with this ID was applied. Trailing spaces enlarge the log entry.
  static final CommandType<String, Long> WRITE =
      CommandType.of("write", Codec.utf8(), Codec.int64());

  /// Returns the ID of each write as often as it was applied, separated by spaces.
  static final QueryType<Long, String> APPLIED =
      QueryType.of("applied", Codec.int64(), Codec.utf8());

  private static final Table<Long, String> IDS = Table.of("ids", KeyCodec.int64(), Codec.utf8());
  private static final Table<Long, byte[]> FILLER =
      Table.of("filler", KeyCodec.int64(), Codec.bytes());

  private static final RocksService SERVICE =
      RocksService.withoutSafeguards()
          .command(WRITE, PowerCutHost::write)
          .scan(
              APPLIED, (view, _) -> view.scan(IDS).map(Map.Entry::getValue).collect(joining(" ")));

  private PowerCutHost() {}

  private static long write(String paddedId, RocksTransaction tx) {
    tx.put(IDS, tx.index(), paddedId.strip());
    byte[] filler = new byte[2 << 10];
    new Random(tx.index()).nextBytes(filler);
    tx.put(FILLER, tx.index() % 256, filler); // overwrites make RocksDB compact
    return tx.index();
  }

  public static void main(String[] args) throws Exception {
    NodeArguments arguments = NodeArguments.parse(args);
    StallingLogDisk disk = new StallingLogDisk();
    try (var state = SERVICE.open(arguments.data().resolve("database"));
        RaftHost host =
            arguments.hostBuilder("power").disk(disk).transport(arguments.newTransport()).open()) {
      boolean skipsSync = arguments.options().text("sync").equals("skipped");
      RaftNode<?, ?> node =
          NodeStartup.open(
              host.group(GROUP, skipsSync ? withoutSync(state) : state)
                  .config(RaftConfig.builder().electionTimeout(Duration.ofSeconds(2)).build())
                  .snapshots(SnapshotConfig.defaults().withEveryLogBytes(64 << 10))
                  .directory(arguments.data().resolve("raft"))
                  .storageOptions(StorageOptions.defaults().withSegmentBytes(128 << 10)),
              arguments.membership().withFeatureLevel(3));
      ParentLink.serve(line -> {
        if (line.equals("stall")) {
          disk.isStalled = true;
        }
        NodeStatus status = node.status().join();
        return "role=%s term=%d losses=%d halted=%s unstored=%d hash=%d"
            .formatted(
                status.role(),
                status.term(),
                status.service().databaseLosses(),
                status.haltedBecause() != null,
                status.lastApplied() - status.durableIndex(),
                line.equals("hash") ? DatabaseHost.stateHash(() -> state) : 0);
      });
    }
  }

  @SuppressWarnings("unchecked") // the proxy has the interfaces of its target
  private static StateMachine<Command, Reply> withoutSync(StateMachine<Command, Reply> state) {
    Callable<Void> noSync = () -> null;
    return (StateMachine<Command, Reply>)
        Proxy.newProxyInstance(
            PowerCutHost.class.getClassLoader(),
            RocksStateMachine.class.getInterfaces(),
            (_, method, arguments) ->
                method.getName().equals("beginSync") ? noSync : method.invoke(state, arguments));
  }

  private static final class StallingLogDisk extends ForwardingDisk {
    volatile boolean isStalled;

    StallingLogDisk() {
      super(new FileDisk());
    }

    @Override
    public DiskFile open(Path path) throws IOException {
      return stalling(path, super.open(path));
    }

    @Override
    public DiskFile create(Path path) throws IOException {
      return stalling(path, super.create(path));
    }

    private DiskFile stalling(Path path, DiskFile file) {
      return new ForwardingDiskFile(file) {
        @Override
        public void write(ByteBuffer bytes, long position) throws IOException {
          while (isStalled && path.getParent().endsWith("log")) {
            LockSupport.park();
          }
          super.write(bytes, position);
        }
      };
    }
  }
}
