package io.bowline.raft.testkit.disk;

import io.bowline.raft.testkit.engine.Prng;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// A directory on the simulated disk. It tracks both the file names that processes see and those
/// that are certain to survive a power cut (durability.md rule F7).
final class SimulatedDirectory {
  /// A creation, rename or deletion since the last directory fsync.
  private record Change(
      @Nullable String removed, @Nullable String added, SimulatedFile file, Fate fate) {}

  /// Whether a change survives a power cut. Both halves of a move between directories share one.
  private static final class Fate {
    @Nullable Boolean survives;
  }

  private final TreeMap<String, SimulatedFile> cached = new TreeMap<>();
  private final TreeMap<String, SimulatedFile> onDisk = new TreeMap<>();
  private final List<Change> pending = new ArrayList<>();

  /// The values of [#cached], or null if they have changed since the last lookup.
  private @Nullable Set<SimulatedFile> cachedFiles;

  /// Returns a copy with only the durable entries and file contents.
  SimulatedDirectory durableCopy() {
    SimulatedDirectory copy = new SimulatedDirectory();
    onDisk.forEach((name, file) -> copy.cached.put(name, file.durableCopy()));
    copy.sync();
    return copy;
  }

  /// Returns a copy that includes unsynced entries and file contents.
  SimulatedDirectory cachedCopy() {
    SimulatedDirectory copy = new SimulatedDirectory();
    cached.forEach((name, file) -> copy.cached.put(name, file.cachedCopy()));
    copy.sync();
    return copy;
  }

  void change(@Nullable String removed, @Nullable String added, SimulatedFile file) {
    add(new Change(removed, added, file, new Fate()));
  }

  /// Moves a file atomically. The move is durable once either directory has been synced.
  void moveTo(SimulatedDirectory target, String from, String to, SimulatedFile file) {
    Fate fate = new Fate();
    add(new Change(from, null, file, fate));
    target.add(new Change(null, to, file, fate));
  }

  private void add(Change change) {
    apply(change, cached);
    cachedFiles = null;
    pending.add(change);
  }

  private static void apply(Change change, Map<String, SimulatedFile> names) {
    if (change.removed() != null) {
      names.remove(change.removed(), change.file());
    }
    if (change.added() != null) {
      names.put(change.added(), change.file());
    }
  }

  void sync() {
    onDisk.clear();
    onDisk.putAll(cached);
    pending.forEach(change -> change.fate().survives = true);
    pending.clear();
  }

  void powerCut(double survival, Prng random, DiskCounts counts) {
    for (Change change : pending) {
      Fate fate = change.fate();
      if (fate.survives == null) {
        fate.survives = random.chance(survival);
      }
      if (fate.survives) {
        apply(change, onDisk);
      } else {
        counts.directoryChangesLost++;
      }
    }
    pending.clear();
    cached.clear();
    cachedFiles = null;
    cached.putAll(onDisk);
  }

  /// Returns whether the file is visible in this directory, durably or not.
  boolean contains(SimulatedFile file) {
    if (cachedFiles == null) {
      cachedFiles = Collections.newSetFromMap(new IdentityHashMap<>());
      cachedFiles.addAll(cached.values());
    }
    return cachedFiles.contains(file);
  }

  /// Returns whether the file's current name is certain to survive a power cut.
  boolean hasDurableName(SimulatedFile file) {
    if (pending.isEmpty()) {
      return true;
    }
    for (Map.Entry<String, SimulatedFile> entry : cached.entrySet()) {
      if (entry.getValue() == file) {
        return onDisk.get(entry.getKey()) == file;
      }
    }
    return false;
  }

  @Nullable SimulatedFile get(String name) {
    return cached.get(name);
  }

  Set<String> names() {
    return cached.keySet();
  }

  /// Adds every file that is visible now or could reappear after a power cut.
  void addFilesTo(Collection<SimulatedFile> files) {
    files.addAll(cached.values());
    files.addAll(onDisk.values());
    pending.forEach(change -> files.add(change.file()));
  }

  long cachedBytes() {
    return cached.values().stream().mapToLong(SimulatedFile::size).sum();
  }
}
