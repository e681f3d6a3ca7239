package io.bowline.raft.model;

import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// The result of a proposal or read. There are three cases, because a timeout means neither success
/// nor failure.
///
/// @param <R> the state machine's reply type
public sealed interface Outcome<R> {
  /// The command was applied, or the read was served, at `index`, with the state machine's `reply`.
  ///
  /// @param founding the group's bootstrap ID. Indexes are comparable only within one bootstrap ID
  record Committed<R>(FoundingId founding, long index, R reply) implements Outcome<R> {}

  /// The command was not applied and never will be. It is safe to propose again if `refusal` is
  /// retryable.
  record NotCommitted<R>(Refusal refusal, @Nullable NodeId leader) implements Outcome<R> {
    /// Returns the leader, if the refusing node knew it.
    public Optional<NodeId> leaderHint() {
      return Optional.ofNullable(leader);
    }
  }

  /// The command may have been applied or may be applied later; or it was applied but its reply is
  /// unavailable. `reason` gives details. A retry is safe only within a session (thesis §6.3).
  record Unknown<R>(String reason) implements Outcome<R> {}

  /// Returns whether this is [Committed]. False does not mean that a command had no effect; see
  /// [Unknown].
  default boolean hasReply() {
    return this instanceof Committed<R>;
  }

  /// Returns the reply.
  ///
  /// @throws OutcomeException unless this is [Committed]
  default R orElseThrow() {
    return switch (this) {
      case Committed<R> committed -> committed.reply();
      case NotCommitted<R> refused -> throw new OutcomeException(refused);
      case Unknown<R> unknown -> throw new OutcomeException(unknown);
    };
  }

  /// Returns the reply, or throws the exception that `failure` creates from this outcome.
  default <X extends Throwable> R orElseThrow(Function<? super Outcome<R>, ? extends X> failure)
      throws X {
    if (this instanceof Committed<R> committed) {
      return committed.reply();
    }
    throw failure.apply(this);
  }

  /// Returns the reply, or `fallback` for both [NotCommitted] and [Unknown].
  default R orElse(R fallback) {
    return this instanceof Committed<R> committed ? committed.reply() : fallback;
  }

  /// Passes the reply to `action` if this is [Committed].
  default void ifCommitted(Consumer<? super R> action) {
    if (this instanceof Committed<R> committed) {
      action.accept(committed.reply());
    }
  }

  /// Converts the reply, if there is one. The case and its other components stay the same.
  default <S> Outcome<S> map(Function<? super R, ? extends S> mapper) {
    return switch (this) {
      case Committed<R> committed ->
          new Committed<>(committed.founding(), committed.index(), mapper.apply(committed.reply()));
      case NotCommitted<R> refused -> new NotCommitted<>(refused.refusal(), refused.leader());
      case Unknown<R> unknown -> new Unknown<>(unknown.reason());
    };
  }

  /// Calls the one function that matches this case, and returns its result.
  default <T> T fold(
      Function<? super R, ? extends T> onReply,
      Function<? super Refusal, ? extends T> onRefusal,
      Function<? super String, ? extends T> onUnknown) {
    return switch (this) {
      case Committed<R> committed -> onReply.apply(committed.reply());
      case NotCommitted<R> refused -> onRefusal.apply(refused.refusal());
      case Unknown<R> unknown -> onUnknown.apply(unknown.reason());
    };
  }
}
