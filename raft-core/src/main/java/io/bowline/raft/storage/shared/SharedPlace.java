package io.bowline.raft.storage.shared;

import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.Founding;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.LogShape;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.storage.Identity;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.storage.StorageProvider;
import java.io.IOException;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;

/** One group's place in a host directory. */
record SharedPlace(SharedLog directory, GroupId group) implements StorageProvider {
  /** Makes or finds the group's log. */
  private interface Opening {
    GroupLog open() throws StorageException;
  }

  @Override
  public boolean exists() {
    return directory.contents.group(group) != null;
  }

  @Override
  public Identity owner() throws StorageException {
    return identity(found());
  }

  private GroupLog found() throws StorageException {
    GroupLog log = directory.contents.group(group);
    if (log == null) {
      throw new StorageException(this + " is not there: bootstrap or join makes it");
    }
    return log;
  }

  private Identity identity(GroupLog log) throws StorageException {
    byte[] content = directory.contents.values.get(log.owner, Kind.IDENTITY);
    if (content == null) {
      throw new StorageException(this + " was destroyed");
    }
    return Forms.identity(content, directory.segments.head(), log.owner);
  }

  @Override
  public RaftStorage bootstrap(
      ClusterId cluster, GroupId id, NodeId node, Membership list, RandomGenerator random)
      throws StorageException {
    return open(cluster, id, node, () -> make(list, Founding.FRESH));
  }

  @Override
  public RaftStorage join(
      ClusterId cluster, GroupId id, NodeId node, Membership self, RandomGenerator random)
      throws StorageException {
    return open(cluster, id, node, () -> make(self, Founding.JOINING));
  }

  @Override
  public RaftStorage resume(ClusterId cluster, GroupId id, NodeId node, RandomGenerator random)
      throws StorageException {
    return open(cluster, id, node, this::found);
  }

  private GroupLog make(Membership list, Founding begins) throws StorageException {
    if (exists()) {
      throw new StorageException(this + " is there already: resume it, or destroy it first");
    }
    Head head = directory.segments.head();
    Contents contents = directory.contents;
    Incarnation owner = directory.identities.newIncarnation();
    byte[] identity =
        Forms.encode(Identity.begun(head.cluster(), group, head.node(), owner, list, begins, 0));
    GroupLog log = new GroupLog(owner, LogShape.EMPTY, new Extents(), contents.liveBytes);
    Consumer<Staging> record =
        block -> {
          contents.values.put(block, owner, Kind.IDENTITY, identity);
          contents.add(group, log);
        };
    directory.commit.await(
        new Write(owner, Kind.HEADER_BYTES + identity.length, record, true, any -> {}));
    return log;
  }

  private RaftStorage open(ClusterId cluster, GroupId id, NodeId node, Opening opening)
      throws StorageException {
    Head head = directory.segments.head();
    Identity.requireSame(toString(), "cluster", head.cluster().value(), cluster.value());
    Identity.requireSame(toString(), "group", group.value(), id.value());
    Identity.requireSame(toString(), "node", head.node().value(), node.value());
    directory.take(group);
    directory.fenceLock.readLock().lock();
    try {
      GroupLog log = opening.open();
      Identity identity = identity(log);
      identity.requireNotFenced(toString());
      SharedStorage storage = new SharedStorage(directory, identity, log);
      directory.opened(group, storage);
      return storage;
    } catch (IOException e) {
      directory.release(group);
      throw StorageException.of(this + " cannot be opened", e);
    } finally {
      directory.fenceLock.readLock().unlock();
    }
  }

  @Override
  public String toString() {
    return "group '" + group + "' of " + directory.segments.directory;
  }
}
