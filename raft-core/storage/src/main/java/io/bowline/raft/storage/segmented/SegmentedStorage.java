package io.bowline.raft.storage.segmented;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.storage.Identity;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.storage.StorageOptions;
import io.bowline.raft.storage.StorageProvider;
import io.bowline.raft.storage.group.GroupStorageProvider;
import java.nio.file.Path;
import java.util.concurrent.Executor;
import java.util.random.RandomGenerator;

/// Stores one group in its own directory: lock, identity, term and vote, segmented log and
/// snapshots (durability.md rule F0). Opening runs crash recovery and makes all recovered data
/// durable before the node sends anything (durability.md rule D-h).
public final class SegmentedStorage implements StorageProvider {
  private final GroupStorageProvider provider;

  /// Creates a provider without accessing the directory.
  ///
  /// @param background runs the tasks that preallocate log files
  public SegmentedStorage(Disk disk, Path directory, StorageOptions options, Executor background) {
    this(new GroupStorageProvider(disk, directory, options, background));
  }

  private SegmentedStorage(GroupStorageProvider provider) {
    this.provider = provider;
  }

  @Override
  public SegmentedStorage withApplicationLevel(int level) {
    if (level < 1) {
      throw new IllegalArgumentException("invalid application level=" + level + ": give 1 or more");
    }
    return new SegmentedStorage(provider.withApplicationLevel(level));
  }

  @Override
  public Path location() {
    return provider.location();
  }

  @Override
  public boolean exists() throws StorageException {
    return provider.exists();
  }

  @Override
  public RaftStorage bootstrap(
      ClusterId cluster, GroupId group, NodeId node, Membership list, RandomGenerator random)
      throws StorageException {
    return provider.bootstrap(cluster, group, node, list, random);
  }

  @Override
  public RaftStorage join(
      ClusterId cluster, GroupId group, NodeId node, Membership self, RandomGenerator random)
      throws StorageException {
    return provider.join(cluster, group, node, self, random);
  }

  @Override
  public RaftStorage resume(ClusterId cluster, GroupId group, NodeId node, RandomGenerator random)
      throws StorageException {
    return provider.resume(cluster, group, node, random);
  }

  @Override
  public Identity owner() throws StorageException {
    return provider.owner();
  }
}
