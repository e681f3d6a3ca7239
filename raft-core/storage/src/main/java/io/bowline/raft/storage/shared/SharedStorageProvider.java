package io.bowline.raft.storage.shared;

import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.Founding;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.protocol.LogShape;
import io.bowline.raft.storage.Identity;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.storage.StorageProvider;
import io.bowline.raft.storage.common.LevelCheck;
import io.bowline.raft.storage.shared.format.BlockBuilder;
import io.bowline.raft.storage.shared.format.EntryExtentList;
import io.bowline.raft.storage.shared.format.MetadataCodec;
import io.bowline.raft.storage.shared.format.RecordKind;
import io.bowline.raft.storage.shared.format.SharedLogManifest;
import java.io.IOException;
import java.nio.file.Path;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/// Creates or opens one group's storage in a host directory.
record SharedStorageProvider(SharedLog directory, GroupId group, int applicationLevel)
    implements StorageProvider {
  /// Creates or looks up the group's log index.
  private interface IndexSupplier {
    GroupLogIndex open() throws IOException;
  }

  @Override
  public StorageProvider withApplicationLevel(int level) {
    return new SharedStorageProvider(directory, group, level);
  }

  @Override
  public @Nullable Path location() {
    return null;
  }

  @Override
  public boolean exists() {
    return directory.contents.group(group) != null;
  }

  @Override
  public Identity owner() throws StorageException {
    return identity(requireExisting());
  }

  private GroupLogIndex requireExisting() throws StorageException {
    GroupLogIndex log = directory.contents.group(group);
    if (log == null) {
      throw new StorageException(this + " does not exist: use bootstrap or join to create it");
    }
    return log;
  }

  private Identity identity(GroupLogIndex log) throws StorageException {
    byte[] content = directory.contents.metadata.get(log.owner, RecordKind.IDENTITY);
    if (content == null) {
      throw new StorageException(this + " was destroyed");
    }
    return MetadataCodec.identity(content, directory.segments.manifest(), log.owner);
  }

  @Override
  public RaftStorage bootstrap(
      ClusterId cluster, GroupId id, NodeId node, Membership list, RandomGenerator random)
      throws StorageException {
    return open(cluster, id, node, () -> create(list, Founding.FRESH));
  }

  @Override
  public RaftStorage join(
      ClusterId cluster, GroupId id, NodeId node, Membership self, RandomGenerator random)
      throws StorageException {
    return open(cluster, id, node, () -> create(self, Founding.JOINING));
  }

  @Override
  public RaftStorage resume(ClusterId cluster, GroupId id, NodeId node, RandomGenerator random)
      throws StorageException {
    return open(cluster, id, node, this::requireExisting);
  }

  private GroupLogIndex create(Membership list, Founding initialState) throws IOException {
    if (exists()) {
      throw new StorageException(this + " already exists: resume it, or destroy it first");
    }
    SharedLogManifest manifest = directory.segments.manifest();
    LiveRecordIndex contents = directory.contents;
    Incarnation owner = directory.identities.newIncarnation();
    byte[] identity =
        MetadataCodec.encode(
            Identity.begun(
                manifest.cluster(), group, manifest.node(), owner, list, initialState, 0));
    GroupLogIndex log =
        new GroupLogIndex(owner, LogShape.EMPTY, new EntryExtentList(), contents.liveBytes);
    Consumer<BlockBuilder> record =
        block -> {
          contents.metadata.put(block, owner, RecordKind.IDENTITY, identity);
          contents.add(group, log);
        };
    directory.commitWriter.writeBlocking(
        new PendingWrite(owner, RecordKind.HEADER_BYTES + identity.length, record, true, _ -> {}));
    try {
      directory.segments.reserve.run(() -> directory.replicaList.add(owner, group));
    } catch (IOException e) {
      if (!StorageException.isRetryable(e)) {
        throw e;
      }
      // The replica exists, so it opens without its marker.
    }
    return log;
  }

  private RaftStorage open(ClusterId cluster, GroupId id, NodeId node, IndexSupplier opening)
      throws StorageException {
    SharedLogManifest manifest = directory.segments.manifest();
    Identity.requireSame(toString(), "cluster", manifest.cluster().value(), cluster.value());
    Identity.requireSame(toString(), "group", group.value(), id.value());
    Identity.requireSame(toString(), "node", manifest.node().value(), node.value());
    directory.acquire(group);
    boolean opened = false;
    directory.fenceLock.readLock().lock();
    try {
      GroupLogIndex log = opening.open();
      Identity identity = identity(log);
      identity.requireNotFenced(toString());
      if (!directory.replicaList.contains(
          log.owner)) { // its creation or destruction failed halfway
        directory.replicaList.invalidate();
      }
      SharedGroupStorage storage =
          new SharedGroupStorage(
              directory, identity, log, new LevelCheck(toString(), applicationLevel));
      directory.opened(group, storage);
      opened = true;
      return storage;
    } catch (IOException e) {
      throw StorageException.of(this + " cannot be opened", e);
    } finally {
      directory.fenceLock.readLock().unlock();
      if (!opened) {
        directory.release(group);
      }
    }
  }

  @Override
  public String toString() {
    return "group '" + group + "' of " + directory.segments.directory;
  }
}
