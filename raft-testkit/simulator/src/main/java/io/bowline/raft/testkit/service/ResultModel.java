package io.bowline.raft.testkit.service;

import io.bowline.raft.CallType;

/// A model's counterpart of a result's handler, as `ServiceUnderTest.completing` describes.
///
/// @param type the calls whose results the model sees
/// @param transition applies one result
/// @param <S> the model's state type
/// @param <Q> the request type
/// @param <A> the result type
public record ResultModel<S, Q, A>(CallType<Q, A> type, Transition<S, Q, A> transition) {
  /// Computes a model's state after a result.
  ///
  /// @param <S> the model's state type
  /// @param <Q> the request type
  /// @param <A> the result type
  @FunctionalInterface
  public interface Transition<S, Q, A> {
    /// Returns the next state, and must not modify the given one.
    S apply(S state, Q request, A result);
  }
}
