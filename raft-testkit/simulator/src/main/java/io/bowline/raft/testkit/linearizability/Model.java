package io.bowline.raft.testkit.linearizability;

import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// The sequential specification of a service. All methods must be pure functions, because the
/// search calls them in any order and on many branches.
///
/// @param <S> the state of one key; immutable, with `equals` and `hashCode`
/// @param <I> the request type, with `equals` and `hashCode`
/// @param <O> the reply type
public interface Model<S, I, O> {
  /// Returns the partition that the request accesses. Partitions must be independent. They are
  /// checked separately, which makes long histories feasible.
  ///
  /// @return a key with `equals` and `hashCode`; by default all requests share one key
  default Object key(I input) {
    return "";
  }

  /// The state of each key before all operations.
  S initial();

  /// Applies one request to a state.
  ///
  /// @param output the observed reply, or `null` if it is unknown
  /// @return the next state, or `null` if the reply is impossible in this state
  @Nullable S step(S state, I input, @Nullable O output);

  /// Returns the correct reply, for use in failure messages.
  ///
  /// @return the reply, or `null` (the default) if the model does not provide it
  default @Nullable O expected(S state, I input) {
    return null;
  }

  /// Whether the request never changes the state. The search ignores reads that have no reply.
  ///
  /// @return false by default, which is always safe but may be slower
  default boolean isRead(I input) {
    return false;
  }

  /// Returns a model specialized for one key's history. Called before the search, for example to
  /// precompute data for [#reachable].
  ///
  /// @return this model by default
  default Model<S, I, O> informed(List<Operation<I, O>> history) {
    return this;
  }

  /// Whether the reply is possible in this state or any later one. The search backtracks if it is
  /// not. For example, a counter that only grows can never return a lower value.
  ///
  /// @return true by default, which is always safe but may be slower
  default boolean mayStillAnswer(S state, I input, O output) {
    return true;
  }

  /// Returns a predicate for pruning the search. It must accept every state of every valid
  /// linearization. For example, the state of an append-only list must agree with the longest list
  /// read on their common prefix.
  ///
  /// @param outputs the replies of one key's completed operations
  /// @return by default a predicate that accepts every state
  default Predicate<S> reachable(List<O> outputs) {
    return _ -> true;
  }
}
