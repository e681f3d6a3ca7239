package io.bowline.raft.storage.snapshot;

import static io.bowline.raft.storage.snapshot.Snapshots.FREE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.disk.CrashDisk;
import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.ForwardingDisk;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.protocol.Message;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

/// Tests that snapshots use the free space up to the log's reserve, and never the reserve.
class SnapshotSpaceTest {
  private static final long RESERVE = 1_000_000;
  private static final EntryId LAST = new EntryId(7, 3);

  private long usable = Long.MAX_VALUE;
  private final Disk disk =
      new ForwardingDisk(new CrashDisk()) {
        @Override
        public long usableBytes(Path directory) {
          return usable;
        }
      };
  private final SnapshotFiles files = new SnapshotFiles(disk, Snapshots.DIRECTORY, RESERVE);

  SnapshotSpaceTest() throws IOException {}

  @Test
  void localSnapshotNeedsAsMuchSpaceAsTheNewestOne() throws IOException {
    Snapshots.publish(files, 6, 0, 1);
    Snapshots.publish(files, 7, 0, 10_000);
    assertThat(files.newestBytes()).isEqualTo(5 * SnapshotChunkHeader.ALIGNMENT);

    usable = RESERVE + files.newestBytes() - 1;
    assertThatThrownBy(() -> Snapshots.publish(files, 8, 0, 1))
        .hasMessageContaining("kept for the log");
    usable++;
    Snapshots.publish(files, 8, 0, 1);

    assertThat(files.kept()).containsExactly(new EntryId(8, 3), LAST);
  }

  @Test
  void resumedTransferNeedsSpaceOnlyForItsMissingPart() throws IOException {
    SnapshotFiles leader = Snapshots.on(new CrashDisk());
    Snapshots.publish(leader, 7, 0, 1);
    try (SnapshotReader sent = leader.open(LAST, FREE)) {
      Message.SnapshotChunk first =
          new Message.SnapshotChunk(
              NodeId.of("n1"), 3, 1, sent.meta().id(), LAST, sent.bytes(), 0, sent.chunk(0));
      long stored = files.store(first, FREE);
      files.suspendReceiving();

      usable = RESERVE + sent.bytes() - stored - 1;
      assertThatThrownBy(() -> files.store(first, FREE)).hasMessageContaining("kept for the log");
      usable++;

      assertThat(files.store(first, FREE)).isEqualTo(stored);
    }
  }
}
