package io.bowline.raft.storage.log;

import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;

/// A corrupt region of the log and the indexes that it makes untrustworthy (durability.md rules
/// D-a, D-g).
sealed interface LogCorruption {
  /// A last index that means "to the end of the log".
  long OPEN_END = Long.MAX_VALUE;

  /// The affected segment file.
  Path file();

  /// Returns the number of the first affected log block. Unless that block is known to have been
  /// fsynced, the damage may be just a write that a crash interrupted (durability.md rule D-b).
  long firstBlock();

  /// Returns the first log index whose entry cannot be trusted.
  long firstIndex();

  /// Returns the last log index whose entry cannot be trusted; less than the first if no entry is
  /// lost.
  long lastIndex();

  /// Describes the file, offset and problem.
  String description();

  /// Describes all corruptions in one message.
  static String describeAll(List<LogCorruption> all) {
    return all.stream()
        .map(one -> one.description() + ": " + one.describeIndexes())
        .collect(Collectors.joining("; "));
  }

  /// Describes the range of faulty indexes.
  default String describeIndexes() {
    if (lastIndex() == OPEN_END) {
      return "indexes from " + firstIndex() + " on are faulty";
    }
    if (lastIndex() < firstIndex()) {
      return "no index is faulty";
    }
    return firstIndex() == lastIndex()
        ? "index " + firstIndex() + " is faulty"
        : "indexes " + firstIndex() + " to " + lastIndex() + " are faulty";
  }

  /// A log block whose header is intact but whose entries are corrupt.
  record CorruptEntries(Path file, long firstBlock, long firstIndex, long lastIndex, String why)
      implements LogCorruption {
    @Override
    public String description() {
      return file + ": in block " + firstBlock + ", " + why;
    }
  }

  /// A range of missing or unreadable blocks.
  record MissingBlocks(
      Path file, long offset, long firstBlock, long lastBlock, long firstIndex, long lastIndex)
      implements LogCorruption {
    @Override
    public String description() {
      String which =
          lastBlock == firstBlock
              ? "block " + firstBlock
              : "blocks " + firstBlock + " to " + lastBlock;
      return file + ": " + which + " cannot be read at byte " + offset;
    }
  }

  /// A segment that is missing, or whose header or footer is corrupt.
  record CorruptSegment(Path file, long firstIndex, long lastIndex, String why)
      implements LogCorruption {
    @Override
    public long firstBlock() {
      return 0;
    }

    @Override
    public String description() {
      return file + ": " + why;
    }
  }
}
