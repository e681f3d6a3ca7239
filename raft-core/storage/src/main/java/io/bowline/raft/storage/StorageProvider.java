package io.bowline.raft.storage;

import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.storage.snapshot.SnapshotFiles;
import java.nio.file.Path;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/// Creates or opens the storage of one replica. `SegmentedStorage` does so in a directory.
///
/// Implement this interface and [RaftStorage] to keep the log elsewhere, such as in a database, and
/// test them with the testkit's `StorageConformance`. For encryption, quotas or another file
/// system, implement [io.bowline.raft.disk.Disk] instead. A custom storage has these limits:
///
/// - Its snapshots are still files, kept by [SnapshotFiles].
/// - `rebuildFromPeers` does not rebuild it. Replace a corrupt replica by a new member.
/// - It cannot be part of a host directory.
/// - The offline commands, such as `disaster`, `restore` and `renew`, read only the files of the
///   built-in storage. No tool can therefore recover a group that has lost its majority.
///
/// An open storage holds a lock, so that a second attempt to open it fails, in this process or
/// another. A crash inside [#bootstrap] or [#join] must leave either a whole storage or one that
/// does not [exist][#exists]. [Identity] describes how to store the replica's identity.
///
/// The node's messages name the storage by the provider's `toString()`.
public interface StorageProvider {
  /// Returns whether a storage has been created here, so that [#resume] can open it.
  ///
  /// @throws StorageException if the check fails
  boolean exists() throws StorageException;

  /// Reads the identity of a storage that [#exists], without changing anything.
  ///
  /// @throws StorageException if the storage is missing or unreadable
  Identity owner() throws StorageException;

  /// Creates and opens an empty storage for an initial member of a new group, with a new random
  /// replica ID. The storage accepts no term, vote or entries until the members have agreed to form
  /// the group (identity.md rules 1, 6).
  ///
  /// @param list all initial members, as configured on this node
  /// @throws StorageException if a storage already exists or cannot be created
  RaftStorage bootstrap(
      ClusterId cluster, GroupId group, NodeId node, Membership list, RandomGenerator random)
      throws StorageException;

  /// Creates and opens an empty storage for a replica that waits to be added to an existing group
  /// (identity.md rule 16).
  ///
  /// @param self a membership with only this node and its advertised address
  /// @throws StorageException if a storage already exists or cannot be created
  RaftStorage join(
      ClusterId cluster, GroupId group, NodeId node, Membership self, RandomGenerator random)
      throws StorageException;

  /// Opens an existing storage: runs crash recovery, makes the result durable and assigns a new
  /// boot ID with [Identity#nextStart]. That ID must be durable before this call returns.
  ///
  /// A process can die after it has published the leader's snapshot, but before
  /// [RaftStorage#resetAfter]. The storage must therefore also do the following (durability.md rule
  /// D-i):
  ///
  /// 1. Call [SnapshotFiles#settle], and then [SnapshotFiles#newest].
  /// 2. If the log ends before that snapshot's last entry, or has another term at its index,
  ///    durably discard the whole log as `resetAfter` does. The node refuses to open otherwise.
  /// 3. Keep any other log, even if it starts after the snapshot. That happens when a newer
  ///    snapshot is corrupt, and the node then asks the leader for one.
  ///
  /// @throws StorageException if the storage is missing, locked, corrupt or fenced, or belongs to
  ///   another cluster, group or node (durability.md rule F0, identity.md rule 12)
  RaftStorage resume(ClusterId cluster, GroupId group, NodeId node, RandomGenerator random)
      throws StorageException;

  /// Returns a provider whose [#resume] refuses a group above an application level, before it
  /// changes any data. A simple storage returns itself, and the node checks the level afterwards.
  ///
  /// @param level the highest level that the application supports, at least 1
  StorageProvider withApplicationLevel(int level);

  /// Returns the storage's own directory on the host's `Disk`, or null if it has none. The node
  /// examines it as it does `GroupBuilder.directory`, so that a wrong path or an unmounted volume
  /// does not start an empty group.
  @Nullable Path location();
}
