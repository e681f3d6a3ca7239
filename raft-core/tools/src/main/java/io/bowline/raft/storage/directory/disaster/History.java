package io.bowline.raft.storage.directory.disaster;

import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.storage.directory.disaster.Report.Replacement;
import io.bowline.raft.storage.directory.disaster.Source.Flag;
import io.bowline.raft.storage.directory.disaster.Source.Kind;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The sources of one group that share a bootstrap ID (disaster.md rule 2). Only their entries can
/// be compared, because a recovery or a restore reuses indexes and terms.
///
/// @param bootstrapId null if no source has one
/// @param sources the sources of this history, and those without a bootstrap ID
/// @param all every source of the group
/// @param replacements what earlier plans have done with the group
record History(
    GroupId group,
    @Nullable FoundingId bootstrapId,
    List<Source> sources,
    List<Source> all,
    List<Replacement> replacements) {

  /// Chooses the history that served last, or refuses if the files do not show it.
  static History choose(
      List<Source> all, List<Replacement> replacements, Choices choices, Findings findings) {
    GroupId group = all.getFirst().group();
    EntryId stopBefore = choices.stopBefore();
    if (stopBefore != null && isLeftBehind(stopBefore, all, replacements)) {
      findings.refuse(
          "%s cannot stop before %s, because an earlier plan has already replaced the group with that entry, and the new group has run. If only a host missed that plan, see docs/operations/recover.md#a-host-missed-the-plan. Otherwise plan without --stop-before and --bootstrap-id, to keep the new group's writes"
              .formatted(group, stopBefore));
      return new History(group, null, List.of(), all, replacements);
    }
    Set<FoundingId> named = choices.bootstrapIds();
    List<FoundingId> known =
        all.stream().flatMap(one -> Stream.ofNullable(one.bootstrapId())).distinct().toList();
    List<FoundingId> candidates =
        known.stream().anyMatch(named::contains)
            ? known.stream().filter(named::contains).toList()
            : known.stream().filter(id -> !isOutdated(id, all, replacements)).toList();
    if (candidates.size() != 1 && !known.isEmpty()) {
      findings.refuse(
          "%s has several bootstrap IDs: %s. Name the one whose writes you need with --bootstrap-id"
              .formatted(group, known.stream().map(id -> id + " in " + withId(id, all)).toList()));
      return new History(group, null, List.of(), all, replacements);
    }
    FoundingId id = known.isEmpty() ? null : candidates.getFirst();
    List<Source> own = withId(id, all);
    List<Source> sources =
        all.stream()
            .filter(one -> one.bootstrapId() == null || own.contains(one) || isInherited(one, own))
            .toList();
    History history = new History(group, id, sources, all, replacements);
    for (Source other : all) {
      if (!sources.contains(other) && !other.is(Flag.MOVED_ASIDE)) {
        history.ignore(other, id != null && named.contains(id), findings);
      }
    }
    if (history.rivals().stream().anyMatch(one -> one.is(Flag.MOVED_ASIDE))) {
      findings.warn(
          group,
          "lacks entries that an earlier plan has dropped or moved aside, and the verdict counts them. If you have checked the data since that plan, move its disaster+CODE folders away on every host, and report again");
    }
    return history;
  }

  /// Returns whether only replaced groups have the entry, while a successor is in place.
  private static boolean isLeftBehind(EntryId entry, List<Source> all, List<Replacement> earlier) {
    List<Source> logs = all.stream().filter(one -> one.replica() != null).toList();
    List<Source> current =
        logs.stream()
            .filter(log -> !isOutdated(Objects.requireNonNull(log.bootstrapId()), all, earlier))
            .toList();
    List<Source> holders = logs.stream().filter(log -> log.entries().contains(entry)).toList();
    return current.stream().anyMatch(Source::isInPlace)
        && !holders.isEmpty()
        && holders.stream().noneMatch(current::contains);
  }

  /// A host that an earlier plan left out may have later writes than the group that replaced its
  /// own. Both then have writes that the other lacks, and only the operator knows which matter.
  private void ignore(Source other, boolean isOperatorsChoice, Findings findings) {
    String ignores = "ignores " + other + ", of bootstrap ID " + other.bootstrapId();
    if (isOperatorsChoice || !isAheadOfItsSuccessor(other)) {
      findings.warn(group, ignores);
      return;
    }
    String fact =
        ignores
            + ", which has entries that an earlier recovery did not keep, or dropped on purpose";
    String remedy =
        "Only to go back to those, and discard every write since that recovery, add --bootstrap-id "
            + other.bootstrapId();
    findings.warn(group, fact + ". " + remedy);
    // A state without its log is usually a leftover, which nobody can start by mistake.
    if (other.kind() == Kind.LOG) {
      findings.askAbout(group, "loses writes: it " + fact, remedy);
    }
  }

  boolean isAheadOfItsSuccessor(Source old) {
    FoundingId id = Objects.requireNonNull(old.bootstrapId());
    return replacements.stream()
            .anyMatch(one -> one.from().equals(id) && !one.kept().atLeastAsUpToDateAs(old.last()))
        || logs()
            .filter(log -> Objects.requireNonNull(log.replica()).inherits(id, 0))
            .anyMatch(log -> !log.inherits(old) || hasKeptAWorseBranch(log, old));
  }

  /// A recovery may have kept a log that is longer than the old source, but of an earlier term.
  private static boolean hasKeptAWorseBranch(Source log, Source old) {
    EntryId last = old.last();
    return !isCompatible(log, old.entries().committed())
        || (!isCompatible(log, last)
            && log.entries().terms().stream()
                .anyMatch(end -> end.index() >= last.index() && end.term() < last.term()));
  }

  /// Returns the sources of other bootstrap IDs that may have writes which this history lacks.
  List<Source> rivals() {
    return ignored()
        .filter(one ->
            !isOutdated(Objects.requireNonNull(one.bootstrapId()), all, replacements)
                || isAheadOfItsSuccessor(one))
        .toList();
  }

  Stream<Source> ignored() {
    return all.stream().filter(one -> !sources.contains(one));
  }

  private static List<Source> withId(@Nullable FoundingId id, List<Source> all) {
    return all.stream().filter(one -> Objects.equals(id, one.bootstrapId())).toList();
  }

  /// Returns whether a group that replaced this one has run.
  private static boolean isOutdated(FoundingId id, List<Source> all, List<Replacement> earlier) {
    boolean wasRecovered =
        all.stream()
            .flatMap(one -> Stream.ofNullable(one.replica()))
            .anyMatch(replica -> replica.inherits(id, 0));
    // A plan skips so many terms that no other group of this name reaches its successor's.
    long otherTerm =
        all.stream()
            .filter(one -> !id.equals(one.bootstrapId()))
            .mapToLong(Source::term)
            .reduce(0, Math::max);
    return wasRecovered
        || earlier.stream().anyMatch(one -> one.from().equals(id) && otherTerm > one.term());
  }

  /// A state from before a recovery is part of the new history, if the recovery kept its entry.
  private static boolean isInherited(Source state, List<Source> own) {
    return state.kind() != Kind.LOG
        && own.stream().anyMatch(log -> log.inherits(state) && isCompatible(log, state.last()));
  }

  private static boolean isCompatible(Source log, EntryId entry) {
    return entry.index() > log.last().index() || log.entries().includes(entry);
  }

  /// Returns the logs that belong to the history, which excludes empty and unreadable ones.
  Stream<Source> logs() {
    return sources.stream().filter(one -> one.replica() != null);
  }

  /// Returns the nodes that may hold entries of this history. A state's members count only if no
  /// log is ahead of it, because an old backup names nodes that have long gone.
  Set<NodeId> members() {
    long logEnd = logs().mapToLong(log -> log.last().index()).reduce(0, Math::max);
    Set<NodeId> members = new TreeSet<>();
    logs().forEach(log -> members.addAll(log.memberIds()));
    sources.stream()
        .filter(one -> one.members() != null && one.last().index() > logEnd)
        .max(Comparator.comparingLong(one -> one.last().index()))
        .ifPresent(state -> members.addAll(state.memberIds()));
    return members;
  }

  /// Returns the membership at the source's last entry, or null if no file records it.
  @Nullable Membership membershipOf(Source source) {
    // A database records the members only after they have changed.
    return source.members() != null
        ? source.members()
        : sources.stream()
            .flatMap(one -> Stream.ofNullable(one.initial()))
            .filter(record -> FoundingId.of(record).equals(source.bootstrapId()))
            .findAny()
            .orElse(null);
  }

  /// Returns the highest index in the source that any source proves to be committed.
  long provenIndex(Source source) {
    return sources.stream()
        .map(one -> one.entries().committed())
        .filter(source.entries()::includes)
        .mapToLong(EntryId::index)
        .reduce(0, Math::max);
  }

  /// Returns the highest term that any group of this name is known to have reached.
  long highestTerm() {
    return Math.max(
        all.stream().mapToLong(Source::term).reduce(0, Math::max),
        replacements.stream().mapToLong(Replacement::term).reduce(0, Math::max));
  }

  /// Returns whether an earlier plan has replaced this history.
  boolean wasReplaced() {
    return replacements.stream().anyMatch(one -> one.from().equals(bootstrapId));
  }

  /// A new group that has not run shows as a log of this history, in the term of its plan.
  boolean successorMayHaveRun() {
    return replacements.stream()
        .filter(one -> one.from().equals(bootstrapId))
        .anyMatch(one -> logs().noneMatch(log -> log.term() == one.term()));
  }
}
