package io.bowline.raft.disk;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;

/// Checks a read against the known content of a file.
final class FileReadAssertions {
  private static final int BEFORE = 5;
  private static final int AFTER = 7;

  private FileReadAssertions() {}

  /// Reads into the middle of a buffer, checks the result and returns the number of bytes read.
  static int assertRead(DiskFile file, byte[] content, int at, int length) throws IOException {
    int end = BEFORE + length;
    ByteBuffer read = ByteBuffer.allocate(end + AFTER).position(BEFORE).limit(end);
    int expected = Math.min(length, content.length - at);
    assertThat(file.read(read, at)).isEqualTo(expected);
    assertThat(read.position()).isEqualTo(BEFORE + expected);
    assertThat(read.limit()).isEqualTo(end);
    assertThat(Arrays.equals(read.array(), BEFORE, BEFORE + expected, content, at, at + expected))
        .as("%d bytes at %d of %d", length, at, content.length)
        .isTrue();
    return expected;
  }
}
