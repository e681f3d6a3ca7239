package io.bowline.raft.runtime.call;

import io.bowline.raft.model.Payload;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Consumer;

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
  record ReadyCall(String key, long startIndex, int attempt, Payload request, long position) {}

  /// The state of one call table.
  ///
  /// @param failures how often the oldest call that has failed did so, or 0 if there is none
  /// @param hasHandlerFailed whether that call has a result, which its handler has not accepted
  record Backlog(List<ReadyCall> ready, int failures, boolean hasHandlerFailed) {}

  /// A result that its handler has accepted.
  record AppliedResult(String table, Payload request, Payload result) {}

  /// Returns the names of the declared call tables.
  Set<String> callTables();

  /// Reads a part of a table's queue. The work does not depend on the length of the queue.
  ///
  /// @param afterPosition that of the last call that was read, or 0 to start at the front
  /// @param limit the most calls to return; not negative
  Backlog backlog(String table, long afterPosition, int limit);

  /// Returns the replicated time at which the oldest pending call of any table was started.
  OptionalLong oldestCallStart();

  /// For tests: replaces the listener, which runs on the thread that applies commands.
  void setResultListener(Consumer<AppliedResult> listener);
}
