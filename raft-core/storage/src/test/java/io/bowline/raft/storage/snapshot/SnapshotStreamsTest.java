package io.bowline.raft.storage.snapshot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.disk.CrashDisk;
import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.ForwardingDisk;
import io.bowline.raft.model.EntryId;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/// Tests that snapshot streams follow the java.io contracts and end at their section's boundary.
class SnapshotStreamsTest {
  private static final EntryId LAST = new EntryId(5, 3);

  private final CrashDisk disk = new CrashDisk();
  private final SnapshotFiles files = Snapshots.on(disk);

  SnapshotStreamsTest() throws IOException {}

  @Test
  void streamsRoundTripAndStopAtSectionEnd() throws IOException {
    try (SnapshotWriter writer = files.create(Snapshots.meta(5), Snapshots.FREE)) {
      OutputStream sessions = writer.sessions();
      sessions.write(200);
      OutputStream state = writer.state(17);
      sessions.close(); // must not close the state section
      state.write(new byte[] {1, 2, 3}, 1, 2);
      assertThatThrownBy(() -> state.write(new byte[1], 0, -1))
          .isInstanceOf(IndexOutOfBoundsException.class);
      state.close();
      assertThatThrownBy(() -> state.write(4)).hasMessageContaining("has ended");
      assertThatThrownBy(() -> writer.state(0))
          .hasMessageContaining("cannot start snapshot section");
      writer.publish();
    }

    try (SnapshotReader reader = files.open(LAST, Snapshots.FREE)) {
      assertThat(reader.sessions().read()).isEqualTo(200);
      assertThat(reader.sessions().read()).isEqualTo(-1);
      assertThat(reader.sessions().read(new byte[0])).isZero();
      assertThat(reader.sessions().available()).isZero();
      assertThat(reader.compression()).isEqualTo(17);
      assertThat(reader.state().available()).isEqualTo(2);
      assertThat(reader.state().readAllBytes()).containsExactly(2, 3);
      assertThat(reader.position()).isEqualTo(reader.bytes()).isEqualTo(4 * 4096);
    }
  }

  @Test
  void closingAWriterOrReaderTwiceDoesNotAffectOthers() throws IOException {
    SnapshotWriter given = files.create(Snapshots.meta(4), Snapshots.FREE);
    OutputStream late = given.state(0);
    given.close();
    try (SnapshotWriter next = files.create(Snapshots.meta(5), Snapshots.FREE)) {
      given.close();
      assertThatThrownBy(() -> late.write(1)).hasMessageContaining("has ended");
      assertThatThrownBy(() -> files.create(Snapshots.meta(6), Snapshots.FREE))
          .hasMessageContaining("being written");
      next.publish();
    }

    SnapshotReader first = files.open(LAST, Snapshots.FREE);
    try (SnapshotReader second = files.open(LAST, Snapshots.FREE)) {
      first.close();
      first.close();
      Snapshots.publish(files, 6, 0, 1);
      Snapshots.publish(files, 7, 0, 1);
      assertThat(files.neededFrom()).isEqualTo(second.meta().last().index());
      assertThatThrownBy(() -> first.state().read()).hasMessageContaining("is closed");
    }
  }

  @Test
  void snapshotIsVerifiedOncePerProcess() throws IOException {
    Snapshots.publish(files, 5, 0, 1);
    SnapshotFiles later = Snapshots.on(disk);
    List<Integer> read = new ArrayList<>();

    files.verify(LAST, read::add);
    assertThat(read).as("publishing already verified the snapshot").isEmpty();
    later.verify(LAST, read::add);
    later.verify(LAST, read::add);

    assertThat(read).containsExactly(4096, 4096, 4096);
  }

  @Test
  void largeSnapshotRechecksFreeSpaceWhileWriting() throws IOException {
    AtomicInteger asked = new AtomicInteger();
    Disk filling =
        new ForwardingDisk(disk) {
          @Override
          public long usableBytes(Path directory) {
            return asked.incrementAndGet() == 1 ? 1_000 : 999;
          }
        };
    SnapshotFiles sparing = new SnapshotFiles(filling, Snapshots.DIRECTORY, 1_000);

    assertThatThrownBy(() -> Snapshots.publish(sparing, 5, 0, 17 << 20))
        .hasMessageContaining("kept for the log");

    assertThat(disk.written()).isBetween(15L << 20, 16L << 20);
  }
}
