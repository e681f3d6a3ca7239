package io.bowline.raft.host.request;

import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.runtime.NodeRuntime;
import java.util.Objects;

/// Builds the outcomes of requests that were made in this process.
public final class LocalOutcomeFactory {
  private LocalOutcomeFactory() {}

  /// Returns a `Committed` outcome. The outcome includes the unique ID that the group received when
  /// it was bootstrapped. That ID is always known here, because nothing commits before bootstrap
  /// completes.
  static <T> Outcome<T> committed(NodeRuntime runtime, long index, T reply) {
    return new Outcome.Committed<>(Objects.requireNonNull(runtime.bootstrapId()), index, reply);
  }

  /// Adds the refusal to the node's statistics, and returns a `NotCommitted` outcome that names the
  /// current leader so that the caller can retry there.
  public static <T> Outcome<T> refused(NodeRuntime runtime, Refusal refusal) {
    runtime.refusals().count(refusal);
    return new Outcome.NotCommitted<>(refusal, runtime.view().leader());
  }
}
