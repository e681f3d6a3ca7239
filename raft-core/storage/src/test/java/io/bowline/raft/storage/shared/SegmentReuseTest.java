package io.bowline.raft.storage.shared;

import static io.bowline.raft.storage.directory.StorageFixture.DIRECTORY;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.disk.CrashDisk;
import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.DiskFile;
import io.bowline.raft.disk.ForwardingDisk;
import io.bowline.raft.disk.ForwardingDiskFile;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.storage.directory.Entries;
import io.bowline.raft.storage.shared.format.BlockHeader;
import io.bowline.raft.storage.shared.format.EntryExtent;
import io.bowline.raft.storage.shared.format.SegmentFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

/// Tests that the shared log reuses cleaned segment files safely.
class SegmentReuseTest extends SharedLogTestBase {
  /// An entry of this size fills a block of two pages.
  private static final int ENTRY_BYTES = 8_000;

  private static final Path SPARE = DIRECTORY.resolve("log").resolve(SegmentFiles.name(0));

  private final CrashDisk files = new CrashDisk();
  private long acknowledged;
  private long zeroBytes;
  private Runnable beforeFsync = () -> {};

  private final Disk disk =
      new ForwardingDisk(files) {
        @Override
        public void syncDirectory(Path directory) throws IOException {
          beforeFsync.run();
          super.syncDirectory(directory);
        }

        @Override
        protected DiskFile wrap(DiskFile file) {
          return new ForwardingDiskFile(file) {
            @Override
            public void write(ByteBuffer source, long position) throws IOException {
              zeroBytes += source.get(source.position()) == 0 ? source.remaining() : 0;
              super.write(source, position);
            }

            @Override
            public void force() throws IOException {
              beforeFsync.run();
              super.force();
            }
          };
        }
      };

  private void appendAndCompact(RaftStorage storage, int entries) {
    for (int i = 0; i < entries; i++) {
      append(storage, acknowledged + 1, 1, 1, ENTRY_BYTES);
      storage.compact(++acknowledged - 1);
    }
  }

  private void fillUntilThereIsASpare(RaftStorage storage) {
    while (!files.exists(SPARE)) {
      assertThat(acknowledged).isLessThan(100);
      appendAndCompact(storage, 1);
    }
  }

  @Test
  void steadyLogPreallocatesNoZeros() throws IOException {
    RaftStorage storage = createReplica(open(disk, DIRECTORY), A);
    appendAndCompact(storage, 50);
    assertThat(zeroBytes).isPositive();
    zeroBytes = 0;

    appendAndCompact(storage, 100);

    assertThat(zeroBytes).isZero();
  }

  /// The page that is preallocated for a block's proof makes such a file exceed the segment size.
  @Test
  void segmentThatIsFilledToItsLastPageIsReused() throws IOException {
    RaftStorage storage = createReplica(open(disk, DIRECTORY), A);
    while (!files.exists(SPARE)) {
      assertThat(acknowledged).isLessThan(100);
      append(storage, ++acknowledged, 1, 1, 10);
      storage.compact(acknowledged - 1);
    }

    assertThat(files.content(SPARE)).hasSize((int) SEGMENT + BlockHeader.PAGE);
  }

  @Test
  void powerLossDuringReuseKeepsAcknowledgedEntries() throws IOException {
    record Crash(CrashDisk disk, long acknowledged) {}
    RaftStorage storage = createReplica(open(disk, DIRECTORY), A);
    fillUntilThereIsASpare(storage);
    List<Crash> crashes = new ArrayList<>();
    Random sectors = new Random(1);
    beforeFsync =
        () ->
            files
                .sampleCrashStates(sectors, 3)
                .forEach(state -> crashes.add(new Crash(state, acknowledged)));

    appendAndCompact(storage, 12);
    beforeFsync = () -> {};

    assertThat(crashes).hasSizeGreaterThan(20);
    for (Crash crash : crashes) {
      RaftStorage recovered = resume(open(crash.disk(), DIRECTORY), A);
      long last = recovered.log().last().index();
      assertThat(last).isBetween(crash.acknowledged(), crash.acknowledged() + 1);
      assertThat(entries(recovered))
          .containsSequence(Entries.texts(Entries.batch(last, 1, 1, ENTRY_BYTES)));
      assertThat(crash.disk().exists(SPARE)).isFalse();
    }
  }

  @Test
  void readerDoesNotTrustAnOpenFileThatHasLeftTheLog() throws IOException {
    SharedLog log = open(disk, DIRECTORY);
    append(createReplica(log, B), 1, 1, 1, 10);
    GroupLogIndex index = log.contents.group(B);
    EntryExtent extent = index.extentsFrom(1, 1).getFirst();
    try (ExtentReader reader = new ExtentReader(log.segments)) {
      assertThat(reader.read(index, extent).count()).isEqualTo(1);

      RaftStorage busy = createReplica(log, A);
      appendAndCompact(busy, 50);

      assertThatThrownBy(() -> reader.read(index, extent)).isInstanceOf(NoSuchFileException.class);
      assertThat(index.corruptUpTo()).isZero();
    }
  }

  @Test
  void closingDeletesTheSpare() throws IOException {
    SharedLog log = open(disk, DIRECTORY);
    fillUntilThereIsASpare(createReplica(log, A));

    log.close();

    assertThat(files.exists(SPARE)).isFalse();
  }
}
