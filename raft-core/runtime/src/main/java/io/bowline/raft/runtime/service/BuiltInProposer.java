package io.bowline.raft.runtime.service;

import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.Refusal;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Proposes built-in commands for the components of the Raft stage. Thread-safe.
public interface BuiltInProposer {
  /// Returns the effective level. Its raise need not be committed, because a command follows it in
  /// the log, and so cannot commit without it.
  int featureLevel();

  /// Returns the term that this node leads, or 0 if it leads none or the group is below the level.
  long termFrom(int minFeatureLevel);

  /// Must not be called before the node has led.
  FoundingId bootstrapId();

  /// Proposes the command in this term only. The receiver runs on the Raft stage.
  void propose(BuiltInCommand command, long term, Consumer<Outcome<?>> receiver);

  /// Returns the reason if the command was committed and the state machine rejected it.
  static @Nullable String rejectionOf(Outcome<?> outcome) {
    return outcome instanceof Outcome.NotCommitted<?> refused
            && refused.refusal() instanceof Refusal.Invalid invalid
            && invalid.kind() == Refusal.Invalid.Kind.REJECTED
        ? invalid.detail()
        : null;
  }
}
