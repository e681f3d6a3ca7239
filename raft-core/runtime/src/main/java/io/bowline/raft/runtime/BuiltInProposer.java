package io.bowline.raft.runtime;

import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.runtime.exec.BuiltInCommand;
import io.bowline.raft.runtime.exec.NodeEnvironment;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/// Proposes built-in commands for the components of the Raft stage. Thread-safe.
///
/// @param leaderships returns the proposer for a term
record BuiltInProposer(
    NodeEnvironment environment,
    NodeComponents parts,
    LongFunction<BuiltInCommand.Proposer> leaderships) {

  /// Returns the effective level. Its raise need not be committed, because a command follows it in
  /// the log, and so cannot commit without it.
  int featureLevel() {
    return parts.peers.membership().settings().featureLevel();
  }

  /// Returns the term that this node leads, or 0 if it leads none or the group is below the level.
  long termFrom(int minFeatureLevel) {
    long term = parts.lifecycle.view().term();
    return parts.leaderServices.leads(term) && featureLevel() >= minFeatureLevel ? term : 0;
  }

  /// Must not be called before the node has led.
  FoundingId bootstrapId() {
    return Objects.requireNonNull(parts.lifecycle.bootstrapId());
  }

  /// Proposes the command in this term only. The receiver runs on the Raft stage.
  void propose(BuiltInCommand command, long term, Consumer<Outcome<?>> receiver) {
    // The command codec may be user code, which must not run on the Raft stage.
    var _ =
        CompletableFuture.completedFuture(command)
            .thenComposeAsync(
                own -> leaderships.apply(term).proposeBuiltIn(own),
                environment.retryingExecutor(NodeEnvironment.Stage.APPLY))
            .whenComplete((outcome, failure) ->
                parts.mailbox.execute(() ->
                    receiver.accept(
                        failure == null ? outcome : new Outcome.Unknown<>(failure.toString()))));
  }

  /// Returns the reason if the command was committed and the state machine rejected it.
  static @Nullable String rejectionOf(Outcome<?> outcome) {
    return outcome instanceof Outcome.NotCommitted<?> refused
            && refused.refusal() instanceof Refusal.Invalid invalid
            && invalid.kind() == Refusal.Invalid.Kind.REJECTED
        ? invalid.detail()
        : null;
  }
}
