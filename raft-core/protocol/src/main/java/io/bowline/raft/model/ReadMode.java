package io.bowline.raft.model;

import java.time.Duration;
import java.util.List;

/// The consistency of a read, which also determines the members that can serve it. See
/// docs/guide/client-reference.md.
public sealed interface ReadMode {

  /// A ReadIndex read: the leader confirms its leadership with a heartbeat round started after the
  /// read arrived (thesis §6.4).
  record Linearizable() implements ReadMode {
    private static final Linearizable INSTANCE = new Linearizable();
  }

  /// A lease read: the leader skips the heartbeat round while its lease is valid (thesis §6.4.1,
  /// protocol 31).
  record Lease() implements ReadMode {}

  /// A follower read: any member serves it after obtaining a read index from the leader
  /// (protocol.md rule 33).
  record AnyMember() implements ReadMode {}

  /// A read that is served once the member has applied `index`; index 0 accepts any state.
  /// `founding` is the bootstrap ID of the group that the index came from, because an index means
  /// nothing in a group that was recreated.
  record AtLeast(FoundingId founding, long index) implements ReadMode {

    /// Validates the arguments.
    ///
    /// @throws ConfigException if `founding` is null or the index is outside 0 to
    ///   [EntryId#MAX_NUMBER]
    public AtLeast {
      if (founding == null) {
        throw invalid(
            "ReadMode.atLeast",
            "founding=null is not set: pass founding() of the Outcome.Committed that the index came from");
      } else if (index < 0 || index > EntryId.MAX_NUMBER) {
        throw invalid(
            "ReadMode.atLeast", "index=" + index + " is not within 0 to " + EntryId.MAX_NUMBER);
      }
    }
  }

  /// A bounded-staleness read, which sees every write acknowledged more than `ageNanos` before it
  /// (protocol.md rule 34).
  record AtMostOld(long ageNanos) implements ReadMode {
    private static final Duration MAX_AGE = Duration.ofDays(365);

    /// Validates the age.
    ///
    /// @throws ConfigException if it is not positive or exceeds 365 days
    public AtMostOld {
      if (ageNanos <= 0 || ageNanos > MAX_AGE.toNanos()) {
        require(Duration.ofNanos(ageNanos));
      }
    }

    private static Duration require(Duration age) {
      if (age == null || age.isNegative() || age.isZero() || age.compareTo(MAX_AGE) > 0) {
        throw invalid(
            "ReadMode.atMostOld",
            "age="
                + age
                + " must be positive and at most 365 days: use anyMember() for an up-to-date read");
      }
      return age;
    }
  }

  /// Returns whether only the leader can serve this mode. Any member can serve the others.
  default boolean needsLeader() {
    return this instanceof Linearizable || this instanceof Lease;
  }

  /// The default: sees every write that was acknowledged before the read began.
  static ReadMode linearizable() {
    return Linearizable.INSTANCE;
  }

  /// Returns a mode that needs no round trip between nodes and is linearizable if their clock rates
  /// differ by at most 10%. The group must have a [`lease bound`][GroupSettings#leaseBoundNanos()].
  static ReadMode lease() {
    return new Lease();
  }

  /// Returns a linearizable mode that any member can serve, including a learner.
  static ReadMode anyMember() {
    return new AnyMember();
  }

  /// Returns a mode that sees a state at least as recent as the given outcome, for read-your-writes
  /// or monotonic reads. It needs no leader. The read is refused with [Refusal.NotYet] if the index
  /// is not applied by its deadline.
  static ReadMode atLeast(Outcome.Committed<?> seen) {
    return new AtLeast(seen.founding(), seen.index());
  }

  /// Returns a mode that sees every write acknowledged more than `age` ago, by the serving member's
  /// clock.
  ///
  /// @throws ConfigException if the age is not positive or exceeds 365 days
  static ReadMode atMostOld(Duration age) {
    return new AtMostOld(AtMostOld.require(age).toNanos());
  }

  private static ConfigException invalid(String mode, String problem) {
    return new ConfigException(mode, List.of(problem));
  }
}
