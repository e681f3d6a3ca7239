package io.bowline.raft.host.autopilot;

import io.bowline.raft.core.CoreStatus;
import io.bowline.raft.core.ServingProblem;
import io.bowline.raft.host.autopilot.AutopilotPlanner.Action;
import io.bowline.raft.host.autopilot.AutopilotPlanner.Step;
import io.bowline.raft.host.common.HostMessage;
import io.bowline.raft.logging.GuardedLogger;
import io.bowline.raft.model.AutopilotStatus;
import io.bowline.raft.model.Founding;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.FoundingStatus;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.MemberChange;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.MembershipOutcome;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.NodeRole;
import io.bowline.raft.model.Peer;
import io.bowline.raft.runtime.NodeRuntime;
import io.bowline.raft.runtime.request.AdminRequests;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// Runs autopilot for one replica. While the replica leads, this class takes the steps that
/// [AutopilotPlanner] returns, one at a time. Each is an ordinary membership change, which is
/// conditional on the membership from which it was planned. The steps take turns, so that one that
/// keeps failing cannot starve the others.
///
/// Owned by [Autopilot]. Any thread may call [#status].
final class GroupController {
  private static final GuardedLogger LOG = GuardedLogger.of(GroupController.class);

  /// Short, because a pending change blocks all others. A learner catches up regardless.
  private static final long CHANGE_TIMEOUT_NANOS = 10_000_000_000L;

  private static final long BACKOFF_NANOS = 5_000_000_000L;

  /// How long an unanswered invitation counts as a move, and when it is repeated.
  private static final long INVITATION_NANOS = 3_000_000_000L;

  private static final long INVITATION_BACKOFF_NANOS = 20_000_000_000L;

  private static final long SAMPLE_LIFETIME_NANOS = 3_000_000_000L;

  /// The latest attempt of a step that is still outstanding.
  ///
  /// @param number orders the attempts of all steps
  /// @param refusal the step's latest refusal, which its status shows until the step succeeds
  private record Attempt(long number, @Nullable String refusal, long retryNanos) {}

  /// The members that were not able to serve. A quiescent group's sample does not age.
  private record Sample(long quiescencePeriod, long atNanos, List<Peer> missed) {}

  private record Progress(@Nullable String nextStep, @Nullable String blockedBy) {}

  final GroupId group;
  final NodeRuntime runtime;
  final boolean isRoot;

  /// Whether the replica had yet to bootstrap or join when it was opened.
  final boolean startedEmpty;

  /// Checks only a root group.
  final SeparateGroupDetector separateGroups;

  private final Autopilot host;
  private final GuardedLogger log;
  private final Map<String, Attempt> attempts = new LinkedHashMap<>();
  private final Map<Member, Long> silentSinceNanos = new LinkedHashMap<>();

  /// Whether a request for the core's status or a membership change is outstanding.
  private boolean isBusy;

  private long attemptCount;
  private long invitedUntilNanos;
  private boolean isSampling;
  private @Nullable Sample sample;

  /// The membership and list for which there was last nothing to do. Saves work in idle groups.
  private List<Object> settledInputs = List.of();

  private volatile Progress progress = new Progress(null, null);

  GroupController(Autopilot host, GroupId group, NodeRuntime runtime, boolean isRoot) {
    this.host = host;
    this.group = group;
    this.runtime = runtime;
    this.isRoot = isRoot;
    this.startedEmpty = runtime.bootstrapId() == null;
    this.log = LOG.withContext(host.self, group);
    this.separateGroups = new SeparateGroupDetector(host, log);
    this.invitedUntilNanos = host.now();
    if (isRoot) {
      // An alert cannot see the first increase of a counter that did not exist before.
      runtime.metrics().countAutopilotActions(tag(Action.REPLACE), 0);
    }
  }

  AutopilotStatus status() {
    String warning = separateGroups.warning();
    Progress now = warning == null ? progress : new Progress("add the listed hosts", warning);
    return new AutopilotStatus(
        List.copyOf(host.list().votersOf(group)),
        host.isPaused(),
        host.settings.bootstrap(),
        Optional.ofNullable(now.nextStep()),
        Optional.ofNullable(now.blockedBy()));
  }

  /// Returns the request to be made a member, or null if this replica needs none. Even a replica
  /// that has joined may need one, because the entry that added it can be overwritten.
  HostMessage.@Nullable Applicant application() {
    return runtime.view().leader() == null && runtime.removedAt().isEmpty() && !runtime.isStopping()
        ? new HostMessage.Applicant(group, runtime.observer().incarnation(), storedBootstrapId())
        : null;
  }

  /// A renewed replica is joining, but already holds the log of one bootstrap of its group.
  private @Nullable FoundingId storedBootstrapId() {
    FoundingStatus status = runtime.bootstrapStatus();
    return status.state() == Founding.State.JOINING ? status.founding() : runtime.bootstrapId();
  }

  /// Whether this replica leads a placed group, and has invited a host or is filling a replica.
  boolean isMoving() {
    return !isRoot
        && leads()
        && (host.now() - invitedUntilNanos < 0
            || runtime.membership().members().stream()
                .anyMatch(member ->
                    member.role() != Member.Role.VOTER
                        && host.hosts.reports().containsKey(member.id())));
  }

  private boolean leads() {
    return runtime.view().role() == NodeRole.LEADER;
  }

  boolean isHealthy() {
    return runtime.observer().isReplicaHealthy();
  }

  /// Returns the members that were not able to serve a moment ago, if this replica leads a placed
  /// group. Also requests the sample for the next call.
  List<Peer> missedMembers() {
    if (isRoot || !leads()) {
      return List.of();
    }
    long period = runtime.observer().quiescencePeriod();
    if (sample != null && period != 0 && period == sample.quiescencePeriod()) {
      return sample.missed();
    } else if (!isSampling) {
      isSampling = true;
      runtime.statusOnRaftStage(core -> {
        Sample next = new Sample(runtime.observer().quiescencePeriod(), host.now(), missed(core));
        host.execute(() -> {
          isSampling = false;
          sample = next;
        });
      });
    }
    return sample != null && host.now() - sample.atNanos() < SAMPLE_LIFETIME_NANOS
        ? sample.missed()
        : List.of();
  }

  /// Includes learners, because a lost one would block its move. Omits the successor of a lost
  /// voter, and members whose addition may yet be overwritten.
  private static List<Peer> missed(CoreStatus core) {
    List<Peer> missed = new ArrayList<>();
    Membership committed = core.committed().membership();
    for (Member member : committed.members()) {
      ServingProblem problem = problem(core, member);
      Peer peer = member.peer();
      if (peer != null
          && problem != null
          && problem != ServingProblem.DECLINES_LEADERSHIP
          && member.equals(committed.member(member.id()))) {
        missed.add(peer);
      }
    }
    return missed;
  }

  /// Plans again, and takes the next step if there is one. Does not wake a quiescent group.
  void check() {
    if (!leads()) {
      silentSinceNanos.clear();
      attempts.clear();
      settledInputs = List.of();
      describeWaiting();
      return;
    }
    Membership membership = runtime.membership();
    List<Object> inputs = List.of(membership, host.list(), host.reportsVersion());
    if (isBusy || inputs.equals(settledInputs)) {
      return;
    }
    // The health of members decides which step is due, but never whether one is. So the core need
    // not be asked if there is none with every member unreachable.
    if (plan(membership, _ -> ServingProblem.UNREACHABLE).isEmpty()) {
      settledInputs = inputs;
      silentSinceNanos.clear();
      attempts.clear();
      publish(null, null);
    } else {
      settledInputs = List.of(); // or undoing an edit of the list would leave its step published
      isBusy = true;
      runtime.statusOnRaftStage(core -> host.execute(() -> onStatus(core)));
    }
  }

  private void describeWaiting() {
    FoundingStatus bootstrap = runtime.bootstrapStatus();
    if (runtime.removedAt().isPresent() && isRoot) {
      publish(
          "join the group",
          "this replica was removed: in a host directory, destroy it with bowline admin destroy; otherwise stop the host, and move only this group's directory aside. Then restart the host");
    } else if (runtime.removedAt().isPresent()) {
      publish(
          "destroy this removed replica",
          runtime.isOutvoted()
              ? "it is outvoted: back it up, and destroy it with bowline admin destroy"
              : "no leader has confirmed its quorum yet");
    } else if (bootstrap.state() == Founding.State.COMPLETE) {
      publish(null, null);
    } else {
      Set<NodeId> initial = new TreeSet<>(List.of(host.self));
      bootstrap.others().forEach(other -> initial.add(other.id()));
      boolean isOutdated =
          isRoot && initial.size() > 1 && !initial.equals(host.list().hosts().keySet());
      publish(
          "form or join the group",
          bootstrap.text()
              + (isOutdated ? ". To bootstrap with the new list of hosts, restart this host" : ""));
    }
  }

  private List<Step> plan(
      Membership membership, Function<Member, @Nullable ServingProblem> problem) {
    long limit = host.settings.dropAfter().toNanos();
    long now = host.now();
    return AutopilotPlanner.plan(
        host.list(),
        new AutopilotPlanner.View(
            group,
            isRoot,
            runtime.bootstrapId(),
            membership,
            problem,
            member -> now - silentSinceNanos.getOrDefault(member, now) >= limit,
            host.hosts.reports(),
            host.hosts::disagreement,
            host::isFromRootMember,
            id -> host.placementReports.dropObstacle(id, membership.members())));
  }

  private void onStatus(CoreStatus core) {
    isBusy = false;
    Membership membership = core.effective();
    if (!leads() || core.role() != NodeRole.LEADER) {
      return;
    } else if (membership.isJoint() || core.membershipIndex() != core.committed().id().index()) {
      publish("finish the membership change at index " + core.membershipIndex(), null);
      return;
    }
    List<Member> silent =
        membership.members().stream()
            .filter(member -> problem(core, member) == ServingProblem.UNREACHABLE)
            .toList();
    silentSinceNanos.keySet().retainAll(silent);
    silent.forEach(member -> silentSinceNanos.putIfAbsent(member, host.now()));

    List<Step> steps = plan(membership, member -> problem(core, member));
    attempts.keySet().retainAll(steps.stream().map(Step::description).toList());
    Step next =
        steps.stream()
            .filter(step -> obstacle(step) == null)
            .min(Comparator.comparingLong(step -> lastAttempt(step).number()))
            .orElse(null);
    if (next != null) {
      start(next, core.membershipIndex());
    } else if (steps.isEmpty()) {
      publish(null, null);
    } else {
      publish(steps.getFirst().description(), obstacle(steps.getFirst()));
    }
  }

  private static @Nullable ServingProblem problem(CoreStatus core, Member member) {
    for (CoreStatus.Replication peer : core.peers()) {
      if (member.is(peer.to())) {
        return peer.problem();
      }
    }
    return core.leaderProblem();
  }

  private Attempt lastAttempt(Step step) {
    return attempts.getOrDefault(step.description(), new Attempt(0, null, host.now()));
  }

  private @Nullable String obstacle(Step step) {
    Attempt last = lastAttempt(step);
    if (host.isPaused()) {
      return "autopilot is paused";
    } else if (separateGroups.isSuspended()) {
      return separateGroups.warning();
    } else if (isRoot && step.action() == Action.ADD && separateGroups.awaitsFirstReports(this)) {
      return "the listed hosts that have not reported yet may hold another group of this name";
    } else if (step.blockedBy() != null) {
      return step.blockedBy();
    } else if (!isRoot && movesReplica(step) && hasReachableDivergedMember()) {
      return "the replicas have diverged: see docs/operations/diverged.md";
    } else if (host.now() - last.retryNanos() < 0) {
      return last.refusal();
    }
    return step.action() == Action.INVITE && !isMoving() && !host.mayStartMove()
        ? host.self + " is moving other groups first"
        : null;
  }

  private static boolean movesReplica(Step step) {
    return step.changes().stream().anyMatch(MemberChange.Remove.class::isInstance);
  }

  /// A move would destroy a replica of either side, before an operator has chosen the right one.
  private boolean hasReachableDivergedMember() {
    return runtime.comparator().differences().keySet().stream()
        .map(runtime.membership()::member)
        .anyMatch(member -> member != null && !silentSinceNanos.containsKey(member));
  }

  private void start(Step step, long membershipIndex) {
    // A retry that cleared the refusal would also reset the alert on blocked steps.
    String refusal = lastAttempt(step).refusal();
    publish(step.description(), refusal);
    attempts.put(step.description(), new Attempt(++attemptCount, refusal, host.now()));
    log.info("autopilot is starting to " + step.description());
    if (step.action() == Action.INVITE) {
      NodeId invitee = ((MemberChange.AddLearner) step.changes().getFirst()).id();
      invitedUntilNanos = host.now() + INVITATION_NANOS;
      backOff(step, invitee + " has not created it yet: see its log", INVITATION_BACKOFF_NANOS);
      host.invite(invitee, this);
      return;
    }
    isBusy = true;
    runtime
        .adminRequests()
        .changeMembers(
            new AdminRequests.MembershipRequest(
                step.changes(),
                OptionalLong.of(membershipIndex),
                step.isSwap(),
                CHANGE_TIMEOUT_NANOS,
                Long.MAX_VALUE,
                _ -> {},
                step.action() == Action.DROP),
            outcome -> host.execute(() -> onOutcome(step, outcome)));
  }

  private void onOutcome(Step step, MembershipOutcome outcome) {
    isBusy = false;
    switch (outcome) {
      case MembershipOutcome.Done done -> {
        log.info("autopilot has finished: " + step.description(), "index", done.index());
        runtime.metrics().countAutopilotActions(tag(step.action()), 1);
        attempts.remove(step.description());
        if (step.action() == Action.VOTERS) {
          invitedUntilNanos = host.now();
        }
        check();
      }
      case MembershipOutcome.Refused refused -> {
        log.info("autopilot cannot yet " + step.description() + ": " + refused.message());
        boolean needsTime = refused.reason() == MembershipOutcome.Reason.NOT_CAUGHT_UP;
        backOff(step, refused.message(), needsTime ? 0 : BACKOFF_NANOS);
      }
      case MembershipOutcome.Conflict _, MembershipOutcome.Unknown _ -> {} // planned again later
    }
  }

  private void backOff(Step step, String reason, long nanos) {
    attempts.put(step.description(), new Attempt(attemptCount, reason, host.now() + nanos));
  }

  private static String tag(Action action) {
    return action.name().toLowerCase(Locale.ROOT);
  }

  private void publish(@Nullable String nextStep, @Nullable String blockedBy) {
    if ((blockedBy == null) != (progress.blockedBy() == null)) {
      runtime.metrics().setAutopilotBlocked(blockedBy != null);
    }
    progress = new Progress(nextStep, blockedBy);
  }
}
