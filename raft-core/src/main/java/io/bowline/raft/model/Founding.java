package io.bowline.raft.model;

import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The state of one directory in the founding of its group (identity 1).
 *
 * @param record the initial membership with all incarnations; {@code null} while fresh. A directory
 *     that joins has one only if it brings a log: that of the founding which the log is of
 */
public record Founding(State state, @Nullable Membership record) {
  /** A directory that has written no record. */
  public static final Founding FRESH = new Founding(State.FRESH, null);

  /** A directory that waits to be added to a group that exists. */
  public static final Founding JOINING = new Founding(State.JOINING, null);

  /** The states, in the order in which a directory goes through them. */
  public enum State {
    /** It takes no part in a founding: a member must name it (identity 16). */
    JOINING,
    /** No record was written. */
    FRESH,
    /** A record was written, and may give way to another one. */
    WRITTEN,
    /** All that the record names have written it: it stands for ever. */
    COMPLETE
  }

  /** A directory that has written a record has it, and no other one. */
  public Founding {
    if (state != State.JOINING && (state == State.FRESH) != (record == null)) {
      throw new IllegalArgumentException(state + " with record " + record);
    }
  }

  /** A directory that has written that record. */
  public static Founding written(Membership record) {
    return new Founding(State.WRITTEN, record);
  }

  /** A directory that is complete under that record. */
  public static Founding complete(Membership record) {
    return new Founding(State.COMPLETE, record);
  }

  /** A directory that waits to be added with a log of that founding, and enters no other one. */
  public static Founding rejoining(Membership record) {
    return new Founding(State.JOINING, record);
  }

  /** Whether a log may be here: it is complete, or was so under an earlier incarnation. */
  public boolean mayHaveLog() {
    return record != null && state != State.WRITTEN;
  }

  /** Whether both are bound to a founding, and not to the same one: they never mix (identity 7). */
  public boolean excludes(Founding other) {
    return mayHaveLog() && other.mayHaveLog() && !Objects.equals(record, other.record);
  }

  /** Whether it is complete. */
  public boolean isComplete() {
    return state == State.COMPLETE;
  }

  /** The founding id of the record; {@code null} while there is none. */
  public @Nullable FoundingId id() {
    return record == null ? null : FoundingId.of(record);
  }
}
