package io.bowline.raft.testkit.cluster;

import io.bowline.raft.GroupBuilder;
import io.bowline.raft.RaftException;
import io.bowline.raft.RaftNode;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.Membership;
import io.bowline.raft.storage.StorageProvider;
import io.bowline.raft.testkit.checks.BootstrapChecks;
import java.util.stream.IntStream;

/** How the process on a machine opens its group, and whether there is one at all. */
public final class StartScript {
  private enum Way {
    /** A spare machine, which nobody has asked for yet. */
    NONE,
    BOOTSTRAP_OR_RESUME,
    /** The same call at each start, whatever has become of the directory. */
    JOIN,
    /** A founder's, of which an empty disk must not found the group again. */
    JOIN_OR_RESUME
  }

  private final Cluster cluster;
  private final int slot;
  private Way way;
  private int installations;

  // What has become of its disk, until it gets a new one.
  boolean isRetired;
  boolean isOldCopy;
  boolean isForeign;

  StartScript(Cluster cluster, int slot) {
    this.cluster = cluster;
    this.slot = slot;
    this.way =
        slot < cluster.protocol().foundings().founders() ? Way.BOOTSTRAP_OR_RESUME : Way.NONE;
  }

  /** Whether a process is started on this machine. */
  public boolean isInstalled() {
    return way != Way.NONE;
  }

  /** How often an operator has set the machine up anew: what was copied before is not put back. */
  public int installations() {
    return installations;
  }

  boolean starts() {
    return isInstalled() && !isRetired;
  }

  /**
   * An operator gives the machine an empty disk; nobody has started it yet.
   *
   * @param joins or it is bootstrapped as at the beginning, and stays out (identity 7)
   */
  public void install(boolean joins) {
    install(DiskCopy.empty(), joins);
  }

  /** The same with a disk on which nobody has ever counted. */
  void install(DiskCopy fresh, boolean joins) {
    SimulatedNode machine = cluster.node(slot);
    if (machine.lives() > 0) {
      machine.powerCut(1, 0);
      fresh.into(cluster, slot);
      cluster.protocol().budget().renewed(slot);
    }
    isRetired = false;
    isOldCopy = false;
    isForeign = false;
    installations++;
    way =
        joins || slot >= cluster.protocol().foundings().founders()
            ? Way.JOIN
            : Way.BOOTSTRAP_OR_RESUME;
    hasAnotherDisk();
  }

  /** Only a founder that is complete keeps the empty others from founding again (identity 7). */
  void hasAnotherDisk() {
    BootstrapChecks foundings = cluster.protocol().foundings();
    boolean isGuarded =
        IntStream.range(0, cluster.protocol().foundings().founders())
            .anyMatch(other -> other != slot && foundings.isComplete(other));
    if (way == Way.BOOTSTRAP_OR_RESUME && !isGuarded) {
      way = Way.JOIN_OR_RESUME;
    }
  }

  /** Opens the group in that place. */
  <C, R> RaftNode<C, R> open(GroupBuilder<C, R> group, StorageProvider place, Membership initial)
      throws RaftException {
    if (way == Way.BOOTSTRAP_OR_RESUME) {
      return group.bootstrapOrResume(initial);
    }
    return exists(place) ? group.resume() : group.join();
  }

  private static boolean exists(StorageProvider place) {
    try {
      return place.exists();
    } catch (StorageException e) {
      return true; // the start says so
    }
  }

  /** Its disk says that it is somebody else's. */
  public void mustNotStart() {
    isForeign = true;
  }
}
