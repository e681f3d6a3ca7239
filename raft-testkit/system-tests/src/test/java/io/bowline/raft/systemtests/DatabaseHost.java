package io.bowline.raft.systemtests;

import static org.awaitility.Awaitility.await;

import io.bowline.raft.NodeStatus;
import io.bowline.raft.RaftConfig;
import io.bowline.raft.RaftHost;
import io.bowline.raft.RaftListener;
import io.bowline.raft.RaftNode;
import io.bowline.raft.SnapshotConfig;
import io.bowline.raft.StateMachineFactory;
import io.bowline.raft.fixtures.NodeArguments;
import io.bowline.raft.fixtures.NodeStartup;
import io.bowline.raft.fixtures.ParentLink;
import io.bowline.raft.grpc.GrpcTransport;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.Command;
import io.bowline.raft.model.CommandType;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.QueryType;
import io.bowline.raft.model.Reply;
import io.bowline.raft.rocksdb.KeyCodec;
import io.bowline.raft.rocksdb.RocksConfig;
import io.bowline.raft.rocksdb.RocksService;
import io.bowline.raft.rocksdb.RocksStateMachine;
import io.bowline.raft.rocksdb.RocksTransaction;
import io.bowline.raft.rocksdb.Table;
import io.bowline.raft.storage.StorageOptions;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;

/// Main class of a node with a RocksDB database that is larger than its cache, and that may heal
/// from its peers. It takes the [NodeArguments], and `scrub`, the scrubber's rate in bytes per
/// second.
final class DatabaseHost implements RaftListener {
  static final GroupId GROUP = GroupId.of("archive");
  static final int DOCUMENT_BYTES = 32 << 10;

  /// Stores a document that does not compress under the given key, and returns its size.
  static final CommandType<Long, Long> PUT = CommandType.of("put", Codec.int64(), Codec.int64());

  /// Counts a visit, and returns the total. The request only makes the log entry larger.
  static final CommandType<String, Long> VISIT =
      CommandType.of("visit", Codec.utf8(), Codec.int64());

  /// Returns the size of a document.
  static final QueryType<Long, Long> SIZE = QueryType.of("size", Codec.int64(), Codec.int64());

  private static final Table<Long, byte[]> DOCUMENTS =
      Table.of("documents", KeyCodec.int64(), Codec.bytes());
  private static final Table<String, Long> VISITS =
      Table.of("visits", KeyCodec.utf8(), Codec.int64());

  private static final RocksService SERVICE =
      RocksService.withoutSafeguards()
          .config(RocksConfig.defaults().withMemoryBytes(4 << 20))
          .command(PUT, DatabaseHost::putDocument)
          .command(VISIT, (_, tx) -> tx.merge(VISITS, "all", 1L, Long::sum))
          .lookup(SIZE, (view, key) -> (long) view.get(DOCUMENTS, key).orElseThrow().length);

  private final AtomicInteger restores = new AtomicInteger();

  public static void main(String[] args) throws Exception {
    NodeArguments arguments = NodeArguments.parse(args);
    DatabaseHost listener = new DatabaseHost();
    // Keep the state machine that the group opens, because the tests ask for its hash.
    AtomicReference<RocksStateMachine<Command, Reply>> state = new AtomicReference<>();
    StateMachineFactory<Command, Reply> service =
        directory -> {
          state.set(SERVICE.open(directory));
          return state.get();
        };
    GrpcTransport transport = arguments.newTransport();
    try (RaftHost host =
        arguments
            .hostBuilder("database")
            .transport(transport)
            .rebuildFromPeers()
            .scrubBytesPerSecond(arguments.options().number("scrub"))
            .scrubPause(Duration.ofSeconds(1))
            .open()) {
      transport.serveAdmin(host);
      RaftNode<?, ?> node =
          NodeStartup.open(
              host.group(GROUP, service)
                  .config(RaftConfig.builder().electionTimeout(Duration.ofSeconds(3)).build())
                  .snapshots(SnapshotConfig.defaults().withEveryLogBytes(64 << 10))
                  .directory(arguments.data())
                  .storageOptions(StorageOptions.defaults().withSegmentBytes(128 << 10))
                  .listener(listener),
              arguments.membership().withFeatureLevel(3));
      ParentLink.serve(
          line -> line.equals("hash") ? "hash=" + stateHash(state::get) : listener.status(node));
    }
  }

  /// Reads again if the node begins to install a snapshot, which closes the read's view.
  static long stateHash(Supplier<RocksStateMachine<?, ?>> state) {
    return await()
        .dontCatchUncaughtExceptions()
        .pollInSameThread()
        .pollDelay(Duration.ZERO)
        .atMost(Duration.ofMinutes(1))
        .ignoreException(IllegalStateException.class)
        .until(() -> state.get().stateHash(), Objects::nonNull);
  }

  static Path database(Path data) {
    return data.resolve("database");
  }

  private String status(RaftNode<?, ?> node) {
    NodeStatus status = node.status().join();
    return "role=%s term=%d applied=%d restores=%d failures=%d halted=%s"
        .formatted(
            status.role(),
            status.term(),
            status.lastApplied(),
            restores.get(),
            status.service().failures().size(),
            status.haltedBecause() != null);
  }

  private static long putDocument(long key, RocksTransaction tx) {
    byte[] document = new byte[DOCUMENT_BYTES];
    new Random(tx.index()).nextBytes(document);
    tx.put(DOCUMENTS, key, document);
    return document.length;
  }

  @Override
  public void stateRestored(long index) {
    restores.incrementAndGet();
  }
}
