package io.bowline.raft.examples.counter;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.stream.Stream;

/// Damages the log of a running demo node, as a failing disk would.
final class LogCorruptor {
  /// An offset inside a segment's first block, which follows the 4 KiB segment header.
  private static final int OFFSET = 4096 + 72;

  private LogCorruptor() {}

  /// Flips one bit in the oldest log segment of a data directory, and returns that file.
  static Path flipBit(Path data) throws IOException {
    Path segment;
    try (Stream<Path> files = Files.list(data.resolve("log"))) {
      segment =
          files
              .filter(file -> file.toString().endsWith(".log"))
              .min(Comparator.naturalOrder())
              .orElseThrow(() -> new IOException(data + " has no log segment"));
    }
    try (RandomAccessFile file = new RandomAccessFile(segment.toFile(), "rwd")) {
      file.seek(OFFSET);
      int original = file.readUnsignedByte();
      file.seek(OFFSET);
      file.write(original ^ 1);
    }
    return segment;
  }
}
