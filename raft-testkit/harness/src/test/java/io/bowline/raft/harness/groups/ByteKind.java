package io.bowline.raft.harness.groups;

import io.bowline.raft.harness.groups.DamageCluster.Layout;
import io.bowline.raft.testkit.disk.SimulatedDisk;
import io.bowline.raft.testkit.disk.SimulatedFile;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;

/// The kinds of stored bytes that a test can corrupt in a [DamageCluster]. They are located by the
/// layouts in docs/design/formats.md, independently of the code that reads them.
enum ByteKind {
  SEGMENT_HEADER,
  BLOCK_HEADER,
  /// An applied entry that no snapshot covers.
  ENTRY,
  /// An entry that the newest snapshot covers.
  DEAD_BYTES,
  FOOTER,
  NEWEST_SNAPSHOT,
  ALL_SNAPSHOTS,
  TERM_AND_VOTE,
  TERM_AND_VOTE_AND_COPY,
  IDENTITY,
  PEERS;

  private static final int PAGE = 4096;
  private static final int BLOCK_HEADER_BYTES = 48;
  private static final int RECORD_HEADER_BYTES = 24;
  private static final int BALLOT_RECORD = 5;
  private static final int PEER_RECORD = 8;

  /// The position of one byte.
  record Location(Path file, int offset) {}

  boolean existsIn(Layout layout) {
    return layout == Layout.GROUP_DIRECTORY || (this != FOOTER && this != TERM_AND_VOTE_AND_COPY);
  }

  List<Location> locate(SimulatedDisk disk, Layout layout, Path directory, Path snapshots) {
    boolean shared = layout == Layout.HOST_DIRECTORY;
    // Segment 0 is a spare file whose content is never read.
    List<Path> log =
        files(disk, directory.resolve("log"), ".log").stream()
            .filter(file -> !file.endsWith("0".repeat(20) + ".log"))
            .toList();
    List<Location> inSnapshots =
        files(disk, snapshots, ".snapshot").stream().map(file -> new Location(file, 70)).toList();
    Location ballot = new Location(directory.resolve("ballot"), 40);
    return switch (this) {
      case SEGMENT_HEADER -> List.of(new Location(liveEntry(disk, log).file(), 24));
      case BLOCK_HEADER -> {
        Location entry = liveEntry(disk, log);
        int header = text(disk, entry.file()).lastIndexOf(shared ? "BHB1" : "BBLK", entry.offset());
        yield List.of(new Location(entry.file(), header + 24));
      }
      case ENTRY -> List.of(liveEntry(disk, log));
      case DEAD_BYTES -> List.of(find(disk, log, DamageCluster.DEAD_COMMAND));
      case FOOTER -> List.of(find(disk, List.of(liveEntry(disk, log).file()), "SEAL"));
      case NEWEST_SNAPSHOT -> List.of(inSnapshots.getLast());
      case ALL_SNAPSHOTS -> inSnapshots;
      case TERM_AND_VOTE -> List.of(shared ? lastRecord(disk, log, BALLOT_RECORD) : ballot);
      case TERM_AND_VOTE_AND_COPY ->
          List.of(ballot, new Location(directory.resolve("ballot.copy"), 40));
      case IDENTITY -> List.of(new Location(directory.resolve("identity"), shared ? 22 : 30));
      case PEERS ->
          List.of(
              shared
                  ? lastRecord(disk, log, PEER_RECORD)
                  : new Location(directory.resolve("peers"), 20));
    };
  }

  private static Location liveEntry(SimulatedDisk disk, List<Path> log) {
    return find(disk, log, DamageCluster.LIVE_COMMAND);
  }

  private static Location find(SimulatedDisk disk, List<Path> files, String wanted) {
    for (int i = files.size() - 1; i >= 0; i--) {
      int offset = text(disk, files.get(i)).lastIndexOf(wanted);
      if (offset >= 0) {
        return new Location(files.get(i), offset);
      }
    }
    throw new AssertionError("'" + wanted + "' is not in " + files);
  }

  private static Location lastRecord(SimulatedDisk disk, List<Path> log, int kind) {
    Location last = null;
    for (Path file : log) {
      String text = text(disk, file);
      ByteBuffer bytes =
          ByteBuffer.wrap(text.getBytes(StandardCharsets.ISO_8859_1))
              .order(ByteOrder.LITTLE_ENDIAN);
      for (int block = PAGE; block < text.length(); block += PAGE) {
        int at = block + BLOCK_HEADER_BYTES;
        // A reused file ends with old blocks, whose epoch differs from that in the segment header.
        boolean isCurrent =
            text.startsWith("BHB1", block) && bytes.getLong(block + 8) == bytes.getLong(24);
        int end = isCurrent ? at + bytes.getInt(block + 4) : at;
        for (; at < end; at += RECORD_HEADER_BYTES + bytes.getInt(at + 4)) {
          if (bytes.getInt(at) == kind) {
            last = new Location(file, at + RECORD_HEADER_BYTES);
          }
        }
      }
    }
    return Objects.requireNonNull(last, "the log has no record of kind " + kind);
  }

  private static List<Path> files(SimulatedDisk disk, Path directory, String suffix) {
    return disk.list(directory).stream()
        .filter(name -> name.endsWith(suffix))
        .map(directory::resolve)
        .toList();
  }

  /// Returns a file's content with one character per byte.
  static String text(SimulatedDisk disk, Path path) {
    SimulatedFile file = Objects.requireNonNull(disk.fileAt(path));
    byte[] bytes = new byte[(int) file.size()];
    file.read(ByteBuffer.wrap(bytes), 0);
    return new String(bytes, StandardCharsets.ISO_8859_1);
  }
}
