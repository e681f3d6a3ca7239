package io.bowline.raft.systemtests.disaster;

import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.storage.directory.HostRecovery;
import io.bowline.raft.storage.directory.HostSalvage;
import io.bowline.raft.storage.directory.Renewal;
import io.bowline.raft.systemtests.disaster.StoredReplica.Block;
import io.bowline.raft.systemtests.disaster.StoredReplica.Entry;
import io.bowline.raft.systemtests.disaster.Topology.Directory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.random.RandomGenerator;

/** Damages a copy of a history, and remembers which bytes are gone. Paths are relative. */
final class Damage {
  /** Changed bytes of one file, or all bytes under a deleted directory. */
  private record Range(Path path, int start, int end) {}

  final History history;
  final Path root;
  final Set<String> lostNodes = new TreeSet<>();

  /** What was done, for the report of a failure. */
  final List<String> steps = new ArrayList<>();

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

  /** Zeroes the entry's block, and the rest of its file. */
  void zeroFrom(Entry entry) throws IOException {
    Block block = entry.block();
    steps.add("zero " + block.file() + " from " + block.start() + ", entry " + entry.index());
    byte[] bytes = Files.readAllBytes(root.resolve(block.file()));
    Arrays.fill(bytes, block.start(), bytes.length, (byte) 0);
    Files.write(root.resolve(block.file()), bytes);
    ranges.add(new Range(block.file(), block.start(), bytes.length));
    firstZeroedBlocks.add(block);
  }

  /** Renews all replicas, as an operator may have tried first. That loses no entry. */
  void renew(Directory directory, RandomGenerator random) throws IOException {
    Path log = root.resolve(directory.log());
    if (directory.isShared()) {
      HostRecovery.renew(new FileDisk(), log, List.of(), random, result -> {});
    } else {
      Renewal.renew(new FileDisk(), log, random);
    }
    steps.add("renew " + directory.log());
  }

  /** Replaces a host directory by its salvaged copy, as an operator may have done first. */
  void salvage(Directory directory, RandomGenerator random) throws IOException {
    Path log = root.resolve(directory.log());
    Path salvaged = Path.of(log + ".salvaged");
    HostSalvage salvage =
        HostSalvage.plan(
            new FileDisk(),
            log,
            ClusterId.of(Topology.CLUSTER),
            NodeId.of(directory.node()),
            segment -> {});
    salvage.writeTo(salvaged, salvage.confirmation(), random, group -> {});
    Files.move(log, Path.of(log + ".corrupt"));
    Files.move(salvaged, log);
    steps.add("salvage " + directory.log());
  }

  boolean hits(Path file) {
    return hits(file, 0, Integer.MAX_VALUE);
  }

  boolean hits(Block block) {
    return hits(block.file(), block.start(), block.end());
  }

  /** Returns the block from which a file in the directory has been zeroed, if there is one. */
  Optional<Block> firstZeroedIn(Path directory) {
    return firstZeroedBlocks.stream().filter(one -> one.file().startsWith(directory)).findFirst();
  }

  boolean hitsHeaderOf(Block block) {
    return hits(block.file(), block.start(), block.start() + 1);
  }

  boolean hitsAnyIn(Path directory) {
    return ranges.stream().anyMatch(range -> range.path.startsWith(directory));
  }

  /** Takes two intact blocks of one log, in either order. */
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

  /** Lists files by their relative paths. */
  List<Path> files(Path directory, String suffix) throws IOException {
    return FileTrees.files(root.resolve(directory), suffix).stream().map(root::relativize).toList();
  }

  /** Returns the segments of an archive's directory or folder, oldest first. */
  static List<Path> archiveSegments(Path root, Path directory) throws IOException {
    return FileTrees.files(root.resolve(directory)).stream()
        .filter(file -> file.toString().matches(".*\\.(entries|open)"))
        .map(root::relativize)
        .toList();
  }
}
