package io.bowline.raft.storage.directory;

import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.Founding;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.storage.directory.DirectoryRefusedException.Reason;
import io.bowline.raft.storage.directory.UnfinishedRebuild.OldFiles;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Decides whether a replica is the right one to recover its group from. It refuses if the files
 * show a better survivor, or that the old group may keep running beside the new one.
 *
 * <p>The stronger the evidence, the more the operator must have stated:
 *
 * <ul>
 *   <li>A member, whether voter or learner, needs nothing.
 *   <li>A fenced or renewed replica needs the group's name or the lost hosts.
 *   <li>A replica that was leaving its group needs both. Its log ends where the group went on
 *       without it, so even the lost hosts prove little.
 *   <li>A group with a member that is neither lost nor given must be the only selected group.
 * </ul>
 */
final class SurvivorCheck {
  /** How the operator chose the group. */
  enum Selection {
    /** As the only group, by its name or its own directory. */
    ONE,
    /** By name, with other groups. */
    SEVERAL,
    /** With all groups of a host directory. */
    ALL
  }

  /** Orders logs by how up-to-date they are (Raft paper, section 5.4.1). */
  private static final Comparator<EntryId> UP_TO_DATE_ORDER =
      Comparator.comparingLong(EntryId::term).thenComparingLong(EntryId::index);

  /** Depends only on the files, so that every survivor picks the same one of several equal logs. */
  private static final Comparator<Survivor> TIE_BREAK =
      Comparator.comparing(Survivor::isOrdinary)
          .thenComparing(one -> one.identity().node(), Comparator.reverseOrder())
          .thenComparing(one -> one.identity().incarnation().toString());

  private final String name;
  private final Survivor self;
  private final List<Survivor> others;
  private final Set<NodeId> lost;
  private final Selection selection;

  /** {@code name} names the replica in refusals. */
  SurvivorCheck(
      String name, Survivor self, List<Survivor> others, Set<NodeId> lost, Selection selection) {
    this.name = name;
    this.self = self;
    this.others = others;
    this.lost = lost;
    this.selection = selection;
  }

  /**
   * Runs all checks.
   *
   * @param isNeeded false if the replica can already serve alone
   * @param expectsMajority whether the given directories should include all members
   * @return the risks that the operator has overruled
   */
  List<String> run(boolean isNeeded, boolean expectsMajority) throws DirectoryRefusedException {
    requireNoBetterOldFiles();
    Founding founding = self.identity().founding();
    if (!founding.mayHaveLog()) {
      throw refused(
          Reason.NOT_FOUNDED,
          "never completed bootstrap (it is "
              + founding.state()
              + ") and has no data to recover. Recover another member, or see"
              + " docs/operations/founding.md");
    }
    List<Survivor> rivals = rivals();
    List<String> warnings = new ArrayList<>();
    if (isNeeded) {
      requireNoMajority(warnings, expectsMajority);
      requireNotOutdated(warnings);
      requireAllSurvivorsGiven(warnings);
    }
    for (Survivor other : rivals) {
      requireNotBetter(other, isNeeded && selection != Selection.ONE);
    }
    return warnings;
  }

  private Stream<Survivor> survivors() {
    return Stream.concat(Stream.of(self), others.stream());
  }

  private void requireNoBetterOldFiles() throws DirectoryRefusedException {
    for (OldFiles old : survivors().flatMap(one -> one.setAside().stream()).toList()) {
      boolean isBetter = UP_TO_DATE_ORDER.compare(old.last(), self.last()) > 0;
      if (isBetter || old.lastSeen() > self.last().index()) {
        String held =
            old.lastSeen() == OldFiles.UNREADABLE
                ? "cannot be compared"
                : "held entries up to " + old.lastSeen() + " and are intact up to " + old.last();
        throw refused(
            Reason.REBUILDING,
            "ends at "
                + self.last()
                + ", but the old files of an unfinished rebuild, in "
                + old.path()
                + ", "
                + held
                + ". Use bowline disaster, which compares them. To give them up, move "
                + old.path().getParent()
                + " away");
      }
    }
  }

  /** Returns the other survivors that hold a log of this group. */
  private List<Survivor> rivals() throws DirectoryRefusedException {
    Founding own = self.identity().founding();
    List<Survivor> rivals = new ArrayList<>();
    for (Survivor other : others) {
      Founding theirs = other.identity().founding();
      if (theirs.mayHaveLog() && !theirs.excludes(own)) {
        rivals.add(other);
        continue;
      }
      // The operator cannot omit a host directory for one of several groups. A replica from before
      // this one's recovery appears when an interrupted command is repeated.
      boolean isIrrelevant =
          theirs.mayHaveLog()
              ? self.identity().past().recoveries().stream()
                  .anyMatch(recovery -> recovery.from().equals(theirs.id()))
              : selection != Selection.ONE;
      if (!isIrrelevant) {
        throw refused(
            Reason.NO_SURVIVOR,
            "has bootstrap ID "
                + own.id()
                + ", but "
                + other.path()
                + (theirs.mayHaveLog() ? " has bootstrap ID " + theirs.id() : " has none")
                + ". If that directory was already recovered, join its group; otherwise omit it");
      }
    }
    return rivals;
  }

  private void requireNoMajority(List<String> warnings, boolean expectsMajority)
      throws DirectoryRefusedException {
    if (!lost.isEmpty()) {
      requireNoMajorityOf(this::mayStillVote, "without " + lost.stream().sorted().toList());
    }
    Predicate<Member> isAtHand =
        voter ->
            !lost.contains(voter.id())
                && survivors().anyMatch(one -> one.staleness() == null && one.canVoteAs(voter));
    if (selection != Selection.ONE && !others.isEmpty()) {
      requireNoMajorityOf(isAtHand, "in the given directories");
    } else if (!expectsMajority
        && !others.isEmpty()
        && isMajority(isAtHand, Member.Role::votesIncoming)) {
      warnings.add("the given directories hold a majority of the voters");
    }
  }

  private boolean mayStillVote(Member voter) {
    return !lost.contains(voter.id())
        && survivors()
            .filter(one -> one.identity().node().equals(voter.id()))
            // A complete replica of another incarnation may just be an old copy.
            .filter(one -> !one.identity().founding().isComplete() || isIncarnationOf(voter, one))
            .allMatch(one -> one.canVoteAs(voter));
  }

  private static boolean isIncarnationOf(Member voter, Survivor survivor) {
    return survivor.identity().incarnation().equals(voter.incarnation());
  }

  private void requireNoMajorityOf(Predicate<Member> isAlive, String where)
      throws DirectoryRefusedException {
    boolean incoming = isMajority(isAlive, Member.Role::votesIncoming);
    boolean outgoing = isMajority(isAlive, Member.Role::votesOutgoing);
    List<NodeId> alive =
        self.membership().members().stream()
            .filter(member -> member.role() != Member.Role.LEARNER && isAlive.test(member))
            .map(Member::id)
            .toList();
    if (incoming && outgoing) {
      throw refused(
          Reason.HAS_MAJORITY,
          "has a majority " + where + ": start " + alive + " and replace the other members");
    }
    // The other voters may have completed the change, or may never have received it.
    if (incoming || outgoing) {
      throw refused(
          Reason.MAY_BE_RUNNING,
          "was changing its voters, and "
              + alive
              + " are a majority of the "
              + (incoming ? "new" : "old")
              + " ones. Start them. If they elect no leader, recover only this group, without"
              + " --lost, on one of them");
    }
  }

  private boolean isMajority(Predicate<Member> isAlive, Predicate<Member.Role> votes) {
    List<Member> voters =
        self.membership().members().stream().filter(one -> votes.test(one.role())).toList();
    return voters.stream().filter(isAlive).count() > voters.size() / 2;
  }

  private void requireNotOutdated(List<String> warnings) throws DirectoryRefusedException {
    boolean isNamed = selection != Selection.ALL;
    String departure = self.departure();
    if (departure != null) {
      if (!isNamed || lost.isEmpty()) {
        throw mayBeRunning(departure, "name the group, and the lost hosts with --lost");
      }
      warnings.add("this replica " + departure);
    }
    String staleness = self.staleness();
    if (staleness != null && !isNamed && lost.isEmpty()) {
      throw mayBeRunning(staleness, "name the group, or the lost hosts with --lost");
    }
  }

  /**
   * A member that is neither lost nor given may have a better log, and the same command on its host
   * would select the group too. A voter may disregard learners, because they in turn are refused.
   */
  private void requireAllSurvivorsGiven(List<String> warnings) throws DirectoryRefusedException {
    List<Member> unchecked =
        self.membership().members().stream()
            .filter(member -> !lost.contains(member.id()))
            .filter(
                member -> survivors().noneMatch(one -> one.identity().node().equals(member.id())))
            .toList();
    if (lost.isEmpty() || unchecked.isEmpty()) {
      return;
    }
    String risk =
        "has not been compared with the surviving members "
            + unchecked.stream().map(Member::id).toList();
    Member own = self.membership().member(self.identity().node());
    boolean outranksThem =
        own != null
            && own.role() != Member.Role.LEARNER
            && unchecked.stream().allMatch(member -> member.role() == Member.Role.LEARNER);
    if (selection != Selection.ONE && !outranksThem) {
      throw refused(
          Reason.MAY_BE_RUNNING,
          risk
              + ", which could be recovered as a second group. Give their directories with"
              + " --other, or recover only this group, on one host");
    }
    warnings.add("this replica " + risk + "; recover only one of them");
  }

  private DirectoryRefusedException mayBeRunning(String why, String remedy) {
    return refused(
        Reason.MAY_BE_RUNNING,
        why
            + ", so the group may be running without this replica. Its last known members are "
            + self.membership().describe()
            + ". If it has really lost its majority, "
            + remedy);
  }

  private void requireNotBetter(Survivor other, boolean breaksTies)
      throws DirectoryRefusedException {
    int order = UP_TO_DATE_ORDER.compare(other.last(), self.last());
    if (order > 0 || (order == 0 && breaksTies && TIE_BREAK.compare(other, self) > 0)) {
      throw refused(
          Reason.BETTER_SURVIVOR,
          "ends at "
              + self.last()
              + ", but "
              + describe(other)
              + (order == 0 ? " too, and wins the tie" : "")
              + ": recover that one instead, then join its group"
              + (other.state().needsDatabase()
                  ? ". If that one has lost its database, first " + RecoveryPlan.COPY_DATABASE
                  : ""));
    }
  }

  static String describe(Survivor other) {
    return other.identity().node() + " in " + other.path() + " ends at " + other.last();
  }

  private DirectoryRefusedException refused(Reason reason, String why) {
    return new DirectoryRefusedException(reason, name + " " + why);
  }
}
