package io.bowline.raft;

/// The application state that Raft replicates (Raft paper §2). It is called by one thread at a
/// time. Implement it for plain Raft, or declare a `RocksService` instead.
///
/// It must be deterministic: the same commands in the same order must produce the same state and
/// replies on every replica. Do not depend on clocks, random numbers or anything else that is local
/// to a machine. Use [CommittedBatch#timeNanos()] for time.
///
/// ```java
/// class Guestbook implements StateMachine<String, Long> {
///   private final Map<String, Long> counts = new TreeMap<>();
///
///   public void apply(CommittedBatch<String, Long> batch) {
///     while (batch.next()) {
///       batch.reply(counts.merge(batch.command(), 1L, Long::sum));
///     }
///   }
///
///   public Long query(String guest) {
///     return counts.getOrDefault(guest, 0L);
///   }
/// }
/// ```
///
/// **It must be empty when the group opens,** unless it is a [DurableState] that this replica has
/// filled. A preloaded state is outside the log, so nothing makes it equal on all members. Bring
/// existing data with `Restoration.importState`, in `raft-tools`.
///
/// In production, also implement [Snapshottable], because the log otherwise grows forever.
///
/// @param <C> the command and query type
/// @param <R> the reply type
public interface StateMachine<C, R> {
  /// Applies committed commands in order. Call [CommittedBatch#next()] until it returns false, and
  /// [CommittedBatch#reply] exactly once for each command.
  ///
  /// Proposers receive their replies after this method returns. It may be slow, but the node then
  /// refuses new requests that would miss their deadline. If it leaves the thread's interrupt flag
  /// set, the flag is cleared.
  ///
  /// @param batch the commands; valid only during this call
  /// @throws Exception to halt this node. Entries are never skipped, so a deterministic failure
  ///   halts every replica at the same index; docs/guide/state-machine.md explains how to recover
  void apply(CommittedBatch<C, R> batch) throws Exception;

  /// Answers a query without modifying the state. Called between batches.
  ///
  /// @param query the query
  /// @return the answer; not null
  /// @throws Exception to refuse this read. The node keeps running, even after an `Error`, unless
  ///   it ran out of memory
  R query(C query) throws Exception;
}
