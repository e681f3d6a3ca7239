package io.bowline.raft.runtime.scrub;

import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.RaftEvent;
import io.bowline.raft.model.SnapshotOutcome;
import io.bowline.raft.runtime.apply.ApplyPipeline;
import io.bowline.raft.runtime.exec.NodeEnvironment;
import io.bowline.raft.runtime.log.LogWriter;
import io.bowline.raft.runtime.observe.EventFeed;
import io.bowline.raft.runtime.observe.NodeMetrics;
import io.bowline.raft.runtime.state.SnapshotPurpose;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.storage.StoredFile;
import io.bowline.raft.storage.snapshot.SnapshotFiles;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Connects one replica to the host's [Scrubber]. It lists the replica's files, reports findings,
/// and makes corrupt entries unnecessary by taking a snapshot and compacting the log.
///
/// Thread-safe, except where noted. Listing and reporting do not wake a quiescent group.
public final class ReplicaRepairer implements ScrubTarget {
  /// How long a leader's log reads may keep failing, not counting the time to write a snapshot.
  private static final long READ_FAILURE_LIMIT_NANOS = 30_000_000_000L;

  private final GroupId group;
  private final RaftStorage storage;
  private final ApplyPipeline apply;
  private final LogWriter writer;
  private final boolean supportsSnapshots;
  private final BooleanSupplier isRemoved;
  private final NodeEnvironment environment;
  private final NodeMetrics metrics;
  private final EventFeed events;

  private volatile Runnable verifySoon = () -> {};
  private volatile long scrubBytesPerSecond;
  private volatile boolean stopped;
  private volatile boolean snapshotPending;
  private volatile @Nullable String snapshotFailure;

  /// The highest index up to which a repair has requested compaction.
  private volatile long discardedIndex;

  // The current series of failed log reads. Owned by the Raft stage.
  private long firstFailureNanos;
  private long lastFailureNanos;

  public ReplicaRepairer(
      GroupId group,
      RaftStorage storage,
      ApplyPipeline apply,
      LogWriter writer,
      boolean supportsSnapshots,
      BooleanSupplier isRemoved,
      NodeEnvironment environment,
      NodeMetrics metrics,
      EventFeed events) {
    this.group = group;
    this.storage = storage;
    this.apply = apply;
    this.writer = writer;
    this.supportsSnapshots = supportsSnapshots;
    this.isRemoved = isRemoved;
    this.environment = environment;
    this.metrics = metrics;
    this.events = events;
    this.lastFailureNanos = environment.nanoTime() - READ_FAILURE_LIMIT_NANOS;
  }

  /// Sets the scrubber that investigates this replica's failed reads.
  public void attachTo(Scrubber scrubber) {
    scrubBytesPerSecond = scrubber.bytesPerSecond();
    verifySoon = () -> storage.storedFiles().forEach(file -> scrubber.verifySoon(this, file));
  }

  GroupId group() {
    return group;
  }

  @Override
  public List<StoredFile> files() {
    // Snapshots come first, because a start verifies the log but may skip them, and the process may
    // not live for a whole pass.
    List<StoredFile> files = new ArrayList<>();
    SnapshotFiles snapshots = storage.snapshots();
    long generation = snapshots.generation();
    snapshots
        .stored()
        .forEach(last -> files.add(new SnapshotCheck(group, snapshots, last, generation)));
    files.addAll(storage.storedFiles());
    if (apply.isScannable() && scrubBytesPerSecond > 0) {
      files.add(new DatabaseCheck(group, apply, environment, scrubBytesPerSecond));
    }
    return files;
  }

  @Override
  public List<ReplicaRepairer> replicas() {
    return List.of(this);
  }

  @Override
  public boolean isOpen() {
    return !stopped;
  }

  @Override
  public void startRepairWrites() {
    writer.requestIdleCall();
  }

  /// Starts taking a snapshot, after which the log is compacted up to `index`. An existing snapshot
  /// is not trusted for this, because it is on the same disk and may be corrupt too. Called only by
  /// the scrubber.
  ///
  /// @param index 0 if only the snapshot is needed
  /// @return the obstacle to the repair, or null if there is none
  @Nullable String snapshotAndCompact(long index) {
    if (isRemoved.getAsBoolean() && (!supportsSnapshots || apply.lastApplied() < index)) {
      // No leader will ever tell it what is committed. Its entries must not simply be dropped,
      // because after a restart it votes until it learns of its removal again.
      return "its replica here was removed from the group. Destroy that replica";
    } else if (!supportsSnapshots) {
      return "its state machine does not support snapshots";
    } else if (apply.lastApplied() < index) {
      return "it has not applied the entries up to index "
          + index
          + ", for which it needs a leader and, if entries in the file were overwritten, new writes. If the group was destroyed or recovered without this replica, destroy the replica";
    } else if (index > 0 && index <= discardedIndex && hasSnapshotAtOrAfter(index)) {
      writer.compact(index);
      return null;
    }
    if (!snapshotPending) {
      snapshotPending = true;
      apply.requestSnapshot(SnapshotPurpose.COMPACTION, outcome -> onSnapshot(outcome, index));
    }
    return snapshotFailure;
  }

  /// Takes a snapshot so that the log can be compacted. The log is normally kept from the older
  /// snapshot, which an idle replica would never replace. If no entry was applied since the newest
  /// one, that fallback is therefore given up.
  public void shrinkLog() {
    SnapshotFiles snapshots = storage.snapshots();
    List<EntryId> before = snapshots.kept();
    apply.requestSnapshot(
        SnapshotPurpose.COMPACTION,
        outcome -> { // the node logs a failure
          if (outcome instanceof SnapshotOutcome.Taken taken
              && before.stream().anyMatch(last -> last.index() == taken.index())) {
            snapshots.discardBefore(taken.index());
            writer.compact(taken.index());
          }
        });
  }

  /// The snapshot of an earlier repair may have been found corrupt since.
  private boolean hasSnapshotAtOrAfter(long index) {
    return storage.snapshots().kept().stream().anyMatch(last -> last.index() >= index);
  }

  private void onSnapshot(SnapshotOutcome outcome, long index) {
    switch (outcome) {
      case SnapshotOutcome.Taken taken when taken.index() >= index -> {
        snapshotFailure = null;
        storage.snapshots().discardBefore(index);
        discardedIndex = Math.max(discardedIndex, index);
        writer.compact(index);
      }
      case SnapshotOutcome.NotTaken failed
          when failed.reason() != SnapshotOutcome.Reason.IN_PROGRESS ->
          snapshotFailure = "its snapshot failed (" + failed.reason() + ")";
      case SnapshotOutcome.Taken _, SnapshotOutcome.NotTaken _ -> {} // too old, or in progress
    }
    snapshotPending = false;
  }

  /// Starts a repair after the leader failed to read entries for a follower, which will then
  /// receive a snapshot instead. Called by the Raft stage.
  ///
  /// @return false if no snapshot can replace the entries, or if reads have failed for too long
  public boolean tryRepairAfterFailedRead(long firstIndex) {
    long now = environment.nanoTime();
    if (now - lastFailureNanos >= READ_FAILURE_LIMIT_NANOS
        || (snapshotPending && snapshotFailure == null)) {
      firstFailureNanos = now;
    }
    lastFailureNanos = now;
    if (!supportsSnapshots
        || firstIndex > apply.lastApplied()
        || now - firstFailureNanos >= READ_FAILURE_LIMIT_NANOS) {
      return false;
    }
    verifySoon.run();
    return true;
  }

  /// Updates metrics, unless the node has stopped and may have closed its metrics sink.
  synchronized void report(Consumer<NodeMetrics> update) {
    if (!stopped) {
      update.accept(metrics);
    }
  }

  synchronized void publishEvent(String text) {
    if (!stopped) {
      events.publish(RaftEvent.Kind.DISK, text);
    }
  }

  /// Ends verification and reporting. Called before the storage closes.
  public synchronized void stop() {
    stopped = true;
  }
}
