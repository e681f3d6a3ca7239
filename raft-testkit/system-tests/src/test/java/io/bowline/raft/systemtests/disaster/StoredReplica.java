package io.bowline.raft.systemtests.disaster;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.bowline.raft.systemtests.disaster.Topology.Directory;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/// The entries and snapshots of one replica, and where their bytes are.
///
/// It parses undamaged files as docs/design/formats.md describes them. It calls no reader of
/// Bowline, so that a reader which overlooks data cannot hide that from the [Oracle].
final class StoredReplica {
  /// The alignment of all blocks.
  static final int PAGE = 4096;

  private static final int EPOCH_IN_SEGMENT = 24;
  private static final int NUMBER_IN_BLOCK = 24;
  private static final int DURABLE_BLOCK_HINT = 48;
  private static final int OWN_BLOCK_HEADER = 128;
  private static final int SHARED_BLOCK_HEADER = 48;
  private static final int RECORD_HEADER = 24;
  private static final int FRAME_HEADER = 40;
  private static final int METADATA_ONLY = 5;

  // The kinds of records in a host directory.
  private static final int APPEND = 0;
  private static final int MOVED = 1;
  private static final int RESET = 2;
  private static final int DESTROYED = 3;
  private static final int IDENTITY = 4;
  private static final int BEGIN = 6;

  /// The bytes that one checksum covers.
  ///
  /// @param file relative to the cluster's root
  /// @param commit the commit index in the header; 0 in a host directory
  record Block(Path file, int start, int end, long commit) {
    boolean precedes(Path otherFile, int offset) {
      return file.equals(otherFile) ? start < offset : file.compareTo(otherFile) < 0;
    }
  }

  /// An entry of the log. `offset` is that of its frame in the block's file.
  record Entry(long index, long term, String payload, Block block, int offset) {
    int payloadOffset() {
      return offset + FRAME_HEADER;
    }
  }

  record Snapshot(Path file, long index, long term, boolean isFull) {}

  /// The log, without overwritten and compacted entries.
  final NavigableMap<Long, Entry> entries = new TreeMap<>();

  final List<Snapshot> snapshots = new ArrayList<>();

  /// The blocks of a group's own directory, in the order in which they were written.
  final List<Block> blocks = new ArrayList<>();

  /// Every entry that was written, including overwritten and compacted ones.
  private final List<Entry> written = new ArrayList<>();

  private String group = "";
  private long compactedUpTo;

  private StoredReplica() {}

  /// Returns the replicas of a directory, by group.
  static Map<String, StoredReplica> readAll(Path root, Directory directory) throws IOException {
    Path home = root.resolve(directory.log());
    Map<String, StoredReplica> byIncarnation = new HashMap<>();
    for (Path file : FileTrees.files(home.resolve("log"), ".log")) {
      // Segment 0 is a retired file that waits to be reused.
      if (!file.getFileName().toString().matches("0+\\.log")) {
        readSegment(root.relativize(file), read(file), byIncarnation);
      }
    }
    Map<String, StoredReplica> byGroup = new TreeMap<>();
    for (var owner : byIncarnation.entrySet()) {
      StoredReplica replica = owner.getValue();
      replica.entries.headMap(replica.compactedUpTo, true).clear();
      for (Path file : FileTrees.files(home.resolve("snapshots/" + owner.getKey()), ".snapshot")) {
        String[] name = file.getFileName().toString().split("[-.]", -1);
        boolean isFull = read(file).getInt(12) != METADATA_ONLY;
        replica.snapshots.add(
            new Snapshot(
                root.relativize(file), Long.parseLong(name[0]), Long.parseLong(name[1]), isFull));
      }
      byGroup.put(directory.isShared() ? replica.group : directory.groups().getFirst(), replica);
    }
    byGroup.keySet().retainAll(directory.groups());
    return byGroup;
  }

  /// Returns an upper bound of the log's end, if the given block and all later ones are lost.
  long highestIndexBefore(Block cut) {
    return written.stream()
        .filter(entry -> entry.block().precedes(cut.file(), cut.start()))
        .mapToLong(Entry::index)
        .reduce(compactedUpTo, Math::max);
  }

  /// Returns whether the vote, the manifest or a later segment says that the block was durable.
  static boolean isProvenElsewhere(Path root, Directory directory, Block block) throws IOException {
    Path home = root.resolve(directory.log());
    Path segment = root.resolve(block.file());
    long number = read(segment).getLong(block.start() + NUMBER_IN_BLOCK);
    for (Path later : FileTrees.files(home.resolve("log"), ".log")) {
      if (later.compareTo(segment) > 0 && text(read(later), 0, 3).equals("BOW")) {
        return true;
      }
    }
    ByteBuffer hints = read(home.resolve(directory.isShared() ? "identity" : "ballot"));
    return hints.getLong(DURABLE_BLOCK_HINT) >= number
        || (!directory.isShared() && hints.getLong(PAGE + DURABLE_BLOCK_HINT) >= number);
  }

  /// The only replica of a group's own directory gets the empty incarnation.
  private static void readSegment(Path file, ByteBuffer in, Map<String, StoredReplica> replicas) {
    for (int at = PAGE; at + OWN_BLOCK_HEADER <= in.limit(); at += PAGE) {
      // A reused file still has the blocks of an earlier epoch.
      if (in.getLong(at + 8) != in.getLong(EPOCH_IN_SEGMENT)) {
        continue;
      }
      String magic = text(in, at, 4);
      if (magic.equals("BBLK")) {
        int frames = at + OWN_BLOCK_HEADER;
        Block block = new Block(file, at, frames + in.getInt(at + 92), in.getLong(at + 96));
        StoredReplica replica = replicas.computeIfAbsent("", _ -> new StoredReplica());
        replica.blocks.add(block);
        replica.append(in, block, frames, block.end());
      } else if (magic.equals("BHB1")) {
        int records = at + SHARED_BLOCK_HEADER;
        readRecords(in, new Block(file, at, records + in.getInt(at + 4), 0), records, replicas);
      }
    }
  }

  private static void readRecords(
      ByteBuffer in, Block block, int first, Map<String, StoredReplica> replicas) {
    for (int at = first; at < block.end(); at += RECORD_HEADER + in.getInt(at + 4)) {
      String owner = "%016x%016x".formatted(in.getLong(at + 8), in.getLong(at + 16));
      StoredReplica replica = replicas.computeIfAbsent(owner, _ -> new StoredReplica());
      int content = at + RECORD_HEADER;
      int end = content + in.getInt(at + 4);
      switch (in.getInt(at)) {
        case APPEND -> replica.append(in, block, content, end);
        case MOVED -> replica.put(in, block, content, end);
        case RESET -> replica.entries.clear();
        case DESTROYED -> replicas.remove(owner);
        case IDENTITY -> replica.group = text(in, content + 6, in.getInt(content + 2));
        case BEGIN -> replica.compactedUpTo = in.getLong(content);
        default -> {}
      }
    }
  }

  /// Replaces all entries from the first frame's index on.
  private void append(ByteBuffer in, Block block, int from, int to) {
    if (from < to) {
      entries.tailMap(in.getLong(from + 16), true).clear();
      put(in, block, from, to);
    }
  }

  private void put(ByteBuffer in, Block block, int from, int to) {
    for (int at = from; at < to; at += FRAME_HEADER + in.getInt(at)) {
      long index = in.getLong(at + 16);
      String payload = text(in, at + FRAME_HEADER, in.getInt(at));
      entries.put(index, new Entry(index, in.getLong(at + 8), payload, block, at));
      written.add(entries.get(index));
    }
  }

  /// Returns the entries in one segment of an archive. Each of its records is a block.
  static List<Entry> readArchived(Path root, Path file) throws IOException {
    int header = 88;
    ByteBuffer in = read(root.resolve(file));
    StoredReplica archived = new StoredReplica();
    for (int at = 0; at + header <= in.limit() && text(in, at, 4).equals("BARC"); ) {
      Block record = new Block(file, at, at + header + in.getInt(at + 12), 0);
      archived.put(in, record, at + header, record.end());
      at = record.end();
    }
    return List.copyOf(archived.entries.values());
  }

  private static ByteBuffer read(Path file) throws IOException {
    return ByteBuffer.wrap(Files.readAllBytes(file)).order(ByteOrder.LITTLE_ENDIAN);
  }

  private static String text(ByteBuffer in, int offset, int length) {
    return ISO_8859_1.decode(in.slice(offset, length)).toString();
  }
}
