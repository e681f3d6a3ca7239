package io.bowline.raft.host.rebuild;

import io.bowline.raft.host.common.HostResult;
import io.bowline.raft.host.common.OpenGroups;
import io.bowline.raft.host.rebuild.MembershipPoll.GroupReport;
import io.bowline.raft.logging.GuardedLogger;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.HostReplacement;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Peer;
import io.bowline.raft.runtime.exec.FailureTracker.Work;
import io.bowline.raft.runtime.exec.NodeEnvironment;
import io.bowline.raft.storage.common.LostReplica;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Gets this host's lost replicas replaced by new ones, a few groups at a time. It serves both a
/// rebuild, which knows its lost replicas, and an emptied host, which learns them from its peers.
///
/// It stores nothing. Each tick compares the committed memberships with the local replicas and asks
/// the leaders for what is missing, so it survives lost messages, leader changes and restarts.
///
/// Ticks do not overlap. [#result] may be used from any thread.
public final class ReplicaReplacer {
  /// Limits the snapshots that peers send to this host at once.
  public static final int MAX_CONCURRENT = 8;

  private static final GuardedLogger LOG = GuardedLogger.of(ReplicaReplacer.class);
  private static final long RESEND_NANOS = 1_000_000_000L;
  private static final long BACKOFF_NANOS = 5_000_000_000L;

  /// The replicas that this host stores, whether or not they are open.
  public interface LocalReplicas {
    /// Returns the incarnation of the group's replica, or null if there is none.
    @Nullable Incarnation incarnation(GroupId group);

    /// Opens a joining replica. Fails while a destroy that the host accepted after `sinceNanos`
    /// silences the group.
    CompletableFuture<HostResult> joinUnlessDestroyed(GroupId group, long sinceNanos);
  }

  /// The state of one group that still lists a lost replica.
  private static final class Attempt {
    String problem = "the replacement has not started yet";
    @Nullable String lastFailure;
    long nextNanos;
    @Nullable CompletableFuture<HostResult> joining;

    Attempt(long nowNanos) {
      nextNanos = nowNanos;
    }
  }

  private final NodeId self;
  private final NodeEnvironment environment;
  private final MembershipPoll poll;
  private final OpenGroups openGroups;
  private final LocalReplicas local;
  private final @Nullable List<LostReplica> known;
  private final Predicate<GroupId> selection;
  private final long timeoutNanos;
  private final long startNanos;
  private final Consumer<HostReplacement> progress;
  private final CompletableFuture<HostReplacement> result = new CompletableFuture<>();
  private final Map<GroupId, Attempt> attempts = new TreeMap<>();
  private final Set<GroupId> active = new TreeSet<>();
  private volatile HostReplacement status = new HostReplacement(false, 0, 0, Map.of());

  /// Creates a replacer.
  ///
  /// @param known the lost replicas, whose successors the application opens. If null, every member
  ///   with this node's ID that the host does not store is lost, and its successor is created here
  ReplicaReplacer(
      NodeId self,
      NodeEnvironment environment,
      MembershipPoll poll,
      OpenGroups openGroups,
      LocalReplicas local,
      @Nullable List<LostReplica> known,
      Predicate<GroupId> selection,
      long timeoutNanos,
      Consumer<HostReplacement> progress) {
    this.self = self;
    this.environment = environment;
    this.poll = poll;
    this.openGroups = openGroups;
    this.local = local;
    this.known = known;
    this.selection = selection;
    this.timeoutNanos = timeoutNanos;
    this.startNanos = environment.nanoTime();
    this.progress = progress;
    poll.whenStopped(() -> result.complete(status));
  }

  /// Completes when all groups are done, at the timeout, or when the replacer or host stops.
  public CompletableFuture<HostReplacement> result() {
    return result;
  }

  public void stop() {
    poll.stop();
  }

  void tick() {
    long now = environment.nanoTime();
    boolean foundAll = known != null || poll.isComplete();
    Map<GroupId, GroupReport> reports = poll.reports();
    List<LostReplica> candidates = known != null ? known : ownMembers(reports);
    if (poll.isStopped()) {
      return; // The call ended while the selection was blocked.
    }
    Map<GroupId, LostReplica> pending = new TreeMap<>();
    for (LostReplica replica : candidates) {
      if (needsReplacement(replica, reports.get(replica.group()))) {
        pending.putIfAbsent(replica.group(), replica);
      }
    }
    for (GroupId group : attempts.keySet()) {
      OpenGroups.Replica successor = pending.containsKey(group) ? null : openGroups.replica(group);
      if (successor != null) {
        successor.runtime().guard().failures().clear(Work.REPLACEMENT);
      }
    }
    attempts.keySet().retainAll(pending.keySet());
    active.retainAll(pending.keySet());
    Map<GroupId, String> problems = new TreeMap<>();
    pending.forEach((group, lost) -> {
      Attempt attempt = attempts.computeIfAbsent(group, _ -> new Attempt(now));
      advance(lost, attempt, reports.get(group), now);
      problems.put(group, attempt.problem);
    });
    int total = (int) candidates.stream().map(LostReplica::group).distinct().count();
    HostReplacement before = status;
    status =
        new HostReplacement(foundAll && pending.isEmpty(), total - pending.size(), total, problems);
    if (status.replaced() != before.replaced() || total != before.groups()) {
      progress.accept(status);
    }
    if (status.isDone() || now - startNanos >= timeoutNanos) {
      stop();
    }
  }

  private List<LostReplica> ownMembers(Map<GroupId, GroupReport> reports) {
    List<LostReplica> members = new ArrayList<>();
    reports.forEach((group, report) -> {
      for (Member member : report.membership().members()) {
        if (member.id().equals(self) && member.incarnation() != null && selection.test(group)) {
          members.add(new LostReplica(group, member.incarnation()));
        }
      }
    });
    return members;
  }

  private boolean needsReplacement(LostReplica replica, @Nullable GroupReport report) {
    if (known == null) {
      return !replica.incarnation().equals(local.incarnation(replica.group()));
    }
    Incarnation successor = local.incarnation(replica.group());
    if (report != null
        && successor != null
        && report.membership().names(new Peer(self, successor))
        && !report.membership().names(new Peer(self, replica.incarnation()))) {
      return false; // autopilot may have dropped the lost replica, which records no removal
    }
    // Require a committed removal before the old files are deleted. Mere absence proves nothing,
    // because a lagging peer may report a membership from before the replica was added.
    return report == null || report.membership().removedAt(replica.incarnation()).isEmpty();
  }

  private void advance(LostReplica lost, Attempt attempt, @Nullable GroupReport report, long now) {
    GroupId group = lost.group();
    String refusal = poll.takeProblem(group);
    if (refusal != null) {
      backOff(group, attempt, refusal, now);
    }
    if (now - attempt.nextNanos < 0) {
      return;
    }
    NodeId leader = report == null ? null : report.leader();
    OpenGroups.Replica successor = openGroups.replica(group);
    String halted = successor == null ? null : successor.runtime().haltedBecause();
    FoundingId localId = successor == null ? null : successor.runtime().bootstrapId();
    FoundingId groupId = report == null || leader == null ? null : report.bootstrapId();
    if (localId != null && groupId != null && !localId.equals(groupId)) {
      backOff(
          group,
          attempt,
          "this host's replica has bootstrap ID "
              + localId
              + ", but the group has "
              + groupId
              + ". If the replica is left over from a destroyed group, destroy it",
          now);
    } else if (halted != null) {
      backOff(group, attempt, "this host's replica has halted: " + halted, now);
    } else if (leader == null || (successor == null && known != null)) {
      attempt.problem =
          leader == null ? "the group has no reachable leader" : "the group is not open";
      active.remove(group);
    } else if (active.contains(group) || active.size() < MAX_CONCURRENT) {
      active.add(group);
      if (successor == null) {
        join(group, attempt, now);
      } else {
        attempt.problem =
            attempt.lastFailure == null ? "the new replica is catching up" : attempt.lastFailure;
        attempt.nextNanos = now + RESEND_NANOS;
        poll.requestReplacement(leader, lost);
      }
    }
  }

  private void join(GroupId group, Attempt attempt, long now) {
    CompletableFuture<HostResult> joining = attempt.joining;
    if (joining == null) {
      // A destroy before this call does not count, because a caller replaces a broken replica by
      // destroying it first. Every report of this poll is newer than such a destroy.
      attempt.joining = local.joinUnlessDestroyed(group, startNanos);
    } else if (joining.isDone()) {
      attempt.joining = null;
      if (!joining.join().isDone()) {
        backOff(group, attempt, joining.join().text(), now);
      }
    }
  }

  /// Gives up the group's turn, so that a group that cannot be replaced delays no other.
  private void backOff(GroupId group, Attempt attempt, String problem, long now) {
    if (!problem.equals(attempt.lastFailure)) {
      LOG.withContext(self, group).warn(null, "cannot replace the lost replica yet: " + problem);
    }
    OpenGroups.Replica successor = openGroups.replica(group);
    // A call with a timeout returns its problems instead.
    if (successor != null && known != null) {
      successor.runtime().guard().failures().record(Work.REPLACEMENT, problem);
    }
    attempt.lastFailure = problem;
    attempt.problem = problem;
    attempt.nextNanos = now + BACKOFF_NANOS;
    active.remove(group);
  }
}
