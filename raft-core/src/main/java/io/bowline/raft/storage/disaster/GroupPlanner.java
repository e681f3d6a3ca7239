package io.bowline.raft.storage.disaster;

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
import io.bowline.raft.storage.disaster.Source.Flag;
import io.bowline.raft.storage.disaster.Source.Kind;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Decides how one group continues, once its history is chosen and all its members are accounted
 * for. The rules are in docs/design/disaster.md.
 *
 * <ol>
 *   <li>Rank the sources (rule 4).
 *   <li>Leave the group alone if it can elect a leader, and loses no committed entry (rule 5).
 *   <li>Otherwise take the recipe with the best last entry (rule 6).
 *   <li>Skip a group that may have gone on elsewhere, or was destroyed (rule 7).
 *   <li>Let {@link LossCheck} compare the recipe with everything that the files show (rule 8).
 * </ol>
 */
final class GroupPlanner {
  /** Decides among recipes that end at the same entry. */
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
          .thenComparingLong(recipe -> recipe.state() == null ? 0 : -recipe.state().last().index());

  private final History history;
  private final GroupId group;
  private final Startup startup;
  private final Choices choices;
  private final Findings findings;

  /**
   * Orders sources from worst to best. The last entry alone is not enough, because an entry of a
   * later term may never have committed (Raft paper, figure 8), and damage may have shortened a
   * log.
   */
  private final Comparator<Source> rank =
      comparingLong(this::provenIndex)
          .thenComparingLong(one -> one.last().term())
          .thenComparingLong(one -> one.last().index());

  GroupPlanner(History history, Startup startup, Choices choices, Findings findings) {
    this.history = history;
    this.group = history.group();
    this.startup = startup;
    this.choices = choices;
    this.findings = findings;
  }

  Decision decide() {
    FoundingId bootstrapId = history.bootstrapId();
    if (bootstrapId == null && history.sources().stream().noneMatch(s -> s.is(Flag.UNREADABLE))) {
      findings.warn(group, "is skipped, because its reported replicas are empty");
      return skip(history.all(), startup, findings);
    }
    Source furthest = history.sources().stream().max(rank).orElseThrow();
    List<Source> voters = votersThatCanStart();
    if (canContinue(voters, furthest)) {
      List<Source> open =
          history.sources().stream().filter(one -> startup.opens(one, history.all())).toList();
      warnIfOutvoted(furthest, voters);
      EntryId last = voters.stream().max(rank).orElseThrow().last();
      return new Decision.Leave(group, inPlaceExcept(open, history.all()), nodesOf(voters), last);
    }
    Recipe best =
        recipes()
            .min(comparing(Recipe::end, rank.reversed()).thenComparing(SAFEST_AND_CHEAPEST_FIRST))
            .orElse(null);
    if (mayBeLeftover(best == null ? furthest : best.end())) {
      return skip(history.all(), startup, findings);
    }
    boolean isFurthest = best != null && rank.compare(best.end(), furthest) == 0;
    new LossCheck(history, startup, findings).run(best, isFurthest ? null : furthest);
    List<Source> inPlace = inPlaceExcept(List.of(), history.all());
    if (best == null || bootstrapId == null) {
      return new Decision.GiveUp(group, inPlace);
    }
    List<Source> removed = inPlace.stream().filter(one -> !best.places(one)).toList();
    // The lost members may have reached later terms, whose fencing tokens must not repeat.
    long term = Math.max(choices.minTerm(), MinTerm.safelyAbove(history.highestTerm()));
    return new Decision.Replace(
        group, removed, bootstrapId, best, term, initialSettings(best), oldVoters());
  }

  /** Returns the highest index in the source that any source proves to be committed. */
  private long provenIndex(Source source) {
    return history.sources().stream()
        .map(one -> one.entries().committed())
        .filter(source.entries()::includes)
        .mapToLong(EntryId::index)
        .reduce(0, Math::max);
  }

  private List<Source> votersThatCanStart() {
    return history
        .logs()
        .filter(log -> log.is(Flag.VOTES) && startup.opens(log, history.all()))
        .filter(log -> history.logs().anyMatch(one -> Startup.isVoter(log, one.members())))
        .toList();
  }

  /** Returns whether these replicas can elect a leader, and only one with every proven entry. */
  private boolean canContinue(List<Source> voters, Source furthest) {
    if (voters.isEmpty()) {
      return false;
    }
    // A log that cannot start may show that the voters have changed.
    Source newest = history.logs().max(rank).orElseThrow();
    Source candidate = voters.stream().max(rank).orElseThrow();
    List<Source> lacking =
        voters.stream().filter(log -> provenIndex(log) < provenIndex(furthest)).toList();
    return Startup.isQuorum(voters, newest.members())
        && Startup.isQuorum(voters, candidate.members())
        && lacking.stream().noneMatch(log -> Startup.isQuorum(lacking, log.members()));
  }

  /**
   * Entries that a quorum lacks are normally uncommitted. But a log that has lost its end in a
   * crash can look intact, so they may have been acknowledged.
   */
  private void warnIfOutvoted(Source furthest, List<Source> voters) {
    List<Source> lacking =
        voters.stream().filter(log -> !log.entries().includes(furthest.last())).toList();
    if (lacking.stream().anyMatch(log -> Startup.isQuorum(lacking, log.members()))) {
      findings.warn(
          group,
          "may lose writes: %s can elect a leader without the last entries of %s. Those are uncommitted, unless one of these logs has lost its end"
              .formatted(nodesOf(lacking), furthest));
    }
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

  /** Revives a leftover only if the operator names its group, or has reported only that group. */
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

  /** A database records the settings only after they, or the members, have changed. */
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

  private Set<NodeId> oldVoters() {
    Set<NodeId> members = history.members();
    return history.sources().stream()
        .flatMap(one -> Stream.ofNullable(one.members()))
        .flatMap(membership -> membership.members().stream())
        .filter(member -> member.role().votes() && members.contains(member.id()))
        .map(Member::id)
        .collect(toCollection(TreeSet::new));
  }

  /**
   * Leaves a group's files as they are, except in a directory that must be salvaged (rule 10).
   *
   * @param all every source of the group
   */
  static Decision skip(List<Source> all, Startup startup, Findings findings) {
    GroupId group = all.get(0).group();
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

  /** Returns the logs and databases that are in place, but for these logs and their databases. */
  private static List<Source> inPlaceExcept(List<Source> logs, List<Source> sources) {
    return sources.stream()
        .filter(one -> one.isInPlace() && !logs.contains(one))
        .filter(
            one ->
                logs.stream()
                    .noneMatch(log -> Objects.equals(one, Startup.databaseOf(log, sources))))
        .toList();
  }

  private static Set<NodeId> nodesOf(List<Source> sources) {
    return sources.stream().map(Source::node).collect(toCollection(TreeSet::new));
  }
}
