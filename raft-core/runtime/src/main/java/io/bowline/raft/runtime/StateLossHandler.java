package io.bowline.raft.runtime;

import io.bowline.raft.core.CoreStatus;
import io.bowline.raft.core.Input;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.protocol.SnapshotMeta;
import io.bowline.raft.runtime.exec.HaltHandler;
import io.bowline.raft.runtime.observe.NodeObserver;
import io.bowline.raft.storage.RaftStorage;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Reacts when the local snapshots and log no longer suffice to rebuild the state machine. Only a
/// peer can supply the missing state, so the node waits for a snapshot, or halts if it is the only
/// voter (durability.md rule P6).
///
/// Called by the apply stage; decides on the Raft stage.
///
/// @param compactedAtStart the index just before the first log entry at startup
/// @param committedAtStart the log prefix that a snapshot or a database covered at startup, if any
record StateLossHandler(
    Incarnation self,
    long compactedAtStart,
    @Nullable SnapshotMeta committedAtStart,
    RaftStorage storage,
    Mailbox mailbox,
    NodeLoop loop,
    LongSupplier lastApplied,
    NodeObserver observer,
    HaltHandler haltHandler) {

  /// Called with true when the state is lost, and with false once it is restored.
  ///
  /// @param isDamaged whether the cause is a damaged database, which has been reported already
  /// @param atLeast the index that the leader's snapshot must reach, or 0
  void onStateLost(boolean lost, boolean isDamaged, long atLeast) {
    mailbox.post(new Input.StateLost(lost, atLeast));
    if (lost) {
      // A restore can fail before the core starts, when only the initial members are known.
      loop.withCoreStatus(status -> haltOrAwaitSnapshot(status, isDamaged));
    }
  }

  private void haltOrAwaitSnapshot(CoreStatus status, boolean isDamaged) {
    boolean isAlone = isSoleVoter(status);
    if (isAlone && isDamaged) {
      String reason =
          "the database is corrupt, and the group has no other voter to restore from: see"
              + " docs/operations/damaged-database.md";
      haltHandler.halt(reason, new StorageException(reason));
    } else if (isAlone) {
      String reason =
          "no snapshot is intact that reaches the start of the log (the state is at index "
              + lastApplied.getAsLong()
              + ", and the log found at startup begins after index "
              + compactedAtStart
              + "), and the group has no other voter to restore from. If the state machine has"
              + " a database, check that this is the right one: see"
              + " docs/operations/recover.md#a-survivor-with-a-database";
      haltHandler.halt(reason, new StorageException(reason));
    } else if (!isDamaged) {
      observer.onStateLost();
    }
  }

  /// Whether this replica is the only voter in its latest membership. That membership need not be
  /// known as committed: a node without state never leads, so it would never learn that.
  private boolean isSoleVoter(CoreStatus status) {
    // The lost entries may have added voters, unless a later membership is known or this node has
    // never met a peer.
    long knownAt =
        Math.max(
            status.membershipIndex(),
            committedAtStart == null ? 0 : committedAtStart.last().index());
    return (knownAt >= compactedAtStart || storage.remembered().isEmpty())
        && status.effective().members().stream()
            .filter(member -> member.role().votes())
            .allMatch(member -> self.equals(member.incarnation()));
  }
}
