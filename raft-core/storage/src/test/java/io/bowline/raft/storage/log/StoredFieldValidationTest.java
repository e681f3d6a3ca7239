package io.bowline.raft.storage.log;

import static io.bowline.raft.storage.directory.StorageFixture.LOG;
import static io.bowline.raft.storage.directory.StorageFixture.PACKED;
import static io.bowline.raft.storage.directory.StorageFixture.append;
import static io.bowline.raft.storage.directory.StorageFixture.bootstrap;
import static io.bowline.raft.storage.directory.StorageFixture.contents;
import static io.bowline.raft.storage.directory.StorageFixture.resume;
import static io.bowline.raft.storage.directory.StorageFixture.saveBallot;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.disk.CrashDisk;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.disk.internal.FieldCodec;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.Membership;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.EntryType;
import io.bowline.raft.storage.Identity;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.storage.directory.Entries;
import io.bowline.raft.storage.directory.StorageFixture;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;
import java.util.List;
import java.util.SplittableRandom;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests files with valid checksums but invalid names or numbers, as a buggy writer could produce.
/// Each must cause a StorageException that names the file, never a runtime exception.
class StoredFieldValidationTest {
  private static final Path BALLOT = StorageFixture.BALLOT;
  private static final Path COPY = StorageFixture.BALLOT_COPY;

  private static CrashDisk oneEntry() throws StorageException {
    CrashDisk disk = new CrashDisk();
    RaftStorage storage = bootstrap(disk, PACKED);
    saveBallot(storage, 1);
    append(storage, Entries.batch(1, 1, 1, 30));
    append(storage, Entries.batch(2, 1, 1, 30));
    storage.close();
    return disk;
  }

  /// Overwrites a long field and recomputes the checksum.
  private static void put(CrashDisk disk, Path file, int record, int at, long number, int crcAt) {
    byte[] bytes = disk.content(file).clone();
    ByteBuffer out = ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN);
    out.putLong(record + at, number);
    out.putInt(record + crcAt, FieldCodec.checksum(out, record, crcAt, new CRC32C()));
    disk.overwrite(file, bytes);
  }

  private static void assertRejectedNamingFile(CrashDisk disk, String what, Path file) {
    assertThatThrownBy(() -> resume(disk))
        .as(what)
        .isInstanceOf(StorageException.class)
        .hasMessageContaining(file.toString());
  }

  @Test
  void overflowingSegmentNumberIsRejected() throws Exception {
    CrashDisk disk = oneEntry();
    Path name = LOG.resolve("99999999999999999999.log");
    disk.create(name).close();
    assertRejectedNamingFile(disk, "a name", name);
  }

  @Test
  void everyNumberInTheTermAndVoteRecordIsValidated() throws Exception {
    for (long number : new long[] {-1, FieldCodec.MAX_NUMBER + 1, Long.MAX_VALUE, Long.MIN_VALUE}) {
      for (int at = 40; at < 96; at += 8) {
        CrashDisk disk = oneEntry();
        for (Path file : List.of(BALLOT, COPY)) {
          put(disk, file, 0, at, number, 508);
          put(disk, file, 4096, at, number, 508);
        }
        assertRejectedNamingFile(disk, number + " at " + at, BALLOT);
      }
    }
  }

  @Test
  void termAndVoteRecordWithInvalidNameIsRejected() throws Exception {
    for (int at : new int[] {96, 160}) {
      CrashDisk disk = oneEntry();
      for (Path file : List.of(BALLOT, COPY)) {
        put(disk, file, 0, at, 0x2f2f2f2f2f2f2f7fL, 508);
        put(disk, file, 4096, at, 0x2f2f2f2f2f2f2f05L, 508);
      }
      assertRejectedNamingFile(disk, "a name at " + at, BALLOT);
    }
  }

  @Test
  void everySegmentHeaderFieldIsValidated() throws Exception {
    for (long number :
        new long[] {-1, FieldCodec.MAX_NUMBER + 1, Long.MAX_VALUE, 0x2f2f2f2f2f2f2f05L}) {
      for (int at : new int[] {8, 16, 48, 56, 64, 72, 80, 144, 208}) {
        CrashDisk disk = oneEntry();
        put(disk, StorageFixture.segment(1), 0, at, number, 508);
        assertRejectedNamingFile(disk, number + " at " + at, StorageFixture.segment(1));
      }
    }
  }

  @Test
  void everyBlockHeaderFieldIsValidated() throws Exception {
    for (long number : new long[] {-1, FieldCodec.MAX_NUMBER + 1, Long.MAX_VALUE, Long.MIN_VALUE}) {
      for (int at = 24; at < 104; at += 8) {
        CrashDisk disk = oneEntry();
        put(disk, StorageFixture.segment(1), 512, at, number, 124);
        int field = at;
        assertThatThrownBy(() -> resume(disk))
            .as(number + " at " + field)
            .isInstanceOf(StorageException.class)
            .hasMessageContaining(StorageFixture.segment(1).toString());
      }
    }
  }

  private static EntryBatch entry(long index, long term, long time) {
    return EntryBatch.builder(new EntryId(index, term), 1, 4, time)
        .add(EntryType.COMMAND, new byte[4])
        .build();
  }

  @Test
  void invalidEntriesAreRejectedBeforeWriting() throws Exception {
    CrashDisk disk = new CrashDisk();
    RaftStorage storage = bootstrap(disk, PACKED);
    saveBallot(storage, 5);
    append(storage, entry(1, 2, 100), entry(2, 2, 200), entry(3, 3, 300));
    for (List<EntryBatch> group :
        List.of(
            List.of(entry(4, 3, 299)),
            List.of(entry(4, 2, 400)),
            List.of(entry(5, 3, 400)),
            List.of(entry(4, 3, 400), entry(5, 3, 399)),
            List.of(entry(4, 4, 400), entry(5, 3, 400)),
            List.of(entry(4, 4, 400), entry(6, 4, 400)),
            List.of(EntryBatch.join(List.of(entry(4, 3, 400), entry(5, 3, 399)))),
            List.of(entry(2, 3, 99)),
            List.of(entry(2, 1, 150)),
            List.of(entry(4, 3, FieldCodec.MAX_NUMBER + 1)),
            List.of(entry(4, 3, 400), entry(3, 4, 199)))) {
      long written = disk.written();
      assertThatThrownBy(() -> storage.append(group, 0, _ -> {}))
          .as(group.toString())
          .isInstanceOf(IllegalArgumentException.class);
      assertThat(disk.written()).isEqualTo(written);
    }
    append(storage, entry(2, 3, 150), entry(3, 3, 150));
    append(storage, entry(4, 4, 150), entry(4, 5, 151));
    assertThat(contents(storage)).containsExactly("1@2:4", "2@3:4", "3@3:4", "4@5:4");
    storage.close();
    assertThat(contents(resume(disk))).hasSize(4);
  }

  /// Writes a log directly, bypassing append validation.
  private static CrashDisk writeUnvalidated(EntryBatch... groups) throws Exception {
    CrashDisk disk = new CrashDisk();
    RaftStorage storage = bootstrap(disk, PACKED);
    saveBallot(storage, 9);
    storage.close();
    Identity identity = storage.identity();
    disk.delete(StorageFixture.segment(1));
    RecoveredLog log = new LogReopener(disk, LOG, identity, 512, new SplittableRandom(5)).create();
    for (EntryBatch group : groups) {
      log.writer().write(List.of(group));
      log.writer().file().force();
      log.writer().markDurable();
    }
    log.writer().writeSync();
    log.writer().file().force();
    return disk;
  }

  @Test
  void decreasingEntryTimePreventsStart() throws Exception {
    assertThat(
            contents(resume(writeUnvalidated(entry(1, 1, 10), entry(2, 1, 10), entry(2, 2, 11)))))
        .hasSize(2);

    assertRejectedNamingFile(
        writeUnvalidated(entry(1, 1, 10), entry(2, 1, 9)),
        "from block to block",
        StorageFixture.segment(1));
    assertRejectedNamingFile(
        writeUnvalidated(EntryBatch.join(List.of(entry(1, 1, 10), entry(2, 1, 9)))),
        "within a block",
        StorageFixture.segment(1));
    assertRejectedNamingFile(
        writeUnvalidated(entry(1, 1, 10), entry(2, 1, 20), entry(3, 1, 30), entry(2, 2, 9)),
        "by an overwrite",
        StorageFixture.segment(1));
  }

  /// Bytes 64 and 80 of the term and vote record are reserved for log repair, so only a newer
  /// release sets them (durability.md rule P1).
  @ParameterizedTest
  @ValueSource(ints = {64, 80})
  void logMarkedAsUnderRepairIsRefusedAsANewerFormat(int at) throws Exception {
    CrashDisk disk = oneEntry();
    for (Path file : List.of(BALLOT, COPY)) {
      put(disk, file, 0, at, 1, 508);
      put(disk, file, 4096, at, 1, 508);
    }

    assertThatThrownBy(() -> resume(disk))
        .hasMessageContaining("its repair needs feature level " + (Membership.FEATURE_LEVEL + 1));
  }
}
