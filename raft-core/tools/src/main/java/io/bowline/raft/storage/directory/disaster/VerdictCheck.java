package io.bowline.raft.storage.directory.disaster;

import static java.util.Comparator.comparingLong;

import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.storage.directory.disaster.Source.Flag;
import io.bowline.raft.storage.directory.disaster.Source.Kind;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/// Finds the [LossVerdict] of a group that continues with one source's entries (disaster.md rule
/// 11).
///
/// The proof that a group keeps every write is that of an election (Raft paper, section 5.4.1): a
/// log has all committed entries if no log in some quorum of its membership is more up to date. The
/// proof needs the true end of each log in that quorum, but none of its entries. A leader's log is
/// no better proof than another, because a leader may acknowledge an entry that only followers
/// have.
record VerdictCheck(History history, Startup startup, Set<NodeId> lost) {
  private static final Comparator<Source> BY_SEEN_END =
      comparingLong((Source one) -> one.entries().seenTerm())
          .thenComparingLong(one -> one.entries().seenIndex());

  /// Judges a group of which nothing is kept. `furthest` is its best source.
  LossVerdict judgeGivenUp(Source furthest) {
    long entries = furthest.entries().seenIndex();
    return probablyLoses(
        "it is given up, and %s %s"
            .formatted(
                furthest.name(),
                entries == 0 ? "is unusable" : "had at least " + entries + " entries"));
  }

  /// Judges a group that continues with the entries of `kept`.
  LossVerdict judge(Source kept) {
    Membership members = history.membershipOf(kept);
    List<Source> witnesses =
        history.logs().filter(log -> showsItsEnd(log) && !hadMore(log, kept)).toList();
    // Every quorum has each committed entry, so a quorum that lacks one has lost the end of a log.
    long proven = history.provenIndex(kept);
    List<Source> behind =
        witnesses.stream().filter(log -> log.entries().seenIndex() < proven).toList();
    boolean hasLostEnd = Startup.isQuorum(behind, members);
    boolean hasQuorum = Startup.isQuorum(witnesses, members) && !hasLostEnd;
    // With a quorum, later entries are uncommitted. A file that proves otherwise overrules it.
    Source ahead =
        history.sources().stream()
            .filter(one -> provesOtherEntries(one, kept) || (!hasQuorum && hadMore(one, kept)))
            .max(BY_SEEN_END)
            .orElse(null);
    if (ahead != null) {
      return probablyLoses(
          "it ends at %s, but %s had %s"
              .formatted(kept.last(), ahead.name(), describeSurplus(ahead, kept.last())));
    }

    Set<String> doubts = new TreeSet<>();
    for (Source other : history.rivals()) {
      if (!other.is(Flag.MOVED_ASIDE)
          && (history.isAheadOfItsSuccessor(other)
              || !kept.last().atLeastAsUpToDateAs(other.last()))) {
        return probablyLoses("it lacks entries of " + other.name() + ", of another bootstrap ID");
      }
      doubts.add(describe(other, "ignored"));
    }
    if (history.wasReplaced()) {
      doubts.add("those that ran the group of an earlier plan");
    }
    if (hasQuorum && doubts.isEmpty()) {
      return new LossVerdict(history.group(), LossVerdict.Kind.KEEPS, "");
    }
    if (!hasQuorum) {
      addUnknownEnds(doubts);
      if (hasLostEnd) {
        behind.forEach(log -> doubts.add(describe(log, "damaged")));
      }
      if (members == null) {
        doubts.add("those members that no file names");
      } else {
        addAbsentVoters(members, witnesses, doubts);
      }
    }
    String detail = " that only these hosts had: " + String.join(", ", doubts);
    return new LossVerdict(history.group(), LossVerdict.Kind.MAY_LOSE, detail);
  }

  private LossVerdict probablyLoses(String evidence) {
    String successor =
        history.successorMayHaveRun() ? ". It also lacks any writes since an earlier plan" : "";
    return new LossVerdict(
        history.group(), LossVerdict.Kind.PROBABLY_LOSES, ": " + evidence + successor);
  }

  private boolean showsItsEnd(Source log) {
    return log.isInPlace() && !isDamaged(log) && !isOutdatedCopy(log);
  }

  private boolean isOutdatedCopy(Source log) {
    return log.is(Flag.FENCED) || startup.isOldCopy(log);
  }

  /// Returns whether damage hides where the source ended, or whose it is.
  private boolean isDamaged(Source source) {
    return source.is(Flag.OPEN_ENDED)
        || source.is(Flag.UNREADABLE)
        || source.is(Flag.UNVERIFIED)
        || startup.isShortened(source);
  }

  /// Returns whether the source was more up to date, in entries that may have committed.
  private boolean hadMore(Source source, Source kept) {
    Entries entries = source.entries();
    boolean wasOverwritten =
        !source.is(Flag.OPEN_ENDED) && entries.seenIndex() <= history.provenIndex(kept);
    return !wasOverwritten
        && !kept.last().atLeastAsUpToDateAs(new EntryId(entries.seenIndex(), entries.seenTerm()));
  }

  /// Even the damaged entries of an archive were committed.
  private static boolean provesOtherEntries(Source source, Source kept) {
    return !kept.entries().includes(source.entries().committed())
        || (source.kind() != Kind.LOG && source.entries().seenIndex() > kept.last().index());
  }

  private static String describeSurplus(Source ahead, EntryId last) {
    long more = ahead.entries().seenIndex() - last.index();
    if (more > 0) {
      return "at least " + more + (more == 1 ? " more entry" : " more entries");
    }
    long term = ahead.entries().seenTerm();
    return term > last.term() ? "reached term " + term : "committed other entries";
  }

  private void addUnknownEnds(Set<String> doubts) {
    Set<NodeId> members = history.members();
    lost.stream()
        .filter(node -> members.isEmpty() || members.contains(node))
        .forEach(node -> doubts.add(node + " (lost)"));
    for (Source source : history.sources()) {
      if (isDamaged(source)) {
        doubts.add(describe(source, "damaged"));
      } else if (isOutdatedCopy(source)) {
        doubts.add(describe(source, "fenced or outdated"));
      }
    }
  }

  /// Adds the voters that [#addUnknownEnds] has not explained.
  private void addAbsentVoters(Membership members, List<Source> witnesses, Set<String> doubts) {
    for (Member voter : members.members()) {
      boolean isExplained =
          witnesses.stream().anyMatch(log -> Startup.is(voter, log))
              || history.sources().stream()
                  .filter(one -> one.kind() == Kind.LOG && one.node().equals(voter.id()))
                  .anyMatch(log -> isDamaged(log) || isOutdatedCopy(log));
      if (voter.role().votes() && !isExplained) {
        boolean isLost = !startup.hasReport(voter.id());
        doubts.add(voter.id() + (isLost ? " (lost)" : " (missing, moved or renewed log)"));
      }
    }
  }

  private static String describe(Source source, String adjective) {
    return "%s (%s %s)".formatted(source.node(), adjective, source.file());
  }
}
