package io.bowline.raft.runtime.peer;

import static io.bowline.raft.runtime.exec.ManualEnvironment.MILLI;
import static io.bowline.raft.runtime.peer.SnapshotSender.LATELY_NANOS;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.core.Effect;
import io.bowline.raft.core.Input;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.Message;
import io.bowline.raft.model.SnapshotWork;
import io.bowline.raft.runtime.ManualNode;
import io.bowline.raft.runtime.exec.ManualEnvironment;
import io.bowline.raft.runtime.exec.NodeEnvironment.Stage;
import io.bowline.raft.runtime.exec.SnapshotThrottle;
import io.bowline.raft.runtime.observe.SnapshotProgress;
import io.bowline.raft.storage.directory.Fixture;
import io.bowline.raft.storage.snapshot.SnapshotFiles;
import io.bowline.raft.storage.snapshot.Snapshots;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;

/**
 * Tests resource use and progress reporting of {@link SnapshotTransfer} on the sender and the
 * receiver.
 */
class SnapshotChunkTransferTest {
  private static final int STATE_BYTES = 300_000;
  private static final Effect.StoreSnapshot FROM = new Effect.StoreSnapshot(Fixture.SELF, 3, 1);

  /** One side of a transfer, with the results that it posts to the Raft stage. */
  private static final class End {
    final ManualEnvironment world = new ManualEnvironment();
    final List<TransferResult> items = new ArrayList<>();
    final SnapshotFiles files;
    final SnapshotProgress board;
    final SnapshotTransfer transfer;
    private final int openAtRest;

    End() throws StorageException {
      ManualNode node = new ManualNode(world);
      files = Objects.requireNonNull(node.setup.storage().snapshots());
      board = node.runtime.snapshots();
      transfer =
          new SnapshotTransfer(
              Fixture.NODE,
              files,
              node.setup.world(),
              ManualNode.CONFIG,
              new SnapshotThrottle(node.setup.world(), ManualNode.SNAPSHOT_BYTES_A_SECOND),
              board,
              () -> {},
              () -> {},
              items::add);
      openAtRest = world.disk.open();
    }

    int openSnapshots() {
      return world.disk.open() - openAtRest;
    }
  }

  private final End leader = new End();
  private final End follower = new End();

  SnapshotChunkTransferTest() throws StorageException {
    Snapshots.publish(leader.files, 5, 0, STATE_BYTES);
  }

  private static Effect.SendSnapshot ask(long index, long offset) {
    return new Effect.SendSnapshot(Fixture.OTHER, 3, 1, Snapshots.meta(index).id(), offset, index);
  }

  private Message.SnapshotChunk part(long index, long offset) {
    leader.transfer.send(ask(index, offset));
    leader.world.pass(100 * MILLI);
    return Objects.requireNonNull(((TransferResult.ChunkRead) leader.items.remove(0)).chunk());
  }

  /** Transfers one chunk and returns the offset of the next. */
  private long carry(long index, long offset) {
    follower.transfer.store(FROM, part(index, offset));
    follower.world.run();
    return ((Input.SnapshotStored) ((TransferResult.CoreInput) follower.items.remove(0)).input())
        .offset();
  }

  @Test
  void bothEndsShowHowFarItIsUntilItHasArrived() {
    long size = leader.files.newestBytes();
    long offset = carry(5, carry(5, 0));
    assertThat(leader.board.underWay())
        .containsExactly(
            new SnapshotWork(SnapshotWork.Kind.SENDING, Fixture.OTHER.id(), 5, 4096, size));
    assertThat(follower.board.underWay())
        .containsExactly(
            new SnapshotWork(SnapshotWork.Kind.RECEIVING, Fixture.NODE, 5, offset, size));

    assertThat(carry(5, carry(5, offset))).isEqualTo(size);

    assertThat(follower.items)
        .containsExactly(
            new TransferResult.CoreInput(
                new Input.SnapshotReceived(Fixture.SELF, 3, 1, Snapshots.meta(5))));
    assertThat(follower.board.underWay()).isEmpty();
    assertThat(follower.openSnapshots()).isZero();
  }

  @Test
  void anotherSnapshotTakesThePlaceOfTheFirstAtBothEnds() throws StorageException {
    carry(5, 0);
    Snapshots.publish(leader.files, 9, 0, STATE_BYTES);

    carry(9, 0);

    for (End end : List.of(leader, follower)) {
      assertThat(end.board.underWay()).extracting(SnapshotWork::index).containsExactly(9L);
      assertThat(end.openSnapshots()).isOne();
    }
  }

  @Test
  void aLargePartLeavesWhenThePaceAllowsItAndASmallOneAtOnce() {
    leader.transfer.send(ask(5, 0));
    leader.world.run();
    assertThat(leader.items).hasSize(1);

    leader.transfer.send(ask(5, 4096));
    leader.world.pass(60 * MILLI);
    assertThat(leader.items).hasSize(1);
    leader.world.pass(5 * MILLI);
    assertThat(leader.items).hasSize(2);
  }

  @Test
  void filesStayOpenWhileItGoesOnAndNotMuchLonger() {
    carry(5, 0);
    List.of(leader, follower).forEach(end -> end.world.pass(LATELY_NANOS / 2));
    carry(5, 4096);

    for (End end : List.of(leader, follower)) {
      assertThat(end.world.timers())
          .as("one timer for cleanup, one for progress logging")
          .isEqualTo(2);
      end.world.pass(LATELY_NANOS * 3 / 4);
      assertThat(end.openSnapshots()).isOne();
      end.world.pass(LATELY_NANOS);
      assertThat(end.openSnapshots()).isZero();
      assertThat(end.world.timers()).isZero();
    }
  }

  @Test
  void aTransferKeepsTheLogBehindItUpToTheBound() throws StorageException {
    part(5, 0);
    Snapshots.publish(leader.files, 9, 0, 10);
    Snapshots.publish(leader.files, 12, 0, 10);

    assertThat(leader.transfer.compactable(leader.files, index -> ManualNode.MAX_PINNED_BYTES))
        .isEqualTo(5);
    assertThat(leader.transfer.compactable(leader.files, index -> ManualNode.MAX_PINNED_BYTES + 1))
        .isEqualTo(9);
    assertThat(leader.openSnapshots()).isZero();
    assertThat(leader.board.underWay()).isEmpty();
  }

  @Test
  void aPartThatComesWhileAnotherIsKeptIsDropped() {
    follower.transfer.store(FROM, part(5, 0));
    follower.transfer.store(FROM, part(5, 4096));
    follower.world.run();

    assertThat(follower.items).hasSize(1);
  }

  @Test
  void workThatTheBackgroundRefusesCanBeAskedForAgain() {
    Message.SnapshotChunk first = part(5, 0);
    List.of(leader, follower).forEach(end -> end.world.refusing.add(Stage.BACKGROUND));
    leader.transfer.send(ask(5, 0));
    follower.transfer.store(FROM, first);
    assertThat(leader.items.remove(0)).isEqualTo(new TransferResult.ChunkRead(ask(5, 0), null));

    List.of(leader, follower).forEach(end -> end.world.refusing.clear());

    assertThat(carry(5, 0)).isEqualTo(4096);
  }

  @Test
  void aSnapshotThatRotsWhileItIsSentIsLetGo() {
    part(5, 0);
    leader.world.rot(Snapshots.file(5), 5_000);

    leader.transfer.send(ask(5, 4096));
    leader.world.run();

    assertThat(leader.items).containsExactly(new TransferResult.ChunkRead(ask(5, 4096), null));
    assertThat(leader.files.kept()).isEmpty();
    assertThat(leader.openSnapshots()).isZero();
  }

  @Test
  void theEndOfTheNodeLeavesNoFileAndNoTimer() {
    Message.SnapshotChunk first = part(5, 0);

    for (End end : List.of(leader, follower)) {
      end.board.stop();
      end.transfer.stop();
    }
    follower.transfer.store(FROM, first);
    List.of(leader, follower).forEach(end -> end.world.run());

    assertThat(leader.openSnapshots()).isZero();
    assertThat(leader.world.timers() + follower.world.timers()).isZero();
  }
}
