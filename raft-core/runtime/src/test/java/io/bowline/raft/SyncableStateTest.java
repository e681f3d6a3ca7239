package io.bowline.raft;

import static io.bowline.raft.Polling.await;
import static io.bowline.raft.SingleNodeFixture.outcome;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.disk.ForwardingDisk;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.ReadMode;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.model.SnapshotCompression;
import io.bowline.raft.model.SnapshotOutcome;
import io.bowline.raft.model.SnapshotOutcome.NotTaken;
import io.bowline.raft.model.SnapshotOutcome.Reason;
import io.bowline.raft.model.StateRecord;
import io.bowline.raft.runtime.exec.PauseSkippingEnvironment;
import io.bowline.raft.storage.StorageOptions;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests how a node treats a [SyncableState] that is slow, fails or is too large.
class SyncableStateTest {
  private static final int INTERVAL_BYTES = 4 << 10;

  /// Puts each path that ends in `database` on another mount than the rest.
  private static final Disk DISK =
      new ForwardingDisk(new FileDisk()) {
        @Override
        public boolean isSameMount(Path first, Path second) {
          return first.endsWith("database") == second.endsWith("database");
        }
      };

  @TempDir private Path root;
  private final LoopbackNetwork network = new LoopbackNetwork();
  private final List<RaftHost> hosts = new ArrayList<>();
  private final List<RaftNode<String, Long>> nodes = new ArrayList<>();
  private volatile Callable<Callable<Void>> beginSync = () -> () -> null;
  private volatile long estimatedBytes;
  private volatile boolean outOfSpace;
  private volatile Map<String, Long> gauges = Map.of();
  private volatile long bytesToKeepFree;
  private SnapshotConfig snapshots = SnapshotConfig.defaults().withEveryLogBytes(INTERVAL_BYTES);
  private Optional<Path> location = Optional.empty();
  private boolean usesFactory;
  private boolean isDeclaredPersistent;

  /// Stores nothing, so a restarted node restores its snapshot.
  private final class Database implements StateMachine<String, Long>, SyncableState {
    @Override
    public void apply(CommittedBatch<String, Long> batch) {
      while (batch.next()) {
        batch.reply(0L);
      }
      store(batch.records());
    }

    @Override
    public Long query(String query) throws StorageException {
      if (query.equals("bad block")) {
        throw StorageException.corrupt(query);
      }
      return 0L;
    }

    @Override
    public List<StateRecord> stored() {
      return List.of();
    }

    @Override
    public void store(List<StateRecord> changes) {}

    @Override
    public StateSnapshot snapshot() {
      return out -> out.write(new byte[100_000]);
    }

    @Override
    public void restore(InputStream state) throws StorageException {
      if (outOfSpace) {
        throw StorageException.full("no space");
      }
    }

    @Override
    public Callable<Void> beginSync() throws Exception {
      return beginSync.call();
    }

    @Override
    public long estimatedSnapshotBytes() {
      return estimatedBytes;
    }

    @Override
    public Optional<Path> location() {
      return location;
    }

    @Override
    public Map<String, Long> databaseMetrics() {
      return gauges;
    }

    @Override
    public boolean isOutOfDiskSpace() {
      return outOfSpace;
    }

    @Override
    public long diskBytesToKeepFree(Path directory) {
      return bytesToKeepFree;
    }
  }

  /// Starts three voters, and returns one that has applied a command.
  private RaftNode<String, Long> start(int level) throws RaftException {
    Membership initial = RestartableClusterFixture.INITIAL_MEMBERS.withFeatureLevel(level);
    for (Member member : initial.members()) {
      nodes.add(describe(member).bootstrap(initial));
    }
    commit("first");
    await().until(() -> nodes.stream().allMatch(node -> node.status().join().lastApplied() > 1));
    return nodes.getFirst();
  }

  private GroupBuilder<String, Long> describe(Member member) throws RaftException {
    var environment = new PauseSkippingEnvironment(member.id().value(), null, DISK);
    RaftHost host =
        network
            .host(member.id(), environment)
            .persistentDatabaseVolume(isDeclaredPersistent)
            .open();
    hosts.add(host);
    GroupId id = GroupId.of("g");
    StateMachineFactory<String, Long> factory = _ -> new Database();
    return (usesFactory ? host.group(id, factory) : host.group(id, new Database()))
        .commands(Codec.utf8())
        .replies(Codec.int64())
        .config(RestartableClusterFixture.CONFIG)
        .directory(root.resolve(member.id().value()))
        .storageOptions(StorageOptions.defaults().withSegmentBytes(64 << 10))
        .snapshots(snapshots);
  }

  private void commit(String command) {
    OneNodeGroups.commit(this::leader, command);
  }

  private RaftNode<String, Long> leader() {
    return await()
        .until(() -> nodes.stream().filter(RaftNode::isLeader).findFirst(), Optional::isPresent)
        .orElseThrow();
  }

  @AfterEach
  void close() {
    hosts.forEach(RaftHost::close);
    network.close();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void failedSyncHaltsTheNodeWithoutASnapshot(boolean failsInTask) throws RaftException {
    RaftNode<String, Long> node = start(3);
    Callable<Void> task =
        () -> {
          throw new IOException("fsync failed");
        };
    beginSync = failsInTask ? () -> task : () -> null;

    assertThat(node.snapshot().join()).isInstanceOf(NotTaken.class);

    await().until(() -> node.status().join().haltedBecause() != null);
    assertThat(node.status().join().haltedBecause())
        .contains("failed to sync", failsInTask ? "fsync failed" : "beginSync returned null");
    assertThat(node.status().join().snapshots().newest()).isNull();
  }

  @ParameterizedTest
  @CsvSource({
    // usesFactory, location, isDeclaredPersistent, isCopied
    "true,  ,          false, true",
    "false, /database, false, true",
    "true,  /beside,   false, false",
    "true,  ,          true,  false"
  })
  void databaseOnAnotherMountIsCopiedUnlessItsVolumeIsDeclaredPersistent(
      boolean usesFactory, @Nullable Path location, boolean isDeclaredPersistent, boolean isCopied)
      throws RaftException {
    this.usesFactory = usesFactory;
    this.location = Optional.ofNullable(location);
    this.isDeclaredPersistent = isDeclaredPersistent;
    RaftNode<String, Long> node = start(3);

    commit("x".repeat(2 * INTERVAL_BYTES));

    var newest = await().until(() -> node.status().join().snapshots().newest(), Objects::nonNull);
    assertThat(newest.bytes() > 100_000).isEqualTo(isCopied);
  }

  @Test
  void fullDatabasesRefuseWritesButServeReadsUntilSpaceReturns() throws RaftException {
    start(3);
    outOfSpace = true;

    await()
        .until(() ->
            nodes.stream()
                .anyMatch(node ->
                    outcome(node.propose("x")) instanceof Outcome.NotCommitted<Long> refused
                        && refused.refusal() instanceof Refusal.DiskFull));
    await().until(() -> nodes.stream().anyMatch(node -> outcome(node.read("x")).hasReply()));

    outOfSpace = false;
    commit("resumed");
  }

  @Test
  @Tag("slow")
  void writeStallIsReportedUntilItEnds() throws RaftException {
    gauges = Map.of("stalled", 1L, "pending.merge.bytes", 7L << 20);
    RaftNode<String, Long> node = start(3);
    assertThat(node.status().join().service().failures())
        .singleElement()
        .satisfies(failure -> assertThat(failure.lastError()).contains("merges: 7 MiB"));

    gauges = Map.of("stalled", 0L);
    await().until(() -> node.status().join().service().failures().isEmpty());
  }

  @Test
  @Tag("slow")
  void stallOfADamagedDatabaseIsNotBlamedOnCompactions() throws RaftException {
    gauges = Map.of("stalled", 1L);
    RaftNode<String, Long> node = start(3);

    await()
        .untilAsserted(() -> {
          node.read("bad block", ReadMode.anyMember()).join();
          assertThat(node.status().join().service().failures())
              .map(ServiceStatus.Failure::work)
              .containsExactly("database_read");
        });
  }

  @Test
  @Tag("slow")
  void restoreWithoutSpaceIsRepeatedWhenSpaceReturns() throws RaftException {
    long index = ((SnapshotOutcome.Taken) start(2).snapshot().join()).index();
    hosts.getFirst().close();
    outOfSpace = true;

    RaftNode<String, Long> node =
        describe(RestartableClusterFixture.INITIAL_MEMBERS.members().getFirst()).resume();
    await().until(() -> node.status().join().service().trouble().orElse("").contains("no space"));
    outOfSpace = false;

    await().until(() -> node.status().join().lastApplied() >= index);
    assertThat(node.status().join().haltedBecause()).isNull();
  }

  @Test
  void syncWithoutSpaceFailsOnlyItsSnapshot() throws RaftException {
    RaftNode<String, Long> node = start(3);
    beginSync =
        () ->
            () -> {
              throw new UncheckedIOException(StorageException.full("no space"));
            };
    assertThat(((NotTaken) node.snapshot().join()).reason()).isEqualTo(Reason.DISK_FULL);

    beginSync = () -> () -> null;
    assertThat(node.snapshot().join()).isInstanceOf(SnapshotOutcome.Taken.class);
  }

  @Test
  void snapshotLeavesTheDatabaseItsRoom() throws RaftException {
    bytesToKeepFree = Long.MAX_VALUE;

    assertThat(((NotTaken) start(3).snapshot().join()).reason()).isEqualTo(Reason.DISK_FULL);
  }

  @Test
  void databaseThatDoesNotFitTheDiskIsCompactedButNotCopied() throws RaftException {
    estimatedBytes = Long.MAX_VALUE / 2;
    RaftNode<String, Long> node = start(3);

    assertThat(((NotTaken) node.snapshot().join()).reason()).isEqualTo(Reason.DISK_FULL);
    commit("x".repeat(2 * INTERVAL_BYTES));

    await().until(() -> node.status().join().snapshots().newest() != null);
    assertThat(node.status().join().snapshots().databaseBytes()).hasValue(estimatedBytes);
  }

  @Test
  void compressedSnapshotNeedsNoRoomForTheUncompressedState() throws RaftException {
    estimatedBytes = Long.MAX_VALUE / 2;
    snapshots = snapshots.withCompression(SnapshotCompression.deflate(1));

    assertThat(start(3).snapshot().join()).isInstanceOf(SnapshotOutcome.Taken.class);
  }

  @Test
  void requestForAFullSnapshotWaitsForARunningSync() throws Exception {
    RaftNode<String, Long> node = start(3);
    CountDownLatch started = new CountDownLatch(nodes.size());
    CountDownLatch mayFinish = new CountDownLatch(1);
    beginSync =
        () ->
            () -> {
              started.countDown();
              assertThat(mayFinish.await(60, SECONDS)).isTrue();
              return null;
            };
    commit("x".repeat(2 * INTERVAL_BYTES));
    started.await();

    CompletableFuture<SnapshotOutcome> requested = node.snapshot();
    commit("applied during the sync");
    assertThat(requested).isNotDone();
    mayFinish.countDown();

    assertThat(((SnapshotOutcome.Taken) requested.join()).bytes()).isGreaterThan(100_000);
  }

  @ParameterizedTest
  @ValueSource(ints = {2, 3})
  void eachNodeBelowLevelThreeAdvisesARaiseOnce(int level) throws RaftException {
    try (LogCapture log = new LogCapture()) {
      start(level).snapshot().join();

      await()
          .untilAsserted(() ->
              assertThat(log.lines("raise-feature-level 3"))
                  .hasSize(level == 2 ? nodes.size() : 0));
    }
  }
}
