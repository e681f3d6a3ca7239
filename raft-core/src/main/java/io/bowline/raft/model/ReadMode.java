package io.bowline.raft.model;

import java.time.Duration;

/** How fresh the answer to a read must be, and so who can give it; see docs/guide/clients.md. */
public sealed interface ReadMode {

  /** By read index: a round that began after the read came confirms the leader (thesis §6.4). */
  record Linearizable() implements ReadMode {
    private static final Linearizable IT = new Linearizable();
  }

  /** By the leader's lease, without a round as long as it has one (thesis §6.4.1, protocol 31). */
  record Lease() implements ReadMode {}

  /** By an index that the leader confirms to whichever member is asked (protocol 33). */
  record AnyMember() implements ReadMode {}

  /** Of a state that has applied that index of that founding; 0 is any state. */
  record AtLeast(FoundingId founding, long index) implements ReadMode {

    /**
     * Checks both.
     *
     * @throws ConfigException if there is no founding, or no such index
     */
    public AtLeast {
      if (founding == null
          || !EntryValidator.isNumber(index)) { // one is made for each query decoded
        Problems problems = new Problems("ReadMode.atLeast");
        problems.given("founding", founding, "take it from the outcome that has the index");
        problems.within("index", index, 0, Message.MAX_NUMBER);
        problems.throwIfAny();
      }
    }
  }

  /** Of a state that has all that was acknowledged so many ns before the read (protocol 34). */
  record AtMostOld(long ageNanos) implements ReadMode {
    private static final Duration OLDEST = Duration.ofDays(365);

    /**
     * Checks the age.
     *
     * @throws ConfigException if it is not above 0, or over a year
     */
    public AtMostOld {
      if (ageNanos <= 0 || ageNanos > OLDEST.toNanos()) {
        require(Duration.ofNanos(ageNanos));
      }
    }

    private static Duration require(Duration age) {
      Problems problems = new Problems("ReadMode.atMostOld");
      problems.unless(
          age != null && !age.isNegative() && !age.isZero() && age.compareTo(OLDEST) <= 0,
          "age=%s is not above 0 and within a year: for a read that is not old take anyMember()",
          age);
      problems.throwIfAny();
      return age;
    }
  }

  /** Whether only the leader answers it; the other modes are served by every member. */
  default boolean needsLeader() {
    return this instanceof Linearizable || this instanceof Lease;
  }

  /** The default: sees every write that was acknowledged before the read began. */
  static ReadMode linearizable() {
    return Linearizable.IT;
  }

  /**
   * The same promise without a round trip between the nodes, as long as the rates of their clocks
   * differ by a tenth at most. The group needs a {@link GroupSettings#leaseBoundNanos() lease
   * bound}.
   */
  static ReadMode lease() {
    return new Lease();
  }

  /** Linearizable, from the state machine of whichever member is asked, a learner's too. */
  static ReadMode anyMember() {
    return new AnyMember();
  }

  /**
   * Sees that write, or what that read has seen, and all before it. It needs no leader, and waits
   * for the index until its deadline; then it ends with {@link Refusal.NotYet}.
   */
  static ReadMode atLeast(Outcome.Committed<?> seen) {
    return new AtLeast(seen.founding(), seen.index());
  }

  /**
   * Sees every write that was acknowledged longer ago than that, by the clock of the member that is
   * asked.
   *
   * @throws ConfigException if the age is not above 0, or over a year
   */
  static ReadMode atMostOld(Duration age) {
    return new AtMostOld(AtMostOld.require(age).toNanos());
  }
}
