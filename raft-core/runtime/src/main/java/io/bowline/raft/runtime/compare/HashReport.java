package io.bowline.raft.runtime.compare;

import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.Incarnation;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The hashes that a replica sends to the other members of its group.
///
/// @param stateId a random number that changes when the sender restarts or restores a snapshot
/// @param applicationLevel the highest application level that the sender's code supports
/// @param state the sender's latest hash of its whole state, or null if it has none
/// @param windows at most [#MAX_WINDOWS] ranges of replies, oldest first
public record HashReport(
    FoundingId bootstrapId,
    Incarnation sender,
    long stateId,
    int applicationLevel,
    @Nullable State state,
    List<Window> windows,
    Standing standing) {
  /// The windows that a replica keeps, which cover about 100 seconds. A receiver drops a report
  /// with more, so the number is part of the wire protocol.
  public static final int MAX_WINDOWS = 47;

  /// A hash, and the position in the log at which it was taken.
  sealed interface Hash {
    long lastIndex();
  }

  /// See [OutvoteTracker].
  public enum Status {
    TRUSTED,
    SUSPECT,
    OUTVOTED
  }

  /// The sender's part in outvoting a replica.
  ///
  /// @param confirmedStateId the receiver's state ID if the sender is trusted and knows that the
  ///   receiver is not; otherwise 0
  public record Standing(Status status, long confirmedStateId) {}

  /// The hash of the replies from one hashed command to another, both included.
  public record Window(long firstIndex, long lastIndex, long hash) implements Hash {}

  /// The first 64 bits of the hash of the state's canonical form, at one log index.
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
}
