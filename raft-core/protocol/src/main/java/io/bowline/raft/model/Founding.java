package io.bowline.raft.model;

import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// A replica's bootstrap state (identity.md rule 1). During bootstrap, the initial members agree on
/// the group's first membership, called the bootstrap record.
///
/// @param record the initial membership with all incarnations, or null while fresh. A joining
///   replica has a record only if it already has a log, and the record identifies the group that
///   wrote that log
public record Founding(State state, @Nullable Membership record) {
  /// The state of a new replica that has not yet stored the group's initial membership.
  public static final Founding FRESH = new Founding(State.FRESH, null);

  /// The state of a replica that is waiting to be added to an existing group.
  public static final Founding JOINING = new Founding(State.JOINING, null);

  /// The bootstrap states, in the order in which a replica can pass through them.
  public enum State {
    /// The replica takes no part in bootstrap and waits to be added to the membership (identity.md
    /// rule 16).
    JOINING,
    /// The replica has not yet stored a proposal for the group's initial membership.
    FRESH,
    /// The replica has stored a proposal for the group's initial membership, which may still be
    /// replaced.
    WRITTEN,
    /// All initial members have stored the same initial membership, which is now permanent.
    COMPLETE
  }

  /// Requires a record for `WRITTEN` and `COMPLETE`, and none for `FRESH`.
  public Founding {
    if (state != State.JOINING && (state == State.FRESH) != (record == null)) {
      throw new IllegalArgumentException(
          "bootstrap state "
              + state
              + (record == null
                  ? " requires a bootstrap record"
                  : " must not have a bootstrap record, but got " + record));
    }
  }

  /// Returns the state of a replica that has stored the given initial membership, but does not yet
  /// know that all other members have.
  public static Founding written(Membership record) {
    return new Founding(State.WRITTEN, record);
  }

  /// Returns the state of a replica that has completed bootstrap with the given record.
  public static Founding complete(Membership record) {
    return new Founding(State.COMPLETE, record);
  }

  /// Returns the state of a replica that waits to be added to a group but already has a log. It may
  /// join only the group that wrote the log, which the given initial membership identifies.
  public static Founding rejoining(Membership record) {
    return new Founding(State.JOINING, record);
  }

  /// Returns whether the data directory may contain a log. It may if the replica has completed
  /// bootstrap, or did so before the directory was given a new identity in order to rejoin.
  public boolean mayHaveLog() {
    return record != null && state != State.WRITTEN;
  }

  /// Returns whether the two replicas are bound to different bootstrap records (initial
  /// memberships). If so, they come from separately created groups and must never be in one group
  /// (identity.md rule 7).
  public boolean excludes(Founding other) {
    return mayHaveLog() && other.mayHaveLog() && !Objects.equals(record, other.record);
  }

  /// Returns whether bootstrap is complete.
  public boolean isComplete() {
    return state == State.COMPLETE;
  }

  /// Returns the bootstrap ID, a hash of the group's initial membership, or null if no such
  /// membership is stored.
  public @Nullable FoundingId id() {
    return record == null ? null : FoundingId.of(record);
  }
}
