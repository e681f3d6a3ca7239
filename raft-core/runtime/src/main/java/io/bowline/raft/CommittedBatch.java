package io.bowline.raft;

import io.bowline.raft.model.StateRecord;
import java.util.List;

/// A cursor over the committed commands that a [StateMachine] must apply. Retries of session
/// commands have already been filtered out, so each such command appears once.
///
/// A batch is valid only during one `apply` call, and only on the calling thread. Tests can
/// implement this interface to drive a state machine without a node.
///
/// @param <C> the command type
/// @param <R> the reply type
public interface CommittedBatch<C, R> {
  /// Advances to the next command.
  ///
  /// @return false if there are no more commands
  /// @throws IllegalStateException if [#reply] was not called for the previous command
  boolean next();

  /// Returns the log index of the current command. After [#next] has returned false, it returns the
  /// index of the batch's last entry, which need not be a command. A wrapper must forward that too.
  ///
  /// @return at least 1, and higher for each later command
  long index();

  /// Returns the term of the current command's entry. It is the same on every replica and never
  /// decreases along the log. A restore or a recovery skips a million terms, but reuses the indexes
  /// and the counter values of lost writes. So derive a fencing token or a revision from the term
  /// if it must never repeat.
  ///
  /// @return at least 1; the default implementation, meant for tests, returns 1, so a wrapper must
  ///   forward the call
  default long term() {
    return 1;
  }

  /// Returns the replicated time of the current command. It is the same on every replica and never
  /// decreases along the log. It is not wall-clock time: it advances with the leader's monotonic
  /// clock, also while the group is idle, and never faster. It stops while the group has no leader.
  /// The time since the last entry is also lost if all members restart, or if a crashed leader is
  /// back in time to win the next election.
  ///
  /// @return nanoseconds since an arbitrary origin that is fixed for the group
  long timeNanos();

  /// Returns the group's application level (the version of the application's behavior that is
  /// enabled) at the current command. It is the same on every replica and never decreases along the
  /// log, but it can rise within a batch. Once [#next] has returned false, it is the level after
  /// the batch. See docs/guide/releases.md.
  ///
  /// @return from 1 to [GroupBuilder#applicationLevel]; the default implementation, meant for
  ///   tests, returns 1
  default int applicationLevel() {
    return 1;
  }

  /// Returns the group's feature level (the version of Bowline's behavior that is enabled) at the
  /// current command. Like the [#applicationLevel], it is the same on every replica.
  ///
  /// @return at least 1; the default implementation, meant for tests, returns 1, so a wrapper must
  ///   forward the call
  default int featureLevel() {
    return 1;
  }

  /// Decodes the current command from its log entry. Each call decodes it again.
  ///
  /// @return the command
  C command();

  /// Sets the reply to the current command.
  ///
  /// @param reply the value that the proposer receives; not null
  /// @throws IllegalStateException if the command already has a reply; the node then halts
  void reply(R reply);

  /// Announces that the state under a key has changed, so that this replica's watches on it read
  /// again after the batch. Call it for every change that can make a [waiting
  /// query][io.bowline.raft.model.QueryType#waitingOn] ready, or that watch sleeps until its wait
  /// ends. An extra signal costs each matching watch one read. Without watches, the call does
  /// nothing.
  ///
  /// ```java
  /// jobs.put(id, job);
  /// batch.signal("jobs/" + id); // Wakes the topics "", "jobs/" and "jobs/" + id, among others.
  /// ```
  ///
  /// It may be called at any point of `apply`. A restore wakes all watches by itself. The default
  /// implementation, meant for tests, does nothing, so a wrapper must forward the call.
  ///
  /// @param key wakes the watches whose topic is a prefix of it; not null
  default void signal(String key) {}

  /// Asks for this batch to end with the current command, for example because its transaction has
  /// grown large. The remaining commands arrive in the next batch. Keep calling [#next] until it
  /// returns false, because the default implementation ignores the request.
  default void endEarly() {}

  /// Returns the library's bookkeeping records, which a [DurableState] must store in the same
  /// transaction as the effects of this batch. Call it after [#next] has returned false, even if
  /// the batch had no commands.
  ///
  /// @return the records to put or delete; the default implementation, meant for tests, returns
  ///   none
  /// @throws IllegalStateException if commands remain in the batch
  default List<StateRecord> records() {
    return List.of();
  }
}
