package io.bowline.raft.testkit.simulation;

/// The categories of injected faults. A run can be restricted to some of them.
public enum FaultArea {
  /// Partitions and message loss, delay or corruption.
  NETWORK,
  /// Process crashes, pauses and power cuts.
  NODE,
  /// I/O errors, stalls and loss or corruption of stored data.
  DISK,
  /// Changes in the rate of a machine's clock.
  CLOCK,
  /// Client faults, such as crashes and pauses.
  CLIENT,
  /// Planned operations, such as graceful restarts and membership changes.
  OPERATOR,
  /// User code, such as a state machine, codec or listener, that throws or blocks.
  FOREIGN,
  /// Periods in which all faults are suspended, so that the stricter guarantees of a healthy
  /// cluster can be checked.
  CALM
}
