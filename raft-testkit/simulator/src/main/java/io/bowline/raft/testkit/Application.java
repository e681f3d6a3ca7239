package io.bowline.raft.testkit;

import io.bowline.raft.testkit.service.Served;

/// A service to test in a simulated cluster: its state machine, codecs, client workload and
/// correctness conditions.
///
/// Concurrent runs may share one instance, so it must hold no per-run state.
///
/// @param <C> the command and query type
/// @param <R> the reply type
public interface Application<C, R> extends Served<C, R> {
  /// Checks the client outcomes and the replicas' final states at the end of a run, after faults
  /// have stopped and the replicas have caught up. Any unchecked exception fails the run.
  ///
  /// @throws AssertionError if the final state is wrong
  default void checkEnd(RunEnd<C, R> end) {}
}
