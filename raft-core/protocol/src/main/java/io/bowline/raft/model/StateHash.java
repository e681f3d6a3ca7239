package io.bowline.raft.model;

/// A hash of a replica's whole state. Two hashes are comparable only if they have the same version,
/// and come from the same log index of a group with the same bootstrap ID.
///
/// @param version the version of the state's canonical form
/// @param sha256 the SHA-256 of the canonical form, as 64 hexadecimal digits
public record StateHash(int version, String sha256) {
  /// The refusal of a hash if the state machine is not a `ComparableState`.
  public static final Refusal NOT_COMPARABLE =
      new Refusal.Invalid("the state machine does not implement ComparableState");

  /// The refusal of a hash while the replica computes one for another caller.
  public static final Refusal IN_PROGRESS =
      new Refusal.Overloaded("state hashes in progress", 1, 1);
}
