package io.bowline.raft.runtime.peer;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.core.Effect;
import io.bowline.raft.disk.CrashDisk;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Peer;
import io.bowline.raft.protocol.Message;
import io.bowline.raft.protocol.SnapshotId;
import io.bowline.raft.runtime.exec.FailureTracker;
import io.bowline.raft.runtime.exec.ForwardingEnvironment;
import io.bowline.raft.runtime.exec.NodeEnvironment;
import io.bowline.raft.runtime.observe.SnapshotProgress;
import io.bowline.raft.runtime.snapshot.SnapshotRestorerTest;
import io.bowline.raft.storage.directory.StorageFixture;
import io.bowline.raft.storage.snapshot.SnapshotFiles;
import io.bowline.raft.storage.snapshot.Snapshots;
import java.io.IOException;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// Tests which snapshot a peer is sent, and for how long a transfer prevents the deletion of that
/// snapshot and of the log after it.
class SnapshotSenderTest {
  private static final int STATE_BYTES = 200_000;
  private static final Peer PEER = StorageFixture.OTHER;

  private final CrashDisk disk = new CrashDisk();
  private long now = 1_000_000_000_000L;
  private int snapshotRequests;
  private SnapshotFiles files;
  private SnapshotSender sender;

  @BeforeEach
  void open() throws IOException {
    files = Snapshots.on(disk);
    NodeEnvironment environment =
        new ForwardingEnvironment(NodeEnvironment.real("test", Runnable::run, disk)) {
          @Override
          public long nanoTime() {
            return now;
          }
        };
    SnapshotProgress progress =
        new SnapshotProgress(
            environment,
            new FailureTracker(() -> 0),
            new SnapshotRestorerTest.NoOpListener(),
            (_, _) -> {});
    sender =
        new SnapshotSender(NodeId.of("n1"), files, environment, progress, () -> snapshotRequests++);
  }

  private Message.@Nullable SnapshotChunk requestChunk(
      @Nullable SnapshotId id, long offset, long atLeast) throws IOException {
    return sender.nextChunk(new Effect.SendSnapshot(PEER, 3, 1, id, offset, atLeast, false, 0));
  }

  private Message.SnapshotChunk requireChunk(@Nullable SnapshotId id, long offset, long atLeast)
      throws IOException {
    return Objects.requireNonNull(requestChunk(id, offset, atLeast));
  }

  @Test
  void transferPinsSnapshotUntilIdleTimeout() throws IOException {
    Snapshots.publish(files, 5, 0, STATE_BYTES);
    Snapshots.publish(files, 10, 0, STATE_BYTES);
    requireChunk(null, 0, 1);
    Snapshots.publish(files, 15, 0, STATE_BYTES);
    Snapshots.publish(files, 20, 0, STATE_BYTES);
    assertThat(files.neededFrom()).as("the snapshot being sent").isEqualTo(10);

    assertThat(sender.closeIdleTransfers()).as("the transfer is still open").isTrue();

    now += SnapshotSender.IDLE_TIMEOUT_NANOS;

    assertThat(sender.closeIdleTransfers()).isFalse();
    assertThat(files.neededFrom()).as("the older of the two retained snapshots").isEqualTo(15);
  }

  @Test
  void transferPinsSnapshotWhileThePeerVerifiesIt() throws IOException {
    Snapshots.publish(files, 5, 0, STATE_BYTES);
    Message.SnapshotChunk first = requireChunk(null, 0, 1);
    Snapshots.publish(files, 10, 0, STATE_BYTES);
    Snapshots.publish(files, 15, 0, STATE_BYTES);

    for (int i = 0; i < 4; i++) {
      now += SnapshotSender.IDLE_TIMEOUT_NANOS / 2;

      assertThat(requireChunk(first.id(), first.size(), 1).id()).isEqualTo(first.id());
    }
    assertThat(files.neededFrom()).isEqualTo(5);
  }

  @Test
  void differentSnapshotStartsAtOffsetZero() throws IOException {
    Snapshots.publish(files, 5, 0, STATE_BYTES);
    Message.SnapshotChunk first = requireChunk(null, 0, 1);
    long second = first.bytes().length();
    assertThat(requireChunk(first.id(), second, 1).offset()).isEqualTo(second);

    Snapshots.publish(files, 10, 0, STATE_BYTES);
    Message.SnapshotChunk newer = requireChunk(first.id(), second, 6);

    assertThat(newer.last().index()).isEqualTo(10);
    assertThat(newer.offset()).isZero();
  }

  @Test
  void probeIsAnEmptyChunkAtTheRequestedOffset() throws IOException {
    Snapshots.publish(files, 5, 0, STATE_BYTES);
    SnapshotId id = requireChunk(null, 0, 1).id();

    Message.SnapshotChunk probe =
        Objects.requireNonNull(
            sender.nextChunk(new Effect.SendSnapshot(PEER, 3, 1, id, 4096, 1, true, 0)));

    assertThat(probe.offset()).isEqualTo(4096);
    assertThat(probe.bytes().length()).isZero();
  }

  @Test
  void offsetBeyondEndReturnsNoChunk() throws IOException {
    Snapshots.publish(files, 5, 0, STATE_BYTES);
    SnapshotId id = requireChunk(null, 0, 1).id();

    assertThat(requestChunk(id, 2L * STATE_BYTES, 1)).isNull();

    assertThat(requireChunk(id, 0, 1).offset()).as("the snapshot is not marked corrupt").isZero();
  }

  @Test
  void requestsSnapshotWhenNoneIsRecentEnough() throws IOException {
    Snapshots.publish(files, 5, 0, STATE_BYTES);

    assertThat(requestChunk(null, 0, 6)).isNull();
    assertThat(requestChunk(null, 0, 6)).isNull();

    assertThat(snapshotRequests).as("only one snapshot is requested").isOne();
  }

  @Test
  void offsetInOldSnapshotDoesNotBlockSmallerNewSnapshot() throws IOException {
    Snapshots.publish(files, 5, 0, STATE_BYTES);
    Message.SnapshotChunk large = requireChunk(null, 0, 1);
    Snapshots.publish(files, 10, 0, 100);

    Message.SnapshotChunk small = requireChunk(large.id(), large.size(), 6);

    assertThat(small.last().index()).isEqualTo(10);
    assertThat(small.offset()).isZero();
  }

  @Test
  void abortedTransfersBackOffExponentiallyUpToLimit() throws IOException {
    Snapshots.publish(files, 5, 0, 100);
    requireChunk(null, 0, 1);
    assertThat(sender.abortTransfer(4)).as("the transfer does not pin this index").isNull();

    for (int seconds : new int[] {10, 20, 40, 80, 160, 320, 640, 640}) {
      assertThat(sender.abortTransfer(5)).isEqualTo(PEER.id());
      now += seconds * 1_000_000_000L - 1;
      assertThat(requestChunk(null, 0, 1)).isNull();
      now++;
      assertThat(requestChunk(null, 0, 1)).isNotNull();
    }
  }

  @Test
  void resumesStartedSnapshotEvenIfNewerExists() throws IOException {
    Snapshots.publish(files, 5, 0, STATE_BYTES);
    Snapshots.publish(files, 10, 0, STATE_BYTES);

    Message.SnapshotChunk next = requireChunk(Snapshots.meta(5).id(), 4096, 1);

    assertThat(next.last().index()).isEqualTo(5);
    assertThat(next.offset()).isEqualTo(4096);
  }

  @Test
  void peerThatHasStoredNoChunkYetIsSwitchedToTheNewestSnapshot() throws IOException {
    Snapshots.publish(files, 5, 0, 100);
    requireChunk(null, 0, 1);
    Snapshots.publish(files, 10, 0, 100);

    assertThat(requireChunk(null, 0, 1).last().index()).isEqualTo(10);
  }

  @Test
  void transferEndingWithoutAbortResetsBackoff() throws IOException {
    Snapshots.publish(files, 5, 0, 100);
    for (int round = 0; round < 2; round++) {
      requireChunk(null, 0, 1);
      assertThat(sender.abortTransfer(5)).isEqualTo(PEER.id());
      now += 10_000_000_000L;
      assertThat(requestChunk(null, 0, 1)).isNotNull();
      now += SnapshotSender.IDLE_TIMEOUT_NANOS;
    }
  }
}
