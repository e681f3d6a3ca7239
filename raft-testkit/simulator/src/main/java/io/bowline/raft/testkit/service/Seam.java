package io.bowline.raft.testkit.service;

/// An extension point at which a node or client calls user code.
public enum Seam {
  /// Encoding a command or query.
  ENCODE_COMMAND,
  /// Decoding a command or query.
  DECODE_COMMAND,
  /// Encoding a reply.
  ENCODE_REPLY,
  /// Decoding a reply.
  DECODE_REPLY,
  /// Applying committed commands.
  APPLY,
  /// Querying the state machine.
  QUERY,
  /// Taking a snapshot.
  SNAPSHOT,
  /// Writing a snapshot.
  WRITE_SNAPSHOT,
  /// Restoring a snapshot.
  RESTORE,
  /// Notifying a listener.
  LISTENER,
  /// Reporting a metric.
  METRICS,
  /// Running a callback attached to a future.
  CALLBACK
}
