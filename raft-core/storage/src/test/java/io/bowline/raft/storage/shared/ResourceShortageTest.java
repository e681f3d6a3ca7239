package io.bowline.raft.storage.shared;

import static io.bowline.raft.storage.directory.StorageFixture.CLUSTER;
import static io.bowline.raft.storage.directory.StorageFixture.DIRECTORY;
import static io.bowline.raft.storage.directory.StorageFixture.GROUP;
import static io.bowline.raft.storage.directory.StorageFixture.NODE;
import static io.bowline.raft.storage.directory.StorageFixture.SMALL;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.disk.Completion;
import io.bowline.raft.disk.CrashDisk;
import io.bowline.raft.disk.InterceptingDisk;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.Membership;
import io.bowline.raft.protocol.Ballot;
import io.bowline.raft.protocol.BootId;
import io.bowline.raft.protocol.EntryBatch.MembershipAt;
import io.bowline.raft.protocol.SnapshotId;
import io.bowline.raft.protocol.SnapshotMeta;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.storage.StorageProvider;
import io.bowline.raft.storage.directory.Entries;
import io.bowline.raft.storage.directory.StorageFixture;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests that both storages survive a lack of disk space or file descriptors.
class ResourceShortageTest extends SharedLogTestBase {
  enum Layout {
    GROUP_DIRECTORY,
    HOST_DIRECTORY
  }

  private final CrashDisk files = new CrashDisk();
  private final ScarceDisk disk = new ScarceDisk();

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void destroyingAGroupFreesAFullDisk(boolean restartFirst) throws IOException {
    files.limitTo(2 << 20);
    SharedLog log = open(disk, DIRECTORY);
    RaftStorage kept = createReplica(log, A);
    for (int index = 1; index <= 12; index++) {
      append(kept, index, 1, 1, 20_000);
    }
    fillDisk(createReplica(log, B)).close();
    if (restartFirst) {
      log.close();
      log = open(disk, DIRECTORY);
      kept = resume(log, A);
    }
    var waiting = tryAppend(kept, 13, 1, 100_000);
    assertThat(waiting).isNotDone();

    log.destroy(B);

    assertThat(waiting).isCompletedWithValue(null);
    SharedLog recovered = open(files.afterPowerCut(false), DIRECTORY);
    assertThat(recovered.groups()).containsExactly(A);
    assertThat(entries(resume(recovered, A))).hasSize(13);
  }

  @Test
  void writeThatWaitsForSpaceDoesNotAdvanceWhenOthersUseTheReserve() throws IOException {
    files.limitTo(2 << 20);
    SharedLog log = open(disk, DIRECTORY);
    RaftStorage blocked = createReplica(log, A);
    RaftStorage other = fillDisk(createReplica(log, B));
    AtomicInteger advances = new AtomicInteger();
    SharedLog.onQueueAdvanced(blocked, advances::incrementAndGet);
    var waiting = tryAppend(blocked, 1, 1, 100_000);
    long lastBlock = log.commitWriter.durableBlock();

    other.remember(StorageFixture.OTHER.incarnation(), new BootId(2, 0), _ -> true);

    assertThat(log.commitWriter.durableBlock()).isGreaterThan(lastBlock);
    assertThat(waiting).isNotDone();
    assertThat(advances).hasValue(0);
  }

  @Test
  void compactionFreesAFullDiskEvenIfMostOfTheLogIsLive() throws IOException {
    files.limitTo(3 << 20);
    SharedLog log = open(disk, DIRECTORY);
    RaftStorage compacted = createReplica(log, A);
    for (int index = 1; index <= 20; index++) {
      append(compacted, index, 1, 1, 20_000);
    }
    fillDisk(createReplica(log, B));

    compacted.compact(19);

    append(compacted, 21, 1, 1, 20_000);
  }

  @ParameterizedTest
  @EnumSource
  void restartsAndStoresBootIdsOnAFullDisk(Layout layout) throws IOException {
    files.limitTo(1 << 20);
    RaftStorage storage = fillDisk(create(layout));
    List<String> stored = StorageFixture.contents(storage);
    storage.close();
    close();
    files.limitTo(files.used());

    RaftStorage resumed = provider(layout).resume(CLUSTER, GROUP, NODE, random);
    resumed.remember(StorageFixture.OTHER.incarnation(), new BootId(2, 0), _ -> true);

    assertThat(StorageFixture.contents(resumed)).isEqualTo(stored);
    assertThat(resumed.remembered()).hasSize(1);
  }

  @ParameterizedTest
  @EnumSource
  void fencesOnAFullDisk(Layout layout) throws IOException {
    files.limitTo(1 << 20);
    RaftStorage storage = fillDisk(create(layout));

    storage.fence("restored copy");
    storage.close();
    close();

    assertThat(provider(layout).owner().fenced()).isTrue();
  }

  @ParameterizedTest
  @EnumSource
  void writesWaitOnAFullCopyOnWriteDisk(Layout layout) throws IOException {
    disk.copyOnWrite = true;
    RaftStorage storage = create(layout);
    List<Consumer<Completion>> writes =
        List.of(
            done -> storage.append(List.of(Entries.batch(1, 1, 1, 10)), 0, done),
            done -> storage.saveBallot(new Ballot(2, null), done),
            done -> storage.resetAfter(snapshot(storage), done));
    for (Consumer<Completion> write : writes) {
      disk.rejectsWrites = true;
      var result = start(write);
      storage.retryAllocation();
      assertThat(result).isNotDone();

      disk.rejectsWrites = false;
      storage.retryAllocation();
      assertThat(result).isCompletedWithValue(null);
    }
  }

  /// Repeats a workload that rolls, overwrites and resets, failing a different open each time.
  @ParameterizedTest
  @EnumSource
  void everyFailedOpenIsRetried(Layout layout) throws IOException {
    int failing = 0;
    while (new ResourceShortageTest().runWithFailingOpen(layout, failing)) {
      failing++;
    }
    assertThat(failing).isGreaterThan(8);
  }

  /// Returns whether the workload reached the failing open.
  private boolean runWithFailingOpen(Layout layout, int failing) throws IOException {
    RaftStorage storage = create(layout);
    StorageFixture.saveBallot(storage, 2);
    disk.opensUntilFailure = failing;
    for (int index = 1; index <= 3; index++) {
      assertSucceedsAfterRetry(storage, tryAppend(storage, index, 1, 40_000));
    }
    assertSucceedsAfterRetry(storage, tryAppend(storage, 2, 2, 10));
    assertSucceedsAfterRetry(storage, start(done -> storage.resetAfter(snapshot(storage), done)));
    assertSucceedsAfterRetry(storage, tryAppend(storage, 11, 2, 10));
    boolean reached = disk.opensUntilFailure < 0;
    disk.opensUntilFailure = -1;
    assertThat(entries(storage)).containsExactly("11@2:10");
    return reached;
  }

  private static void assertSucceedsAfterRetry(
      RaftStorage storage, CompletableFuture<@Nullable IOException> result) {
    storage.retryAllocation();
    assertThat(result).isCompletedWithValue(null);
  }

  private SnapshotMeta snapshot(RaftStorage storage) {
    Membership members = StorageFixture.bootstrapRecord(storage);
    return new SnapshotMeta(
        SnapshotId.draw(random),
        new EntryId(10, 2),
        10_000,
        members,
        new MembershipAt(EntryId.ZERO, members));
  }

  private StorageProvider provider(Layout layout) throws IOException {
    return layout == Layout.GROUP_DIRECTORY
        ? StorageFixture.on(disk, SMALL)
        : open(disk, DIRECTORY).storageProvider(GROUP);
  }

  private RaftStorage create(Layout layout) throws IOException {
    RaftStorage storage =
        provider(layout).bootstrap(CLUSTER, GROUP, NODE, StorageFixture.INITIAL, random);
    StorageFixture.saveBallot(StorageFixture.completeBootstrap(storage), 1);
    return storage;
  }

  /// Appends until a write waits, and then takes away the remaining free space.
  private RaftStorage fillDisk(RaftStorage storage) {
    for (int index = 1; tryAppend(storage, index, 1, 20_000).isDone(); index++) {
      assertThat(index).isLessThan(1000);
    }
    files.limitTo(files.used());
    return storage;
  }

  private static CompletableFuture<@Nullable IOException> tryAppend(
      RaftStorage storage, long index, long term, int bytes) {
    return start(done -> storage.append(List.of(Entries.batch(index, term, 1, bytes)), 0, done));
  }

  private static CompletableFuture<@Nullable IOException> start(Consumer<Completion> write) {
    CompletableFuture<@Nullable IOException> result = new CompletableFuture<>();
    write.accept(result::complete);
    return result;
  }

  private final class ScarceDisk extends InterceptingDisk {
    boolean copyOnWrite;
    boolean rejectsWrites;
    int opensUntilFailure = -1;

    ScarceDisk() {
      super(files);
      before(
          Set.of(Operation.OPEN, Operation.CREATE, Operation.SYNC_DIRECTORY),
          call -> {
            if (opensUntilFailure-- == 0) {
              throw new FileSystemException(call.path().toString(), null, "Too many open files");
            }
          });
      before(
          Operation.WRITE,
          _ -> {
            if (rejectsWrites) {
              throw new IOException("No space left on device");
            }
          });
    }

    @Override
    public boolean isCopyOnWrite(Path directory) {
      return copyOnWrite;
    }

    @Override
    public long usableBytes(Path directory) {
      return rejectsWrites ? 0 : files.usableBytes(directory);
    }
  }
}
