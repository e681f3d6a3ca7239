package io.bowline.raft.runtime.peer;

import static io.bowline.raft.runtime.exec.ManualEnvironment.MILLI;
import static io.bowline.raft.runtime.peer.SnapshotSender.IDLE_TIMEOUT_NANOS;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.core.Effect;
import io.bowline.raft.core.Input;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.logging.GuardedLogger;
import io.bowline.raft.model.SnapshotWork;
import io.bowline.raft.protocol.Message;
import io.bowline.raft.runtime.ManuallySteppedNode;
import io.bowline.raft.runtime.exec.ManualEnvironment;
import io.bowline.raft.runtime.exec.NodeEnvironment.Stage;
import io.bowline.raft.runtime.exec.SnapshotThrottle;
import io.bowline.raft.runtime.observe.SnapshotProgress;
import io.bowline.raft.storage.directory.StorageFixture;
import io.bowline.raft.storage.snapshot.SnapshotFiles;
import io.bowline.raft.storage.snapshot.Snapshots;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// Tests resource use and progress reporting of [SnapshotTransfer] on the sender and the receiver.
class SnapshotChunkTransferTest {
  private static final int STATE_BYTES = 300_000;
  private static final long WINDOW_BYTES = 1 << 20;
  private static final Effect.StoreSnapshot FROM =
      new Effect.StoreSnapshot(StorageFixture.SELF, 3, 1);

  /// The sender or the receiver of a snapshot transfer. It records the results that would go to the
  /// node's event loop.
  private static final class Endpoint {
    final ManualEnvironment environment = new ManualEnvironment();
    final List<ReplicationIoResult> results = new ArrayList<>();
    final SnapshotFiles files;
    final SnapshotProgress progress;
    final SnapshotThrottle throttle;
    final SnapshotTransfer transfer;
    private final int baselineOpenFiles;

    Endpoint() throws StorageException {
      ManuallySteppedNode node = new ManuallySteppedNode(environment);
      files = Objects.requireNonNull(node.setup.storage().snapshots());
      progress = node.runtime.snapshots();
      throttle =
          new SnapshotThrottle(
              node.setup.environment(), ManuallySteppedNode.SNAPSHOT_BYTES_PER_SECOND, () -> true);
      transfer =
          new SnapshotTransfer(
              StorageFixture.NODE,
              files,
              node.setup.environment(),
              ManuallySteppedNode.CONFIG,
              throttle,
              progress,
              () -> {},
              () -> {},
              () -> WINDOW_BYTES,
              results::add,
              _ -> {});
      baselineOpenFiles = environment.disk.open();
    }

    int openSnapshots() {
      return environment.disk.open() - baselineOpenFiles;
    }
  }

  private final Endpoint leader = new Endpoint();
  private final Endpoint follower = new Endpoint();

  SnapshotChunkTransferTest() throws StorageException {
    Snapshots.publish(leader.files, 5, 0, STATE_BYTES);
  }

  private static Effect.SendSnapshot request(long index, long offset) {
    return new Effect.SendSnapshot(
        StorageFixture.OTHER, 3, 1, Snapshots.meta(index).id(), offset, index, false, 0);
  }

  private Message.SnapshotChunk readChunk(long index, long offset) {
    leader.transfer.send(request(index, offset));
    leader.environment.advance(100 * MILLI);
    return Objects.requireNonNull(
        ((ReplicationIoResult.ChunkRead) leader.results.removeFirst()).chunk());
  }

  /// Transfers one chunk and returns the offset of the next.
  private long transferChunk(long index, long offset) {
    follower.transfer.store(FROM, readChunk(index, offset));
    follower.environment.run();
    return ((Input.SnapshotStored)
            ((ReplicationIoResult.CoreInput) follower.results.removeFirst()).input())
        .offset();
  }

  @Test
  void bothSidesReportProgressUntilComplete() {
    long size = leader.files.newestBytes();
    long offset = transferChunk(5, transferChunk(5, 0));
    assertThat(leader.progress.inProgress())
        .containsExactly(
            new SnapshotWork(SnapshotWork.Kind.SENDING, StorageFixture.OTHER.id(), 5, 4096, size));
    assertThat(follower.progress.inProgress())
        .containsExactly(
            new SnapshotWork(SnapshotWork.Kind.RECEIVING, StorageFixture.NODE, 5, offset, size));

    assertThat(transferChunk(5, transferChunk(5, offset))).isEqualTo(size);

    assertThat(follower.results)
        .containsExactly(
            new ReplicationIoResult.CoreInput(
                new Input.SnapshotReceived(StorageFixture.SELF, 3, 1, Snapshots.meta(5))));
    assertThat(follower.progress.inProgress()).isEmpty();
    assertThat(follower.openSnapshots()).isZero();
  }

  /// The first stage stores a chunk, and the second verifies the whole file.
  @ParameterizedTest
  @EnumSource(names = {"BACKGROUND", "RESTORE"})
  void stopDuringTheLastChunkLogsNoWarning(Stage stage) {
    long offset = transferChunk(5, transferChunk(5, transferChunk(5, 0)));
    follower.environment.paused.add(stage);
    follower.transfer.store(FROM, readChunk(5, offset));
    follower.environment.run();
    assertThat(follower.environment.queuedTasks(stage)).isNotEmpty();
    List<String> lines = new ArrayList<>();
    var previous = GuardedLogger.divert((level, text) -> lines.add(level + " " + text.get()));
    try {
      follower.throttle.stop();
      if (stage == Stage.BACKGROUND) {
        follower.files.close();
      }
      follower.environment.paused.clear();
      follower.environment.run();
    } finally {
      GuardedLogger.divert(previous);
    }

    assertThat(follower.files.kept()).isEmpty();
    assertThat(lines).noneMatch(line -> line.startsWith("WARN"));
  }

  @Test
  void newerSnapshotReplacesTransferOnBothSides() throws StorageException {
    transferChunk(5, 0);
    Snapshots.publish(leader.files, 9, 0, STATE_BYTES);

    transferChunk(9, 0);

    for (Endpoint end : List.of(leader, follower)) {
      assertThat(end.progress.inProgress()).extracting(SnapshotWork::index).containsExactly(9L);
      assertThat(end.openSnapshots()).isOne();
    }
  }

  @Test
  void throttleDelaysLargeChunkButNotSmallChunk() {
    leader.transfer.send(request(5, 0));
    leader.environment.run();
    assertThat(leader.results).hasSize(1);

    leader.transfer.send(request(5, 4096));
    leader.environment.advance(60 * MILLI);
    assertThat(leader.results).hasSize(1);
    leader.environment.advance(5 * MILLI);
    assertThat(leader.results).hasSize(2);
  }

  @Test
  void closesFilesAfterIdleTimeout() {
    transferChunk(5, 0);
    List.of(leader, follower).forEach(end -> end.environment.advance(IDLE_TIMEOUT_NANOS / 2));
    transferChunk(5, 4096);

    for (Endpoint end : List.of(leader, follower)) {
      assertThat(end.environment.timers())
          .as("one timer for cleanup, one for progress logging")
          .isEqualTo(2);
      end.environment.advance(IDLE_TIMEOUT_NANOS * 3 / 4);
      assertThat(end.openSnapshots()).isOne();
      end.environment.advance(IDLE_TIMEOUT_NANOS);
      assertThat(end.openSnapshots()).isZero();
      assertThat(end.environment.timers()).isZero();
    }
  }

  @Test
  void transferBlocksLogCompactionUntilRetainedBytesExceedTheLimit() throws StorageException {
    readChunk(5, 0);
    Snapshots.publish(leader.files, 9, 0, 10);
    Snapshots.publish(leader.files, 12, 0, 10);

    assertThat(compactableIndexWhenPinning(ManuallySteppedNode.MAX_PINNED_BYTES)).isEqualTo(5);
    assertThat(compactableIndexWhenPinning(ManuallySteppedNode.MAX_PINNED_BYTES + 1)).isEqualTo(9);
    assertThat(leader.openSnapshots()).isZero();
    assertThat(leader.progress.inProgress()).isEmpty();
  }

  /// The log has these bytes between the snapshots at 5 and 9, and far more after them.
  private long compactableIndexWhenPinning(long bytes) {
    return leader.transfer.compactableIndex(
        leader.files,
        index -> 100 * ManuallySteppedNode.MAX_PINNED_BYTES + (index < 9 ? bytes : 0));
  }

  @Test
  void transferOfRetainedSnapshotIsNeverAborted() throws StorageException {
    readChunk(5, 0);
    Snapshots.publish(leader.files, 9, 0, 10);

    assertThat(compactableIndexWhenPinning(Integer.MAX_VALUE)).isEqualTo(5);
    assertThat(leader.openSnapshots()).isOne();
  }

  @Test
  void pinnedLogLimitGrowsWithTheState() throws StorageException {
    readChunk(5, 0);
    Snapshots.publish(leader.files, 9, 0, 10);
    Snapshots.publish(leader.files, 12, 0, (int) ManuallySteppedNode.MAX_PINNED_BYTES);

    assertThat(compactableIndexWhenPinning(2 * leader.files.newestBytes())).isEqualTo(5);
    assertThat(compactableIndexWhenPinning(2 * leader.files.newestBytes() + 1)).isEqualTo(9);
  }

  @Test
  void queuesChunksAndStoresThemInOrder() {
    Message.SnapshotChunk second = readChunk(5, 4096);
    long end = 4096L + second.bytes().length();
    follower.transfer.store(FROM, readChunk(5, 0));
    follower.transfer.store(FROM, second);
    assertThat(follower.transfer.queuedBytes()).isEqualTo(end);

    follower.environment.run();

    assertThat(follower.results).containsExactly(stored(4096), stored(end));
    assertThat(follower.transfer.queuedBytes()).isZero();
  }

  private static ReplicationIoResult stored(long offset) {
    return new ReplicationIoResult.CoreInput(
        new Input.SnapshotStored(
            StorageFixture.SELF, 3, 1, Snapshots.meta(5).id(), offset, WINDOW_BYTES));
  }

  @Test
  void chunksQueuedAfterTheLastOneDoNotCompleteTheSnapshotTwice() {
    long size = leader.files.newestBytes();
    for (long offset = 0; offset < size; ) {
      Message.SnapshotChunk chunk = readChunk(5, offset);
      follower.transfer.store(FROM, chunk);
      offset += chunk.bytes().length();
    }
    follower.transfer.store(FROM, readChunk(5, 4096));

    follower.environment.run();

    assertThat(follower.results)
        .containsOnlyOnce(stored(size))
        .containsOnlyOnce(
            new ReplicationIoResult.CoreInput(
                new Input.SnapshotReceived(StorageFixture.SELF, 3, 1, Snapshots.meta(5))));
    assertThat(follower.transfer.queuedBytes()).isZero();
  }

  @Test
  void transferCanBeRetriedAfterExecutorRejection() {
    Message.SnapshotChunk first = readChunk(5, 0);
    List.of(leader, follower).forEach(end -> end.environment.rejecting.add(Stage.BACKGROUND));
    leader.transfer.send(request(5, 0));
    follower.transfer.store(FROM, first);
    assertThat(leader.results.removeFirst())
        .isEqualTo(new ReplicationIoResult.ChunkRead(request(5, 0), null));

    List.of(leader, follower).forEach(end -> end.environment.rejecting.clear());

    assertThat(transferChunk(5, 0)).isEqualTo(4096);
  }

  @Test
  void discardsSnapshotCorruptedDuringTransfer() {
    readChunk(5, 0);
    leader.environment.corrupt(Snapshots.file(5), 5_000);

    leader.transfer.send(request(5, 4096));
    leader.environment.run();

    assertThat(leader.results)
        .containsExactly(new ReplicationIoResult.ChunkRead(request(5, 4096), null));
    assertThat(leader.files.kept()).isEmpty();
    assertThat(leader.openSnapshots()).isZero();
  }

  @Test
  void stopClosesFilesAndCancelsTimers() {
    Message.SnapshotChunk first = readChunk(5, 0);

    for (Endpoint end : List.of(leader, follower)) {
      end.progress.stop();
      end.transfer.stop();
    }
    follower.transfer.store(FROM, first);
    List.of(leader, follower).forEach(end -> end.environment.run());

    assertThat(leader.openSnapshots()).isZero();
    assertThat(leader.environment.timers() + follower.environment.timers()).isZero();
  }
}
