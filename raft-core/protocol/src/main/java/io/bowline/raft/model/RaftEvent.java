package io.bowline.raft.model;

/// An event on a node, with a description for operators.
public record RaftEvent(Kind kind, String text) {
  /// The event categories.
  public enum Kind {
    /// The role, term or leader changed, or a leadership transfer started.
    LEADERSHIP,
    /// The membership changed, or this node was removed.
    MEMBERSHIP,
    /// A snapshot was taken or restored.
    SNAPSHOT,
    /// Calls were refused. Reported with a count, at most once per second for each reason.
    REFUSAL,
    /// The disk is full or stalled, or a file is unreadable, corrupt or repaired.
    DISK,
    /// The node started or stopped serving, its reason for not serving changed, or it terminated.
    HEALTH,
    /// The event subscriber was too slow and missed events.
    MISSED,
    /// This replica's replies or state differ from another member's.
    DIVERGENCE
  }
}
