package io.bowline.raft.testkit.disk;

import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/// Infers a process's current [SnapshotStep] from the names of the files that it modifies.
public final class SnapshotStepTracker {
  private static final Path RECEIVED = Path.of("received.tmp");
  static final Path OWN = Path.of("new.tmp");
  private static final Path LOG = Path.of("log");

  /// After a received snapshot is renamed into place, this many disk modifications count as
  /// installing it. They sync the directory, delete older snapshots, create a log segment and
  /// delete the old ones.
  private static final int CHANGES_PER_INSTALL = 8;

  private @Nullable SnapshotStep current;
  private @Nullable SnapshotStep awaited;
  private int changesLeft;
  private Runnable reached = () -> {};
  private int installChangesLeft;

  SnapshotStepTracker() {}

  /// Returns the snapshot step to which the disk modification in progress belongs, or null if it is
  /// unrelated to snapshots.
  public @Nullable SnapshotStep current() {
    return current;
  }

  /// Runs `then` once, just before the `changes`-th modification of the given step.
  public void await(SnapshotStep step, int changes, Runnable then) {
    awaited = step;
    changesLeft = changes;
    reached = then;
  }

  /// Cancels the action registered with [#await].
  public void cancel() {
    awaited = null;
  }

  /// Called before a file is modified, renamed or deleted.
  void beforeChange(Path file, boolean removes) {
    current = step(file, removes);
    if (current != null && current == awaited && --changesLeft <= 0) {
      awaited = null;
      reached.run();
    }
  }

  /// Called after a file was renamed.
  void renamed(Path from) {
    installChangesLeft = from.endsWith(RECEIVED) ? CHANGES_PER_INSTALL : installChangesLeft;
  }

  private @Nullable SnapshotStep step(Path file, boolean removes) {
    Path directory = file.getParent();
    boolean isFile = file.toString().contains(".");
    if (!isFile && DiskLayout.holdsSnapshots(file)) {
      return installOr(SnapshotStep.PUBLISH);
    } else if (DiskLayout.holdsSnapshots(directory)) {
      return removes ? installOr(SnapshotStep.PUBLISH) : written(file);
    } else if (directory == null || !directory.endsWith(LOG)) {
      return null;
    }
    return installOr(removes && DiskLayout.isSegment(file) ? SnapshotStep.COMPACT : null);
  }

  /// Returns `INSTALL` for the first few disk modifications after a received snapshot was renamed
  /// into place, and `otherwise` at all other times.
  private @Nullable SnapshotStep installOr(@Nullable SnapshotStep otherwise) {
    if (installChangesLeft == 0) {
      return otherwise;
    }
    installChangesLeft--;
    return SnapshotStep.INSTALL;
  }

  private static @Nullable SnapshotStep written(Path file) {
    if (file.endsWith(OWN)) {
      return SnapshotStep.WRITE;
    }
    return file.endsWith(RECEIVED) ? SnapshotStep.RECEIVE : null;
  }
}
