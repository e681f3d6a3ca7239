package io.bowline.raft.storage;

import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import java.util.random.RandomGenerator;

/** Creates or opens the storage of one replica. {@code SegmentedStorage} does so in a directory. */
public interface StorageProvider {
  /**
   * Returns whether a storage has been created here, so that {@link #resume} can open it.
   *
   * @throws StorageException if the check fails
   */
  boolean exists() throws StorageException;

  /**
   * Reads the identity of a storage that {@link #exists}, without changing anything.
   *
   * @throws StorageException if the storage is missing or unreadable
   */
  Identity owner() throws StorageException;

  /**
   * Creates and opens an empty storage for an initial member of a new group, with a new random
   * replica ID. The storage accepts no term, vote or entries until the members have agreed to form
   * the group (identity.md rules 1, 6).
   *
   * @param list all initial members, as configured on this node
   * @throws StorageException if a storage already exists or cannot be created
   */
  RaftStorage bootstrap(
      ClusterId cluster, GroupId group, NodeId node, Membership list, RandomGenerator random)
      throws StorageException;

  /**
   * Creates and opens an empty storage for a replica that waits to be added to an existing group
   * (identity.md rule 16).
   *
   * @param self a membership with only this node and its advertised address
   * @throws StorageException if a storage already exists or cannot be created
   */
  RaftStorage join(
      ClusterId cluster, GroupId group, NodeId node, Membership self, RandomGenerator random)
      throws StorageException;

  /**
   * Opens an existing storage: runs crash recovery, makes the result durable and assigns a new boot
   * ID.
   *
   * @throws StorageException if the storage is missing, locked, corrupt or fenced, or belongs to
   *     another cluster, group or node (identity.md rules 6, 12)
   */
  RaftStorage resume(ClusterId cluster, GroupId group, NodeId node, RandomGenerator random)
      throws StorageException;
}
