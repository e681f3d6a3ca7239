package io.bowline.raft.host.rebuild;

import io.bowline.raft.core.CoreStatus;
import io.bowline.raft.host.common.HostMessage;
import io.bowline.raft.host.common.HostMessage.MembershipQuery;
import io.bowline.raft.host.common.HostMessage.MembershipReport;
import io.bowline.raft.host.common.HostMessage.ReplaceReplica;
import io.bowline.raft.host.common.HostMessageSender;
import io.bowline.raft.host.common.OpenGroups;
import io.bowline.raft.host.common.OpenGroups.Replica;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.MemberChange;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.MembershipOutcome;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.NodeRole;
import io.bowline.raft.model.Peer;
import io.bowline.raft.model.ReadMode;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.runtime.exec.NodeEnvironment;
import io.bowline.raft.runtime.request.AdminRequests;
import io.bowline.raft.runtime.request.Query;
import java.util.HashSet;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Serves a peer that has lost its data. It reports the memberships of this host's groups and,
/// where this host leads, replaces the peer's lost replica with an ordinary membership change.
///
/// A peer can ask only for its own replacement, and must name the lost incarnation. A delayed or
/// repeated request therefore cannot remove a later replica. Thread-safe and non-blocking.
final class ReplacementResponder {
  // Reports share a bounded queue with heartbeats, so they are sent in slices.
  private static final int GROUPS_PER_SLICE = 128;
  private static final long SLICE_INTERVAL_NANOS = 50_000_000L;
  private static final long CONFIRM_TIMEOUT_NANOS = 2_000_000_000L;

  /// The timeout of one attempt. It is short because the attempt blocks other membership changes. A
  /// learner keeps catching up between attempts.
  private static final long CHANGE_TIMEOUT_NANOS = 15_000_000_000L;

  private static final int MAX_PROBLEM_LENGTH = 2_000;

  private final NodeEnvironment environment;
  private final HostMessageSender sender;
  private final OpenGroups openGroups;
  private final Set<NodeId> peersBeingAnswered = ConcurrentHashMap.newKeySet();
  private final Set<GroupId> groupsBeingChanged = ConcurrentHashMap.newKeySet();

  /// Null unless the host runs with autopilot.
  volatile ReplacementService.@Nullable Placement placement;

  ReplacementResponder(
      NodeEnvironment environment, HostMessageSender sender, OpenGroups openGroups) {
    this.environment = environment;
    this.sender = sender;
    this.openGroups = openGroups;
  }

  void onQuery(NodeId from, MembershipQuery query) {
    if (query.group() != null) {
      Replica replica = openGroups.replica(query.group());
      if (replica != null && concerns(from, replica)) {
        report(from, query, replica, 1);
      }
    } else if (openGroups.peerHosts().contains(from) && peersBeingAnswered.add(from)) {
      ReplacementService.Placement placed = placement;
      boolean isOpening = placed != null && placed.isOpeningGroups();
      reportSlice(
          from,
          query,
          openGroups.replicas().stream().filter(one -> concerns(from, one)).toList(),
          isOpening,
          0);
    }
  }

  /// Whether the peer is a member or may have been one. Removals do not record the node ID.
  private static boolean concerns(NodeId peer, Replica replica) {
    Membership membership = replica.runtime().membership();
    return replica.runtime().bootstrapId() != null
        && (membership.member(peer) != null || !membership.removed().isEmpty());
  }

  private void reportSlice(
      NodeId to, MembershipQuery query, List<Replica> all, boolean isOpening, int first) {
    int end = Math.min(all.size(), first + GROUPS_PER_SLICE);
    all.subList(first, end)
        .forEach(replica -> report(to, query, replica, isOpening ? 0 : all.size()));
    if (end == all.size()) {
      peersBeingAnswered.remove(to);
    } else {
      Runnable _ =
          environment.schedule(
              environment.nanoTime() + SLICE_INTERVAL_NANOS,
              () -> reportSlice(to, query, all, isOpening, end));
    }
  }

  private void report(NodeId to, MembershipQuery query, Replica replica, int groupCount) {
    replica.runtime().handshakes().onPeerRebuilding(to);
    Consumer<Boolean> send =
        hasQuorum -> sendReport(to, query.nonce(), replica, groupCount, hasQuorum, "");
    if (!query.confirmQuorum() || !leads(replica)) {
      send.accept(false);
      return;
    }
    QuorumCheck check = new QuorumCheck(environment.nanoTime() + CONFIRM_TIMEOUT_NANOS, send);
    if (replica.runtime().read(List.of(check), false) != null) {
      send.accept(false);
    }
  }

  private static boolean leads(Replica replica) {
    return replica.runtime().view().role() == NodeRole.LEADER;
  }

  private void sendReport(
      NodeId to,
      HostMessage.Nonce nonce,
      Replica replica,
      int groupCount,
      boolean hasQuorum,
      String problem) {
    FoundingId bootstrapId = replica.runtime().bootstrapId();
    if (bootstrapId == null) {
      return;
    }
    ReplacementService.Placement placed = placement;
    replica
        .runtime()
        .statusOnRaftStage(core -> {
          long index = core.committed().id().index();
          boolean isStable = core.membershipIndex() == index && !core.effective().isJoint();
          sender.send(
              to,
              new MembershipReport(
                  nonce,
                  replica.group(),
                  groupCount,
                  leads(replica),
                  hasQuorum && isStable,
                  problem.substring(0, Math.min(problem.length(), MAX_PROBLEM_LENGTH)),
                  index,
                  core.committed().membership(),
                  bootstrapId,
                  placed != null && placed.isPlaced(replica.group()),
                  hasQuorum && hasServingQuorum(replica, core, to) ? core.commitIndex() : 0));
        });
  }

  /// A leader cannot tell a damaged follower from a drained one, so neither counts.
  private static boolean hasServingQuorum(Replica leader, CoreStatus core, NodeId asking) {
    List<Member> voters =
        core.effective().members().stream().filter(member -> member.role().votes()).toList();
    Set<NodeId> serving = new HashSet<>();
    if (core.leaderProblem() == null && !leader.runtime().store().isDamaged()) {
      serving.add(core.self());
    }
    core.peers().stream()
        .filter(peer -> peer.problem() == null)
        .forEach(peer -> serving.add(peer.to().id()));
    serving.remove(asking); // it may have stopped only a moment ago
    return voters.stream().map(Member::id).filter(serving::contains).count() > voters.size() / 2;
  }

  void onReplace(NodeId from, ReplaceReplica request) {
    Replica replica = openGroups.replica(request.group());
    if (replica != null && leads(replica) && groupsBeingChanged.add(request.group())) {
      replica.runtime().statusOnRaftStage(core -> replace(from, request, replica, core));
    }
  }

  private void replace(NodeId from, ReplaceReplica request, Replica replica, CoreStatus core) {
    Member lost = core.effective().member(new Peer(from, request.lost()));
    if (lost == null || core.effective().isJoint()) {
      groupsBeingChanged.remove(request.group());
      return;
    }
    replica
        .runtime()
        .adminRequests()
        .changeMembers(
            new AdminRequests.MembershipRequest(
                List.of(new MemberChange.Replace(from, from, lost.address())),
                OptionalLong.of(core.membershipIndex()),
                false,
                CHANGE_TIMEOUT_NANOS,
                Long.MAX_VALUE,
                _ -> {},
                false),
            outcome -> {
              groupsBeingChanged.remove(request.group());
              sendReport(from, request.nonce(), replica, 0, false, problem(outcome));
            });
  }

  /// Returns why the change cannot proceed, or an empty string if it is done or only needs time.
  private static String problem(MembershipOutcome outcome) {
    return outcome instanceof MembershipOutcome.Refused refused
            && refused.reason() != MembershipOutcome.Reason.NOT_CAUGHT_UP
        ? refused.message()
        : "";
  }

  /// A linearizable read of nothing. It succeeds only if a quorum answers a heartbeat that was sent
  /// after the query arrived. The asking replica is not running, so other voters form that quorum.
  private static final class QuorumCheck extends Query {
    private final Consumer<Boolean> result;

    QuorumCheck(long deadlineNanos, Consumer<Boolean> result) {
      super(ReadMode.linearizable(), 0, deadlineNanos, null);
      this.result = result;
    }

    @Override
    public boolean isFromClient() {
      return false;
    }

    @Override
    protected Answer run(long lastApplied) {
      return new Answer(() -> result.accept(true), 0);
    }

    @Override
    protected void refused(Refusal refusal) {
      result.accept(false);
    }
  }
}
