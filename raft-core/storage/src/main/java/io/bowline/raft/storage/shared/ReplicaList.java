package io.bowline.raft.storage.shared;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.disk.internal.WholeFile;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.protocol.BootId;
import io.bowline.raft.storage.shared.format.SharedLogManifest;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collections;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Lists a host directory's replicas outside its log, because a replica's absence from a damaged
/// log proves nothing (durability.md, host-directory rule F5).
///
/// Each replica has an empty marker file. It is created after the replica's first record is proven
/// and before the replica stores anything else, and deleted before the replica is destroyed. So
/// every listed replica is in an intact log, and every replica with data is listed.
///
/// Older releases ignore the markers. The list therefore counts only while a further empty file,
/// the *stamp*, names the boot ID of the directory's latest start.
///
/// Thread-safe for different replicas. Calls that throw [IOException] block on the disk.
public final class ReplicaList {
  static final String DIRECTORY = "replicas";
  private static final Pattern MARKER = Pattern.compile("([0-9a-f]{32})-(.+)\\.replica");
  private static final Pattern STAMP = Pattern.compile("([0-9]{1,18})-([0-9a-f]{16})\\.complete");

  /// Two random nonces differ in so few bits with a probability of less than 10^-9.
  private static final int MAX_FLIPPED_BITS = 8;

  private final Disk disk;
  private final Path directory;
  private final Map<Incarnation, GroupId> replicas =
      Collections.synchronizedMap(new LinkedHashMap<>());
  private final CopyOnWriteArrayList<BootId> stamps = new CopyOnWriteArrayList<>();

  /// Reads the list without changing it.
  public ReplicaList(Disk disk, Path hostDirectory) throws IOException {
    this.disk = disk;
    this.directory = hostDirectory.resolve(DIRECTORY);
    for (String name : disk.list(directory)) {
      Matcher marker = MARKER.matcher(name);
      Matcher stamp = STAMP.matcher(name);
      try {
        if (marker.matches()) {
          replicas.put(Incarnation.parse(marker.group(1)), GroupId.of(marker.group(2)));
        } else if (stamp.matches()) {
          stamps.add(
              new BootId(
                  Long.parseLong(stamp.group(1)), HexFormat.fromHexDigitsToLong(stamp.group(2))));
        }
      } catch (IllegalArgumentException e) {
        throw new StorageException(
            directory.resolve(name) + " names no valid group: move that file away", e);
      }
    }
  }

  /// Returns a copy. Must not overlap a change.
  public Map<Incarnation, GroupId> replicas() {
    return new LinkedHashMap<>(replicas);
  }

  /// Returns whether the start that wrote this manifest kept the list up to date.
  public boolean isCompleteFor(SharedLogManifest manifest) {
    return stamps.contains(bootId(manifest));
  }

  /// Like [#isCompleteFor], for the nonce in a manifest that fails its checksum.
  public boolean isCompleteForDamaged(long nonce) {
    return stamps.stream()
        .anyMatch(stamp -> Long.bitCount(stamp.nonce() ^ nonce) <= MAX_FLIPPED_BITS);
  }

  /// Throws if the log lacks a listed replica. Recovery alone cannot notice that if the end of the
  /// newest segment is lost, and the start would then delete the replica's snapshots.
  public void requireAllIn(LiveRecordIndex contents) throws StorageException {
    for (Map.Entry<Incarnation, GroupId> replica : replicas.entrySet()) {
      if (!holds(contents, replica.getKey(), replica.getValue())) {
        throw SharedLogRecovery.checksumFailure(
            marker(replica.getKey(), replica.getValue()),
            "the log has lost the records of group '" + replica.getValue() + "'");
      }
    }
  }

  private static boolean holds(LiveRecordIndex contents, Incarnation replica, GroupId group) {
    GroupLogIndex log = contents.group(group);
    return log != null && log.owner.equals(replica);
  }

  /// Declares a complete list complete for the next start too. Called before that start's manifest
  /// is published, so that the list counts whichever manifest survives a crash.
  void carryOver(SharedLogManifest previous, SharedLogManifest next) throws IOException {
    deleteStampsExcept(previous);
    stamp(next);
  }

  private void stamp(SharedLogManifest manifest) throws IOException {
    create(stampFile(bootId(manifest)));
    stamps.addIfAbsent(bootId(manifest));
    disk.syncDirectory(directory);
  }

  /// Makes the list equal to a recovered, durable log, and complete for the current start.
  void update(LiveRecordIndex contents, SharedLogManifest manifest) throws IOException {
    boolean changed = !isCompleteFor(manifest);
    if (changed) {
      disk.createDirectories(directory);
    }
    for (Map.Entry<Incarnation, GroupId> replica : replicas().entrySet()) {
      if (!holds(contents, replica.getKey(), replica.getValue())) {
        WholeFile.deleteIfThere(disk, marker(replica.getKey(), replica.getValue()));
        replicas.remove(replica.getKey());
      }
    }
    for (Map.Entry<GroupId, GroupLogIndex> group : contents.groups().entrySet()) {
      if (!contains(group.getValue().owner)) {
        create(marker(group.getValue().owner, group.getKey()));
        replicas.put(group.getValue().owner, group.getKey());
        changed = true;
      }
    }
    if (changed) {
      disk.syncDirectory(directory);
      stamp(manifest);
    }
    deleteStampsExcept(manifest);
  }

  private void deleteStampsExcept(SharedLogManifest manifest) throws IOException {
    for (BootId old : stamps) {
      if (!old.equals(bootId(manifest))) {
        WholeFile.deleteIfThere(disk, stampFile(old));
        stamps.remove(old);
      }
    }
  }

  boolean contains(Incarnation replica) {
    return replicas.containsKey(replica);
  }

  void add(Incarnation replica, GroupId group) throws IOException {
    create(marker(replica, group));
    disk.syncDirectory(directory);
    replicas.put(replica, group);
  }

  void remove(Incarnation replica, GroupId group) throws IOException {
    // Test the file, because a failed add may have left it.
    WholeFile.deleteIfThere(disk, marker(replica, group));
    replicas.remove(replica);
    if (!stamps.isEmpty()) {
      disk.syncDirectory(directory);
    }
  }

  /// Durably makes the list count for nothing until the next start. Needs no free space.
  public synchronized void invalidate() throws IOException {
    for (BootId boot : stamps) {
      WholeFile.deleteIfThere(disk, stampFile(boot));
      disk.syncDirectory(directory);
      stamps.remove(boot);
    }
  }

  private void create(Path file) throws IOException {
    if (!disk.exists(file)) {
      disk.create(file).close();
    }
  }

  private static BootId bootId(SharedLogManifest manifest) {
    return manifest.starts().current();
  }

  private Path marker(Incarnation replica, GroupId group) {
    return directory.resolve(replica + "-" + group.value() + ".replica");
  }

  private Path stampFile(BootId boot) {
    return directory.resolve(
        boot.counter() + "-" + HexFormat.of().toHexDigits(boot.nonce()) + ".complete");
  }
}
