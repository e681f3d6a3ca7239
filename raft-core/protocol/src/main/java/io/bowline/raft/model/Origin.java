package io.bowline.raft.model;

/// Identifies the change request that produced a membership. It is stored in the entry, so that a
/// later leader recognizes a retry of the request (protocol.md rule 23).
///
/// @param readIndex the index of the last membership before this request's first step
/// @param wish a hash of the requested changes
/// @param done whether this membership is the request's final step
public record Origin(long readIndex, long wish, boolean done) {
  /// The origin of the initial membership, which no request produced.
  public static final Origin NONE = new Origin(0, 0, true);
}
