package io.bowline.raft.testkit.cluster;

import io.bowline.raft.GroupBuilder;
import io.bowline.raft.RaftException;
import io.bowline.raft.RaftNode;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.Membership;
import io.bowline.raft.storage.StorageProvider;
import io.bowline.raft.testkit.checks.BootstrapChecks;
import java.util.stream.IntStream;

/**
 * Decides whether a machine starts a process, and whether that process bootstraps, joins or resumes
 * its group.
 */
public final class StartScript {
  private enum Way {
    /** A spare machine that has not been set up. */
    NONE,
    BOOTSTRAP_OR_RESUME,
    /** A node added later: joins if its storage is empty and resumes otherwise. */
    JOIN,
    /** An initial member that must not bootstrap the group again from an empty disk. */
    JOIN_OR_RESUME
  }

  private final Cluster cluster;
  private final int slot;
  private Way way;
  private int installations;

  // The state of the current disk, reset when a new one is installed.
  boolean isRetired;
  boolean isOldCopy;
  boolean isForeign;

  StartScript(Cluster cluster, int slot) {
    this.cluster = cluster;
    this.slot = slot;
    this.way =
        slot < cluster.protocol().foundings().founders() ? Way.BOOTSTRAP_OR_RESUME : Way.NONE;
  }

  /** Returns whether the machine has been set up to run a node. */
  public boolean isInstalled() {
    return way != Way.NONE;
  }

  /**
   * Returns how often the machine was set up. Disk copies from an earlier installation are never
   * restored.
   */
  public int installations() {
    return installations;
  }

  boolean starts() {
    return isInstalled() && !isRetired;
  }

  /**
   * Gives the machine an empty disk without starting it.
   *
   * @param joins whether the node joins; if false, an initial member tries to bootstrap again and
   *     must be kept out of the group (identity 7)
   */
  public void install(boolean joins) {
    install(DiskCopy.empty(), joins);
  }

  /** Sets the machine up with a disk whose incarnation has never been a member. */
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

  /**
   * Switches from bootstrap to join unless another initial member has completed bootstrap. Only
   * such a member prevents empty nodes from bootstrapping a second time (identity 7).
   */
  void hasAnotherDisk() {
    BootstrapChecks foundings = cluster.protocol().foundings();
    boolean isGuarded =
        IntStream.range(0, cluster.protocol().foundings().founders())
            .anyMatch(other -> other != slot && foundings.isComplete(other));
    if (way == Way.BOOTSTRAP_OR_RESUME && !isGuarded) {
      way = Way.JOIN_OR_RESUME;
    }
  }

  /** Opens the group on the given storage. */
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
      return true; // Resuming will report the error.
    }
  }

  /** Records that the disk belongs to another node, so startup must fail. */
  public void mustNotStart() {
    isForeign = true;
  }
}
