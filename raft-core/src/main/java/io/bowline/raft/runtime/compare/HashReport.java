package io.bowline.raft.runtime.compare;

import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.Incarnation;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The hashes that a replica sends to the other members of its group.
 *
 * @param stateId a random number that changes when the sender restarts or restores a snapshot
 * @param applicationLevel the highest application level that the sender's code supports
 * @param state the sender's latest hash of its whole state, or null if it has none
 * @param windows at most {@link #MAX_WINDOWS} ranges of replies, oldest first. The last may hold a
 *     {@link Standing} instead
 */
public record HashReport(
    FoundingId bootstrapId,
    Incarnation sender,
    long stateId,
    int applicationLevel,
    @Nullable State state,
    List<Window> windows) {
  /** The windows that a replica keeps. They cover more than 100 seconds. */
  public static final int MAX_WINDOWS = 48;

  /** No entry has this index, so preview 15 compares a window that starts at it with nothing. */
  private static final long STANDING_INDEX = 0;

  /** A status is sent as its index here. */
  private static final List<Status> STATUSES =
      List.of(Status.TRUSTED, Status.SUSPECT, Status.OUTVOTED);

  /** A hash, and the position in the log at which it was taken. */
  sealed interface Hash {
    long lastIndex();
  }

  /** See {@link OutvoteTracker}. */
  enum Status {
    TRUSTED,
    SUSPECT,
    OUTVOTED
  }

  /**
   * The sender's part in outvoting a replica. It is sent as a window, because preview 15 drops a
   * report with another field.
   *
   * @param confirmedStateId the receiver's state ID if the sender is trusted and knows that the
   *     receiver is not; otherwise 0
   */
  record Standing(Status status, long confirmedStateId) {}

  /** The hash of the replies from one hashed command to another, both included. */
  public record Window(long firstIndex, long lastIndex, long hash) implements Hash {}

  /** The first 64 bits of the hash of the state's canonical form, at one log index. */
  public record State(long index, int version, long hash) implements Hash {
    @Override
    public long lastIndex() {
      return index;
    }
  }

  public HashReport {
    if (windows.size() > MAX_WINDOWS) {
      throw new IllegalArgumentException(
          "a report has " + windows.size() + " windows, but at most " + MAX_WINDOWS + " are valid");
    }
    windows = List.copyOf(windows);
  }

  /** Returns this report with a standing, for which the oldest window may have to make room. */
  HashReport with(Standing standing) {
    List<Window> all =
        new ArrayList<>(windows.subList(windows.size() == MAX_WINDOWS ? 1 : 0, windows.size()));
    all.add(
        new Window(
            STANDING_INDEX, STATUSES.indexOf(standing.status()), standing.confirmedStateId()));
    return new HashReport(bootstrapId, sender, stateId, applicationLevel, state, all);
  }

  Status status() {
    Standing standing = standing();
    return standing == null ? Status.TRUSTED : standing.status();
  }

  /** Returns null for a report of preview 15. An unknown status counts as outvoted. */
  @Nullable Standing standing() {
    Window last = windows.isEmpty() ? null : windows.get(windows.size() - 1);
    if (last == null || last.firstIndex() != STANDING_INDEX) {
      return null;
    }
    long code = last.lastIndex();
    Status status =
        code >= 0 && code < STATUSES.size() ? STATUSES.get((int) code) : Status.OUTVOTED;
    return new Standing(status, last.hash());
  }
}
