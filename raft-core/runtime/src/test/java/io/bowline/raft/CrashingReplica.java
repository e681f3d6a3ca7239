package io.bowline.raft;

import static io.bowline.raft.runtime.exec.ManualEnvironment.MILLI;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.disk.CrashDisk;
import io.bowline.raft.disk.Disk;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.runtime.exec.ForwardingEnvironment;
import io.bowline.raft.runtime.exec.ManualEnvironment;
import io.bowline.raft.storage.StorageOptions;
import io.bowline.raft.storage.directory.StorageFixture;
import java.io.IOException;
import java.nio.file.Path;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;

/// A sole voter that counts commands in virtual time, in either storage layout. A test crashes it
/// by starting another one on a copy of its disk.
final class CrashingReplica implements AutoCloseable {
  static final Path DIRECTORY = Path.of("/data");

  enum Layout {
    GROUP_DIRECTORY,
    HOST_DIRECTORY
  }

  final ManualEnvironment environment = new ManualEnvironment();
  private final LoopbackNetwork network = new LoopbackNetwork();
  final RaftHost host;
  final RaftNode<String, Long> node;

  CrashingReplica(Layout layout, Disk disk) throws RaftException, IOException {
    this(layout, disk, StorageFixture.SMALL);
  }

  CrashingReplica(Layout layout, Disk disk, StorageOptions options)
      throws RaftException, IOException {
    boolean isNew = !disk.exists(DIRECTORY);
    host =
        RaftHost.builder()
            .cluster(ClusterId.of("c"))
            .node(NodeId.of("n1"))
            .transport(network.transport("local:1"))
            .environment(
                new ForwardingEnvironment(environment) {
                  @Override
                  public Disk disk() {
                    return disk;
                  }
                })
            .open();
    try {
      GroupBuilder<String, Long> group = group("g");
      if (layout == Layout.GROUP_DIRECTORY) {
        group.storageOptions(options).directory(DIRECTORY);
      } else {
        HostDirectory shared = host.directory(DIRECTORY, options, (_, id) -> group(id.value()));
        group.storage(shared.place(GroupId.of("g")));
      }
      node = isNew ? group.bootstrap(OneNodeGroups.SINGLE_MEMBER) : group.resume();
    } catch (RaftException e) {
      network.close();
      throw e;
    }
    environment.advance(MILLI);
  }

  /// Starts a replica on the disk. Returns its count, or nothing if it refuses to start.
  static OptionalLong countAfterStart(Layout layout, CrashDisk disk) throws IOException {
    try (CrashingReplica started = new CrashingReplica(layout, disk)) {
      return OptionalLong.of(started.write(1) - 1);
    } catch (RaftException _) {
      return OptionalLong.empty();
    }
  }

  GroupBuilder<String, Long> group(String id) {
    return host.group(GroupId.of(id), new CountingMachine())
        .commands(Codec.utf8())
        .replies(Codec.int64());
  }

  /// Commits a command of this size, and returns the new count.
  long write(int bytes) {
    CompletableFuture<Outcome<Long>> outcome = node.propose("x".repeat(bytes));
    environment.advance(MILLI);
    assertThat(outcome).isCompleted();
    return OneNodeGroups.committed(outcome);
  }

  @Override
  public void close() {
    network.close();
  }
}
