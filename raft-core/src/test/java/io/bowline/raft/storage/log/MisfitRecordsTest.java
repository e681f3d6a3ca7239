package io.bowline.raft.storage.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.disk.CrashDisk;
import io.bowline.raft.disk.Fields;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.storage.RecoveryReport;
import io.bowline.raft.storage.directory.Entries;
import io.bowline.raft.storage.directory.Fixture;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.List;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests that recovery rejects records that have valid checksums but contradict their neighbours.
 */
class MisfitRecordsTest {
  // In the first segment: entries 1 to 2, entries 3 to 4, the footer. The second one holds entry 5.
  private static final int SECOND_BLOCK = 1024;
  private static final int FOOTER = 1536;

  private final CrashDisk disk = new CrashDisk();

  @BeforeEach
  void write() throws StorageException {
    try (RaftStorage storage = Fixture.bootstrap(disk, Fixture.SMALL)) {
      Fixture.saveBallot(storage, 9);
      Fixture.append(storage, Entries.batch(1, 2, 2, 10));
      Fixture.append(storage, 2, Entries.batch(3, 3, 2, 10));
      Fixture.append(storage, 4, Entries.batch(5, 3, 1, 70_000));
    }
  }

  /** Adds to one byte of a record and recomputes its checksum. */
  private void shift(long segment, int record, int crcAt, int field, int by) {
    byte[] bytes = disk.content(Fixture.segment(segment)).clone();
    bytes[record + field] += (byte) by;
    ByteBuffer out = ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN);
    out.putInt(record + crcAt, Fields.checksum(out, record, crcAt, new CRC32C()));
    disk.spoil(Fixture.segment(segment), bytes);
  }

  private void isRefused(String... why) {
    int operations = disk.operations();
    assertThatThrownBy(() -> Fixture.resume(disk))
        .isInstanceOf(StorageException.class)
        .hasMessageContainingAll(why);
    assertThat(disk.operations()).as("nothing is changed").isEqualTo(operations);
  }

  @Test
  void asTheyWereWrittenAllIsFoundAndCounted() throws StorageException {
    long bytes =
        (long) disk.content(Fixture.segment(1)).length + disk.content(Fixture.segment(2)).length;

    assertThat(Fixture.resume(disk).report())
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
  void aSegmentsHeader(int field, int by, String why) {
    shift(2, 0, 508, field, by);
    isRefused(Fixture.segmentName(2), why);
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
  void aFooter(int field, String why) {
    shift(1, FOOTER, 124, field, 1);
    isRefused(Fixture.segmentName(1), why, "indexes from 3 on are faulty");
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
  void aBlocksHeader(int field, int by, String why) {
    shift(1, SECOND_BLOCK, 124, field, by);
    isRefused(Fixture.segmentName(1), why);
  }

  @Test
  void eachByteOfAFrameIsFoundWithItsIndexAndPlace() {
    for (int at = 1202; at < 1252; at++) {
      Blocks.flip(disk, Fixture.segment(1), at);
      isRefused("at byte 1202: index 4 is faulty");
      Blocks.flip(disk, Fixture.segment(1), at);
    }
  }
}
