package io.bowline.raft.runtime;

import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.runtime.exec.NodeEnvironment;
import io.bowline.raft.runtime.service.BuiltInCommand;
import io.bowline.raft.runtime.service.BuiltInProposer;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.LongFunction;

/// Proposes built-in commands through the node's current leadership.
///
/// @param leaderships returns the proposer for a term
record LeadershipProposer(
    NodeEnvironment environment,
    NodeComponents parts,
    LongFunction<BuiltInCommand.Proposer> leaderships)
    implements BuiltInProposer {

  @Override
  public int featureLevel() {
    return parts.peers.membership().settings().featureLevel();
  }

  @Override
  public long termFrom(int minFeatureLevel) {
    long term = parts.lifecycle.view().term();
    return parts.leaderServices.leads(term) && featureLevel() >= minFeatureLevel ? term : 0;
  }

  @Override
  public FoundingId bootstrapId() {
    return Objects.requireNonNull(parts.lifecycle.bootstrapId());
  }

  @Override
  public void propose(BuiltInCommand command, long term, Consumer<Outcome<?>> receiver) {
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
}
