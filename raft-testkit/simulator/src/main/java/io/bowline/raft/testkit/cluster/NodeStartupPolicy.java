package io.bowline.raft.testkit.cluster;

import io.bowline.raft.GroupBuilder;
import io.bowline.raft.RaftException;
import io.bowline.raft.RaftNode;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.Membership;
import io.bowline.raft.storage.StorageProvider;
import io.bowline.raft.testkit.checks.safety.BootstrapChecks;
import java.util.stream.IntStream;

/// Decides whether a machine starts a process, and whether that process bootstraps, joins or
/// resumes its group.
public final class NodeStartupPolicy {
  private enum StartMode {
    /// Start no node, because the machine is a spare that no operator has set up yet.
    NONE,
    BOOTSTRAP_OR_RESUME,
    /// Join the existing group if the storage is empty, and otherwise resume from the storage. Used
    /// for a node that is added after bootstrap.
    JOIN,
    /// Join the existing group or resume from the storage, but never bootstrap. Used for an initial
    /// member that could otherwise create the group a second time from an empty disk.
    JOIN_OR_RESUME
  }

  private final Cluster cluster;
  private final int slot;
  private StartMode mode;
  private int installations;

  // The following fields describe the machine's current disk, and are reset when it gets a new
  // one.
  public boolean isRetired;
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

  /// Returns whether the machine has been set up to run a node.
  public boolean isInstalled() {
    return mode != StartMode.NONE;
  }

  /// Returns how many times the machine has been set up as a new node. The simulator never restores
  /// a disk copy that was taken before the latest setup.
  public int installations() {
    return installations;
  }

  boolean shouldStart() {
    return isInstalled() && !isRetired;
  }

  /// Gives the machine an empty disk without starting it.
  ///
  /// @param joins whether the node joins; if false, an initial member tries to bootstrap again and
  ///   must be kept out of the group (identity.md rule 7)
  public void install(boolean joins) {
    install(DiskCopy.empty(), joins);
  }

  /// Sets the machine up with a data directory that has never been a member of the group.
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

  /// Decides how an initial member starts after its disk was replaced. It may try to bootstrap
  /// again only if another initial member has completed bootstrap and will therefore reject the
  /// attempt. Otherwise it must join, because nodes with empty disks could create the group a
  /// second time (identity.md rule 7).
  void onDiskReplaced() {
    BootstrapChecks bootstrap = cluster.protocol().bootstrap();
    boolean isGuarded =
        IntStream.range(0, cluster.protocol().bootstrap().initialMemberCount())
            .anyMatch(other -> other != slot && bootstrap.isComplete(other));
    if (mode == StartMode.BOOTSTRAP_OR_RESUME && !isGuarded) {
      mode = StartMode.JOIN_OR_RESUME;
    }
  }

  /// Opens the group on the given storage.
  <C, R> RaftNode<C, R> open(GroupBuilder<C, R> group, StorageProvider storage, Membership initial)
      throws RaftException {
    if (cluster.hosts().autopilot()) {
      return group.open();
    } else if (mode == StartMode.BOOTSTRAP_OR_RESUME) {
      // A corrupt directory can lack its identity, and bootstrap would not rebuild it.
      boolean hasCorruptReplica =
          cluster.protocol().isCorrupted(slot) && cluster.protocol().bootstrap().isComplete(slot);
      return hasCorruptReplica
          ? group.bootstrapOrResume(initial)
          : openInitialMember(group, storage, initial);
    }
    return exists(storage) ? group.resume() : group.join();
  }

  /// Resumes an initial member, or bootstraps it if its storage is empty.
  static <C, R> RaftNode<C, R> openInitialMember(
      GroupBuilder<C, R> group, StorageProvider storage, Membership initial) throws RaftException {
    return exists(storage) ? group.resume(initial) : group.bootstrap(initial);
  }

  private static boolean exists(StorageProvider storage) {
    try {
      return storage.exists();
    } catch (StorageException _) {
      // Treat unreadable storage as existing, so that the attempt to resume from it reports the
      // error.
      return true;
    }
  }

  /// Records that the disk belongs to another node, so startup must fail.
  public void mustNotStart() {
    hasOtherNodesDisk = true;
  }
}
