package io.bowline.raft.disk;

import java.io.IOException;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/// Kills a process before each of its disk operations, and then cuts the power before each
/// operation of the next process. The second process sees changes that are not durable, so the
/// sweep finds code that relies on them (durability.md rule D-h).
public final class CrashPairSweep {
  /// The work of one process.
  public interface Step {
    void run(CrashDisk disk) throws IOException;
  }

  private CrashPairSweep() {}

  /// Runs the sweep. The steps run depth first, so `check` may read variables in which the two
  /// latest processes have noted what they acknowledged.
  ///
  /// @param initial the disk before the first process; it is not changed
  /// @param check verifies a disk after the power cut, and may change it
  /// @return the number of disks checked
  public static int run(CrashDisk initial, Step killed, Step restart, Step check)
      throws IOException {
    int checked = 0;
    boolean wasKilled = true;
    for (int kill = 0; wasKilled; kill++) {
      CrashDisk first = initial.afterProcessCrash();
      wasKilled = interrupt(first, kill, killed);
      // If everything is durable, the kill equals a power cut, which other tests cover.
      boolean wasCut = !first.unsynced().isEmpty();
      for (int cut = 0; wasCut; cut++) {
        CrashDisk second = first.afterProcessCrash();
        try {
          wasCut = interrupt(second, cut, restart);
          for (Set<CrashDisk.Unsynced> surviving : survivors(second.unsynced())) {
            check.run(second.afterPowerCut(surviving));
            checked++;
          }
        } catch (IOException | AssertionError e) {
          throw new AssertionError(
              "killed before operation " + kill + ", power cut before " + cut + ": " + e, e);
        }
      }
    }
    return checked;
  }

  /// Returns false if the step ended before it reached the operation.
  private static boolean interrupt(CrashDisk disk, int operation, Step step) throws IOException {
    disk.cutBefore(operation);
    try {
      step.run(disk);
      return false;
    } catch (CrashDisk.PowerCut _) {
      return true;
    }
  }

  /// Keeps nothing, each directory change alone, and everything but each directory change.
  private static Set<Set<CrashDisk.Unsynced>> survivors(List<CrashDisk.Unsynced> unsynced) {
    Set<Set<CrashDisk.Unsynced>> choices = new LinkedHashSet<>();
    choices.add(Set.of());
    for (CrashDisk.Unsynced one : unsynced) {
      if (one.change() >= 0) {
        Set<CrashDisk.Unsynced> others = new HashSet<>(unsynced);
        others.remove(one);
        choices.add(Set.of(one));
        choices.add(others);
      }
    }
    return choices;
  }
}
