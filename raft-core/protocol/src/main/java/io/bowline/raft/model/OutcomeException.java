package io.bowline.raft.model;

import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// Thrown by [Outcome#orElseThrow()] when a call has no reply. Check [#mayHaveBeenApplied] before
/// you submit the command again.
public final class OutcomeException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  /// Whether the outcome was [Outcome.Unknown].
  private final boolean mayHaveBeenApplied;

  private final transient @Nullable Refusal refusal;

  OutcomeException(Outcome.NotCommitted<?> outcome) {
    super(
        "the call was refused and had no effect: "
            + outcome.refusal()
            + outcome.leaderHint().map(leader -> ". The leader is " + leader).orElse(""));
    this.mayHaveBeenApplied = false;
    this.refusal = outcome.refusal();
  }

  OutcomeException(Outcome.Unknown<?> outcome) {
    super("the command may or may not have been applied: " + outcome.reason());
    this.mayHaveBeenApplied = true;
    this.refusal = null;
  }

  /// Returns true if the outcome was [Outcome.Unknown], false if the call had no effect.
  public boolean mayHaveBeenApplied() {
    return mayHaveBeenApplied;
  }

  /// Returns why the call was refused. Empty if the outcome was unknown, and after deserialization.
  public Optional<Refusal> refusal() {
    return Optional.ofNullable(refusal);
  }
}
