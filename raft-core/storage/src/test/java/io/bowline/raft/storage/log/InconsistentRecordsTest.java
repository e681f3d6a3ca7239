package io.bowline.raft.storage.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.disk.CrashDisk;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.disk.internal.FieldCodec;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.storage.RecoveryReport;
import io.bowline.raft.storage.directory.Entries;
import io.bowline.raft.storage.directory.StorageFixture;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.List;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Tests that recovery rejects records that have valid checksums but contradict their neighbours.
class InconsistentRecordsTest {
  // In the first segment: entries 1 to 2, entries 3 to 4, the footer. The second one holds entry 5.
  private static final int SECOND_BLOCK = 1024;
  private static final int FOOTER = 1536;

  private final CrashDisk disk = new CrashDisk();

  @BeforeEach
  void write() throws StorageException {
    try (RaftStorage storage = StorageFixture.bootstrap(disk, StorageFixture.SMALL_PACKED)) {
      StorageFixture.saveBallot(storage, 9);
      StorageFixture.append(storage, Entries.batch(1, 2, 2, 10));
      StorageFixture.append(storage, 2, Entries.batch(3, 3, 2, 10));
      StorageFixture.append(storage, 4, Entries.batch(5, 3, 1, 70_000));
    }
  }

  /// Adds to one byte of a record and recomputes its checksum.
  private void alterField(long segment, int record, int crcAt, int field, int by) {
    byte[] bytes = disk.content(StorageFixture.segment(segment)).clone();
    bytes[record + field] += (byte) by;
    ByteBuffer out = ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN);
    out.putInt(record + crcAt, FieldCodec.checksum(out, record, crcAt, new CRC32C()));
    disk.overwrite(StorageFixture.segment(segment), bytes);
  }

  private void assertRefused(String... why) {
    int operations = disk.operations();
    assertThatThrownBy(() -> StorageFixture.resume(disk))
        .isInstanceOf(StorageException.class)
        .hasMessageContainingAll(why);
    assertThat(disk.operations()).as("nothing is changed").isEqualTo(operations);
  }

  @Test
  void recoveryOfAnIntactLogReportsExactSegmentBlockAndEntryCounts() throws StorageException {
    long bytes =
        (long) disk.content(StorageFixture.segment(1)).length
            + disk.content(StorageFixture.segment(2)).length;

    assertThat(StorageFixture.resume(disk).report())
        .isEqualTo(new RecoveryReport(2, 3, 5, bytes, 0, List.of()));
  }

  @ParameterizedTest
  @CsvSource({
    "12, 1, alignment 513",
    "16, 1, exchanged or renamed",
    "32, 1, does not list",
    "48, -1, begins with block 2",
    "56, 1, the log before it ends",
    "72, 1, follows 4@4",
    "81, 1, to cluster",
    "145, 1, to group",
    "209, 1, to node"
  })
  void inconsistentSegmentHeaderPreventsStart(int field, int by, String why) {
    alterField(2, 0, 508, field, by);
    assertRefused(StorageFixture.segmentName(2), why);
  }

  @ParameterizedTest
  @CsvSource({
    "8, no footer",
    "24, no footer",
    "32, block 3 cannot be read at byte 1536",
    "40, cannot be read",
    "48, cannot be read",
    "56, cannot be read",
    "64, cannot be read",
    "72, cannot be read"
  })
  void inconsistentFooterPreventsStart(int field, String why) {
    alterField(1, FOOTER, 124, field, 1);
    assertRefused(StorageFixture.segmentName(1), why, "indexes from 3 on are faulty");
  }

  @ParameterizedTest
  @CsvSource({
    "4, 1, (OVERWRITE) at byte 1024",
    "4, 2, (FILL) at byte 1024",
    "56, -1, follows 2@1",
    "56, 2, no valid frame for entry 3 at byte 1152",
    "80, 1, headers do not agree",
    "92, 1, headers do not agree",
    "92, -1, no valid frame for entry 4 at byte 1202: index 4 is faulty",
    "104, 1, at byte 1024: indexes 3 to 4 are faulty"
  })
  void inconsistentBlockHeaderPreventsStart(int field, int by, String why) {
    alterField(1, SECOND_BLOCK, 124, field, by);
    assertRefused(StorageFixture.segmentName(1), why);
  }

  @Test
  void corruptFrameByteIsReportedWithIndexAndOffset() {
    for (int at = 1202; at < 1252; at++) {
      LogBlockCorruptor.flip(disk, StorageFixture.segment(1), at);
      assertRefused("at byte 1202: index 4 is faulty");
      LogBlockCorruptor.flip(disk, StorageFixture.segment(1), at);
    }
  }
}
