package io.bowline.raft.storage.directory;

import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.Peer;
import io.bowline.raft.protocol.Ballot;
import io.bowline.raft.protocol.EntryBatch.MembershipAt;
import io.bowline.raft.storage.Identity;
import io.bowline.raft.storage.directory.DirectoryRefusedException.Reason;
import io.bowline.raft.storage.directory.RecoveryWish.Range;
import io.bowline.raft.storage.snapshot.UnappliedMarker;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a recovery may drop an entry and all later ones, and whether that loses an
 * acknowledged command (identity.md rule 19). Writes nothing.
 *
 * <p>A command is acknowledged only after a replica has applied it. So nothing is lost if every
 * replica that was a member at or after the entry either has an {@link UnappliedMarker} from its
 * latest start, or has a log that ends earlier and did not lead the entry's term. A leader's log
 * proves nothing, because a leader applies its own entries before it has stored them (durability.md
 * rule O5). Without a proof, the operator must confirm the range.
 */
final class DroppedTail {
  private final String name;
  private final Survivor self;
  private final List<Survivor> replicas;
  private final EntryId first;

  /** {@code name} names the replica in refusals. */
  DroppedTail(String name, Survivor self, List<Survivor> others, EntryId first) {
    this.name = name;
    this.self = self;
    this.first = first;
    this.replicas =
        Stream.concat(Stream.of(self), others.stream())
            .filter(one ->
                Objects.equals(one.identity().founding().id(), self.identity().founding().id()))
            .toList();
  }

  /** Throws unless the entries can be dropped and any possible loss is confirmed. */
  void check(RecoveryWish options) throws DirectoryRefusedException {
    for (Survivor replica : replicas) {
      if (replica.snapshotIndex() >= first.index()) {
        throw applied(replica.path() + " has a snapshot at index " + replica.snapshotIndex());
      }
    }
    if (options.applied() >= first.index()) {
      throw applied("its state machine has applied index " + options.applied());
    }
    requireEntry();
    List<String> doubts = doubts();
    Range givenUp = options.givenUp();
    if (givenUp == null ? !doubts.isEmpty() : !givenUp.equals(range())) {
      throw refused(
          Reason.MAY_LOSE_WRITES,
          "would drop the entries "
              + range()
              + (doubts.isEmpty()
                  ? ", not " + givenUp + ": omit --give-up"
                  : ", which may have been acknowledged: "
                      + String.join("; ", doubts)
                      + ". Check that --stop-before comes from the newest halt, and that every member's directory is given with --other. Otherwise accept the loss with --give-up "
                      + range()));
    }
  }

  private DirectoryRefusedException applied(String evidence) {
    return refused(
        Reason.ALREADY_APPLIED,
        "cannot stop before "
            + first
            + ", because "
            + evidence
            + ". The entry has been applied: run the version of the application that applied it");
  }

  private void requireEntry() throws DirectoryRefusedException {
    RecoverableState state = self.state();
    long term = first.index() <= state.last().index() ? state.termAt(first.index()) : 0;
    if (term == first.term()) {
      return;
    }
    EntryId found = new EntryId(first.index(), term);
    boolean isRepeated =
        self.identity().past().recoveries().stream().anyMatch(past -> past.entry().equals(found));
    throw refused(
        Reason.NO_SUCH_ENTRY,
        isRepeated
            ? "has already been recovered at index " + first.index() + ": start its node"
            : "has no entry "
                + first
                + (term == 0 ? "; its log is intact up to " + state.last() : ", but " + found)
                + ". Copy INDEX@TERM from the halt message, and recover a member that has halted");
  }

  private Range range() {
    return new Range(first.index(), Math.max(self.last().index(), self.state().lastSeen()));
  }

  /** Returns the dropped membership entries of all given replicas. */
  private List<MembershipAt> droppedMemberships() {
    return replicas.stream()
        .flatMap(replica -> replica.state().log().shape().memberships().stream())
        .filter(entry -> entry.id().index() >= first.index())
        .distinct()
        .toList();
  }

  /** Explains, for each member that may have applied the entry, why the proof fails. */
  private List<String> doubts() {
    Membership initial = Objects.requireNonNull(self.identity().founding().record());
    return Stream.concat(
            Stream.of(self.state().membershipAt(first.index() - 1, initial)),
            droppedMemberships().stream().map(MembershipAt::membership))
        .flatMap(membership -> membership.members().stream())
        .flatMap(this::doubtsAbout)
        .distinct()
        .toList();
  }

  private Stream<String> doubtsAbout(Member member) {
    List<Survivor> given =
        replicas.stream()
            .filter(one -> member.is(new Peer(one.identity().node(), one.identity().incarnation())))
            .toList();
    return given.isEmpty()
        ? Stream.of(member.id() + " (incarnation " + member.incarnation() + ") is not given")
        : given.stream().flatMap(one -> Stream.ofNullable(doubtAbout(one)));
  }

  private @Nullable String doubtAbout(Survivor replica) {
    Identity identity = replica.identity();
    RecoverableState state = replica.state();
    UnappliedMarker marker = replica.unapplied();
    if (identity.fenced()) {
      return identity.node() + " is fenced, so its files may be outdated";
    }
    boolean endsEarlier =
        state.damage() == null && Math.max(state.last().index(), state.lastSeen()) < first.index();
    boolean isMarked =
        marker != null
            && marker.boot().equals(identity.current())
            && marker.fromIndex() <= first.index();
    return isMarked || (endsEarlier && !mayHaveLedTerm(replica))
        ? null
        : identity.node() + " may have applied " + first + " before it last stopped";
  }

  /**
   * Returns whether the replica may have led the entry's term. A leader's vote for itself is
   * durable before it leads (durability.md rule O4), and only a later term replaces that vote.
   */
  private boolean mayHaveLedTerm(Survivor replica) {
    Ballot ballot = replica.state().ballot();
    return ballot == null
        || ballot.term() > first.term()
        || (ballot.term() == first.term() && ballot.isFor(replica.identity().node()));
  }

  /** Adds the plan's lines about the dropped entries. */
  void describe(StringBuilder text) {
    List<String> doubts = doubts();
    RecoveryPlan.line(
        text,
        "drops",
        range()
            + (doubts.isEmpty()
                ? ": no loss, because no replica has applied or acknowledged these commands"
                : ", which may have been acknowledged: " + String.join("; ", doubts)));
    // Unlike a command, a membership change is acknowledged when it commits.
    for (MembershipAt entry : droppedMemberships()) {
      Membership membership = entry.membership();
      RecoveryPlan.line(
          text,
          "undoes",
          entry.id()
              + ", which may have been acknowledged: "
              + membership.describe()
              + " with "
              + membership.settings());
    }
    RecoveryPlan.line(text, "saves", "the dropped entries in " + fileName());
  }

  /** The name does not depend on the new identity, so a repeated attempt replaces the file. */
  String fileName() {
    return "dropped-" + self.identity().founding().id() + "-" + first.index() + ".txt";
  }

  long firstIndex() {
    return first.index();
  }

  long lastReadableIndex() {
    return self.last().index();
  }

  private DirectoryRefusedException refused(Reason reason, String why) {
    return new DirectoryRefusedException(reason, name + " " + why);
  }
}
