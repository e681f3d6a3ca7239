package io.bowline.raft.testkit.service;

import static java.util.Objects.requireNonNull;

import io.bowline.raft.model.QueryType;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/// The calls that simulated clients and nodes make of one typed query.
///
/// @param type the query
/// @param first generates a request, with no other source of randomness
/// @param next null if the query is read. Otherwise it is watched in a loop, and this function
///   computes the next request from the last one and its reply
/// @param expected computes a read's reply from the model's state and the request, or null if no
///   model checks the replies
/// @param <Q> the request type
/// @param <A> the reply type
public record QueryWorkload<Q, A>(
    QueryType<Q, A> type,
    Function<RandomGenerator, Q> first,
    @Nullable BiFunction<Q, A, Q> next,
    @Nullable BiFunction<Object, Q, A> expected) {
  /// Validates the components.
  ///
  /// @throws IllegalArgumentException if a query that cannot wait is to be watched, or if a watch
  ///   has an expected reply
  public QueryWorkload {
    requireNonNull(type, "type");
    requireNonNull(first, "first");
    if (next != null && type.waiting().isEmpty()) {
      throw new IllegalArgumentException(
          type + " cannot be watched: declare it with QueryType.waitingOn");
    }
    if (next != null && expected != null) {
      throw new IllegalArgumentException(
          "no model checks a watch of " + type + ": pass null for next or for expected");
    }
  }

  /// Creates a workload whose replies no model checks.
  public QueryWorkload(
      QueryType<Q, A> type,
      Function<RandomGenerator, Q> first,
      @Nullable BiFunction<Q, A, Q> next) {
    this(type, first, next, null);
  }
}
