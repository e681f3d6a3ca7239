package io.bowline.raft;

import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.runtime.NodeRuntime;
import java.util.Objects;

/** Builds the outcomes of requests that were made in this process. */
final class LocalOutcomeFactory {
  private LocalOutcomeFactory() {}

  /**
   * Returns a {@code Committed} outcome. It includes the group's bootstrap ID, which is always
   * known here because nothing commits before bootstrap completes.
   */
  static <T> Outcome<T> committed(NodeRuntime runtime, long index, T reply) {
    return new Outcome.Committed<>(Objects.requireNonNull(runtime.bootstrapId()), index, reply);
  }

  /** Counts the refusal, and returns it with the current leader as a hint. */
  static <T> Outcome<T> refused(NodeRuntime runtime, Refusal refusal) {
    runtime.refusals().count(refusal);
    return new Outcome.NotCommitted<>(refusal, runtime.view().leader());
  }
}
