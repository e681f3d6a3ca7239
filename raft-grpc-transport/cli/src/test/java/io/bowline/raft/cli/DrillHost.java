package io.bowline.raft.cli;

import static org.awaitility.Awaitility.await;

import io.bowline.raft.AutopilotConfig;
import io.bowline.raft.CommittedBatch;
import io.bowline.raft.DurableState;
import io.bowline.raft.GroupBuilder;
import io.bowline.raft.RaftConfig;
import io.bowline.raft.RaftException;
import io.bowline.raft.RaftHost;
import io.bowline.raft.RaftMetrics;
import io.bowline.raft.RaftNode;
import io.bowline.raft.Snapshottable;
import io.bowline.raft.StateMachine;
import io.bowline.raft.StateSnapshot;
import io.bowline.raft.disk.DiskFile;
import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.disk.ForwardingDisk;
import io.bowline.raft.disk.ForwardingDiskFile;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.grpc.GrpcTransport;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Peer;
import io.bowline.raft.model.StateRecord;
import io.bowline.raft.storage.StorageOptions;
import io.bowline.raft.transport.Transport;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;

/// A host under autopilot with one group, whose faults a test can switch on and off.
final class DrillHost implements AutoCloseable {
  enum Defect {
    DISK_FULL,
    WRITE_FAILS,
    SNAPSHOT_UNREADABLE,
    SNAPSHOT_THROWS,
    APPLY_BLOCKS,
    APPLY_THROWS,
    HEAP_EXHAUSTED,
    DATABASE_UNREADABLE,
    WRONG_REPLY
  }

  final NodeId id;
  final String address;
  final Path data;
  final Set<Defect> defects = ConcurrentHashMap.newKeySet();

  /// The hosts that get no messages from this one.
  final Set<NodeId> cutOff = ConcurrentHashMap.newKeySet();

  volatile String list = "";
  int applicationLevel = 2;
  boolean hasDatabase;
  RaftConfig config = RaftConfig.builder().build();
  RaftHost host;
  RaftNode<String, Long> node;
  private final Map<String, Long> gauges = new ConcurrentHashMap<>();

  DrillHost(String id, int port, Path directory) {
    this.id = NodeId.of(id);
    this.address = "127.0.0.1:" + port;
    this.data = directory.resolve(id);
  }

  void restart() throws RaftException {
    close();
    GrpcTransport grpc = GrpcTransport.builder().listen(address).plaintext().build();
    host =
        RaftHost.builder()
            .cluster(ClusterId.of("shop"))
            .node(id)
            .autopilot(AutopilotConfig.polling(() -> list))
            .transport(withFirewall(grpc))
            .disk(new FaultyDisk())
            .metrics((_, _) -> new GaugeSink())
            .scrubPause(Duration.ofSeconds(1))
            .compareInterval(Duration.ofSeconds(1))
            .open();
    grpc.serveAdmin(host);
    node = describe("orders").directory(data).open();
  }

  GroupBuilder<String, Long> describe(String group) {
    return host.group(GroupId.of(group), hasDatabase ? new FaultyDatabase() : new FaultyService())
        .config(config)
        .commands(Codec.utf8())
        .replies(Codec.int64())
        .applicationLevel(applicationLevel)
        .storageOptions(StorageOptions.defaults().withSegmentBytes(64 << 10));
  }

  long gauge(String name) {
    return gauges.getOrDefault(name, 0L);
  }

  @Override
  public void close() {
    defects.clear();
    if (host != null) {
      host.close();
    }
  }

  private Transport withFirewall(Transport real) {
    return (Transport)
        Proxy.newProxyInstance(
            getClass().getClassLoader(),
            new Class<?>[] {Transport.class},
            (_, method, args) -> {
              boolean isDropped =
                  switch (method.getName()) {
                    case "send" -> cutOff.contains(((Peer) args[1]).id());
                    case "sendHostMessage" -> cutOff.contains((NodeId) args[0]);
                    default -> false;
                  };
              return isDropped ? true : method.invoke(real, args);
            });
  }

  private void failIf(Defect defect, String error) throws IOException {
    if (defects.contains(defect)) {
      throw new IOException(error);
    }
  }

  private class FaultyService implements StateMachine<String, Long>, Snapshottable {
    @Override
    public void apply(CommittedBatch<String, Long> batch) {
      while (batch.next()) {
        if (defects.contains(Defect.APPLY_BLOCKS)) {
          await().forever().until(() -> !defects.contains(Defect.APPLY_BLOCKS));
        } else if (defects.contains(Defect.APPLY_THROWS)) {
          throw new IllegalStateException("injected failure");
        } else if (defects.contains(Defect.HEAP_EXHAUSTED)) {
          throw new OutOfMemoryError("Java heap space");
        }
        batch.reply(defects.contains(Defect.WRONG_REPLY) ? 1L : 0L);
      }
    }

    @Override
    public Long query(String query) {
      return 0L;
    }

    @Override
    public StateSnapshot snapshot() {
      return _ -> failIf(Defect.SNAPSHOT_THROWS, "the store is closed");
    }

    @Override
    public void restore(InputStream state) {}
  }

  /// Keeps its records in memory, so it is empty after each start.
  private final class FaultyDatabase extends FaultyService implements DurableState {
    private final Map<byte[], StateRecord> records = new TreeMap<>(Arrays::compare);

    @Override
    public void apply(CommittedBatch<String, Long> batch) {
      super.apply(batch);
      store(batch.records());
    }

    @Override
    public Long query(String query) {
      if (defects.contains(Defect.DATABASE_UNREADABLE)) {
        throw new UncheckedIOException(
            StorageException.unreadable(
                "cannot read a table", new IOException("Input/output error")));
      }
      return super.query(query);
    }

    @Override
    public List<StateRecord> stored() {
      return List.copyOf(records.values());
    }

    @Override
    public void store(List<StateRecord> changes) {
      changes.forEach(change -> records.put(change.key(), change));
      records.values().removeIf(record -> record.value() == null);
    }
  }

  private final class FaultyDisk extends ForwardingDisk {
    FaultyDisk() {
      super(new FileDisk());
    }

    @Override
    public DiskFile create(Path file) throws IOException {
      failIf(Defect.DISK_FULL, "No space left on device");
      return withDefects(file, super.create(file));
    }

    @Override
    public DiskFile open(Path file) throws IOException {
      return withDefects(file, super.open(file));
    }

    @Override
    public long usableBytes(Path directory) {
      return defects.contains(Defect.DISK_FULL) ? 0 : 100L << 30;
    }

    private DiskFile withDefects(Path path, DiskFile file) {
      return new ForwardingDiskFile(file) {
        @Override
        public void write(ByteBuffer source, long position) throws IOException {
          failIf(Defect.WRITE_FAILS, "Input/output error");
          super.write(source, position);
        }

        @Override
        public int read(ByteBuffer target, long position) throws IOException {
          if (path.getParent().endsWith("snapshots")) {
            failIf(Defect.SNAPSHOT_UNREADABLE, "Input/output error");
          }
          return super.read(target, position);
        }
      };
    }
  }

  /// Keeps the node's own gauges, for as long as a scrape would see them.
  private final class GaugeSink implements RaftMetrics.Sink {
    @Override
    public void set(String name, long value) {
      gauges.put(name, value);
    }

    @Override
    public void set(String name, NodeId peer, long value) {}

    @Override
    public void add(String name, long delta) {}

    @Override
    public void time(String name, long nanos) {}

    @Override
    public void close() {
      gauges.clear();
    }
  }
}
