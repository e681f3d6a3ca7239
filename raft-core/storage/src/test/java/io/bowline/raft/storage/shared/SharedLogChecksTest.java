package io.bowline.raft.storage.shared;

import static io.bowline.raft.storage.directory.StorageFixture.CLUSTER;
import static io.bowline.raft.storage.directory.StorageFixture.DIRECTORY;
import static io.bowline.raft.storage.directory.StorageFixture.IDENTITY;
import static io.bowline.raft.storage.directory.StorageFixture.NODE;
import static io.bowline.raft.storage.directory.StorageFixture.segment;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.disk.CorruptFileException;
import io.bowline.raft.disk.CrashDisk;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.storage.StoredFile;
import io.bowline.raft.storage.shared.offline.SalvagedLog;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// Tests what the scrubber and a salvage report about a log whose first segments are cleaned.
class SharedLogChecksTest extends SharedLogTestBase {
  private final CrashDisk disk = new CrashDisk();
  private SharedLog log;
  private long first;

  @BeforeEach
  void fillAndClean() throws IOException {
    log = open(disk, DIRECTORY);
    RaftStorage storage = createReplica(log, A);
    for (long index = 1; index <= 50; index++) {
      append(storage, index, 1, 1, 8_000);
      storage.compact(Math.min(index - 1, 30));
    }
    first = log.segments.manifest().firstSegment();
    assertThat(first).isGreaterThan(1).isLessThan(log.segments.manifest().newestSegment());
  }

  @Test
  void scrubberReportsACorruptSegmentHeader() throws IOException {
    flipFirstByte(segment(first));

    assertHeaderIsReported();
  }

  @Test
  void scrubberReportsASegmentThatAnotherHasOverwritten() throws IOException {
    disk.overwrite(segment(first), disk.content(segment(first + 1)));

    assertHeaderIsReported();
  }

  @Test
  void salvageWithoutAManifestDoesNotReportCleanedSegmentsAsLost() throws IOException {
    log.close();
    flipFirstByte(IDENTITY);

    SalvagedLog salvaged = SalvagedLog.read(disk, DIRECTORY, CLUSTER, NODE);

    assertThat(salvaged.gaps()).singleElement().asString().contains("the identity file");
  }

  private void flipFirstByte(Path file) throws IOException {
    byte[] bytes = disk.content(file);
    bytes[0] ^= 1;
    disk.overwrite(file, bytes);
  }

  private void assertHeaderIsReported() {
    StoredFile check = log.storedFiles().get(1);
    assertThat(check.path()).isEqualTo(segment(first));
    assertThatThrownBy(() -> check.verify(0))
        .isInstanceOf(CorruptFileException.class)
        .hasMessageContaining("the segment header is invalid");
  }
}
