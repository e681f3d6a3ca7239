package io.bowline.raft.testkit.disk;

import io.bowline.raft.storage.snapshot.SnapshotFiles;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** How far a process is with its snapshots, by the names of the files that it changes. */
public final class SnapshotStepTracker {
  private static final Path RECEIVED = Path.of("received.tmp");
  private static final Path OWN = Path.of("new.tmp");
  private static final Path LOG = Path.of("log");
  private static final Path SNAPSHOTS = Path.of(SnapshotFiles.DIRECTORY);

  /** The name is made durable, older snapshots go; a new file of the log, its name, old ones go. */
  private static final int CHANGES_OF_AN_INSTALL = 8;

  private @Nullable SnapshotStep current;
  private @Nullable SnapshotStep awaited;
  private int changesLeft;
  private Runnable reached = () -> {};
  private int installs;

  SnapshotStepTracker() {}

  /** The step of the change that is made now; null if it is of no snapshot. */
  public @Nullable SnapshotStep current() {
    return current;
  }

  /** Does something once, right before the {@code changes}-th change of that step. */
  public void await(SnapshotStep step, int changes, Runnable then) {
    awaited = step;
    changesLeft = changes;
    reached = then;
  }

  /** Nobody waits any more. */
  public void forget() {
    awaited = null;
  }

  /** That file is about to change, or to go. */
  void changes(Path file, boolean goes) {
    current = step(file, goes);
    if (current != null && current == awaited && --changesLeft <= 0) {
      awaited = null;
      reached.run();
    }
  }

  /** That file has another name now. */
  void renamed(Path from) {
    installs = from.endsWith(RECEIVED) ? CHANGES_OF_AN_INSTALL : installs;
  }

  private @Nullable SnapshotStep step(Path file, boolean goes) {
    Path directory = file.getParent();
    if (file.endsWith(SNAPSHOTS)) {
      return ofInstall(SnapshotStep.PUBLISH);
    } else if (directory == null) {
      return null;
    } else if (directory.endsWith(SNAPSHOTS)) {
      return goes ? ofInstall(SnapshotStep.PUBLISH) : written(file);
    } else if (!directory.endsWith(LOG)) {
      return null;
    }
    return ofInstall(goes && file.toString().endsWith(".log") ? SnapshotStep.COMPACT : null);
  }

  /** What follows the name of a leader's snapshot belongs to its install. */
  private @Nullable SnapshotStep ofInstall(@Nullable SnapshotStep otherwise) {
    if (installs == 0) {
      return otherwise;
    }
    installs--;
    return SnapshotStep.INSTALL;
  }

  private static @Nullable SnapshotStep written(Path file) {
    if (file.endsWith(OWN)) {
      return SnapshotStep.WRITE;
    }
    return file.endsWith(RECEIVED) ? SnapshotStep.RECEIVE : null;
  }
}
