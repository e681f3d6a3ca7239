package io.bowline.raft.testkit.service;

import io.bowline.raft.DurableState;
import io.bowline.raft.StateMachine;
import io.bowline.raft.TimedStateMachine;
import java.util.function.Consumer;
import java.util.function.ToLongFunction;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/// The state machine of one simulated node, with hooks that let the simulator check its state.
/// Called only on the simulation thread.
///
/// @param <C> the command and query type
/// @param <R> the reply type
public interface Replica<C, R> extends StateMachine<C, R> {
  /// Returns a hash of the entire state; called after each reply. Nodes that have applied the same
  /// commands must return the same hash, so do not use identity hash codes or hash map iteration
  /// order.
  ///
  /// @return 0 by default, in which case only replies are compared
  default long stateHash() {
    return 0;
  }

  /// Checks the service's invariants. Called after each command and query.
  ///
  /// @throws AssertionError if an invariant is violated; this or any other exception fails the run
  default void checkInvariant() {}

  /// Returns the state machine under test.
  ///
  /// @return the machine that this replica wraps, or else this replica
  default StateMachine<?, ?> machine() {
    return this;
  }

  /// Simulates a restart of a [io.bowline.raft.DurableState]: returns a replica that holds only the
  /// transactions that this one committed. The process may have died during `apply` or `restore`.
  ///
  /// @return the recovered replica, which must also be a `DurableState`. With `null`, the default,
  ///   the node reuses this object as if every batch had been committed, or starts with an empty
  ///   replica if a batch was interrupted
  default @Nullable Replica<C, R> recoverAfterCrash() {
    return null;
  }

  /// Returns the source of this replica's deadlines and tick.
  ///
  /// @return by default this replica if it is a [TimedStateMachine], and otherwise null
  // The cast is safe because a class can implement StateMachine with only one pair of types.
  @SuppressWarnings("unchecked")
  default @Nullable TimedStateMachine<C, R> asTimedStateMachine() {
    return this instanceof TimedStateMachine<?, ?> timed ? (TimedStateMachine<C, R>) timed : null;
  }

  /// Wraps a state machine. The replica implements each optional interface that the machine does,
  /// such as [io.bowline.raft.Snapshottable] or [DurableState].
  ///
  /// @param machine the state machine under test
  /// @param hash as [#stateHash()]
  /// @param invariant as [#checkInvariant()]
  static <C, R, M extends StateMachine<C, R>> Replica<C, R> of(
      M machine, ToLongFunction<? super M> hash, Consumer<? super M> invariant) {
    return StateMachineReplicaAdapter.wrap(machine, hash, invariant, null);
  }

  /// Wraps a state machine whose state survives a restart.
  ///
  /// @param machine the state machine under test
  /// @param hash as [#stateHash()]
  /// @param invariant as [#checkInvariant()]
  /// @param recovery as [#recoverAfterCrash()]
  /// @throws IllegalArgumentException if the machine is not a [DurableState]
  static <C, R, M extends StateMachine<C, R>> Replica<C, R> of(
      M machine,
      ToLongFunction<? super M> hash,
      Consumer<? super M> invariant,
      UnaryOperator<M> recovery) {
    if (!(machine instanceof DurableState)) {
      throw new IllegalArgumentException(
          "a recovery function is set, but "
              + machine.getClass().getName()
              + " is not a DurableState. Implement that interface or remove the function");
    }
    return StateMachineReplicaAdapter.wrap(machine, hash, invariant, recovery);
  }
}
