package io.bowline.raft.runtime.peer;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.core.Effect;
import io.bowline.raft.disk.CrashDisk;
import io.bowline.raft.model.Message;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Peer;
import io.bowline.raft.model.SnapshotId;
import io.bowline.raft.runtime.apply.SnapshotRestorerTest;
import io.bowline.raft.runtime.exec.ForwardingEnvironment;
import io.bowline.raft.runtime.exec.NodeEnvironment;
import io.bowline.raft.runtime.observe.SnapshotProgress;
import io.bowline.raft.storage.directory.Fixture;
import io.bowline.raft.storage.snapshot.SnapshotFiles;
import io.bowline.raft.storage.snapshot.Snapshots;
import java.io.IOException;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests which snapshot a peer is sent, and how long a transfer pins the snapshot and the log. */
class SnapshotSenderTest {
  private static final int STATE_BYTES = 200_000;
  private static final Peer PEER = Fixture.OTHER;

  private final CrashDisk disk = new CrashDisk();
  private long now = 1_000_000_000_000L;
  private int taken;
  private SnapshotFiles files;
  private SnapshotSender outlet;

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
    SnapshotProgress board =
        new SnapshotProgress(environment, new SnapshotRestorerTest.Quiet(), (kind, text) -> {});
    outlet = new SnapshotSender(NodeId.of("n1"), files, environment, board, () -> taken++);
  }

  private Message.@Nullable SnapshotChunk asked(@Nullable SnapshotId id, long offset, long atLeast)
      throws IOException {
    return outlet.part(new Effect.SendSnapshot(PEER, 3, 1, id, offset, atLeast));
  }

  private Message.SnapshotChunk part(@Nullable SnapshotId id, long offset, long atLeast)
      throws IOException {
    return Objects.requireNonNull(asked(id, offset, atLeast));
  }

  @Test
  void whoAsksNoMoreHoldsNothing() throws IOException {
    Snapshots.publish(files, 5, 0, STATE_BYTES);
    Snapshots.publish(files, 10, 0, STATE_BYTES);
    part(null, 0, 1);
    Snapshots.publish(files, 15, 0, STATE_BYTES);
    Snapshots.publish(files, 20, 0, STATE_BYTES);
    assertThat(files.neededFrom()).as("the snapshot being sent").isEqualTo(10);

    assertThat(outlet.letGoIdle()).as("the transfer is still open").isTrue();

    now += SnapshotSender.LATELY_NANOS;

    assertThat(outlet.letGoIdle()).isFalse();
    assertThat(files.neededFrom()).as("the older of the two retained snapshots").isEqualTo(15);
  }

  @Test
  void anotherSnapshotIsSentFromItsBeginning() throws IOException {
    Snapshots.publish(files, 5, 0, STATE_BYTES);
    Message.SnapshotChunk first = part(null, 0, 1);
    long second = first.bytes().length();
    assertThat(part(first.id(), second, 1).offset()).isEqualTo(second);

    Snapshots.publish(files, 10, 0, STATE_BYTES);
    Message.SnapshotChunk newer = part(first.id(), second, 6);

    assertThat(newer.last().index()).isEqualTo(10);
    assertThat(newer.offset()).isZero();
  }

  @Test
  void whoAsksForWhatStandsBehindTheEndGetsNothing() throws IOException {
    Snapshots.publish(files, 5, 0, STATE_BYTES);
    SnapshotId id = part(null, 0, 1).id();

    assertThat(asked(id, 2L * STATE_BYTES, 1)).isNull();

    assertThat(part(id, 0, 1).offset()).as("the snapshot is not marked corrupt").isZero();
  }

  @Test
  void oneIsTakenWhereNoneHoldsWhatIsNeeded() throws IOException {
    Snapshots.publish(files, 5, 0, STATE_BYTES);

    assertThat(asked(null, 0, 6)).isNull();
    assertThat(asked(null, 0, 6)).isNull();

    assertThat(taken).as("only one snapshot is requested").isOne();
  }

  @Test
  void aPeerThatOnceTookALargeSnapshotIsSentASmallerOne() throws IOException {
    Snapshots.publish(files, 5, 0, STATE_BYTES);
    Message.SnapshotChunk large = part(null, 0, 1);
    Snapshots.publish(files, 10, 0, 100);

    Message.SnapshotChunk small = part(large.id(), large.size(), 6);

    assertThat(small.last().index()).isEqualTo(10);
    assertThat(small.offset()).isZero();
  }

  @Test
  void aPeerThatWasGivenUpWaitsTwiceAsLongEachTimeUpToABound() throws IOException {
    Snapshots.publish(files, 5, 0, 100);
    part(null, 0, 1);
    assertThat(outlet.letGo(4)).as("the transfer does not pin this index").isNull();

    for (int seconds : new int[] {10, 20, 40, 80, 160, 320, 640, 640}) {
      assertThat(outlet.letGo(5)).isEqualTo(PEER.id());
      now += seconds * 1_000_000_000L - 1;
      assertThat(asked(null, 0, 1)).isNull();
      now++;
      assertThat(asked(null, 0, 1)).isNotNull();
    }
  }

  @Test
  void aPeerGoesOnWithTheSnapshotThatItHasBegunThoughThereIsANewerOne() throws IOException {
    Snapshots.publish(files, 5, 0, STATE_BYTES);
    Snapshots.publish(files, 10, 0, STATE_BYTES);

    Message.SnapshotChunk next = part(Snapshots.meta(5).id(), 4096, 1);

    assertThat(next.last().index()).isEqualTo(5);
    assertThat(next.offset()).isEqualTo(4096);
  }

  @Test
  void aPeerThatHasTakenNothingYetIsSentTheNewestOne() throws IOException {
    Snapshots.publish(files, 5, 0, 100);
    part(null, 0, 1);
    Snapshots.publish(files, 10, 0, 100);

    assertThat(part(null, 0, 1).last().index()).isEqualTo(10);
  }

  @Test
  void aTransferThatHasEndedByItselfForgivesTheOnesThatWereGivenUp() throws IOException {
    Snapshots.publish(files, 5, 0, 100);
    for (int round = 0; round < 2; round++) {
      part(null, 0, 1);
      assertThat(outlet.letGo(5)).isEqualTo(PEER.id());
      now += 10_000_000_000L;
      assertThat(asked(null, 0, 1)).isNotNull();
      now += SnapshotSender.LATELY_NANOS;
    }
  }
}
