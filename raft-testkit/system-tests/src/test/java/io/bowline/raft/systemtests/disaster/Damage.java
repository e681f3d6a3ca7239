package io.bowline.raft.systemtests.disaster;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.util.stream.Collectors.toSet;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.storage.Identity;
import io.bowline.raft.storage.directory.DirectoryInspector;
import io.bowline.raft.storage.directory.HostRenewal;
import io.bowline.raft.storage.directory.Renewal;
import io.bowline.raft.storage.shared.offline.SharedLogInspection;
import io.bowline.raft.storage.snapshot.SnapshotFiles;
import io.bowline.raft.systemtests.disaster.StoredReplica.Block;
import io.bowline.raft.systemtests.disaster.StoredReplica.Entry;
import io.bowline.raft.systemtests.disaster.Topology.Directory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.random.RandomGenerator;
import org.rocksdb.ColumnFamilyDescriptor;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.DBOptions;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;

/// Damages a copy of a history, and remembers which bytes are gone. Paths are relative.
final class Damage {
  /// Changed bytes of one file, or all bytes under a deleted directory.
  private record Range(Path path, int start, int end) {}

  /// Begins a row that only an outvoted database has.
  static final String WRONG = "!";

  final History history;
  final Path root;
  final Set<String> lostNodes = new TreeSet<>();

  /// What was done, for the report of a failure.
  final List<String> steps = new ArrayList<>();

  private final Map<String, FoundingId> outvotedIds = new TreeMap<>();
  private final List<Range> ranges = new ArrayList<>();
  private final List<Block> firstZeroedBlocks = new ArrayList<>();

  Damage(History history, Path root) throws IOException {
    this.history = history;
    this.root = root;
    FileTrees.copy(history.root(), root);
  }

  void lose(String... nodes) throws IOException {
    for (String node : nodes) {
      lostNodes.add(node);
      delete(Path.of(node));
    }
  }

  void delete(Path path) throws IOException {
    steps.add("delete " + path);
    FileTrees.delete(root.resolve(path));
    ranges.add(new Range(path, 0, Integer.MAX_VALUE));
  }

  void flipBit(Path file, int offset) throws IOException {
    steps.add("flip " + file + " at " + offset);
    byte[] bytes = Files.readAllBytes(root.resolve(file));
    bytes[offset] ^= 1;
    Files.write(root.resolve(file), bytes);
    ranges.add(new Range(file, offset, offset + 1));
  }

  void flipBit(Entry entry) throws IOException {
    flipBit(entry.block().file(), entry.payloadOffset() - (entry.payload().isEmpty() ? 1 : 0));
    steps.add("which is in entry " + entry.index());
  }

  /// Zeroes the entry's block, and the rest of its file.
  void zeroFrom(Entry entry) throws IOException {
    Block block = entry.block();
    steps.add("zero " + block.file() + " from " + block.start() + ", entry " + entry.index());
    byte[] bytes = Files.readAllBytes(root.resolve(block.file()));
    Arrays.fill(bytes, block.start(), bytes.length, (byte) 0);
    Files.write(root.resolve(block.file()), bytes);
    ranges.add(new Range(block.file(), block.start(), bytes.length));
    firstZeroedBlocks.add(block);
  }

  /// Marks a replica as outvoted. If it has a database, its first row gets [#WRONG] in place of its
  /// first character.
  void outvote(Directory directory, String group) throws IOException {
    Path log = root.resolve(directory.log());
    Path snapshots = log.resolve(SnapshotFiles.DIRECTORY);
    Identity identity;
    if (directory.isShared()) {
      identity = SharedLogInspection.open(new FileDisk(), log).group(GroupId.of(group)).identity();
      snapshots = snapshots.resolve(identity.incarnation().toString());
    } else {
      identity = DirectoryInspector.identityOf(log);
    }
    if (identity.founding().id() != null) {
      new SnapshotFiles(new FileDisk(), snapshots, 0)
          .marks()
          .setOutvotedIndex(identity.founding().id(), 1);
      outvotedIds.put(group, identity.founding().id());
      changeFirstRow(root.resolve(directory.database(group)));
      steps.add("outvote " + group + " in " + directory.log());
    }
  }

  /// Returns whether a log directory still says that a replica of the group was outvoted.
  boolean showsOutvoted(String group) throws IOException {
    for (String node : survivingNodes()) {
      Path log = history.topology().directory(node, group).log();
      if (!files(log, "outvoted-" + outvotedIds.get(group) + "-1").isEmpty()) {
        return true;
      }
    }
    return false;
  }

  private static void changeFirstRow(Path database) throws IOException {
    if (!Files.exists(database.resolve("CURRENT"))) {
      return;
    }
    List<ColumnFamilyHandle> handles = new ArrayList<>();
    try (Options listing = new Options();
        DBOptions options = new DBOptions();
        RocksDB db =
            RocksDB.open(
                options,
                database.toString(),
                RocksDB.listColumnFamilies(listing, database.toString()).stream()
                    .map(ColumnFamilyDescriptor::new)
                    .toList(),
                handles)) {
      for (ColumnFamilyHandle family : handles) {
        try (family;
            RocksIterator rows = db.newIterator(family)) {
          for (rows.seekToFirst(); rows.isValid(); rows.next()) {
            String value = new String(rows.value(), ISO_8859_1);
            if (value.matches("\\d+ <\\w+:\\d+>\n")) {
              db.put(family, rows.key(), value.replace("<", WRONG).getBytes(ISO_8859_1));
              break;
            }
          }
        }
      }
    } catch (RocksDBException e) {
      throw new IOException(e);
    }
  }

  /// Renews all replicas, as an operator may have tried first. That loses no entry.
  void renew(Directory directory, RandomGenerator random) throws IOException {
    Path log = root.resolve(directory.log());
    if (directory.isShared()) {
      HostRenewal.renew(new FileDisk(), log, List.of(), random, _ -> {});
    } else {
      Renewal.renew(new FileDisk(), log, random);
    }
    steps.add("renew " + directory.log());
  }

  /// Replaces a corrupt host directory by its salvaged copy, as an earlier plan for other groups,
  /// or an earlier release, may have done. No command salvages without a plan, so this uses
  /// reflection.
  void salvage(Directory directory, RandomGenerator random) throws IOException {
    Path log = root.resolve(directory.log());
    if (!Files.exists(log) || isIntact(log)) {
      return;
    }
    Path salvaged = Files.createDirectory(Path.of(log + ".salvaged"));
    try {
      Class<?> type = Class.forName("io.bowline.raft.storage.directory.HostSalvage");
      var read = type.getDeclaredConstructor(Disk.class, Path.class, ClusterId.class, NodeId.class);
      var write = type.getDeclaredMethod("writeTo", Path.class, Set.class, RandomGenerator.class);
      read.setAccessible(true);
      write.setAccessible(true);
      write.invoke(
          read.newInstance(
              new FileDisk(), log, ClusterId.of(Topology.CLUSTER), NodeId.of(directory.node())),
          salvaged,
          directory.groups().stream().map(GroupId::of).collect(toSet()),
          random);
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("the salvage has failed", e);
    }
    Files.move(log, Path.of(log + ".corrupt"));
    Files.move(salvaged, log);
    steps.add("salvage " + directory.log());
  }

  private static boolean isIntact(Path hostDirectory) {
    try {
      SharedLogInspection.open(new FileDisk(), hostDirectory);
      return true;
    } catch (IOException _) {
      return false;
    }
  }

  boolean hits(Path file) {
    return hits(file, 0, Integer.MAX_VALUE);
  }

  boolean hits(Block block) {
    return hits(block.file(), block.start(), block.end());
  }

  /// Returns the block from which a file in the directory has been zeroed, if there is one.
  Optional<Block> firstZeroedIn(Path directory) {
    return firstZeroedBlocks.stream().filter(one -> one.file().startsWith(directory)).findFirst();
  }

  boolean hitsHeaderOf(Block block) {
    return hits(block.file(), block.start(), block.start() + 1);
  }

  boolean hitsAnyIn(Path directory) {
    return ranges.stream().anyMatch(range -> range.path.startsWith(directory));
  }

  /// Takes two intact blocks of one log, in either order.
  boolean hitsBetween(Block one, Block other) {
    return ranges.stream()
        .anyMatch(range ->
            one.precedes(range.path, range.start) != other.precedes(range.path, range.start));
  }

  private boolean hits(Path file, int start, int end) {
    return ranges.stream()
        .anyMatch(range -> file.startsWith(range.path) && range.start < end && start < range.end);
  }

  List<String> survivingNodes() {
    return history.topology().nodes().stream().filter(node -> !lostNodes.contains(node)).toList();
  }

  /// Lists files by their relative paths.
  List<Path> files(Path directory, String suffix) throws IOException {
    return FileTrees.files(root.resolve(directory), suffix).stream().map(root::relativize).toList();
  }

  /// Returns the segments of an archive's directory or folder, oldest first.
  static List<Path> archiveSegments(Path root, Path directory) throws IOException {
    return FileTrees.files(root.resolve(directory)).stream()
        .filter(file -> file.toString().matches(".*\\.(entries|open)"))
        .map(root::relativize)
        .toList();
  }
}
