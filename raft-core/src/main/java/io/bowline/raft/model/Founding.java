package io.bowline.raft.model;

import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A replica's bootstrap state (identity 1). During bootstrap, the initial members agree on the
 * group's first membership, called the bootstrap record.
 *
 * @param record the initial membership with all incarnations, or null while fresh. A joining
 *     replica has a record only if it already has a log, and the record identifies the group that
 *     wrote that log
 */
public record Founding(State state, @Nullable Membership record) {
  /** The state of a replica that has not written a bootstrap record. */
  public static final Founding FRESH = new Founding(State.FRESH, null);

  /** The state of a replica that is waiting to be added to an existing group. */
  public static final Founding JOINING = new Founding(State.JOINING, null);

  /** The bootstrap states, in the order in which a replica can pass through them. */
  public enum State {
    /**
     * The replica takes no part in bootstrap and waits to be added to the membership (identity 16).
     */
    JOINING,
    /** No bootstrap record has been written. */
    FRESH,
    /** A bootstrap record has been written but may still be replaced. */
    WRITTEN,
    /** All initial members have written the same record, which is now permanent. */
    COMPLETE
  }

  /** Requires a record for {@code WRITTEN} and {@code COMPLETE}, and none for {@code FRESH}. */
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

  /** Returns the state of a replica that has written the given record. */
  public static Founding written(Membership record) {
    return new Founding(State.WRITTEN, record);
  }

  /** Returns the state of a replica that has completed bootstrap with the given record. */
  public static Founding complete(Membership record) {
    return new Founding(State.COMPLETE, record);
  }

  /**
   * Returns the state of a replica that has a log and may rejoin only the group with the given
   * record.
   */
  public static Founding rejoining(Membership record) {
    return new Founding(State.JOINING, record);
  }

  /**
   * Returns whether the replica may have a log, because this or an earlier incarnation completed
   * bootstrap.
   */
  public boolean mayHaveLog() {
    return record != null && state != State.WRITTEN;
  }

  /**
   * Returns whether the two replicas are bound to different bootstrap records (initial
   * memberships). If so, they come from separately created groups and must never be in one group
   * (identity 7).
   */
  public boolean excludes(Founding other) {
    return mayHaveLog() && other.mayHaveLog() && !Objects.equals(record, other.record);
  }

  /** Returns whether bootstrap is complete. */
  public boolean isComplete() {
    return state == State.COMPLETE;
  }

  /** Returns the bootstrap ID, or null if there is no record. */
  public @Nullable FoundingId id() {
    return record == null ? null : FoundingId.of(record);
  }
}
