package io.bowline.raft.storage.directory.disaster;

import static java.util.Comparator.comparing;
import static java.util.Comparator.comparingLong;
import static java.util.stream.Collectors.toCollection;

import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.GroupSettings;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.storage.common.MinTerm;
import io.bowline.raft.storage.directory.disaster.Source.Flag;
import io.bowline.raft.storage.directory.disaster.Source.Kind;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Decides how one group continues, once its history is chosen and all its members are accounted
/// for. The rules are in docs/design/disaster.md.
///
/// 1. Rank the sources (rule 4).
/// 2. Leave the group alone if it can elect a leader, and loses no committed entry (rule 5).
/// 3. Otherwise take the recipe with the best last entry (rule 6), among those that the operator's
///    choice of a replica or of an entry to drop allows (rules 12 and 13).
/// 4. Skip a group that may have gone on elsewhere, or was destroyed (rule 7).
/// 5. Let [LossCheck] compare the recipe with everything that the files show (rule 8).
/// 6. Let [VerdictCheck] say what becomes of the acknowledged writes (rule 11).
final class GroupPlanner {
  /// Decides among recipes that end at the same entry.
  private static final Comparator<Recipe> SAFEST_AND_CHEAPEST_FIRST =
      comparing((Recipe recipe) -> recipe.end().is(Flag.DEPARTED))
          .thenComparing(recipe -> recipe.end().is(Flag.UNVERIFIED))
          // A database alone lacks the sessions, and may lack the levels.
          .thenComparing(recipe -> recipe.end().kind() == Kind.DATABASE)
          .thenComparing(recipe -> recipe.transfer() != null)
          .thenComparing(recipe -> !recipe.isRecovery())
          .thenComparing(recipe -> recipe.end().kind())
          .thenComparing(recipe -> !recipe.end().is(Flag.VOTES))
          .thenComparing(recipe -> !recipe.end().isInPlace())
          .thenComparingLong(recipe -> -recipe.stateIndex());

  private final History history;
  private final GroupId group;
  private final Startup startup;
  private final Choices choices;
  private final Findings findings;
  private final VerdictCheck verdicts;

  /// Orders sources from worst to best. The last entry alone is not enough, because an entry of a
  /// later term may never have committed (Raft paper, figure 8), and damage may have shortened a
  /// log.
  private final Comparator<Source> rank;

  GroupPlanner(History history, Startup startup, Choices choices, Findings findings) {
    this.history = history;
    this.group = history.group();
    this.startup = startup;
    this.choices = choices;
    this.findings = findings;
    this.verdicts = new VerdictCheck(history, startup, choices.lost());
    this.rank =
        comparingLong(history::provenIndex)
            .thenComparingLong(one -> one.last().term())
            .thenComparingLong(one -> one.last().index());
  }

  Decision decide() {
    FoundingId bootstrapId = history.bootstrapId();
    if (bootstrapId == null
        && !choices.forcesReplacement()
        && history.sources().stream().noneMatch(s -> s.is(Flag.UNREADABLE))) {
      findings.warn(group, "is skipped, because its reported replicas are empty");
      return skip(history.all(), startup, findings);
    }
    Source furthest = history.sources().stream().max(rank).orElseThrow();
    List<Source> voters = votersThatCanStart();
    if (!choices.forcesReplacement() && canContinue(voters, furthest)) {
      return leave(voters);
    }
    DroppedTail tail =
        choices.stopBefore() == null
            ? null
            : new DroppedTail(history, startup, findings, choices.stopBefore());
    if (tail != null && !tail.checkDroppable()) {
      return skip(history.all(), startup, findings);
    }
    Recipe best = bestRecipe(tail);
    if (best == null && choices.forcesReplacement()) {
      refuseChoice();
      return skip(history.all(), startup, findings);
    }
    if (mayBeLeftover(best == null ? furthest : best.end())) {
      return skip(history.all(), startup, findings);
    }
    // A better source with the dropped entry differs only in entries that are dropped too.
    boolean endsAlike = tail != null && tail.isIn(furthest);
    boolean isFurthest = best != null && (endsAlike || rank.compare(best.end(), furthest) == 0);
    new LossCheck(history, startup, choices.from(), findings)
        .run(best, isFurthest ? null : furthest);
    List<Source> inPlace = inPlaceExcept(List.of(), history.all());
    if (best == null || bootstrapId == null) {
      findings.add(verdicts.judgeGivenUp(furthest));
      return new Decision.GiveUp(group, inPlace);
    }
    LossVerdict verdict = verdicts.judge(endsAlike ? furthest : best.end());
    findings.add(tail == null ? verdict : tail.judge(best.end(), verdict));
    List<Source> removed = inPlace.stream().filter(one -> !best.places(one)).toList();
    // The lost members may have reached later terms, whose fencing tokens must not repeat.
    long term = MinTerm.safelyAbove(history.highestTerm(), choices.minTerm());
    return new Decision.Replace(
        group,
        removed,
        bootstrapId,
        best,
        term,
        initialSettings(best),
        oldVoters(best.end().node()),
        tail == null ? best.end().last() : tail.lastKeptOf(best.end()));
  }

  private @Nullable Recipe bestRecipe(@Nullable DroppedTail tail) {
    NodeId from = choices.from();
    // The named replica's newest state is kept, because a replay may not reproduce it.
    Comparator<Recipe> byState =
        from == null ? comparing(Recipe::isOutvoted) : comparingLong(one -> -one.stateIndex());
    return recipes()
        .filter(recipe -> from == null || usesOnly(from, recipe))
        .filter(recipe -> tail == null || tail.allows(recipe))
        .min(
            comparing(Recipe::end, rank.reversed())
                .thenComparing(byState)
                .thenComparing(SAFEST_AND_CHEAPEST_FIRST))
        .orElse(null);
  }

  /// An archive belongs to no replica, because its backups come from any member.
  private static boolean usesOnly(NodeId node, Recipe recipe) {
    return Stream.concat(Stream.of(recipe.end()), Stream.ofNullable(recipe.state()))
        .allMatch(one -> one.node().equals(node) && one.kind() != Kind.ARCHIVE);
  }

  private void refuseChoice() {
    NodeId from = choices.from();
    EntryId entry = choices.stopBefore();
    findings.refuse(
        "%s cannot continue from the files of %s%s. Check %sthe --database of each report. A log needs the database or a backup if it has no full snapshot"
            .formatted(
                group,
                from == null ? "any member" : from,
                entry == null ? "" : " and stop before " + entry,
                from == null ? "" : "--from, and "));
  }

  private Decision leave(List<Source> voters) {
    if (history.successorMayHaveRun()) {
      findings.askAbout(
          group,
          "may lose writes: an earlier plan has replaced it, and the new group may have run",
          "Report that group's files, if any are left");
    }
    Source best = voters.stream().max(rank).orElseThrow();
    voters.forEach(voter -> checkAddress(voter, best));
    findings.add(
        voters.stream()
            .filter(one -> one.equals(best) || canWin(one, voters))
            .sorted(rank)
            .map(verdicts::judge)
            .max(comparing(LossVerdict::kind))
            .orElseThrow());
    List<Source> open =
        history.sources().stream().filter(one -> startup.opens(one, history.all())).toList();
    return new Decision.Leave(
        group, inPlaceExcept(open, history.all()), nodesOf(voters), best.last());
  }

  private static boolean canWin(Source candidate, List<Source> voters) {
    return Startup.isQuorum(
        voters.stream().filter(one -> candidate.last().atLeastAsUpToDateAs(one.last())).toList(),
        candidate.members());
  }

  /// A group that is left alone keeps its stored addresses, even if its voters have moved.
  private void checkAddress(Source voter, Source best) {
    Member stored = Objects.requireNonNull(best.members()).member(voter.node());
    String address = voter.directory().address();
    if (stored != null && !stored.address().equals(address)) {
      findings.warn(
          group,
          "knows %s as %s, not as %s, and may elect no leader. See docs/operations/members.md#change-an-address"
              .formatted(voter.node(), stored.address(), address));
    }
  }

  private List<Source> votersThatCanStart() {
    return history
        .logs()
        .filter(log -> log.is(Flag.VOTES) && startup.opens(log, history.all()))
        .filter(log -> history.logs().anyMatch(one -> Startup.isVoter(log, one.members())))
        .toList();
  }

  /// Returns whether these replicas can elect a leader, and only one with every proven entry.
  private boolean canContinue(List<Source> voters, Source furthest) {
    if (voters.isEmpty()) {
      return false;
    }
    // A log that cannot start may show that the voters have changed.
    Source newest = history.logs().max(rank).orElseThrow();
    Source candidate = voters.stream().max(rank).orElseThrow();
    List<Source> lacking =
        voters.stream()
            .filter(log -> history.provenIndex(log) < history.provenIndex(furthest))
            .toList();
    return Startup.isQuorum(voters, newest.members())
        && Startup.isQuorum(voters, candidate.members())
        && lacking.stream().noneMatch(log -> Startup.isQuorum(lacking, log.members()));
  }

  private Stream<Recipe> recipes() {
    List<Source> states =
        history.sources().stream()
            .filter(one -> one.kind() != Kind.LOG && one.bootstrapId() != null)
            .filter(one -> !one.is(Flag.RESTORING))
            .toList();
    List<Recipe> recipes = new ArrayList<>();
    states.forEach(state -> recipes.add(new Recipe(state, state)));
    for (Source log : history.logs().toList()) {
      if (!log.is(Flag.NEEDS_DATABASE) && (log.last().index() > 0 || log.is(Flag.VOTES))) {
        recipes.add(new Recipe(null, log));
      }
      states.stream()
          .filter(state -> continues(log, state))
          .forEach(state -> recipes.add(new Recipe(state, log)));
    }
    return recipes.stream();
  }

  private static boolean continues(Source log, Source state) {
    return state.kind() == Kind.DATABASE
        ? log.accepts(state) && log.directory().databases() != null
        : log.entries().continues(state.last());
  }

  /// Revives a leftover only if the operator names its group, or has reported only that group.
  private boolean mayBeLeftover(Source end) {
    Source departed =
        history.sources().stream()
            .filter(one -> one.is(Flag.DEPARTED))
            .filter(one -> one.equals(end) || one.kind() == Kind.ARCHIVE)
            .findFirst()
            .orElse(null);
    if (departed == null) {
      return false;
    }
    String doubt = "may have been destroyed, or may have gone on without " + departed;
    if (choices.groups().contains(group) || end.directory().group() != null) {
      findings.warn(group, doubt + ". Make sure that it runs on no other host");
      return false;
    }
    findings.warn(
        group, "is skipped, because it " + doubt + ". To recover it, plan with --group " + group);
    return true;
  }

  /// A database records the settings only after they, or the members, have changed.
  private @Nullable GroupSettings initialSettings(Recipe recipe) {
    if (recipe.end().members() != null) {
      return null;
    }
    GroupSettings initial =
        history.sources().stream()
            .flatMap(one -> Stream.ofNullable(one.initial()))
            .map(record -> record.settings())
            .findFirst()
            .orElse(choices.initialSettings(group));
    if (initial == null) {
      findings.refuse(
          "%s has no file that records its levels. Add --levels %1$s=FEATURE,APPLICATION: see docs/operations/recover.md#find-the-levels"
              .formatted(group));
    }
    return initial;
  }

  /// Returns the voters that could form a majority beside the new group on `host` (rule 9).
  private Set<NodeId> oldVoters(NodeId host) {
    Set<NodeId> able = new TreeSet<>(history.members());
    able.retainAll(choices.lost());
    history
        .logs()
        .filter(log -> log.isInPlace() && log.is(Flag.OPENS) && log.is(Flag.VOTES))
        .forEach(log -> able.add(log.node()));
    able.remove(host);
    Predicate<Member> isAble = member -> member.role().votes() && able.contains(member.id());
    return history.sources().stream()
        .flatMap(one -> Stream.ofNullable(one.members()))
        .filter(membership -> Startup.isQuorum(isAble, membership))
        .flatMap(membership -> membership.members().stream())
        .filter(isAble)
        .map(Member::id)
        .collect(toCollection(TreeSet::new));
  }

  /// Leaves a group's files as they are, except in a directory that must be salvaged (rule 10).
  ///
  /// @param all every source of the group
  static Decision skip(List<Source> all, Startup startup, Findings findings) {
    GroupId group = all.getFirst().group();
    // A database without a log may belong to a directory that has no report.
    List<Directory> corrupt =
        all.stream()
            .filter(one -> one.kind() == Kind.LOG && one.isInPlace())
            .map(Source::directory)
            .filter(startup::needsSalvage)
            .toList();
    List<Source> salvaged = all.stream().filter(one -> corrupt.contains(one.directory())).toList();
    List<Source> open = salvaged.stream().filter(one -> startup.opens(one, all)).toList();
    List<Source> removed = inPlaceExcept(open, salvaged);
    if (!removed.isEmpty()) {
      findings.warn(
          group,
          "is not recovered, but cannot stay in a corrupt directory, so the plan moves %s aside. Plan for it too if it has no majority on other hosts"
              .formatted(removed));
    }
    return new Decision.Skip(group, removed);
  }

  /// Returns the logs and databases that are in place, but for these logs and their databases.
  private static List<Source> inPlaceExcept(List<Source> logs, List<Source> sources) {
    return sources.stream()
        .filter(one -> one.isInPlace() && !logs.contains(one))
        .filter(one ->
            logs.stream().noneMatch(log -> Objects.equals(one, Startup.databaseOf(log, sources))))
        .toList();
  }

  private static Set<NodeId> nodesOf(List<Source> sources) {
    return sources.stream().map(Source::node).collect(toCollection(TreeSet::new));
  }
}
