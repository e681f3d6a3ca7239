package io.bowline.raft.runtime;

import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.runtime.apply.ApplyPipeline;
import io.bowline.raft.runtime.log.LogWriter;
import io.bowline.raft.runtime.log.TailCache;
import io.bowline.raft.runtime.observe.NodeMetrics;
import io.bowline.raft.runtime.state.UnstoredBudget;
import io.bowline.raft.runtime.state.UnstoredEntries;

/// Publishes the commit and durable indexes, once per loop iteration, to the log writer, the apply
/// stage, the tail cache and the metrics.
///
/// A follower applies the committed entries that it has stored. A leader also applies those that
/// only a quorum of the others has stored, so that its calls do not wait for its own disk (Raft
/// thesis, section 10.2.1). [UnstoredEntries] keeps their effects out of its files.
///
/// Owned by the Raft stage.
final class LogProgressPublisher {
  private final LogWriter writer;
  private final ApplyPipeline apply;
  private final TailCache tail;
  private final UnstoredBudget.Account unstoredBytes;
  private final NodeMetrics metrics;
  private long committed;
  private long durable;

  /// The log has no membership entry after this index.
  private long membershipIndex;

  /// The highest index that the apply stage was given. It never decreases.
  private long applicable;

  private long publishedStored;
  private long publishedDurable;
  private long publishedCommitted;

  LogProgressPublisher(
      LogWriter writer,
      ApplyPipeline apply,
      TailCache tail,
      UnstoredBudget budget,
      NodeMetrics metrics) {
    this.writer = writer;
    this.apply = apply;
    this.tail = tail;
    this.unstoredBytes = budget.openAccount();
    this.metrics = metrics;
  }

  /// Notes entries that replace the log from their first index on.
  void onAppended(EntryBatch batch) {
    if (!batch.memberships().isEmpty()) {
      membershipIndex = batch.lastIndex();
    }
  }

  /// Sets the commit index, which may exceed the local durable index.
  void setCommitIndex(long index) {
    committed = index;
  }

  /// Sets the local durable index. It decreases when entries are overwritten (durability.md rule
  /// O3).
  void setDurableIndex(long index) {
    durable = index;
  }

  /// Passes the commit and durable indexes to the components that use them. Queued log writes are
  /// started before entries are applied, because commit latency depends on those writes.
  ///
  /// @param isLeader whether this node is the leader. Clients wait for a leader's state machine, so
  ///   a leader never postpones applying in favour of a log write
  /// @param mayBatch whether a follower may leave its apply stage asleep
  /// @return the highest index that may be applied
  long publish(boolean isLeader, boolean mayBatch) {
    // The commit index in the log file may not exceed the durable index (durability.md rule O5).
    long stored = Math.min(committed, durable);
    if (stored != publishedStored) {
      publishedStored = stored;
      writer.setCommitIndex(stored);
    }
    boolean writes = writer.hasWork();
    if (writes) {
      writer.startQueuedWrites();
    }
    if (durable != publishedDurable) {
      tail.setDurableIndex(durable);
      if (applicable > publishedDurable) {
        // The apply stage reported the size before these entries could be evicted.
        metrics.setCacheBytes(tail.bytes());
      }
      publishedDurable = durable;
    }
    boolean wantsUnstored = committed > durable && isLeader && mayApplyUnstored();
    unstoredBytes.charge(wantsUnstored || applicable > durable ? tail.undurableBytes() : 0);
    boolean appliesUnstored = wantsUnstored && !unstoredBytes.isExhausted();
    applicable = Math.max(applicable, appliesUnstored ? committed : stored);
    apply.setStoredIndex(applicable > durable ? durable : UnstoredEntries.ALL_STORED);
    if (mayBatch && !isLeader) {
      apply.applyLater(applicable);
    } else {
      apply.applyTo(applicable, writes && !isLeader);
    }
    if (committed != publishedCommitted) {
      publishedCommitted = committed;
      metrics.setCommitIndex(committed);
    }
    return applicable;
  }

  /// A membership entry waits for the log, because applying it can change files, such as their
  /// format after a raised level. A full replica waits too, because it may need a snapshot to free
  /// space, and a snapshot of unstored entries waits for the log (durability.md rule F10).
  private boolean mayApplyUnstored() {
    return apply.acceptsUnstored() && membershipIndex <= durable && writer.hasSpace();
  }

  /// Returns this replica's share of the host's budget, because the node is stopping.
  void stop() {
    unstoredBytes.charge(0);
  }
}
