package io.bowline.raft.storage.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.disk.CrashDisk;
import io.bowline.raft.disk.DiskFile;
import io.bowline.raft.disk.ForwardingDiskFile;
import io.bowline.raft.storage.StoredFile;
import io.bowline.raft.storage.snapshot.Snapshots;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

/// Tests that the window returns the right bytes at any offset, and that a forward scan reads each
/// byte once.
class FileReadWindowTest {
  private static final int MIB = 1 << 20;

  private long read;

  private FileReadWindow windowOver(byte[] content) throws IOException {
    DiskFile file = new CrashDisk().create(Path.of("/file"));
    file.write(ByteBuffer.wrap(content), 0);
    return new FileReadWindow(
        new ForwardingDiskFile(file) {
          @Override
          public int read(ByteBuffer target, long position) throws IOException {
            int count = super.read(target, position);
            read += count;
            return count;
          }
        });
  }

  private static void assertLoads(FileReadWindow window, byte[] content, int offset, int length)
      throws IOException {
    assertThat(window.load(offset, length)).isTrue();
    assertThat(window.view().slice(window.positionOf(offset), length))
        .isEqualTo(ByteBuffer.wrap(content, offset, length));
    assertThat(window.bytes()[window.positionOf(offset)]).isEqualTo(content[offset]);
  }

  @Test
  void loadsOverlappingOversizedAndEarlierRanges() throws IOException {
    byte[] content = Snapshots.content(1, 4 * MIB);
    FileReadWindow window = windowOver(content);

    assertLoads(window, content, 0, 10);
    assertLoads(window, content, MIB - 10, 10);
    assertThat(read).isEqualTo(MIB);
    assertLoads(window, content, MIB - 10, 11);
    assertLoads(window, content, MIB, 2 * MIB);
    assertThat(window.load(3 * MIB, MIB + 1)).isFalse();
    assertThat(read).isEqualTo(3 * MIB);
    assertLoads(window, content, 3 * MIB, MIB);
    assertLoads(window, content, 5, 10);
  }

  @Test
  void scrubbingUsesSmallBufferAndReadsThatBypassPageCache() throws IOException {
    byte[] content = Snapshots.content(1, MIB + 10);
    DiskFile file = new CrashDisk().create(Path.of("/file"));
    file.write(ByteBuffer.wrap(content), 0);
    FileReadWindow window =
        FileReadWindow.forScrubbing(
            new ForwardingDiskFile(file) {
              @Override
              public int read(ByteBuffer target, long position) throws IOException {
                assertThat(target.remaining()).isGreaterThanOrEqualTo(StoredFile.MIN_READ_BYTES);
                return super.read(target, position);
              }
            });

    for (int offset = 0; offset < content.length; offset += 50_000) {
      assertLoads(window, content, offset, Math.min(100_000, content.length - offset));
    }

    assertThat(window.bytes().length).isLessThan(MIB / 4);
    assertThat(window.load(MIB, 11)).isFalse();
  }
}
