package io.bowline.raft.benchmarks.database;

import io.bowline.raft.GroupBuilder;
import io.bowline.raft.NodeStatus;
import io.bowline.raft.RaftHost;
import io.bowline.raft.RaftListener;
import io.bowline.raft.RaftNode;
import io.bowline.raft.SnapshotConfig;
import io.bowline.raft.benchmarks.cluster.BenchNode;
import io.bowline.raft.benchmarks.measure.CountingDisk;
import io.bowline.raft.benchmarks.measure.MemoryStats;
import io.bowline.raft.disk.DiskFile;
import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.disk.ForwardingDisk;
import io.bowline.raft.fixtures.NodeArguments;
import io.bowline.raft.fixtures.NodeStartup;
import io.bowline.raft.fixtures.ParentLink;
import io.bowline.raft.model.BackupOutcome;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.MembershipOutcome;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.SnapshotOutcome;
import io.bowline.raft.rocksdb.RocksStateMachine;
import io.bowline.raft.storage.StorageOptions;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.Collectors;

/// A server process that runs [Rows] on RocksDB. It takes the [NodeArguments], and optionally start
/// (`join` or `resume`). A long control command starts a job, whose result appears in the status.
public final class DatabaseNode implements RaftListener {
  static final long COMPACTION_BYTES = 8 << 20;

  /// The property for the group's feature level. Below level 3, snapshots are only on request.
  static final String LEVEL = "bench.featureLevel";

  private static final long SNAPSHOT_BYTES_PER_SECOND = 256 << 20;
  private static final Duration JOB_TIMEOUT = Duration.ofHours(1);

  private final LongAdder compactions = new LongAdder();
  private final LongAdder snapshotBytes = new LongAdder();
  private final LongAdder restores = new LongAdder();
  private final LongAdder transfers = new LongAdder();
  private final CountingDisk disk =
      new CountingDisk(
          new ForwardingDisk(new FileDisk()) {
            @Override
            public DiskFile create(Path file) throws IOException {
              if (file.endsWith("received.tmp")) {
                transfers.increment();
              }
              return super.create(file);
            }
          });
  private CompletableFuture<String> job = CompletableFuture.completedFuture("");

  private DatabaseNode() {}

  static Path database(Path directory) {
    return directory.resolveSibling(directory.getFileName() + "-database");
  }

  static NodeId id(int number) {
    return NodeId.of("n" + (number + 1));
  }

  public static void main(String[] args) throws Exception {
    new DatabaseNode().serve(NodeArguments.parse(args));
  }

  private void serve(NodeArguments arguments) throws Exception {
    Path directory = arguments.data();
    int level = Integer.getInteger(LEVEL, 3);
    try (var state = RocksStateMachine.open(database(directory), new Rows());
        RaftHost host =
            arguments
                .hostBuilder(BenchNode.CLUSTER)
                .transport(arguments.newTransport())
                .disk(disk)
                .open()) {
      GroupBuilder<byte[], Long> group =
          host.group(BenchNode.GROUP, state)
              .commands(Codec.bytes())
              .replies(Codec.int64())
              .directory(directory)
              .storageOptions(StorageOptions.defaults().withSegmentBytes(COMPACTION_BYTES / 2))
              .snapshots(
                  SnapshotConfig.defaults()
                      .withEveryLogBytes(level < 3 ? 1L << 30 : COMPACTION_BYTES)
                      .withBytesPerSecond(SNAPSHOT_BYTES_PER_SECOND))
              .listener(this);
      RaftNode<byte[], Long> node =
          switch (arguments.options().text("start")) {
            case "join" -> group.join();
            case "resume" -> group.resume();
            default -> NodeStartup.open(group, arguments.membership().withFeatureLevel(level));
          };
      ParentLink.serve(line -> answer(line.split(" ", 2), node, state));
    }
  }

  private String answer(String[] words, RaftNode<?, ?> node, RocksStateMachine<?, ?> state) {
    var admin = node.admin().within(JOB_TIMEOUT);
    switch (words[0]) {
      case "memory" -> {
        return "live=" + MemoryStats.liveHeapBytes();
      }
      case "snapshot" -> start(() -> expect(SnapshotOutcome.Taken.class, admin.snapshot()));
      case "add" -> start(() -> expect(MembershipOutcome.Done.class, admin.add(id(3), words[1])));
      case "remove" -> start(() -> expect(MembershipOutcome.Done.class, admin.remove(id(3))));
      case "verify" -> start(() -> state.inspect(Rows::verify));
      case "backup" ->
          start(() -> {
            try (OutputStream out = Files.newOutputStream(Path.of(words[1]))) {
              return expect(BackupOutcome.Written.class, admin.backup(out));
            }
          });
      default -> {}
    }
    return status(node.status().join());
  }

  private void start(Callable<String> task) {
    job =
        CompletableFuture.supplyAsync(() -> {
          try {
            return "job=done " + task.call();
          } catch (Exception e) {
            e.printStackTrace(System.err);
            return "job=failed";
          }
        });
  }

  private static String expect(Class<?> success, CompletableFuture<?> call) throws IOException {
    if (!success.isInstance(call.join())) {
      throw new IOException(call.join().toString());
    }
    return "";
  }

  private String status(NodeStatus status) {
    String work =
        status.snapshots().underWay().stream()
            .map(step -> step.kind() + ":" + step.doneBytes() / 1_000_000 + "MB")
            .collect(Collectors.joining(","));
    return ("role=%s term=%s applied=%s unapplied=%s compactions=%s restores=%s transfers=%s logBytes=%s"
            + " work=%s %s")
        .formatted(
            status.role(),
            status.term(),
            status.lastApplied(),
            status.lastIndex() - status.lastApplied(),
            compactions,
            restores,
            transfers,
            disk.bytesWritten() + disk.zerosWritten() - snapshotBytes.sum(),
            work,
            job.getNow("job=running"));
  }

  @Override
  public void snapshotTaken(long index, long bytes) {
    snapshotBytes.add(bytes);
    compactions.increment();
  }

  @Override
  public void stateRestored(long index) {
    restores.increment();
  }
}
