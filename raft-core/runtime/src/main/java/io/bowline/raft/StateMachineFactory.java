package io.bowline.raft;

import java.io.IOException;
import java.nio.file.Path;

/// Opens a state machine that has files of its own, such as a database. The group opens it after
/// checking its directory, and closes it with the node. `RocksService` is such a factory.
///
/// @param <C> the command and query type
/// @param <R> the reply type
/// @see RaftHost#group(io.bowline.raft.model.GroupId, StateMachineFactory)
@FunctionalInterface
public interface StateMachineFactory<C, R> {
  /// Opens or creates the state machine. Called by the thread that opens the group, and may block.
  ///
  /// @param directory for this state machine alone; the factory creates it if necessary
  /// @return a new state machine. If it is [AutoCloseable], it is closed after the node's last call
  ///   to it, or if the group fails to open
  /// @throws IOException to keep the group from opening
  StateMachine<C, R> open(Path directory) throws IOException;
}
