package io.bowline.raft.testkit.disk;

import io.bowline.raft.testkit.engine.Prng;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/// Flips bits in a data directory of either layout. It finds the stored structures by
/// docs/design/formats.md, independently of the code that reads them.
///
/// It spares the log blocks that no later block proves durable, because recovery cannot tell their
/// corruption from a torn write (durability.md rule D-c).
public final class BitRotInjector {
  private static final int SEGMENT_EPOCH_OFFSET = 24;
  private static final int FOOTER_BYTES = 128;
  private static final int SNAPSHOT_CHUNK_HEADER_BYTES = 64;

  /// A flipped bit.
  public record Flip(Path path, SimulatedFile file, int offset, int bit) {
    public void toggle() {
      file.damage(offset, new byte[] {(byte) (1 << bit)}, true);
    }

    @Override
    public String toString() {
      return "bit " + bit + " of byte " + offset + " in " + path;
    }
  }

  private record Range(Path path, int offset, int length) {}

  /// A part of a log that may be corrupted once the block with the given number is proven.
  private record LogRange(Range range, long block) {}

  private final SimulatedDisk disk;
  private final boolean sharedLog;
  private final Prng random;

  /// Without its identity file, a host directory needs a segment header to tell which member it
  /// was, and a group directory needs a term and vote slot. Each disk therefore keeps one of the
  /// two.
  private final boolean sparesIdentity;

  public BitRotInjector(
      SimulatedDisk disk, boolean sharedLog, boolean sparesIdentity, Prng random) {
    this.disk = disk;
    this.sharedLog = sharedLog;
    this.random = random;
    this.sparesIdentity = sparesIdentity;
  }

  /// Flips one durable bit. Returns null if the directory has none of the randomly chosen kind.
  public @Nullable Flip flip(Path directory) {
    List<Range> ranges =
        switch (random.nextInt(4)) {
          case 0 -> metadata(directory);
          case 1 -> snapshots(directory.resolve("snapshots"));
          default -> log(directory.resolve("log"));
        };
    ranges = ranges.stream().filter(this::isDurable).toList();
    if (ranges.isEmpty()) {
      return null;
    }
    Range range = ranges.get(random.nextInt(ranges.size()));
    // Favor the start of a range, where its headers are.
    int within = random.nextBoolean() ? range.length() : Math.min(range.length(), 192);
    int offset = range.offset() + random.nextInt(within);
    Flip flip = new Flip(range.path(), file(range.path()), offset, random.nextInt(Byte.SIZE));
    flip.toggle();
    return flip;
  }

  private List<Range> metadata(Path directory) {
    List<Range> ranges = new ArrayList<>();
    for (String name : disk.list(directory)) {
      Path path = directory.resolve(name);
      if (name.equals("peers") || (name.equals("identity") && !sparesIdentity)) {
        ranges.add(new Range(path, 0, (int) file(path).size()));
      } else if (name.equals("ballot") || name.equals("ballot.copy")) {
        int slots = sparesIdentity || name.equals("ballot") ? 2 : 1;
        ranges.add(
            new Range(path, random.nextInt(slots) * SimulatedFile.PAGE, SimulatedFile.SECTOR));
      }
    }
    return ranges;
  }

  private List<Range> snapshots(Path directory) {
    List<Range> chunks = new ArrayList<>();
    for (String name : disk.list(directory)) {
      Path path = directory.resolve(name);
      if (disk.fileAt(path) == null) {
        chunks.addAll(snapshots(path));
      } else if (name.endsWith(".snapshot")) {
        // Each chunk starts a page. Stop at a header whose length is already corrupt.
        for (int at = 0; at < file(path).size(); ) {
          int length = SNAPSHOT_CHUNK_HEADER_BYTES + sector(path, at).getInt(40);
          if (!hasValidChecksum(sector(path, at), SNAPSHOT_CHUNK_HEADER_BYTES)) {
            break;
          }
          chunks.add(new Range(path, at, length));
          at += length + Math.floorMod(-length, SimulatedFile.PAGE);
        }
      }
    }
    return chunks;
  }

  private List<Range> log(Path directory) {
    List<LogRange> parts = new ArrayList<>();
    long proven =
        disk.list(directory).stream()
            .filter(name -> name.endsWith(".log"))
            .mapToLong(name -> scanSegment(directory.resolve(name), parts))
            .reduce(0, Math::max);
    return parts.stream().filter(part -> part.block() <= proven).map(LogRange::range).toList();
  }

  /// Adds the segment's header, blocks and footer. Returns the highest block that it proves.
  private long scanSegment(Path path, List<LogRange> parts) {
    int headerBytes = sharedLog ? 48 : 128;
    long epoch = sector(path, 0).getLong(SEGMENT_EPOCH_OFFSET);
    long firstBlock = Long.MAX_VALUE;
    long proven = 0;
    for (int at = SimulatedFile.SECTOR; at < file(path).size(); at += SimulatedFile.SECTOR) {
      ByteBuffer header = sector(path, at);
      if (header.getLong(8) != epoch || !hasValidChecksum(header, headerBytes)) {
        continue;
      }
      if (header.get(0) == 'S') {
        parts.add(new LogRange(new Range(path, at, FOOTER_BYTES), header.getLong(32)));
        continue;
      }
      Range block = new Range(path, at, headerBytes + header.getInt(sharedLog ? 4 : 92));
      long number = header.getLong(24);
      parts.add(new LogRange(block, number));
      firstBlock = Math.min(firstBlock, number);
      if (isDurable(block)) {
        proven = Math.max(proven, header.getLong(32));
      }
    }
    if (!sharedLog || sparesIdentity) {
      parts.add(new LogRange(new Range(path, 0, sharedLog ? 52 : 512), firstBlock));
    }
    return proven;
  }

  private static boolean hasValidChecksum(ByteBuffer header, int length) {
    CRC32C crc = new CRC32C();
    crc.update(header.slice(0, length - Integer.BYTES));
    return header.getInt(length - Integer.BYTES) == (int) crc.getValue();
  }

  private boolean isDurable(Range range) {
    SimulatedFile file = file(range.path());
    return range.length() > 0
        && disk.hasDurableName(file)
        && file.isOnDisk(range.offset(), (long) range.offset() + range.length());
  }

  private ByteBuffer sector(Path path, int offset) {
    ByteBuffer bytes = ByteBuffer.allocate(SimulatedFile.SECTOR).order(ByteOrder.LITTLE_ENDIAN);
    file(path).read(bytes, offset);
    return bytes;
  }

  private SimulatedFile file(Path path) {
    return Objects.requireNonNull(disk.fileAt(path));
  }
}
