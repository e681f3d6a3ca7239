package io.bowline.raft;

import static io.bowline.raft.CrashingReplica.DIRECTORY;
import static io.bowline.raft.runtime.exec.ManualEnvironment.MILLI;
import static io.bowline.raft.runtime.exec.ManualEnvironment.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.CrashingReplica.Layout;
import io.bowline.raft.disk.CrashDisk;
import io.bowline.raft.disk.InterceptingDisk;
import io.bowline.raft.disk.InterceptingDisk.Operation;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.disk.internal.DiskReserve;
import io.bowline.raft.runtime.exec.NodeEnvironment.Stage;
import io.bowline.raft.storage.StorageOptions;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// Tests the cost and the failures of recording the end of the log (durability.md rule D-c).
class LogEndSaveTest {
  private static final long PERIOD = 5 * SECOND;

  private final CrashDisk files = new CrashDisk();
  private boolean isCopyOnWrite;
  private long freeBytes = Long.MAX_VALUE;

  /// The fsyncs of anything but a log's segments and the reserve.
  private final List<Path> otherFsyncs = new ArrayList<>();

  private final InterceptingDisk disk =
      new InterceptingDisk(files) {
        @Override
        public boolean isCopyOnWrite(Path directory) {
          return isCopyOnWrite;
        }

        @Override
        public long usableBytes(Path directory) {
          return freeBytes;
        }
      }.before(
          Set.of(Operation.FORCE, Operation.SYNC_DIRECTORY),
          call -> {
            if (!call.path().startsWith(DIRECTORY.resolve("log"))
                && !call.path().endsWith(DiskReserve.NAME)) {
              otherFsyncs.add(call.path());
            }
          });

  /// Starts a replica that has just saved, so that its next save is almost a period away.
  private CrashingReplica start(Layout layout) throws Exception {
    CrashingReplica replica = new CrashingReplica(layout, disk, StorageOptions.defaults());
    replica.environment.advance(2 * PERIOD);
    otherFsyncs.clear();
    replica.write(10);
    for (int i = 0; i < 600 && otherFsyncs.isEmpty(); i++) {
      replica.environment.advance(10 * MILLI);
    }
    assertThat(otherFsyncs).hasSize(2);
    otherFsyncs.clear();
    return replica;
  }

  /// Writes, and waits until the idle log has written its last block.
  private static void writeAndRest(CrashingReplica replica) {
    replica.write(10);
    replica.environment.advance(2 * SECOND);
  }

  @ParameterizedTest
  @EnumSource(Layout.class)
  void busyLogFsyncsTwiceMoreInEachPeriod(Layout layout) throws Exception {
    try (CrashingReplica replica = start(layout)) {
      for (int period = 1; period <= 4; period++) {
        for (int i = 0; i < 50; i++) {
          replica.write(10);
          replica.environment.advance(99 * MILLI);
        }
        assertThat(otherFsyncs).hasSize(2 * period);
      }
    }
  }

  @ParameterizedTest
  @EnumSource(Layout.class)
  void idleLogWritesNothingAndKeepsNoTimer(Layout layout) throws Exception {
    try (CrashingReplica replica = start(layout)) {
      replica.environment.advance(2 * PERIOD);
      int timers = replica.environment.timers();
      writeAndRest(replica);
      assertThat(replica.environment.timers()).isGreaterThan(timers);
      replica.environment.advance(PERIOD);
      int operations = files.operations();

      replica.environment.advance(4 * PERIOD);

      assertThat(files.operations()).isEqualTo(operations);
      assertThat(replica.environment.timers()).isEqualTo(timers);
    }
  }

  @Test
  void groupsOfAHostSaveAtDifferentTimes() throws Exception {
    try (CrashingReplica replica = new CrashingReplica(Layout.GROUP_DIRECTORY, disk)) {
      for (int i = 0; i < 10; i++) {
        replica
            .group("g" + i)
            .directory(Path.of("/other" + i))
            .bootstrap(OneNodeGroups.SINGLE_MEMBER);
        replica.environment.advance(MILLI);
      }
      Set<Long> times = new HashSet<>();
      disk.before(
          Operation.FORCE,
          call -> {
            if (call.path().endsWith("ballot")) {
              times.add(replica.environment.nanoTime());
            }
          });

      replica.environment.advance(PERIOD);

      assertThat(times).hasSizeGreaterThanOrEqualTo(10);
    }
  }

  @ParameterizedTest
  @EnumSource(Layout.class)
  void fullDiskPostponesTheSave(Layout layout) throws Exception {
    assertPostponedWhileFree(layout, 0);
  }

  @ParameterizedTest
  @EnumSource(Layout.class)
  void copyOnWriteMarginPostponesTheSave(Layout layout) throws Exception {
    isCopyOnWrite = true;
    assertPostponedWhileFree(layout, 8 << 20);
  }

  private void assertPostponedWhileFree(Layout layout, long bytes) throws Exception {
    try (CrashingReplica replica = start(layout)) {
      writeAndRest(replica);
      int operations = files.operations();
      freeBytes = bytes;
      replica.environment.advance(3 * PERIOD);
      assertThat(files.operations()).isEqualTo(operations);

      freeBytes = Long.MAX_VALUE;
      assertSavesAndServes(replica);
    }
  }

  private void assertSavesAndServes(CrashingReplica replica) {
    assertThat(files.exists(DIRECTORY.resolve(DiskReserve.NAME))).isTrue();
    otherFsyncs.clear();
    replica.environment.advance(PERIOD);
    assertThat(otherFsyncs).hasSize(2);
    assertThat(replica.write(10)).isEqualTo(3);
  }

  @ParameterizedTest
  @EnumSource(Layout.class)
  void writeThatLacksSpacePostponesTheSave(Layout layout) throws Exception {
    assertPostponedBy(layout, Operation.WRITE, StorageException.full("quota exceeded"));
  }

  @ParameterizedTest
  @EnumSource(names = {"CREATE", "WRITE", "FORCE"})
  void failureBeforeTheManifestsRenamePostponesTheSave(Operation operation) throws Exception {
    try (LogCapture log = new LogCapture()) {
      assertPostponedBy(Layout.HOST_DIRECTORY, operation, new IOException("bad sector"));

      assertThat(log.lines("cannot record the end of the log")).hasSize(1);
    }
  }

  @Test
  void threadThatCannotStartPostponesTheSave() throws Exception {
    try (CrashingReplica replica = start(Layout.HOST_DIRECTORY);
        LogCapture log = new LogCapture()) {
      writeAndRest(replica);
      replica.environment.rejecting.add(Stage.MAINTENANCE);
      replica.environment.advance(3 * PERIOD);
      assertThat(otherFsyncs).isEmpty();

      replica.environment.rejecting.clear();
      assertSavesAndServes(replica);
      assertThat(log.lines("cannot start a thread")).hasSize(1);
    }
  }

  private void assertPostponedBy(Layout layout, Operation operation, IOException error)
      throws Exception {
    try (CrashingReplica replica = start(layout)) {
      writeAndRest(replica);
      AtomicBoolean fails = failEvery(operation, error);
      replica.environment.advance(3 * PERIOD);

      fails.set(false);
      assertSavesAndServes(replica);
    }
  }

  private AtomicBoolean failEvery(Operation operation, IOException error) {
    AtomicBoolean fails = new AtomicBoolean(true);
    disk.before(
        operation,
        _ -> {
          if (fails.get()) {
            throw error;
          }
        });
    return fails;
  }

  @ParameterizedTest
  @EnumSource(Layout.class)
  void failedFsyncOfASlotOrTheDirectoryHalts(Layout layout) throws Exception {
    try (CrashingReplica replica = start(layout)) {
      writeAndRest(replica);
      failEvery(
          layout == Layout.GROUP_DIRECTORY ? Operation.FORCE : Operation.SYNC_DIRECTORY,
          StorageException.full("no space for the fsync"));
      assertThat(replica.node.isLeader()).isTrue();

      replica.environment.advance(PERIOD);

      CompletableFuture<NodeStatus> status = replica.node.status();
      replica.environment.advance(MILLI);
      assertThat(status.getNow(null).haltedBecause()).contains("no space for the fsync");
      assertThat(replica.node.isLeader()).isFalse();
    }
  }

  @ParameterizedTest
  @EnumSource(Layout.class)
  void closeCancelsThePendingSave(Layout layout) throws Exception {
    try (CrashingReplica replica = start(layout)) {
      writeAndRest(replica);
      CompletableFuture<?> closed = replica.node.closeAsync();
      replica.environment.advance(SECOND);
      assertThat(closed).isCompleted();
      replica.host.close();

      assertThat(replica.environment.timers()).isZero();
    }
  }
}
