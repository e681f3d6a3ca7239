package io.bowline.raft.storage.directory.disaster;

import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.Member;
import io.bowline.raft.protocol.EntryBatch.MembershipAt;
import io.bowline.raft.storage.directory.disaster.Source.Evidence;
import io.bowline.raft.storage.directory.disaster.Source.Flag;
import io.bowline.raft.storage.directory.disaster.Source.Kind;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Decides whether a plan may drop an entry and all later ones, and whether that loses an
/// acknowledged command (disaster.md rule 13).
///
/// A command is acknowledged only after a replica has applied it. So nothing is lost if every
/// replica that was a member at or after the entry either has an `UnappliedMarker` from its latest
/// start, or has a log that ends earlier and did not lead the entry's term. A leader's log proves
/// nothing, because a leader applies its own entries before it has stored them (durability.md rule
/// O5). Without a proof, the operator must accept the loss.
///
/// @param first the first entry to drop
record DroppedTail(History history, Startup startup, Findings findings, EntryId first) {
  /// Returns false, after a refusal, if no log has the entry or a replica has applied it.
  boolean checkDroppable() {
    String cannot = history.group() + " cannot stop before " + first + ", because ";
    Source applied = history.sources().stream().filter(this::hasApplied).findFirst().orElse(null);
    if (applied != null) {
      findings.refuse(
          cannot
              + (applied.kind() == Kind.LOG ? "a snapshot of " + applied.name() : applied)
              + " has applied that index. Check that INDEX@TERM comes from the newest halt. If so, run the version of the application that applied it");
      return false;
    }
    if (history.logs().noneMatch(this::isIn)) {
      findings.refuse(
          cannot
              + "none of "
              + history.logs().toList()
              + " has that entry. Copy INDEX@TERM from the newest halt, and report a member that has halted");
      return false;
    }
    return true;
  }

  /// An archive proves nothing, because it also holds entries that were only committed.
  private boolean hasApplied(Source source) {
    Evidence log = source.evidence();
    return switch (source.kind()) {
      case LOG -> log != null && log.snapshotIndex() >= first.index();
      case DATABASE, BACKUP -> source.last().index() >= first.index();
      case ARCHIVE -> false;
    };
  }

  boolean isIn(Source source) {
    return source.entries().contains(first);
  }

  /// A report of version 1 does not show whether the log's snapshots include the entry.
  boolean allows(Recipe recipe) {
    return isIn(recipe.end())
        && recipe.end().evidence() != null
        && recipe.stateIndex() < first.index();
  }

  EntryId lastKeptOf(Source log) {
    return log.entries().before(first);
  }

  /// Asks the operator unless the proof holds, and returns the group's verdict.
  ///
  /// @param log the log that is kept
  /// @param whole the verdict if no entry were dropped
  LossVerdict judge(Source log, LossVerdict whole) {
    List<MembershipAt> dropped =
        history
            .logs()
            .flatMap(DroppedTail::memberships)
            .filter(one -> one.id().index() >= first.index())
            .distinct()
            .toList();
    // Unlike a command, a membership change is acknowledged when it commits.
    for (MembershipAt one : dropped) {
      findings.warn(
          history.group(),
          "undoes %s, which may have been acknowledged: %s with %s"
              .formatted(one.id(), one.membership().describe(), one.membership().settings()));
    }
    MembershipAt before =
        memberships(log).filter(one -> one.id().index() < first.index()).toList().getLast();
    List<String> doubts =
        Stream.concat(Stream.of(before), dropped.stream())
            .flatMap(one -> one.membership().members().stream())
            .flatMap(this::doubtsAbout)
            .distinct()
            .toList();
    if (doubts.isEmpty()) {
      checkReached();
      return whole;
    }
    String detail =
        ": the entries from %s on may have been acknowledged, because %s"
            .formatted(first, String.join("; ", doubts));
    findings.askAbout(
        history.group(),
        "may lose writes" + detail,
        "Check that --stop-before comes from the newest halt, and see docs/operations/failing-command.md#refusals");
    return whole.kind() == LossVerdict.Kind.PROBABLY_LOSES
        ? whole
        : new LossVerdict(history.group(), LossVerdict.Kind.MAY_LOSE, detail);
  }

  /// Refuses an entry that comes after the halt. Call only if the proof holds, because a member
  /// that halted at the entry then has a marker at exactly its index. One lower marker proves
  /// nothing, because its replica may only have missed a commit.
  private void checkReached() {
    history
        .logs()
        .filter(log -> unappliedFrom(log) <= first.index())
        .max(Comparator.comparingLong(DroppedTail::unappliedFrom))
        .filter(log -> unappliedFrom(log) < first.index())
        .ifPresent(log ->
            findings.refuse(
                "%s cannot stop before %s, because no member has reached that entry, and %s has not applied index %d. The new group would halt again. Copy INDEX@TERM from the newest halt"
                    .formatted(history.group(), first, log.node(), unappliedFrom(log))));
  }

  private static long unappliedFrom(Source log) {
    Evidence evidence = log.evidence();
    return evidence == null ? Long.MAX_VALUE : evidence.unappliedFrom();
  }

  private static Stream<MembershipAt> memberships(Source log) {
    Evidence evidence = log.evidence();
    return evidence == null ? Stream.empty() : evidence.memberships().stream();
  }

  private Stream<String> doubtsAbout(Member member) {
    List<Source> logs = history.logs().filter(log -> Startup.is(member, log)).toList();
    return logs.isEmpty()
        ? Stream.of(
            "no report has the log of "
                + member.id()
                + " (incarnation "
                + member.incarnation()
                + ")")
        : logs.stream().flatMap(log -> Stream.ofNullable(doubtAbout(log)));
  }

  private @Nullable String doubtAbout(Source log) {
    Evidence evidence = log.evidence();
    if (evidence == null) {
      return log.node() + " was reported by an earlier release";
    }
    if (log.is(Flag.FENCED) || startup.isOldCopy(log)) {
      return log.node() + " is fenced or an old copy, so its files may be outdated";
    }
    boolean endsEarlier =
        log.entries().seenIndex() < first.index() && evidence.ledTerm() < first.term();
    return endsEarlier || evidence.unappliedFrom() <= first.index()
        ? null
        : log.node() + " may have applied " + first + " before it last stopped";
  }
}
