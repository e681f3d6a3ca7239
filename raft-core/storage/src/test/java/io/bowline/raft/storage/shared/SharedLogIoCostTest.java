package io.bowline.raft.storage.shared;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.DiskFile;
import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.disk.ForwardingDisk;
import io.bowline.raft.disk.ForwardingDiskFile;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.storage.StorageOptions;
import io.bowline.raft.storage.directory.StorageFixture;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Test;

/// Counts the bytes that the shared log writes.
class SharedLogIoCostTest extends SharedLogTestBase {
  private static final int LARGE_BYTES = 256 << 10;

  /// The bytes written to each file. The disk reserve is a file too, and grows with the log.
  private final Map<DiskFile, Long> writtenBytes = new HashMap<>();

  private final Disk disk =
      new ForwardingDisk(new FileDisk()) {
        @Override
        protected DiskFile wrap(DiskFile file) {
          return new ForwardingDiskFile(file) {
            @Override
            public void write(ByteBuffer source, long position) throws IOException {
              writtenBytes.merge(file, (long) source.remaining(), Long::sum);
              file.write(source, position);
            }

            @Override
            public long roomToGrow() {
              return 1L << 40;
            }
          };
        }
      };

  @Test
  void smallBlocksAmongLargeOnesPreallocateNoZeros() throws IOException {
    SharedLog log =
        SharedLog.open(
            temp.resolve("host"),
            StorageFixture.CLUSTER,
            StorageFixture.NODE,
            StorageOptions.defaults(),
            new SharedLog.Dependencies(disk, Runnable::run, Runnable::run, random));
    try {
      RaftStorage storage = createReplica(log, A);
      append(storage, 1, 1, 4, LARGE_BYTES);
      writtenBytes.clear();

      for (long index = 5; index < 25; index += 2) {
        append(storage, index, 1, 1, 100);
        append(storage, index + 1, 1, 1, LARGE_BYTES);
      }

      assertThat(Collections.max(writtenBytes.values()))
          .isBetween(10L * LARGE_BYTES, 11L * LARGE_BYTES);
    } finally {
      log.close();
    }
  }
}
