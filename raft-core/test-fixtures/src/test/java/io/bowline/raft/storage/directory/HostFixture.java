package io.bowline.raft.storage.directory;

import static io.bowline.raft.storage.directory.StorageFixture.CLUSTER;
import static io.bowline.raft.storage.directory.StorageFixture.SMALL;

import io.bowline.raft.disk.CrashDisk;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.Founding;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.SnapshotId;
import io.bowline.raft.protocol.SnapshotMeta;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.storage.StorageOptions;
import io.bowline.raft.storage.common.StoredGroup;
import io.bowline.raft.storage.shared.SharedLog;
import io.bowline.raft.storage.shared.offline.SharedLogInspection;
import io.bowline.raft.storage.snapshot.SnapshotPace;
import io.bowline.raft.storage.snapshot.SnapshotWriter;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/// The host directories of the nodes n1, n2 and so on, all on one disk.
final class HostFixture {
  final CrashDisk disk = new CrashDisk();
  final SplittableRandom random = new SplittableRandom(3);
  final DisasterDrill drill = new DisasterDrill();
  StorageOptions storageOptions = SMALL;
  private final Map<Integer, SharedLog> running = new TreeMap<>();
  private final Map<String, RaftStorage> replicas = new TreeMap<>();

  static Path directory(int node) {
    return Path.of("/data/n" + node);
  }

  static NodeId id(int node) {
    return NodeId.of("n" + node);
  }

  SharedLog open(CrashDisk on, Path directory, int node) throws StorageException {
    var dependencies = new SharedLog.Dependencies(on, Runnable::run, Runnable::run, random);
    return SharedLog.open(directory, CLUSTER, id(node), storageOptions, dependencies);
  }

  SharedLog host(int node) throws StorageException {
    if (!running.containsKey(node)) {
      running.put(node, open(disk, directory(node), node));
    }
    return Objects.requireNonNull(running.get(node));
  }

  /// Bootstraps a group on the first nodes, with one entry of term 3. Returns its membership.
  Membership create(String name, int voters) throws StorageException {
    GroupId group = GroupId.of(name);
    Membership list =
        Membership.of(
            IntStream.rangeClosed(1, voters)
                .mapToObj(node -> Member.voter(id(node), "host:" + node))
                .toArray(Member[]::new));
    Membership record = list;
    for (int node = 1; node <= voters; node++) {
      RaftStorage storage =
          host(node).storageProvider(group).bootstrap(CLUSTER, group, id(node), list, random);
      replicas.put(name + node, storage);
      record = record.naming(id(node), storage.identity().incarnation());
    }
    for (int node = 1; node <= voters; node++) {
      replica(name, node).saveFounding(Founding.complete(record));
      StorageFixture.saveBallot(replica(name, node), 3);
      append(name, node, Entries.batch(1, 3, 1, 10));
    }
    return record;
  }

  RaftStorage replica(String group, int node) {
    return Objects.requireNonNull(replicas.get(group + node));
  }

  Incarnation incarnation(String group, int node) {
    return replica(group, node).identity().incarnation();
  }

  void append(String group, int node, EntryBatch entries) {
    StorageFixture.append(replica(group, node), entries);
  }

  /// Stores a snapshot of term 3 with the replica's bootstrap record.
  static void snapshot(RaftStorage storage, long index) throws IOException {
    Membership record = Objects.requireNonNull(storage.identity().founding().record());
    snapshot(storage, index, new EntryBatch.MembershipAt(EntryId.ZERO, record));
  }

  static void snapshot(RaftStorage storage, long index, EntryBatch.MembershipAt membership)
      throws IOException {
    Membership record = Objects.requireNonNull(storage.identity().founding().record());
    SnapshotMeta meta =
        new SnapshotMeta(
            new SnapshotId(1, index), new EntryId(index, 3), 1000 * index, record, membership);
    try (SnapshotWriter writer =
        Objects.requireNonNull(storage.snapshots()).create(meta, SnapshotPace.FREE)) {
      writer.sessions().write(1);
      writer.state(0).write(2);
      writer.publish();
    }
  }

  void stop() {
    running.values().forEach(SharedLog::close);
    running.clear();
  }

  /// Flips a bit in the last occurrence of a text in a node's log.
  void corrupt(int node, String text) {
    Path log = directory(node).resolve("log");
    List<String> names = disk.list(log);
    for (int i = names.size() - 1; i >= 0; i--) {
      Path file = log.resolve(names.get(i));
      int at = new String(disk.content(file), StandardCharsets.ISO_8859_1).lastIndexOf(text);
      if (at >= 0) {
        flip(disk, file, at);
        return;
      }
    }
    throw new AssertionError("the log does not contain " + text);
  }

  static void flip(CrashDisk on, Path file, int at) {
    byte[] bytes = on.content(file).clone();
    bytes[at] ^= 1;
    on.overwrite(file, bytes);
  }

  /// Stops all hosts, and recovers the groups from these nodes' directories.
  String recover(int... nodes) throws IOException {
    stop();
    return drill.run(
        disk, Arrays.stream(nodes).mapToObj(HostFixture::directory).toArray(Path[]::new));
  }

  /// Copies all groups of n1's corrupt directory to the target, and returns the record of that.
  String salvage(CrashDisk on, Path target) throws IOException {
    HostSalvage salvage = new HostSalvage(on, directory(1), null, null);
    on.createDirectories(target);
    salvage.writeTo(
        target,
        salvage.groups().stream().map(GroupSalvage::id).collect(Collectors.toSet()),
        random);
    return salvage.text();
  }

  static StoredGroup stored(CrashDisk on, Path directory, String group) throws IOException {
    return SharedLogInspection.open(on, directory).group(GroupId.of(group));
  }
}
