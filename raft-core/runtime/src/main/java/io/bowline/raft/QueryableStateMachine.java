package io.bowline.raft;

import io.bowline.raft.model.CommandType;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.QueryType;
import io.bowline.raft.runtime.service.InvalidQueryException;
import java.util.List;
import java.util.function.LongSupplier;

/// A state machine whose queries have their own request and reply types. Callers pass a [QueryType]
/// to `RaftClient.read` or `RaftNode.read`.
///
/// @param <C> the command type
/// @param <R> the type of replies to commands
public interface QueryableStateMachine<C, R> extends StateMachine<C, R> {
  /// Lists the queries that this state machine answers. Called once, when the node opens. If
  /// `restore` assigns a new object to a field, read that field in a lambda: a method reference
  /// such as `values::get` would keep the old object.
  ///
  /// @return one handler per query name, each from [QueryType#handledBy] or
  ///   [QueryType#handledOnView]
  List<QueryType.Handler<?, ?>> queryHandlers();

  /// Lists the commands of a state machine of [io.bowline.raft.model.Command]s. The group derives
  /// its codecs and its application level from them. Called when the node opens.
  ///
  /// @return by default none, as for a state machine with plain commands
  default List<CommandType<?, ?>> commandTypes() {
    return List.of();
  }

  /// Describes the levels and tables of this version of the service. Called when the node opens,
  /// and by the simulator.
  ///
  /// @return by default only the level that the [#commandTypes] imply
  default ServiceDeclaration serviceDeclaration() {
    return ServiceDeclaration.implying(
        commandTypes().stream().mapToInt(CommandType::impliedLevel).max().orElse(1));
  }

  /// Receives the clock with which a query can tell how much of a TTL is left. Called once, when
  /// the node opens. The default does nothing.
  ///
  /// @param clock estimates the current [replicated time][CommittedBatch#timeNanos], as the time of
  ///   the last applied entry plus the local time since. Thread-safe. It differs between replicas
  ///   and can step back, so `apply` must not use it
  default void attachClock(LongSupplier clock) {}

  /// Receives the ID of the group. Called once, when the node opens, before it applies a command.
  /// The default does nothing.
  ///
  /// @param group the group that replicates this state machine
  default void attachGroup(GroupId group) {}

  /// Refuses a query that names no [QueryType]. Override it to answer such queries too.
  @Override
  default R query(C query) throws Exception {
    throw new InvalidQueryException(
        "this state machine answers only typed queries: call read with a QueryType");
  }
}
