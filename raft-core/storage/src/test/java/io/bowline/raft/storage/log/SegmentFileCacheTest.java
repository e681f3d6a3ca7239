package io.bowline.raft.storage.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.disk.CountingDisk;
import io.bowline.raft.disk.CrashDisk;
import io.bowline.raft.disk.DiskFile;
import io.bowline.raft.disk.ForwardingDisk;
import io.bowline.raft.disk.ForwardingDiskFile;
import io.bowline.raft.disk.internal.WholeFile;
import io.bowline.raft.storage.directory.StorageFixture;
import io.bowline.raft.storage.snapshot.Snapshots;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// Tests eviction, reference counting and interrupt handling in the segment file cache.
class SegmentFileCacheTest {
  /// A hook that runs during a read.
  private interface ReadHook {
    void run(int bytes) throws IOException;
  }

  private static final byte[] CONTENT = Snapshots.content(1, 40_000);

  private final CountingDisk disk = new CountingDisk(new CrashDisk());
  private ReadHook duringRead = _ -> {};
  private int opened;
  private final SegmentFileCache files =
      new SegmentFileCache(
          new ForwardingDisk(disk) {
            @Override
            protected DiskFile wrap(DiskFile file) {
              opened++;
              return new ForwardingDiskFile(file) {
                @Override
                public int read(ByteBuffer target, long position) throws IOException {
                  duringRead.run(target.remaining());
                  return super.read(target, position);
                }
              };
            }
          });

  @BeforeEach
  void write() throws IOException {
    for (int i = 0; i <= SegmentFileCache.MAX_OPEN_FILES; i++) {
      WholeFile.write(disk, StorageFixture.segment(i), CONTENT);
    }
  }

  private void read(int segment) throws IOException {
    ByteBuffer target = ByteBuffer.allocate(32_100).position(100);
    files.read(StorageFixture.segment(segment), target, 7);
    assertThat(target.flip().position(100)).isEqualTo(ByteBuffer.wrap(CONTENT, 7, 32_000));
  }

  @Test
  void evictsLeastRecentlyUsedIdleFile() throws IOException {
    duringRead =
        _ -> {
          duringRead = _ -> {};
          for (int i = 1; i <= SegmentFileCache.MAX_OPEN_FILES; i++) {
            read(i);
          }
        };

    read(0);
    read(0);
    read(2);

    assertThat(opened).isEqualTo(SegmentFileCache.MAX_OPEN_FILES + 1);
    assertThat(disk.peakOpen()).isEqualTo(SegmentFileCache.MAX_OPEN_FILES);
  }

  @Test
  void fileEvictedDuringReadIsClosedByReader() throws IOException {
    for (ReadHook ends :
        List.<ReadHook>of(_ -> files.evict(StorageFixture.segment(0)), _ -> files.close())) {
      duringRead =
          bytes -> {
            ends.run(bytes);
            assertThat(disk.open()).isOne();
          };
      read(0);
      assertThat(disk.open()).isZero();
    }
    assertThatThrownBy(() -> read(0)).hasMessageContaining("is closed");
  }

  @Test
  void interruptedReadContinuesWithSmallerReads() throws IOException {
    List<Integer> pieces = new ArrayList<>();
    duringRead =
        bytes -> {
          pieces.add(bytes);
          if (pieces.size() % 60 != 0) {
            throw new ClosedChannelException();
          }
        };

    read(0);

    assertThat(pieces).startsWith(32_000, 16_000, 8_000, 4_096, 4_096);
    assertThat(disk.open()).isOne();
  }

  @Test
  void readWithoutProgressEventuallyFails() {
    duringRead =
        _ -> {
          throw new ClosedChannelException();
        };

    assertThatThrownBy(() -> read(0)).isInstanceOf(ClosedChannelException.class);
    assertThat(opened).isEqualTo(100);
  }
}
