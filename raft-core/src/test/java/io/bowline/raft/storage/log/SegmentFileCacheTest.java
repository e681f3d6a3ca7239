package io.bowline.raft.storage.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.disk.CountingDisk;
import io.bowline.raft.disk.CrashDisk;
import io.bowline.raft.disk.DiskFile;
import io.bowline.raft.disk.ForwardingDisk;
import io.bowline.raft.disk.ForwardingDiskFile;
import io.bowline.raft.disk.WholeFile;
import io.bowline.raft.storage.directory.Fixture;
import io.bowline.raft.storage.snapshot.Snapshots;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests eviction, reference counting and interrupt handling in the segment file cache. */
class SegmentFileCacheTest {
  /** A hook that runs during a read. */
  private interface Meanwhile {
    void happens(int bytes) throws IOException;
  }

  private static final byte[] CONTENT = Snapshots.content(1, 40_000);

  private final CountingDisk disk = new CountingDisk(new CrashDisk());
  private Meanwhile meanwhile = bytes -> {};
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
                  meanwhile.happens(target.remaining());
                  return super.read(target, position);
                }
              };
            }
          });

  @BeforeEach
  void write() throws IOException {
    for (int i = 0; i <= SegmentFileCache.MOST; i++) {
      WholeFile.write(disk, Fixture.segment(i), CONTENT);
    }
  }

  private void read(int segment) throws IOException {
    ByteBuffer target = ByteBuffer.allocate(32_100).position(100);
    files.read(Fixture.segment(segment), target, 7);
    assertThat(target.flip().position(100)).isEqualTo(ByteBuffer.wrap(CONTENT, 7, 32_000));
  }

  @Test
  void theOldestThatNobodyReadsMakesPlace() throws IOException {
    meanwhile =
        bytes -> {
          meanwhile = any -> {};
          for (int i = 1; i <= SegmentFileCache.MOST; i++) {
            read(i);
          }
        };

    read(0);
    read(0);
    read(2);

    assertThat(opened).isEqualTo(SegmentFileCache.MOST + 1);
    assertThat(disk.most()).isEqualTo(SegmentFileCache.MOST);
  }

  @Test
  void aFileThatGoesOrIsClosedMeanwhileIsClosedByItsReader() throws IOException {
    for (Meanwhile ends :
        List.<Meanwhile>of(bytes -> files.forget(Fixture.segment(0)), bytes -> files.close())) {
      meanwhile =
          bytes -> {
            ends.happens(bytes);
            assertThat(disk.open()).isOne();
          };
      read(0);
      assertThat(disk.open()).isZero();
    }
    assertThatThrownBy(() -> read(0)).hasMessageContaining("is closed");
  }

  @Test
  void aReadThatIsInterruptedGoesOnInShorterPieces() throws IOException {
    List<Integer> pieces = new ArrayList<>();
    meanwhile =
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
  void aReadThatNeverGetsOnIsGivenUp() {
    meanwhile =
        bytes -> {
          throw new ClosedChannelException();
        };

    assertThatThrownBy(() -> read(0)).isInstanceOf(ClosedChannelException.class);
    assertThat(opened).isEqualTo(100);
  }
}
