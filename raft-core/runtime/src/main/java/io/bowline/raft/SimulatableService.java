package io.bowline.raft;

import io.bowline.raft.model.Command;
import io.bowline.raft.model.Reply;

/// A service that gives the simulator its state machines, their hash and their state after a crash.
/// `RocksService` is such a service, and the testkit's `ServiceUnderTest.of` accepts it. Concurrent
/// runs may share an instance, so it must be thread-safe.
///
/// @param <M> the state machine type, which must also be a [DurableState]
public interface SimulatableService<M extends QueryableStateMachine<Command, Reply>> {
  /// Creates a deterministic state machine that uses no file or thread.
  ///
  /// @return an empty state machine that shares no state with the others
  M inMemory();

  /// Hashes the entire state for the simulator, which calls this after every command, also within a
  /// batch.
  ///
  /// @param machine from [#inMemory] or [#afterCrash]
  /// @return a value that is equal on all replicas that have applied the same commands
  long stateHash(M machine);

  /// Simulates the restart of a process that died, possibly within a batch.
  ///
  /// @param machine from [#inMemory] or this method
  /// @return a state machine that holds only the transactions that survive the crash
  M afterCrash(M machine);
}
