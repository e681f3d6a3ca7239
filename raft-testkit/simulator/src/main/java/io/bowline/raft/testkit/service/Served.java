package io.bowline.raft.testkit.service;

import io.bowline.raft.LeaderTask;
import io.bowline.raft.model.Codec;
import io.bowline.raft.testkit.linearizability.Model;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/// A service for a simulated cluster: a state machine with its codecs, the requests of its clients,
/// and a model of the right answers.
///
/// @param <C> the commands and queries
/// @param <R> the replies
public interface Served<C, R> {
  /// Returns the codec for commands and queries. Use the production codec.
  Codec<C> commands();

  /// Returns the reply codec. Equal replies must encode to equal bytes, because the bytes are
  /// compared.
  Codec<R> replies();

  /// Creates an empty state machine for a starting node.
  Replica<C, R> replica();

  /// Generates a client's next command.
  ///
  /// @param random the only permitted source of randomness
  /// @param serial the request number, counted from 1 across all clients of the run
  C command(RandomGenerator random, long serial);

  /// Generates a client's next read-only query.
  ///
  /// @param random the only permitted source of randomness
  /// @return `null` (the default) if the service has no queries; the client then sends a command
  default @Nullable C query(RandomGenerator random) {
    return null;
  }

  /// Returns the typed queries that clients and nodes read or watch during a run. The simulator
  /// checks that each reply is the handler's answer at an index that the read mode allows, that no
  /// watch misses a change, and that a waiting query never becomes ready without a signal.
  ///
  /// @return none by default. The replicas must be `QueryableStateMachine`s that handle them
  default List<QueryWorkload<?, ?>> typedQueries() {
    return List.of();
  }

  /// Returns the service's sequential specification. The simulator checks each reply against it at
  /// the reply's log index, and on some seeds also checks the client history for linearizability.
  /// It checks a typed query only if that has [QueryWorkload#expected] replies.
  ///
  /// @return `null` (the default) if there is no model; replicas are then only compared with each
  ///   other and checked against their invariant
  default @Nullable Model<?, Request<C>, R> model() {
    return null;
  }

  /// Returns the function that brings the [#model]'s state up to the replicated time of each
  /// command, in nanoseconds, as `ServiceUnderTest.advancingTime` describes.
  ///
  /// @return `null` (the default) if the model does not depend on the time
  default @Nullable BiFunction<?, Long, ?> timeTransition() {
    return null;
  }

  /// Returns the function that brings the [#model]'s state up to the date of each command, as
  /// `ServiceUnderTest.advancingDate` describes. It needs a [#timeTransition].
  ///
  /// @return `null` (the default) if the model does not depend on the date
  default @Nullable BiFunction<?, Instant, ?> dateTransition() {
    return null;
  }

  /// Returns the model's functions for the results of calls to other systems. They need a
  /// [#timeTransition], which may return its argument.
  ///
  /// @return none by default
  default List<ResultModel<?, ?, ?>> resultModels() {
    return List.of();
  }

  /// Returns, by call table, the function that gives the keys of the pending calls in a state of
  /// the [#model].
  ///
  /// @return none by default
  default Map<String, Function<Object, Collection<String>>> expectedCalls() {
    return Map.of();
  }

  /// Returns the fakes of the other systems that the service calls.
  ///
  /// @return none by default. Each call table needs one
  default List<FakeSystem<?>> fakeSystems() {
    return List.of();
  }

  /// Returns whether the service declares dates, so that the run needs wall clocks.
  default boolean usesDates() {
    return false;
  }

  /// Returns the names of the service's call tables.
  default Set<String> callTables() {
    return Set.of();
  }

  /// Returns the leader tasks of a starting node. They must use no thread, clock or executor of
  /// their own, and so must be driven by the futures of their node.
  ///
  /// @return none by default
  default List<LeaderTask<C, R>> leaderTasks() {
    return List.of();
  }

  /// Returns the level that this version declares with `GroupBuilder.applicationLevel`.
  default int applicationLevel() {
    return 1;
  }

  /// Returns the codecs that this version passes to `GroupBuilder.legacyCommands`, by level.
  default Map<Integer, Codec<?>> legacyCommands() {
    return Map.of();
  }

  /// Returns the version that the nodes run until they are upgraded, in a `SimulatedCluster` or a
  /// run that tests an upgrade.
  ///
  /// @return `null` (the default) if they start with this version
  default @Nullable Served<?, ?> previousVersion() {
    return null;
  }
}
