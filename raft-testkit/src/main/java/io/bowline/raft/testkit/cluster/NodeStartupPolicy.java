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
public final class NodeStartupPolicy {
  private enum StartMode {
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
  private StartMode mode;
  private int installations;

  // The state of the current disk, reset when a new one is installed.
  boolean isRetired;
  boolean isOldCopy;
  boolean hasOtherNodesDisk;

  NodeStartupPolicy(Cluster cluster, int slot) {
    this.cluster = cluster;
    this.slot = slot;
    this.mode =
        slot < cluster.protocol().bootstrap().initialMemberCount()
            ? StartMode.BOOTSTRAP_OR_RESUME
            : StartMode.NONE;
  }

  /** Returns whether the machine has been set up to run a node. */
  public boolean isInstalled() {
    return mode != StartMode.NONE;
  }

  /**
   * Returns how often the machine was set up. Disk copies from an earlier installation are never
   * restored.
   */
  public int installations() {
    return installations;
  }

  boolean shouldStart() {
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

  /** Sets the machine up with a data directory that has never been a member of the group. */
  void install(DiskCopy fresh, boolean joins) {
    SimulatedNode machine = cluster.node(slot);
    if (machine.startCount() > 0) {
      machine.powerCut(1, 0);
      fresh.installIn(cluster, slot);
      cluster.protocol().corruptionBudget().renewed(slot);
    }
    isRetired = false;
    isOldCopy = false;
    hasOtherNodesDisk = false;
    installations++;
    mode =
        joins || slot >= cluster.protocol().bootstrap().initialMemberCount()
            ? StartMode.JOIN
            : StartMode.BOOTSTRAP_OR_RESUME;
    onDiskReplaced();
  }

  /**
   * Switches from bootstrap to join unless another initial member has completed bootstrap. Only
   * such a member prevents empty nodes from bootstrapping a second time (identity 7).
   */
  void onDiskReplaced() {
    BootstrapChecks bootstrap = cluster.protocol().bootstrap();
    boolean isGuarded =
        IntStream.range(0, cluster.protocol().bootstrap().initialMemberCount())
            .anyMatch(other -> other != slot && bootstrap.isComplete(other));
    if (mode == StartMode.BOOTSTRAP_OR_RESUME && !isGuarded) {
      mode = StartMode.JOIN_OR_RESUME;
    }
  }

  /** Opens the group on the given storage. */
  <C, R> RaftNode<C, R> open(GroupBuilder<C, R> group, StorageProvider storage, Membership initial)
      throws RaftException {
    if (mode == StartMode.BOOTSTRAP_OR_RESUME) {
      return group.bootstrapOrResume(initial);
    }
    return exists(storage) ? group.resume() : group.join();
  }

  private static boolean exists(StorageProvider storage) {
    try {
      return storage.exists();
    } catch (StorageException e) {
      // Treat unreadable storage as existing, so that the attempt to resume from it reports the
      // error.
      return true;
    }
  }

  /** Records that the disk belongs to another node, so startup must fail. */
  public void mustNotStart() {
    hasOtherNodesDisk = true;
  }
}
