package io.bowline.raft.runtime;

import io.bowline.raft.core.Input;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.Message;
import io.bowline.raft.runtime.apply.ApplyPipeline;
import io.bowline.raft.runtime.log.TailCache;
import io.bowline.raft.runtime.request.ProposalTracker;

/// Decides when a follower lets committed entries accumulate, so that it wakes its apply stage once
/// for many rounds of replication. It does so only while nobody waits for its state machine.
///
/// 1. Each heartbeat starts a window, which ends shortly before the next heartbeat is due. The
///    reply to that heartbeat therefore reports a current applied index.
/// 2. Within the window, an iteration that only stores entries does not wake the apply stage. Any
///    other input does, such as a heartbeat, a timer, a status request or a leadership transfer.
/// 3. The backlog stays small enough for the tail cache, and for a new leader to apply at once.
/// 4. A replica that serves reads or watches does not batch at all.
///
/// Batching needs no timer of its own. A follower already learns of the last commit only from the
/// next heartbeat, and [HealthMonitor] runs an iteration if the leader falls silent.
///
/// Owned by the Raft stage.
final class FollowerApplyBatcher {
  private static final long MAX_WINDOW_NANOS = 100_000_000L;
  private static final long MAX_BACKLOG_BYTES = 256 << 10;
  private static final long MAX_BACKLOG_APPLY_NANOS = 2_000_000L;

  /// How long after a read the replica expects more reads.
  private static final long READ_MEMORY_NANOS = 60_000_000_000L;

  private final long windowNanos;
  private final ApplyPipeline apply;
  private final TailCache tail;
  private final ProposalTracker proposals;
  private final HealthMonitor health;

  private long windowEndsAt;
  private long expectsReadsUntil;

  /// The last membership entry that was received. Applying it may raise the group's levels.
  private long membershipIndex;

  /// The size of the entries that were received since the apply stage was last allowed to run.
  private long backlogBytes;

  /// Whether the current iteration has handled anything but entries and their writes.
  private boolean hasOtherInput;

  FollowerApplyBatcher(
      long heartbeatNanos,
      long nowNanos,
      ApplyPipeline apply,
      TailCache tail,
      ProposalTracker proposals,
      HealthMonitor health) {
    this.windowNanos = Math.min(MAX_WINDOW_NANOS, heartbeatNanos - heartbeatNanos / 8);
    this.windowEndsAt = nowNanos;
    this.expectsReadsUntil = nowNanos;
    this.apply = apply;
    this.tail = tail;
    this.proposals = proposals;
    this.health = health;
  }

  /// Records an item that the current iteration has taken from the mailbox.
  void onItem(Mailbox.Item item, long nowNanos) {
    if (item instanceof Mailbox.Received received) {
      if (received.message() instanceof Message.AppendEntries append) {
        onEntries(append.entries());
        return;
      } else if (received.message() instanceof Message.Heartbeat) {
        windowEndsAt = nowNanos + windowNanos;
      }
    } else if (item instanceof Mailbox.CoreInput event && event.input() instanceof Input.Durable) {
      return;
    } else if (item instanceof Mailbox.Queries) {
      expectsReadsUntil = nowNanos + READ_MEMORY_NANOS;
    }
    hasOtherInput = true;
  }

  private void onEntries(EntryBatch entries) {
    backlogBytes += entries.byteLength();
    if (!entries.memberships().isEmpty()) {
      membershipIndex = entries.lastIndex();
    }
  }

  /// Ends an iteration, and returns whether the apply stage may stay asleep.
  boolean finishIteration(long nowNanos) {
    boolean mayWait =
        !hasOtherInput && nowNanos - windowEndsAt < 0 && !isAwaited(nowNanos) && isBacklogSmall();
    hasOtherInput = false;
    if (!mayWait) {
      backlogBytes = 0;
    }
    return mayWait;
  }

  private boolean isAwaited(long nowNanos) {
    return nowNanos - expectsReadsUntil < 0
        || apply.watches().hasRegistrations()
        || apply.lastApplied() < membershipIndex
        || health.awaitsApply()
        || proposals.hasPending(); // a former leader still owes their outcomes
  }

  private boolean isBacklogSmall() {
    return backlogBytes < Math.min(MAX_BACKLOG_BYTES, tail.capacity() / 4)
        && apply.estimateBacklogNanos() < MAX_BACKLOG_APPLY_NANOS;
  }
}
