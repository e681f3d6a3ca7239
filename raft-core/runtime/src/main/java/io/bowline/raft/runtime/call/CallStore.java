package io.bowline.raft.runtime.call;

import io.bowline.raft.model.Payload;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;

/// A state machine that stores calls to other systems. Each call table has a queue of the calls
/// that are ready for an attempt. A call joins at the end, and leaves when an outcome is applied.
///
/// The methods that read are thread-safe, and see only committed entries.
public interface CallStore {
  /// A call in the queue.
  ///
  /// @param startIndex as in [CallOutcome]
  /// @param attempt as in [CallOutcome]
  /// @param position its place in the queue, from 1. A table never assigns a position twice
  record ReadyCall(String key, long startIndex, int attempt, Payload request, long position) {
    public boolean isRetry() {
      return attempt > 0;
    }
  }

  /// Describes the oldest pending call of a table that has failed.
  ///
  /// @param failedAttempts how many of its attempts have failed
  /// @param isHandlerFailing whether it has a result, which its handler has not accepted
  record FailedCall(int failedAttempts, boolean isHandlerFailing) {
    public static final FailedCall NONE = new FailedCall(0, false);
  }

  /// A result that its handler has accepted.
  record AppliedResult(String table, Payload request, Payload result) {}

  /// Returns the names of the declared call tables.
  Set<String> callTables();

  /// Reads a table's queue, one call at a time, for as long as the visitor returns true.
  ///
  /// @param afterPosition that of the last call that was read, or 0 to start at the front
  /// @return whether the read has reached the end of the queue
  boolean readQueue(String table, long afterPosition, Predicate<ReadyCall> visitor);

  /// Returns [FailedCall#NONE] if no pending call of the table has failed.
  FailedCall oldestFailedCall(String table);

  /// Returns how many attempts of a call have failed, or 0 if it is not pending.
  int failedAttempts(String table, String key);

  /// For tests: returns the keys of all pending calls of a table.
  List<String> pendingKeys(String table);

  /// Returns the replicated time at which the oldest pending call of any table was started.
  OptionalLong oldestCallStart();

  /// For tests: replaces the listener, which runs on the thread that applies commands.
  void setResultListener(Consumer<AppliedResult> listener);
}
