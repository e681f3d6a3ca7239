package io.bowline.raft.testkit;

import io.bowline.raft.disk.Completion;
import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.EntryId;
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
import io.bowline.raft.protocol.internal.TermRuns;
import io.bowline.raft.storage.Identity;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.storage.RaftStorage.DiskSpaceListener;
import io.bowline.raft.storage.RecoveryReport;
import io.bowline.raft.storage.StorageProvider;
import io.bowline.raft.storage.snapshot.SnapshotFiles;
import io.bowline.raft.testkit.disk.SimulatedDisk;
import io.bowline.raft.testkit.engine.Prng;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/// In-memory storage for tests only. It reports writes as durable, but the data survives only a
/// `close` and `resume` on the same object.
public final class NonDurableMemoryStorage implements StorageProvider {
  private final List<EntryBatch> batches = new ArrayList<>();
  private final Map<Incarnation, BootId> peers = new LinkedHashMap<>();
  private @Nullable Identity identity;
  private Ballot ballot = Ballot.NONE;
  private boolean open;
  private final Disk disk = SimulatedDisk.standalone(new Prng(1)).mount();
  private EntryId before = EntryId.ZERO;
  private long timeBefore;

  /// Creates an empty storage.
  public NonDurableMemoryStorage() {}

  @Override
  public Path location() {
    return null;
  }

  @Override
  public StorageProvider withApplicationLevel(int level) {
    return this;
  }

  @Override
  public synchronized boolean exists() {
    return identity != null;
  }

  @Override
  public synchronized Identity owner() throws StorageException {
    if (identity == null) {
      throw new StorageException("the storage does not exist yet: bootstrap it first");
    }
    return identity;
  }

  @Override
  public synchronized RaftStorage bootstrap(
      ClusterId cluster, GroupId group, NodeId node, Membership list, RandomGenerator random)
      throws StorageException {
    return create(cluster, group, node, list, Founding.FRESH, random);
  }

  @Override
  public synchronized RaftStorage join(
      ClusterId cluster, GroupId group, NodeId node, Membership self, RandomGenerator random)
      throws StorageException {
    return create(cluster, group, node, self, Founding.JOINING, random);
  }

  private RaftStorage create(
      ClusterId cluster,
      GroupId group,
      NodeId node,
      Membership list,
      Founding bootstrapState,
      RandomGenerator random)
      throws StorageException {
    if (identity != null) {
      throw new StorageException(
          "the storage of " + identity.node() + " already exists: resume it instead");
    }
    Incarnation incarnation = Incarnation.draw(random);
    return start(
        Identity.begun(cluster, group, node, incarnation, list, bootstrapState, random.nextLong()));
  }

  @Override
  public synchronized RaftStorage resume(
      ClusterId cluster, GroupId group, NodeId node, RandomGenerator random)
      throws StorageException {
    Identity found = owner();
    found.requireOwner("the in-memory storage", cluster, group, node);
    if (open) {
      throw new StorageException(
          "the in-memory storage is held by node " + node + " of this process");
    }
    found.requireNotFenced("the in-memory storage");
    return start(found.nextStart(random.nextLong()));
  }

  private RaftStorage start(Identity owner) throws StorageException {
    SnapshotFiles snapshots;
    try {
      snapshots = new SnapshotFiles(disk, Path.of("/snapshots"), 0);
    } catch (IOException e) {
      throw StorageException.of("cannot list the snapshots", e);
    }
    SnapshotMeta newest = snapshots.newest();
    if (newest != null && newest.last().index() > before.index() && !holds(newest.last())) {
      restartAfter(newest);
    }
    identity = owner;
    open = true;
    return new OpenStorage(ballot, shape(), snapshots);
  }

  private boolean holds(EntryId entry) {
    long index = entry.index();
    return batches.stream()
        .filter(batch -> batch.firstIndex() <= index && index <= batch.lastIndex())
        .anyMatch(batch -> batch.termAt(index) == entry.term());
  }

  private synchronized void restartAfter(SnapshotMeta snapshot) {
    batches.clear();
    before = snapshot.last();
    timeBefore = snapshot.replicatedTime();
  }

  private LogShape shape() {
    TermRuns terms = new TermRuns(before);
    List<EntryBatch.MembershipAt> memberships = new ArrayList<>();
    for (EntryBatch batch : batches) {
      batch.termRuns().forEach(run -> terms.append(run.term(), run.last()));
      memberships.addAll(batch.memberships());
    }
    long lastTime = batches.isEmpty() ? timeBefore : batches.getLast().lastTime();
    return new LogShape(before, terms.all(), memberships, lastTime);
  }

  private final class OpenStorage extends MinimalStorage {
    private final Ballot recovered;
    private final LogShape log;
    private final SnapshotFiles snapshots;

    OpenStorage(Ballot recovered, LogShape log, SnapshotFiles snapshots) {
      this.snapshots = snapshots;
      this.recovered = recovered;
      this.log = log;
    }

    @Override
    public Identity identity() {
      synchronized (NonDurableMemoryStorage.this) {
        return Objects.requireNonNull(identity);
      }
    }

    @Override
    public void saveFounding(Founding next) {
      synchronized (NonDurableMemoryStorage.this) {
        identity = identity().movedTo(next);
      }
    }

    @Override
    public Map<Incarnation, BootId> remembered() {
      synchronized (NonDurableMemoryStorage.this) {
        return Map.copyOf(peers);
      }
    }

    @Override
    public @Nullable Incarnation remember(
        Incarnation of, BootId bootId, Predicate<Incarnation> isMember) {
      synchronized (NonDurableMemoryStorage.this) {
        Incarnation forgotten = null;
        if (peers.remove(of) == null && peers.size() >= MAX_REMEMBERED_PEERS) {
          forgotten = peers.keySet().stream().filter(isMember.negate()).findFirst().orElseThrow();
          peers.remove(forgotten);
        }
        peers.put(of, bootId);
        return forgotten;
      }
    }

    @Override
    public void fence(String why) {
      synchronized (NonDurableMemoryStorage.this) {
        identity = identity().fencedBecause(why);
      }
    }

    /// Returns the error for writes to a storage that is fenced (barred from further use), or
    /// `null` if writes are allowed.
    private @Nullable StorageException fencedError() {
      Identity now = identity();
      now.requireFounded();
      return now.fence() == null ? null : new StorageException("fenced: " + now.fence());
    }

    @Override
    public Ballot ballot() {
      return recovered;
    }

    @Override
    public LogShape log() {
      return log;
    }

    @Override
    public RecoveryReport report() {
      return RecoveryReport.FRESH;
    }

    @Override
    public void saveBallot(Ballot next, Completion done) {
      StorageException fencedError = fencedError();
      if (fencedError == null) {
        synchronized (NonDurableMemoryStorage.this) {
          ballot = next;
        }
      }
      done.completed(fencedError);
    }

    @Override
    public void append(List<EntryBatch> more, long commitIndex, Completion done) {
      StorageException fencedError = fencedError();
      if (fencedError == null) {
        synchronized (NonDurableMemoryStorage.this) {
          for (EntryBatch batch : more) {
            truncateFrom(batch.firstIndex());
            batches.add(batch);
          }
        }
      }
      done.completed(fencedError);
    }

    private void truncateFrom(long index) {
      int i = batches.size() - 1;
      while (i >= 0 && batches.get(i).firstIndex() >= index) {
        batches.remove(i--);
      }
      if (i >= 0 && batches.get(i).lastIndex() >= index) {
        EntryBatch cut = batches.get(i);
        batches.set(i, cut.range(cut.firstIndex(), index - 1));
      }
    }

    @Override
    public void idle(long commitIndex, Completion done) {
      done.completed(null);
    }

    @Override
    public void onDiskSpace(DiskSpaceListener listener) {}

    @Override
    public void retryAllocation() {}

    @Override
    public void stopWaitingForSpace() {}

    @Override
    public EntryBatch read(long firstIndex, long maxBytes) {
      synchronized (NonDurableMemoryStorage.this) {
        int low = 0;
        int high = batches.size();
        while (low < high) {
          int middle = (low + high) >>> 1;
          if (batches.get(middle).lastIndex() < firstIndex) {
            low = middle + 1;
          } else {
            high = middle;
          }
        }
        List<EntryBatch> wanted = new ArrayList<>();
        long bytes = 0;
        for (int i = low; i < batches.size() && bytes < maxBytes && wanted.size() < 64; i++) {
          wanted.add(batches.get(i));
          bytes += batches.get(i).byteLength();
        }
        return wanted.isEmpty() || firstIndex <= before.index()
            ? EntryBatch.EMPTY
            : EntryBatch.join(wanted).cut(firstIndex, maxBytes);
      }
    }

    @Override
    public SnapshotFiles snapshots() {
      return snapshots;
    }

    @Override
    public void resetAfter(SnapshotMeta snapshot, Completion done) {
      StorageException fencedError = fencedError();
      if (fencedError == null) {
        restartAfter(snapshot);
      }
      done.completed(fencedError);
    }

    @Override
    public long compactedIndex() {
      synchronized (NonDurableMemoryStorage.this) {
        return before.index();
      }
    }

    @Override
    public void close() {
      snapshots.close();
      synchronized (NonDurableMemoryStorage.this) {
        open = false;
      }
    }
  }
}
