package io.bowline.raft.model;

import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The result of a proposal or read. There are three cases, because a timeout means neither success
 * nor failure.
 *
 * @param <R> the state machine's reply type
 */
public sealed interface Outcome<R> {
  /**
   * The command was applied, or the read was served, at {@code index}, with the state machine's
   * {@code reply}.
   *
   * @param founding the group's bootstrap ID. Indexes are comparable only within one bootstrap ID
   */
  record Committed<R>(FoundingId founding, long index, R reply) implements Outcome<R> {}

  /**
   * The command was not applied and never will be. It is safe to propose again if {@code refusal}
   * is retryable.
   */
  record NotCommitted<R>(Refusal refusal, @Nullable NodeId leader) implements Outcome<R> {
    /** Returns the leader, if the refusing node knew it. */
    public Optional<NodeId> leaderHint() {
      return Optional.ofNullable(leader);
    }
  }

  /**
   * The command may have been applied or may be applied later; or it was applied but its reply is
   * unavailable. {@code reason} gives details. A retry is safe only within a session (thesis §6.3).
   */
  record Unknown<R>(String reason) implements Outcome<R> {}
}
