package io.bowline.raft.testkit.checks.leader;

import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.MemberChange;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.MembershipOutcome;
import io.bowline.raft.model.MembershipOutcome.Conflict;
import io.bowline.raft.model.MembershipOutcome.Done;
import io.bowline.raft.model.MembershipOutcome.Refused;
import io.bowline.raft.model.Peer;
import io.bowline.raft.protocol.EntryBatch.MembershipAt;
import io.bowline.raft.testkit.checks.coverage.MembershipCoverage;
import io.bowline.raft.testkit.checks.model.ConfiguredNodeLimits;
import io.bowline.raft.testkit.checks.model.MembershipTransitionRules;
import io.bowline.raft.testkit.checks.model.ReferenceMembershipHistory;
import io.bowline.raft.testkit.checks.model.RequestedMembershipChange;
import io.bowline.raft.testkit.checks.safety.ProtocolChecks;
import io.bowline.raft.testkit.engine.Simulation;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;

/// Checks that each membership entry is a legal successor of the previous one, and that an operator
/// has a pending request for it. A request names the log index of the membership that it is based
/// on, and must not take effect after a different change has replaced that membership. Also checks
/// that the outcomes and removals that nodes report agree with the log.
public final class MembershipChangeChecks {
  private final Simulation simulation;
  private final ProtocolChecks protocol;
  private final ReferenceMembershipHistory members;
  private final VoterReadinessChecks readiness;
  private final List<RequestedMembershipChange> requests = new ArrayList<>();

  /// For each membership entry, the requests that may have caused it.
  private final Map<EntryId, List<RequestedMembershipChange>> requestsByEntry = new HashMap<>();

  /// When a host gave up each replica, and began to ask for its replacement.
  private final Map<Peer, Long> rebuiltAt = new HashMap<>();

  private boolean allRequestsKnown;
  private boolean isAutopilot;

  /// Creates the checker and subscribes it to new membership entries.
  public MembershipChangeChecks(
      Simulation simulation,
      ProtocolChecks protocol,
      LeaderStepDownChecks contact,
      ConfiguredNodeLimits[] settings) {
    this.simulation = simulation;
    this.protocol = protocol;
    this.members = protocol.members();
    this.readiness = new VoterReadinessChecks(simulation, protocol, contact, settings);
    members.watch(this::appended);
  }

  /// Declares that all requests are reported to this checker, so an unrequested change is a
  /// violation.
  public void forbidUnrequestedChanges() {
    allRequestsKnown = true;
  }

  /// Declares that autopilot makes all changes, which other checks must then explain.
  public void expectAutopilot() {
    isAutopilot = true;
  }

  /// Records an operator's request for a membership change.
  public void onRequested(RequestedMembershipChange request) {
    requests.add(request);
    protocol.bootstrap().onAdditionRequested(request.newcomers());
  }

  /// Records that a host has set a replica's files aside, so any leader may replace the replica.
  public void onRebuild(Peer lost) {
    rebuiltAt.putIfAbsent(lost, simulation.now());
    protocol.bootstrap().onAdditionRequested(List.of(lost.id()));
  }

  /// Returns the requests that rebuilding hosts may have sent to the leader.
  private List<RequestedMembershipChange> replacements(Membership base, int leader) {
    List<RequestedMembershipChange> all = new ArrayList<>();
    for (Member member : base.members()) {
      Incarnation replica = member.incarnation();
      Long since = replica == null ? null : rebuiltAt.get(new Peer(member.id(), replica));
      if (since != null) {
        MemberChange replace = new MemberChange.Replace(member.id(), member.id(), member.address());
        RequestedMembershipChange request =
            new RequestedMembershipChange(List.of(replace), base, -1, false, since);
        request.recordSentTo(leader);
        all.add(request);
      }
    }
    return all;
  }

  /// Samples the commit index, to check later that promoted learners had caught up. Called
  /// periodically.
  public void sampleCommitIndex() {
    readiness.sampleCommitIndex();
  }

  private void appended(MembershipAt entry) {
    int leader = protocol.elections().leaderOf(entry.id().term());
    if (leader < 0) {
      throw simulation.failure("CHANGE_IN_OWN_TERM", "no leader is known for the term of " + entry);
    }
    List<MembershipAt> chain = members.before(entry.id(), protocol.node(leader).log());
    List<Membership> earlier = new ArrayList<>();
    earlier.add(
        Objects.requireNonNull(
            members.bootstrapRecord(),
            "a membership entry was written before bootstrap completed"));
    chain.forEach(at -> earlier.add(at.membership()));
    Membership before = earlier.getLast();
    String wrong =
        MembershipTransitionRules.findViolation(
            earlier, entry.id().index(), entry.membership(), isAutopilot);
    if (wrong != null) {
      throw simulation.failure("LEGAL_CHANGE", wrong + ": " + entry + " follows " + before);
    }
    if (before.isJoint()) {
      EntryId joint = chain.getLast().id();
      requestsByEntry.put(entry.id(), requestsByEntry.getOrDefault(joint, List.of()));
      simulation
          .marks()
          .hitIf(joint.term() < entry.id().term(), MembershipCoverage.JOINT_ENDED_BY_NEXT_LEADER);
    } else if (isAutopilot) {
      if (entry.membership().isJoint()) {
        readiness.requireReady(leader, readiness.earliestAppend(leader), entry);
      }
    } else if (allRequestsKnown && differs(before, entry.membership())) {
      requireRequested(chain, before, entry);
    }
    recordCoverage(entry);
  }

  private static boolean differs(Membership before, Membership after) {
    return !before.members().equals(after.members()) || !before.settings().equals(after.settings());
  }

  private void requireRequested(List<MembershipAt> chain, Membership before, MembershipAt entry) {
    int leader = protocol.elections().leaderOf(entry.id().term());
    List<RequestedMembershipChange> matching =
        Stream.concat(requests.stream(), replacements(before, leader).stream())
            .filter(request ->
                request.mayBeDoneBy(leader)
                    || (!entry.membership().isJoint() && request.mayHaveLeftLearners(leader)))
            .filter(request -> request.explains(before, entry.membership()))
            .toList();
    if (matching.isEmpty()) {
      throw simulation.failure(
          "CHANGE_IS_WISHED",
          "no pending request explains the change from " + before + " to " + entry);
    }
    List<RequestedMembershipChange> current =
        matching.stream().filter(request -> isCurrent(request, chain)).toList();
    if (current.isEmpty()) {
      throw simulation.failure(
          "COMPARE_AND_SET",
          entry
              + " was appended for "
              + matching
              + ", although the request was based on a membership older than "
              + before);
    }
    requestsByEntry.put(entry.id(), current);
    if (current.size() == 1 && entry.membership().isJoint()) {
      current.getFirst().decided();
    }
    if (entry.membership().isJoint()
        && current.stream().noneMatch(RequestedMembershipChange::isForced)) {
      long askedAt =
          current.stream().mapToLong(RequestedMembershipChange::askedAt).min().orElseThrow();
      readiness.requireReady(leader, askedAt, entry);
    }
  }

  /// Whether the request is still up to date: every membership entry after the one that the
  /// operator read results from a request for the same changes.
  private boolean isCurrent(RequestedMembershipChange request, List<MembershipAt> chain) {
    return request.readIndex() < 0
        || chain.stream()
            .filter(at -> at.id().index() > request.readIndex())
            .map(at -> requestsByEntry.get(at.id()))
            .allMatch(of -> of == null || of.stream().anyMatch(request::hasSameChanges));
  }

  private void recordCoverage(MembershipAt entry) {
    Membership founding = Objects.requireNonNull(members.bootstrapRecord());
    boolean noneIsLeft =
        founding.members().stream()
            .allMatch(founder ->
                MembershipTransitionRules.findReplica(entry.membership(), founder) == null);
    simulation.marks().hitIf(noneIsLeft, MembershipCoverage.NO_FOUNDER_LEFT);
  }

  /// Checks the outcome that a node returned for the request.
  public void checkOutcome(RequestedMembershipChange request, MembershipOutcome outcome) {
    switch (outcome) {
      case Done done -> requireDone(request, done);
      case Conflict conflict -> requireConflict(request, conflict);
      case Refused _ when request.wasAppendedOnOnlyAttempt() ->
          throw simulation.failure(
              "REFUSAL_IS_TRUE", request + " is in the log, but returned " + outcome);
      case Refused _, MembershipOutcome.Unknown _ -> {}
    }
  }

  /// Checks that the membership reported as done is committed at the reported index.
  public void requireCommitted(Done done) {
    if (members.history().stream()
        .noneMatch(
            one -> one.index() == done.index() && one.membership().equals(done.membership()))) {
      throw simulation.failure(
          "DONE_IS_TRUE",
          "a membership change was reported as successful, but " + done + " is not committed");
    }
  }

  private void requireDone(RequestedMembershipChange request, Done done) {
    requireCommitted(done);
    if (!request.isSatisfiedBy(done.membership())) {
      throw simulation.failure(
          "DONE_IS_TRUE",
          request
              + " was reported as successful, but the resulting membership lacks a "
              + "requested change: "
              + done);
    }
  }

  private void requireConflict(RequestedMembershipChange request, Conflict conflict) {
    List<MembershipAt> since = members.all(Math.max(0, request.readIndex()), conflict.index());
    boolean isWritten =
        since.stream()
            .anyMatch(at ->
                at.id().index() == conflict.index()
                    && at.membership().equals(conflict.membership()));
    boolean areItsOwn =
        since.stream()
            .allMatch(
                at -> isCausedOnlyBy(request, requestsByEntry.getOrDefault(at.id(), List.of())));
    if (!isWritten || (allRequestsKnown && areItsOwn)) {
      throw simulation.failure(
          "CONFLICT_IS_TRUE",
          request
              + " was rejected for a conflicting membership change that is not in the log: "
              + conflict);
    }
  }

  private static boolean isCausedOnlyBy(
      RequestedMembershipChange request, List<RequestedMembershipChange> matching) {
    return !matching.isEmpty()
        && matching.stream()
            .allMatch(
                other -> request.hasSameChanges(other) && other.readIndex() == request.readIndex());
  }

  /// Checks a node's report that the entry at the index removed it.
  public void checkRemoval(int slot, long index) {
    long truth = protocol.bootstrap().removedAt(slot);
    if (truth == 0 || truth != index) {
      throw protocol.fail(
          "REMOVED_BY_PROOF",
          slot,
          "reported its removal at index "
              + index
              + (truth == 0
                  ? ", but no removal is committed"
                  : ", but it was removed at " + truth));
    }
    simulation.marks().hit(MembershipCoverage.TOLD_OF_REMOVAL);
  }
}
