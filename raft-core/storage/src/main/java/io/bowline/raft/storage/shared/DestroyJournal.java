package io.bowline.raft.storage.shared;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.disk.internal.WholeFile;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Incarnation;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Remembers, across crashes, the groups for which `GroupFactory.destroyed` must still be called.
///
/// Each entry is an empty file, `destroyed/INCARNATION-GROUP.pending`, in the host directory. It
/// becomes durable before the replica is erased from the log, and is deleted after the application
/// has cleaned up. After a crash the log decides: an entry whose replica still exists is void.
///
/// Thread-safe for different groups. Methods that throw [StorageException] block on the disk.
public final class DestroyJournal {
  private static final Pattern FILE_NAME = Pattern.compile("[0-9a-f]{32}-(.+)\\.pending");

  /// The journal file for one replica that is being destroyed. `inDoubt` is true until the replica
  /// is known to be durably erased from the log that the host's groups share.
  private record Entry(Path file, boolean inDoubt) {}

  private final Disk disk;
  private final Path directory;
  private final Map<GroupId, Entry> entries = Collections.synchronizedMap(new TreeMap<>());
  private volatile boolean everUsed;

  /// Reads the pending entries from the host's data directory. Crash recovery of the log in that
  /// directory must already have finished.
  public DestroyJournal(Disk disk, Path hostDirectory) throws StorageException {
    this.disk = disk;
    this.directory = hostDirectory.resolve("destroyed");
    try {
      everUsed = disk.exists(directory);
      if (everUsed) {
        // A killed process may have deleted an entry without an fsync. If the entry came back after
        // a power cut, the application would delete the data of the group's next replica.
        disk.syncDirectory(directory);
      }
      for (String name : disk.list(directory)) {
        Matcher matcher = FILE_NAME.matcher(name);
        if (matcher.matches()) {
          entries.put(GroupId.of(matcher.group(1)), new Entry(directory.resolve(name), false));
        }
      }
    } catch (IOException | IllegalArgumentException e) {
      throw new StorageException("cannot read " + directory + ": " + e.getMessage(), e);
    }
  }

  /// Whether the journal has ever had an entry, in this process or an earlier one.
  public boolean wasEverUsed() {
    return everUsed;
  }

  public List<GroupId> groups() {
    return List.copyOf(entries.keySet());
  }

  public boolean contains(GroupId group) {
    return entries.containsKey(group);
  }

  public boolean isInDoubt(GroupId group) {
    Entry entry = entries.get(group);
    return entry != null && entry.inDoubt();
  }

  /// Durably records that the replica is about to be erased.
  public void begin(GroupId group, Incarnation incarnation) throws StorageException {
    remove(group);
    Path file = directory.resolve(incarnation + "-" + group.value() + ".pending");
    everUsed = true;
    try {
      disk.createDirectories(directory);
      WholeFile.write(disk, file, new byte[0]);
      disk.syncDirectory(directory);
    } catch (IOException e) {
      throw StorageException.of("cannot write " + file, e);
    }
    entries.put(group, new Entry(file, true));
  }

  /// Notes that the replica has been erased durably.
  public void confirm(GroupId group) {
    entries.computeIfPresent(group, (_, entry) -> new Entry(entry.file(), false));
  }

  /// Durably removes the group's entry, if it has one.
  public void remove(GroupId group) throws StorageException {
    Entry entry = entries.get(group);
    if (entry == null) {
      return;
    }
    try {
      WholeFile.deleteIfThere(disk, entry.file());
      disk.syncDirectory(directory);
    } catch (IOException e) {
      throw StorageException.of("cannot delete " + entry.file(), e);
    }
    entries.remove(group);
  }
}
