package io.bowline.raft.host.autopilot;

import io.bowline.raft.core.ServingProblem;
import io.bowline.raft.host.common.HostMessage.Applicant;
import io.bowline.raft.host.common.HostMessage.HostReport;
import io.bowline.raft.host.config.AddressParser;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Member.Role;
import io.bowline.raft.model.MemberChange;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Peer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BiPredicate;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Computes the steps that bring one group's membership closer to the list of hosts. It is a pure
/// function of what the leader knows now, so a new leader simply plans again. The rules are in
/// docs/design/autopilot.md.
///
/// A *root* group has a member on every host, and admits any host that applies. A *placed* group
/// has members only where it should have voters, and invites those hosts.
final class AutopilotPlanner {
  /// The kinds of step. Their names in lower case tag the metric of autopilot's actions.
  enum Action {
    /// Replaces a lost replica with the one that now runs on its host.
    REPLACE,
    /// Asks a host to create an empty replica of a placed group.
    INVITE,
    /// Adds a learner.
    ADD,
    /// Changes the voters, in one joint step.
    VOTERS,
    /// Changes a member's address.
    MOVE,
    /// Takes a learner out of a root group, to which it may return.
    DROP,
    /// Permanently removes a learner from a placed group.
    REMOVE,
    /// Raises the feature level.
    LEVEL
  }

  /// One membership change. An `INVITE` holds the change that will follow the invitation.
  ///
  /// @param blockedBy why the step must not start yet, or null
  record Step(
      Action action, String description, List<MemberChange> changes, @Nullable String blockedBy) {
    /// Whether members take each other's addresses.
    boolean isSwap() {
      return action == Action.MOVE && changes.size() > 1;
    }
  }

  /// The leader's knowledge of the group and the hosts.
  ///
  /// @param membership committed, and not joint
  /// @param problem gives the reason why a member is not able to serve, or null if it is
  /// @param isLongSilent whether a member has been unreachable for the configured time
  /// @param disagreement gives the reason why a host does not agree with the list, or null
  /// @param isFromRootMember whether a host's report comes from a process that has joined
  /// @param dropObstacle gives the reason why placed groups may still need a host, or null
  record View(
      GroupId group,
      boolean isRoot,
      @Nullable FoundingId bootstrapId,
      Membership membership,
      Function<Member, @Nullable ServingProblem> problem,
      Predicate<Member> isLongSilent,
      Map<NodeId, HostReport> reports,
      Function<NodeId, @Nullable String> disagreement,
      BiPredicate<NodeId, HostReport> isFromRootMember,
      Function<NodeId, @Nullable String> dropObstacle) {}

  private final HostList list;
  private final View view;
  private final Membership membership;
  private final Set<NodeId> target;
  private final List<Step> steps = new ArrayList<>();

  private AutopilotPlanner(HostList list, View view) {
    this.list = list;
    this.view = view;
    this.membership = view.membership();
    this.target = list.votersOf(view.group());
  }

  /// Returns the outstanding steps, most urgent first. They are alternatives: the leader takes one
  /// that is not blocked, and then plans again.
  static List<Step> plan(HostList list, View view) {
    AutopilotPlanner planner = new AutopilotPlanner(list, view);
    view.reports().forEach(planner::planApplicant);
    view.membership().members().forEach(planner::planSuccessor);
    planner.target.forEach(planner::planInvitation);
    planner.planVoters();
    planner.planMoves();
    view.membership().members().forEach(planner::planLearner);
    planner.planFeatureLevel();
    return planner.steps;
  }

  /// Finishes or abandons a replacement, during which the successor is a learner.
  private void planSuccessor(Member successor) {
    NodeId id = successor.id();
    Member voter = Objects.requireNonNull(membership.member(id));
    if (voter.equals(successor)) {
      return;
    }
    if (!isReachable(successor) && (isReachable(voter) || !target.contains(id))) {
      drop(id, "the unfinished replacement of " + id, null);
    } else {
      replace(voter, inability(successor));
    }
  }

  /// Admits a host that runs a replica but is not a member. That needs no agreement, because a
  /// rolling update waits for a new host before it gives the others the new list.
  private void planApplicant(NodeId id, HostReport report) {
    Applicant applicant = report.applicant(view.group());
    if (applicant == null
        || membership.names(new Peer(id, applicant.incarnation()))
        || membership.removedAt(applicant.incarnation()).isPresent()) {
      return;
    }
    String obstacle = null;
    if (applicant.bootstrapId() != null && !applicant.bootstrapId().equals(view.bootstrapId())) {
      obstacle =
          id
              + " has a replica from another bootstrap of this group, which may hold writes that this group lacks: see "
              + SeparateGroupDetector.RUNBOOK;
    }
    // A replica that has joined, also before a renewal, is added even where it is not wanted,
    // because its host destroys it only after a removal.
    boolean hasJoined = applicant.bootstrapId() != null && obstacle == null;
    Member member = membership.member(id);
    if (member != null) {
      // The host itself paces the replacements in placed groups.
      if (view.isRoot()) {
        replace(member, isReachable(member) ? "another process runs as " + id : obstacle);
      }
    } else if (view.isRoot() || target.contains(id) || hasJoined) {
      if (membership.members().size() >= HostList.MAX_HOSTS && !target.contains(id)) {
        obstacle = "the group has " + HostList.MAX_HOSTS + " members: remove a learner";
      }
      String address = Objects.requireNonNullElse(list.address(id), report.address());
      if (AddressParser.problem(address) != null) {
        obstacle = id + " advertises no valid address: list it, or set its advertised address";
      }
      MemberChange change = new MemberChange.AddLearner(id, address);
      add(Action.ADD, "add " + id + " as a learner", change, obstacle);
    }
  }

  /// Ignores the reported address, so a copied configuration cannot displace a member.
  private void replace(Member lost, @Nullable String obstacle) {
    NodeId id = lost.id();
    String address = Objects.requireNonNullElse(list.address(id), lost.address());
    add(
        Action.REPLACE,
        "replace the lost replica of " + id,
        new MemberChange.Replace(id, id, address),
        obstacle);
  }

  private void planInvitation(NodeId id) {
    HostReport report = view.reports().get(id);
    if (view.isRoot()
        || membership.member(id) != null
        || (report != null && report.applicant(view.group()) != null)) {
      return;
    }
    String obstacle = disagreement();
    if (obstacle == null && report != null && !report.acceptsReplicas()) {
      obstacle = id + " is busy with other replicas, or has not resumed its host directories";
    }
    for (Member member : membership.members()) {
      // A move that cannot finish would keep other groups waiting.
      if (obstacle == null && target.contains(member.id()) && member.role() == Role.VOTER) {
        obstacle = inability(member);
      }
    }
    MemberChange change = new MemberChange.AddLearner(id, Objects.requireNonNull(list.address(id)));
    add(Action.INVITE, "create a replica on " + id, change, obstacle);
  }

  /// Only the list chooses voters. Silence cannot be told from a restart, so it removes none.
  private void planVoters() {
    Set<NodeId> voters = new TreeSet<>();
    membership.members().stream().filter(m -> m.role().votes()).forEach(m -> voters.add(m.id()));
    List<MemberChange> changes = new ArrayList<>();
    for (NodeId id : target) {
      if (!voters.contains(id)) {
        changes.add(new MemberChange.Promote(id));
      }
    }
    for (NodeId id : voters) {
      if (!target.contains(id)) {
        changes.add(view.isRoot() ? new MemberChange.Demote(id) : new MemberChange.Remove(id));
      }
    }
    if (!changes.isEmpty()) {
      String obstacle = disagreement();
      steps.add(
          new Step(
              Action.VOTERS,
              "change the voters from " + voters + " to " + target,
              changes,
              obstacle != null ? obstacle : unreadiness()));
    }
  }

  /// Returns why the target voters cannot take over, or null if all are able to serve.
  private @Nullable String unreadiness() {
    for (NodeId id : target) {
      Member member = membership.member(id);
      String obstacle =
          member == null
              ? id + " is not a member yet: if it was removed, see the status of its replica"
              : inability(member);
      if (obstacle != null) {
        return obstacle;
      }
    }
    long ids = membership.members().stream().map(Member::id).distinct().count();
    return ids < membership.members().size() ? "a replacement is unfinished" : null;
  }

  /// A host must confirm its new address, because a mistyped one would cut the member off.
  private void planMoves() {
    List<MemberChange.Move> confirmed = new ArrayList<>();
    for (Member member : membership.members()) {
      NodeId id = member.id();
      String listed = list.address(id);
      HostReport report = view.reports().get(id);
      if (member.equals(membership.member(id))
          && report != null
          && report.address().equals(listed)
          && !member.address().equals(listed)) {
        MemberChange.Move change = new MemberChange.Move(id, report.address());
        String obstacle = "the process at " + listed + " has not joined as " + id;
        if (view.isFromRootMember().test(id, report)) {
          confirmed.add(change);
          obstacle = null;
        }
        add(Action.MOVE, "move " + id + " to " + listed, change, obstacle);
      }
    }
    planSwap(confirmed);
  }

  /// Members that take each other's addresses can move only together. The core refuses to move a
  /// majority at once, so this step is forced, and instead needs every voter to be able to serve.
  private void planSwap(List<MemberChange.Move> confirmed) {
    List<String> vacated = confirmed.stream().map(move -> membership.address(move.id())).toList();
    List<MemberChange> swaps = new ArrayList<>();
    confirmed.stream().filter(move -> vacated.contains(move.address())).forEach(swaps::add);
    if (swaps.size() > 1) {
      String obstacle =
          membership.members().stream()
              .filter(member -> member.role().votes())
              .map(this::inability)
              .filter(Objects::nonNull)
              .findFirst()
              .orElse(null);
      steps.add(
          new Step(
              Action.MOVE, "swap the addresses of " + swaps.size() + " members", swaps, obstacle));
    }
  }

  private void planLearner(Member member) {
    NodeId id = member.id();
    if (!member.equals(membership.member(id))
        || member.role() != Role.LEARNER
        || target.contains(id)) {
      return;
    }
    if (!view.isRoot()) {
      drop(id, "the learner " + id, disagreement());
    } else if (list.address(id) == null && !isReachable(member)) {
      String obstacle =
          view.isLongSilent().test(member)
              ? disagreement()
              : id + " has not been silent for long enough";
      drop(id, "the learner " + id, obstacle != null ? obstacle : view.dropObstacle().apply(id));
    }
  }

  /// A placed replica is removed for good, because only a removal lets its host destroy it.
  private void drop(NodeId id, String subject, @Nullable String obstacle) {
    add(
        view.isRoot() ? Action.DROP : Action.REMOVE,
        (view.isRoot() ? "drop " : "remove ") + subject,
        new MemberChange.RemoveLearner(id),
        obstacle);
  }

  private void planFeatureLevel() {
    int level = list.featureLevel();
    if (level > membership.settings().featureLevel()) {
      MemberChange change = new MemberChange.RaiseFeatureLevel(level);
      add(Action.LEVEL, "raise the feature level to " + level, change, disagreement());
    }
  }

  /// Returns why the hosts do not agree on the list, or null if every responding voter and every
  /// target voter does. Otherwise leaders with different lists would undo each other's changes.
  private @Nullable String disagreement() {
    Stream<NodeId> responding =
        membership.members().stream()
            .filter(member -> member.role().votes() && isReachable(member))
            .map(Member::id);
    return Stream.concat(responding, target.stream())
        .map(view.disagreement())
        .filter(Objects::nonNull)
        .findFirst()
        .orElse(null);
  }

  private boolean isReachable(Member member) {
    return view.problem().apply(member) != ServingProblem.UNREACHABLE;
  }

  private @Nullable String inability(Member member) {
    ServingProblem problem = view.problem().apply(member);
    return problem == null || problem == ServingProblem.DECLINES_LEADERSHIP
        ? null
        : member.id() + " " + problem.description();
  }

  private void add(
      Action action, String description, MemberChange change, @Nullable String obstacle) {
    steps.add(new Step(action, description, List.of(change), obstacle));
  }
}
