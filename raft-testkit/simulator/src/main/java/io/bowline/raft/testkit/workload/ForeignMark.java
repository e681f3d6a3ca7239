package io.bowline.raft.testkit.workload;

import io.bowline.raft.testkit.engine.Mark;
import io.bowline.raft.testkit.simulation.FaultArea;
import java.util.List;

/// Failures of user code, such as state machines and codecs, that a large batch of simulation runs
/// must provoke at least once.
public enum ForeignMark implements Mark {
  /// A codec threw on a node.
  CODEC_THREW(FaultArea.FOREIGN),
  /// A state machine threw from `apply`.
  APPLY_THREW(FaultArea.FOREIGN),
  /// A state machine threw from `query`.
  QUERY_THREW(FaultArea.FOREIGN),
  /// A state machine threw while taking or writing a snapshot.
  SNAPSHOT_THREW(FaultArea.FOREIGN),
  /// A state machine threw from `restore`.
  RESTORE_THREW(FaultArea.FOREIGN, FaultArea.NODE),
  /// A listener threw.
  LISTENER_THREW(FaultArea.FOREIGN),
  /// A metrics sink threw.
  METRICS_THREW(FaultArea.FOREIGN),
  /// A callback attached to a future threw.
  CALLBACK_THREW(FaultArea.FOREIGN),
  /// The callback executor rejected a task.
  CALLBACK_REJECTED(FaultArea.FOREIGN),
  /// User code left its thread interrupted.
  FOREIGN_INTERRUPTED(FaultArea.FOREIGN);

  // The field is immutable, although its type is not, because it comes from List.of.
  @SuppressWarnings("ImmutableEnumChecker")
  private final List<FaultArea> needs;

  ForeignMark(FaultArea... needs) {
    this.needs = List.of(needs);
  }

  @Override
  public List<FaultArea> needs() {
    return needs;
  }
}
