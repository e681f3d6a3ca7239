package io.bowline.raft;

import java.util.concurrent.Callable;

/**
 * A {@link DurableState} that can make its writes durable on request, so that the log can be
 * compacted without copying the state.
 *
 * <p>In a group with at least three voters at feature level 3, a node compacts its log after a sync
 * and stores only a small <em>metadata snapshot</em>. It calls {@link #snapshot()} only when a
 * peer, a backup or an operator needs the whole state. The database is then the node's only copy of
 * the compacted entries: if it is lost, the node needs the leader's snapshot. Other groups take
 * full snapshots as usual.
 *
 * <p>The node also syncs 5 to 50 seconds after a command, and after a raise of the application
 * level, so that a restart replays few commands. The databases of a host take turns at these syncs.
 *
 * <p>At every feature level, the node also syncs after each {@link #restore}, and then stores the
 * applied position with {@link #store}. So {@code restore} may bypass the database's log, and a
 * finished restore is not repeated after a restart.
 */
public interface SyncableState extends DurableState {
  /**
   * Commits any open transaction, and returns a task that makes all earlier writes of {@code apply}
   * and {@link #restore} survive a power failure. This method is called between batches, like
   * {@link #snapshot()}, and should return quickly.
   *
   * <p>The task runs at most once, usually on another thread, and may block. Later batches are
   * applied while it runs; it need not cover them. Tasks never overlap each other, but one may run
   * while an earlier {@link #snapshot()} is being written. A task may be dropped without being run,
   * so it must not hold resources. If it throws, nothing is compacted and the node halts, because a
   * database may lose writes after a failed fsync even if the next one succeeds. The exception is
   * {@link io.bowline.raft.disk.StorageException#full}, which states that no write was lost: the
   * node then syncs again later. Instead of halting, the node may also {@linkplain #needsReopening
   * reopen} the database, or heal it after a failed checksum or read.
   *
   * @return the task, whose result is ignored; not null
   * @throws Exception if the transaction cannot be committed; the node then halts
   */
  Callable<Void> beginSync() throws Exception;

  /**
   * Estimates the size of a full snapshot. The node does not start an uncompressed one unless its
   * disk has room for it. Called between batches; it should return quickly.
   *
   * @return the approximate number of bytes that {@link #snapshot()} would write; at least 0
   */
  long estimatedSnapshotBytes();
}
