package io.bowline.raft;

import java.nio.file.Path;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.Callable;

/// A [DurableState] that can make its writes durable on request, so that the log can be compacted
/// without copying the state.
///
/// In a group with at least three voters from feature level 3 on, a node compacts its log after a
/// sync and stores only a small *metadata snapshot*. It calls [#snapshot()] only when a peer, a
/// backup or an operator needs the whole state. The database is then the node's only copy of the
/// compacted entries: if it is lost, the node needs the leader's snapshot. Other groups take full
/// snapshots as usual, and so does a node whose database is on [another mount][#location] than its
/// log.
///
/// The node also syncs 5 to 50 seconds after a command, and after a raise of the application level,
/// so that a restart replays few commands. The databases of a host take turns at these syncs.
///
/// At every feature level, the node also syncs after each [#restore], and then stores the applied
/// position with [#store]. So `restore` may bypass the database's log, and a finished restore is
/// not repeated after a restart.
public interface SyncableState extends DurableState {
  /// Commits any open transaction, and returns a task that makes all earlier writes of `apply` and
  /// [#restore] survive a power failure. This method is called between batches, like [#snapshot()],
  /// and should return quickly.
  ///
  /// The task runs at most once, usually on another thread, and may block. Later batches are
  /// applied while it runs; it need not cover them. Tasks never overlap each other, but one may run
  /// while an earlier [#snapshot()] is being written. A task may be dropped without being run, so
  /// it must not hold resources. If it throws, nothing is compacted and the node halts, because a
  /// database may lose writes after a failed fsync even if the next one succeeds. The exception is
  /// [io.bowline.raft.disk.StorageException#full], which states that no write was lost: the node
  /// then syncs again later. Instead of halting, the node may also [reopen][#needsReopening] the
  /// database, or heal it after a failed checksum or read.
  ///
  /// @return the task, whose result is ignored; not null
  /// @throws Exception if the transaction cannot be committed; the node then halts
  Callable<Void> beginSync() throws Exception;

  /// Tells the state machine how far the local log is durable, so that a leader can apply committed
  /// entries without waiting for its own disk. This is optional: by default, the node applies only
  /// entries that it has stored. A state machine that opts in must:
  ///
  /// 1. Write the held batches that end at or before `storedIndex`, in their order.
  /// 2. From now on, *hold* each batch that ends after `storedIndex`: keep its writes and
  ///    [records][CommittedBatch#records] on the heap, where no flush can reach them. A database
  ///    that is ahead of its log cannot be opened after a crash. A batch ends at the
  ///    [CommittedBatch#index] that follows the last call of `next`.
  /// 3. Show held writes to later commands, queries, timers and snapshots, but not in [#stored].
  /// 4. Fail a [sync task][#beginSync] if a batch that was held when it began is not written yet.
  ///    The node runs the task, and writes a snapshot, only after that.
  ///
  /// Called between batches, and never during another call of the apply stage. The first call comes
  /// while the node opens, with `Long.MAX_VALUE`. An orderly close makes a last one.
  ///
  /// @param storedIndex the last entry whose writes may reach the disk, or `Long.MAX_VALUE` if
  ///   nothing needs to be held
  /// @return about how many bytes of heap the held batches take, which is positive exactly if there
  ///   are any. The host limits their sum. Always empty if the state machine cannot hold writes
  /// @throws Exception if a write fails; the node treats that like a failed batch
  default OptionalLong holdWritesAfter(long storedIndex) throws Exception {
    return OptionalLong.empty();
  }

  /// Forgets all [held][#holdWritesAfter] batches, as a crash would, and anything in memory that
  /// was derived from them. Later batches are not held until the node asks again.
  ///
  /// The node calls this when it opens and, if batches may be held, before a restore or a
  /// reopening, and when it ends. It is never called during `apply`. It must neither block nor
  /// throw, even if the database has failed or is closed.
  default void discardHeldWrites() {}

  /// Estimates the size of a full snapshot. The node does not start an uncompressed one unless its
  /// disk has room for it. Called between batches; it should return quickly.
  ///
  /// @return the approximate number of bytes that [#snapshot()] would write; at least 0
  long estimatedSnapshotBytes();

  /// Returns the database's file or directory. Called once, while the node opens; it must not
  /// throw.
  ///
  /// @return by default empty, which stands for the path that a [StateMachineFactory] was given.
  ///   Without a factory, the node then assumes that the database is beside its log
  /// @see RaftHost.Builder#persistentDatabaseVolume
  default Optional<Path> location() {
    return Optional.empty();
  }
}
