package io.bowline.raft.model;

import java.util.Objects;

/// The reason why a request was definitely not executed.
public sealed interface Refusal {
  /// Returns whether the same call can succeed later or on another node.
  boolean retryable();

  /// Returns the refusal for a committed reply that is a rejection.
  ///
  /// @param reason the [reply's reason][Reply#rejection]
  /// @return [Unconfirmed] if the group had no date, and otherwise [Invalid], of the kind
  ///   [Invalid.Kind#REJECTED] or [Invalid.Kind#HANDLER_FAILED]
  static Refusal ofRejection(String reason) {
    if (Reply.isMissingDate(reason)) {
      return new Unconfirmed(reason);
    }
    return new Invalid(
        reason,
        Reply.isHandlerFailure(reason) ? Invalid.Kind.HANDLER_FAILED : Invalid.Kind.REJECTED);
  }

  /// The named `limit` was reached. `allowed` is its value and `now` is the current usage.
  record Overloaded(String limit, long allowed, long now) implements Refusal {
    @Override
    public boolean retryable() {
      return true;
    }
  }

  /// This node is not the leader, or is a leader that cannot serve the request yet.
  record NotLeader() implements Refusal {
    @Override
    public boolean retryable() {
      return true;
    }
  }

  /// The entry was appended, but another leader's entry was committed at its index (§5.4).
  record Overwritten() implements Refusal {
    @Override
    public boolean retryable() {
      return true;
    }
  }

  /// The disk has no space for the log or the database (durability.md rule D-e). Writes resume when
  /// space is freed.
  record DiskFull(String detail) implements Refusal {
    @Override
    public boolean retryable() {
      return true;
    }
  }

  /// The deadline passed, and the request is known to have had no effect.
  record TimedOut(String detail) implements Refusal {
    @Override
    public boolean retryable() {
      return true;
    }
  }

  /// The request waited for log index `index` to be applied, but only `applied` had been reached by
  /// its deadline.
  record NotYet(long index, long applied) implements Refusal {
    @Override
    public boolean retryable() {
      return true;
    }
  }

  /// This member could not serve the read, because for an election timeout no leader told it the
  /// current commit index, or its state machine was busy, or reads have piled up while it is not
  /// serving. Try another member.
  ///
  /// A command gets this refusal if its handler needed the date while the group had none. Submit it
  /// later as a new command, because a session repeats the refusal for the same sequence number.
  record Unconfirmed(String detail) implements Refusal {
    @Override
    public boolean retryable() {
      return true;
    }
  }

  /// The session no longer exists, and no earlier attempt of this command can have been applied.
  record SessionExpired(long session) implements Refusal {
    @Override
    public boolean retryable() {
      return false;
    }
  }

  /// This node has not completed bootstrap. `detail` lists the members that it is waiting for
  /// (identity.md rule 6).
  record NotFounded(String detail) implements Refusal {
    @Override
    public boolean retryable() {
      return true;
    }
  }

  /// The node is closed, halted or never served this group.
  record Closed(String detail) implements Refusal {
    @Override
    public boolean retryable() {
      return false;
    }
  }

  /// The node does not currently serve this group. Another node may.
  record NotServed(String detail) implements Refusal {
    @Override
    public boolean retryable() {
      return true;
    }
  }

  /// The bootstrap ID differs: the group was recreated under the same name, so the caller's earlier
  /// results do not apply to it. Investigate before opening a new client, which would accept the
  /// new group.
  ///
  /// @param asked the bootstrap ID that the caller expected
  /// @param here the bootstrap ID of the responding node
  record OtherFounding(FoundingId asked, FoundingId here) implements Refusal {
    @Override
    public boolean retryable() {
      return false;
    }
  }

  /// The request is invalid, for example because a codec or query threw, the command is too large,
  /// or its handler threw a [Rejection]. Two refusals are equal if their details are.
  ///
  /// @param detail the reason, for people
  /// @param kind the reason, for programs
  record Invalid(String detail, Kind kind) implements Refusal {
    /// Tells a caller's mistake from a bug and from a broken deployment.
    public enum Kind {
      /// The command's handler threw a [Rejection], whose reason is the detail.
      REJECTED,

      /// The command's handler has a bug: it threw another exception, exceeded a limit, or wrote a
      /// value that would read back changed.
      HANDLER_FAILED,

      /// No command's handler ran, for example because the command is unknown or the caller is
      /// denied. An invalid query always has this kind, even if it threw a [Rejection].
      REFUSED
    }

    /// Creates a refusal of the kind [Kind#REFUSED].
    ///
    /// @param detail the reason, for people
    public Invalid(String detail) {
      this(detail, Kind.REFUSED);
    }

    @Override
    public boolean retryable() {
      return false;
    }

    @Override
    public boolean equals(Object other) {
      return other instanceof Invalid that && Objects.equals(detail, that.detail);
    }

    @Override
    public int hashCode() {
      return Objects.hashCode(detail);
    }

    @Override
    public String toString() {
      return "Invalid[detail=" + detail + ", kind=" + kind + "]";
    }
  }
}
