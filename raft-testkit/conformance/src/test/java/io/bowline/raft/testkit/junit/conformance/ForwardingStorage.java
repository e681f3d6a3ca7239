package io.bowline.raft.testkit.junit.conformance;

import io.bowline.raft.disk.Completion;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.Founding;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.protocol.Ballot;
import io.bowline.raft.protocol.BootId;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.LogShape;
import io.bowline.raft.protocol.SnapshotMeta;
import io.bowline.raft.storage.BootArchive;
import io.bowline.raft.storage.Identity;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.storage.RaftStorage.DiskSpaceListener;
import io.bowline.raft.storage.RecoveryReport;
import io.bowline.raft.storage.StorageProvider;
import io.bowline.raft.storage.snapshot.SnapshotFiles;
import io.bowline.raft.testkit.MinimalStorage;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/// Forwards every call to another storage. Subclasses override a method to introduce a defect.
class ForwardingStorage extends MinimalStorage {
  final RaftStorage storage;

  ForwardingStorage(RaftStorage storage) {
    this.storage = storage;
  }

  /// A forwarding provider whose subclasses can wrap each storage that it opens.
  static class Provider implements StorageProvider {
    final StorageProvider delegate;

    Provider(StorageProvider delegate) {
      this.delegate = delegate;
    }

    RaftStorage wrap(RaftStorage storage) {
      return storage;
    }

    @Override
    public Path location() {
      return delegate.location();
    }

    @Override
    public StorageProvider withApplicationLevel(int level) {
      return this;
    }

    @Override
    public boolean exists() throws StorageException {
      return delegate.exists();
    }

    @Override
    public Identity owner() throws StorageException {
      return delegate.owner();
    }

    @Override
    public RaftStorage bootstrap(
        ClusterId cluster, GroupId group, NodeId node, Membership initial, RandomGenerator random)
        throws StorageException {
      return wrap(delegate.bootstrap(cluster, group, node, initial, random));
    }

    @Override
    public RaftStorage join(
        ClusterId cluster, GroupId group, NodeId node, Membership self, RandomGenerator random)
        throws StorageException {
      return wrap(delegate.join(cluster, group, node, self, random));
    }

    @Override
    public RaftStorage resume(ClusterId cluster, GroupId group, NodeId node, RandomGenerator random)
        throws StorageException {
      return wrap(delegate.resume(cluster, group, node, random));
    }
  }

  @Override
  public Identity identity() {
    return storage.identity();
  }

  @Override
  public void saveFounding(Founding next) throws StorageException {
    storage.saveFounding(next);
  }

  @Override
  public Map<Incarnation, BootId> remembered() {
    return storage.remembered();
  }

  @Override
  public @Nullable BootId sharedBootId(Incarnation peer) {
    return storage.sharedBootId(peer);
  }

  @Override
  public @Nullable BootArchive bootArchive() {
    return storage.bootArchive();
  }

  @Override
  public @Nullable Incarnation remember(
      Incarnation of, BootId bootId, Predicate<Incarnation> isMember) throws StorageException {
    return storage.remember(of, bootId, isMember);
  }

  @Override
  public void fence(String why) throws StorageException {
    storage.fence(why);
  }

  @Override
  public Ballot ballot() {
    return storage.ballot();
  }

  @Override
  public LogShape log() {
    return storage.log();
  }

  @Override
  public RecoveryReport report() {
    return storage.report();
  }

  @Override
  public void saveBallot(Ballot ballot, Completion done) {
    storage.saveBallot(ballot, done);
  }

  @Override
  public void append(List<EntryBatch> batches, long commitIndex, Completion done) {
    storage.append(batches, commitIndex, done);
  }

  @Override
  public void idle(long commitIndex, Completion done) {
    storage.idle(commitIndex, done);
  }

  @Override
  public void onDiskSpace(DiskSpaceListener listener) {
    storage.onDiskSpace(listener);
  }

  @Override
  public void retryAllocation() {
    storage.retryAllocation();
  }

  @Override
  public void stopWaitingForSpace() {
    storage.stopWaitingForSpace();
  }

  @Override
  public EntryBatch read(long firstIndex, long maxBytes) throws StorageException {
    return storage.read(firstIndex, maxBytes);
  }

  @Override
  public SnapshotFiles snapshots() {
    return storage.snapshots();
  }

  @Override
  public void resetAfter(SnapshotMeta snapshot, Completion done) {
    storage.resetAfter(snapshot, done);
  }

  @Override
  public void close() {
    storage.close();
  }
}
