package io.bowline.raft.systemtests;

import io.bowline.raft.NodeStatus;
import io.bowline.raft.RaftConfig;
import io.bowline.raft.RaftHost;
import io.bowline.raft.RaftListener;
import io.bowline.raft.RaftNode;
import io.bowline.raft.SnapshotConfig;
import io.bowline.raft.examples.lab.ParentLink;
import io.bowline.raft.examples.lab.Report;
import io.bowline.raft.grpc.GrpcTransport;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.QueryType;
import io.bowline.raft.rocksdb.KeyCodec;
import io.bowline.raft.rocksdb.RocksApplication;
import io.bowline.raft.rocksdb.RocksQuery;
import io.bowline.raft.rocksdb.RocksStateMachine;
import io.bowline.raft.rocksdb.RocksTransaction;
import io.bowline.raft.rocksdb.Table;
import io.bowline.raft.storage.StorageOptions;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Main class of a node with a RocksDB database that is larger than its cache, and that may heal
 * from its peers. It takes the arguments of {@link ChaosNode}, and {@code scrub}, the scrubber's
 * rate in bytes per second.
 */
final class DatabaseHost implements RocksApplication<String, Long>, RaftListener {
  static final GroupId GROUP = GroupId.of("archive");
  static final int DOCUMENT_BYTES = 32 << 10;

  /** Returns the size of a document. */
  static final QueryType<Long, Long> SIZE = QueryType.of("size", Codec.int64(), Codec.int64());

  private static final Table<Long, byte[]> DOCUMENTS =
      Table.of("documents", KeyCodec.int64(), Codec.bytes());
  private static final Table<String, Long> VISITS =
      Table.of("visits", KeyCodec.utf8(), Codec.int64());

  private final AtomicInteger restores = new AtomicInteger();

  public static void main(String[] args) throws Exception {
    Report options = Report.of(List.of(args));
    Map<NodeId, String> nodes = ChaosNode.addresses(options.text("nodes"));
    NodeId self = NodeId.of(options.text("node"));
    Path data = Path.of(options.text("data"));
    Member[] members =
        nodes.entrySet().stream()
            .map(node -> Member.voter(node.getKey(), node.getValue()))
            .toArray(Member[]::new);
    DatabaseHost service = new DatabaseHost();
    GrpcTransport transport = GrpcTransport.builder().plaintext().listen(nodes.get(self)).build();
    try (var state = RocksStateMachine.open(database(data), service, 4 << 20);
        RaftHost host =
            RaftHost.builder()
                .cluster(ClusterId.of("database"))
                .node(self)
                .transport(transport)
                .rebuildFromPeers()
                .scrubBytesPerSecond(options.number("scrub"))
                .scrubPause(Duration.ofSeconds(1))
                .open()) {
      transport.serveAdmin(host);
      RaftNode<String, Long> node =
          host.group(GROUP, state)
              .commands(Codec.utf8())
              .replies(Codec.int64())
              .config(RaftConfig.builder().electionTimeout(Duration.ofSeconds(3)).build())
              .snapshots(SnapshotConfig.defaults().withEveryLogBytes(64 << 10))
              .directory(data.resolve("raft"))
              .storageOptions(StorageOptions.defaults().withSegmentBytes(128 << 10))
              .listener(service)
              .bootstrapOrResume(Membership.of(members).withFeatureLevel(3));
      ParentLink.serve(
          line -> line.equals("hash") ? "hash=" + state.stateHash() : service.status(node));
    }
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

  /** "put KEY" stores a document that does not compress. Any other command counts a visit. */
  @Override
  public Long apply(String command, RocksTransaction tx) {
    if (command.startsWith("put ")) {
      byte[] document = new byte[DOCUMENT_BYTES];
      new Random(tx.index()).nextBytes(document);
      tx.put(DOCUMENTS, Long.parseLong(command.substring("put ".length())), document);
      return 0L;
    }
    long visits = tx.get(VISITS, "all").orElse(0L) + 1;
    tx.put(VISITS, "all", visits);
    return visits;
  }

  @Override
  public List<RocksQuery<?, ?>> queries() {
    return List.of(
        RocksQuery.lookup(
            SIZE, (view, key) -> (long) view.get(DOCUMENTS, key).orElseThrow().length));
  }

  @Override
  public void stateRestored(long index) {
    restores.incrementAndGet();
  }
}
