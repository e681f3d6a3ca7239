package io.bowline.raft.core;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.NodeRole;
import io.bowline.raft.model.Peer;
import io.bowline.raft.protocol.Ballot;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.LogShape;
import io.bowline.raft.protocol.Message;
import io.bowline.raft.protocol.TermRun;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.TestFactory;

/// Deliberately breaks each of the core's invariants and expects the violation to be reported.
class InvariantTest {

  private static final Peer N1 = ScenarioCoreHarness.peerOf(NodeId.of("n1"));
  private static final Peer N2 = ScenarioCoreHarness.peerOf(NodeId.of("n2"));
  private static final Peer N3 = ScenarioCoreHarness.peerOf(NodeId.of("n3"));

  @TestFactory
  Stream<DynamicTest> everyViolationIsReported() {
    Map<Invariant, ThrowingCallable> violations = violations();
    assertThat(violations.keySet()).isEqualTo(EnumSet.allOf(Invariant.class));
    return violations.entrySet().stream()
        .map(e ->
            DynamicTest.dynamicTest(
                e.getKey().name(), () -> assertReported(e.getKey(), e.getValue())));
  }

  private static void assertReported(Invariant invariant, ThrowingCallable breaking) {
    Throwable thrown = catchThrowable(breaking);

    assertThat(thrown)
        .isInstanceOf(InvariantViolation.class)
        .hasMessageContaining(invariant.name());
    assertThat(((InvariantViolation) thrown).invariant()).isEqualTo(invariant.name());
  }

  private static Map<Invariant, ThrowingCallable> violations() {
    Map<Invariant, ThrowingCallable> violations = new EnumMap<>(Invariant.class);
    violations.put(Invariant.TERM_GROWS, () -> state(3).enterTerm(3));
    violations.put(
        Invariant.ONE_VOTE_PER_TERM,
        () -> {
          CoreState state = state(3);
          state.termState().voteFor(N1);
          state.termState().voteFor(N2);
        });
    violations.put(
        Invariant.ONE_LEADER_PER_TERM,
        () -> {
          CoreState state = state(3);
          state.termState().setLeader(N1);
          state.termState().setLeader(N2);
        });
    violations.put(Invariant.COMMIT_GROWS, () -> state(3).commitTo(0));
    violations.put(Invariant.COMMIT_WITHIN_LOG, () -> state(3).commitTo(3));
    violations.put(
        Invariant.COMMITTED_STAYS,
        () -> {
          CoreState state = state(3);
          state.commitTo(2);
          append(state, 2, 3);
        });
    violations.put(Invariant.COMMIT_OF_OWN_TERM, () -> state(3).commitAsLeader(2));
    violations.put(
        Invariant.LEADER_APPENDS_ONLY,
        () -> {
          CoreState state = state(3);
          state.notifyRole(NodeRole.LEADER, N1.id());
          append(state, 3, 3);
        });
    violations.put(Invariant.LOG_WITHOUT_GAP, () -> append(state(3), 4, 3));
    violations.put(Invariant.TERMS_ALONG_LOG, () -> append(state(3), 3, 1));
    violations.put(Invariant.WRITES_IN_ORDER, () -> state(3).onDurable(1));
    violations.put(
        Invariant.DURABLE_WITHIN_LOG,
        () -> {
          CoreState state = state(3);
          append(state, 3, 3);
          state.log.truncate(3); // bypasses the durable index tracker
          state.onDurable(1);
        });
    violations.put(
        Invariant.POISONED_IS_SILENT,
        () -> {
          CoreState state = state(3);
          state.disk.fail();
          state.sendWhenDurable(N2, new Message.VoteReply(N1.id(), 3, true));
        });
    violations.put(
        Invariant.SENT_WITHIN_LOG,
        () ->
            ScenarioSetup.world("n1 leader of n1 n2, term 2, log 1@2")
                .step(new Input.Sent(N2, 1, 2, 0)));
    violations.put(
        Invariant.NEXT_ABOVE_MATCH,
        () -> new FollowerProgress(N2, 1, 1, 0).onMatched(Long.MAX_VALUE, 0));
    violations.put(Invariant.READS_AFTER_OWN_COMMIT, () -> state(3).readsReady(1, 2));
    violations.putAll(counterViolations());
    violations.putAll(membershipViolations());
    return violations;
  }

  private static Map<Invariant, ThrowingCallable> counterViolations() {
    Map<Invariant, ThrowingCallable> violations = new EnumMap<>(Invariant.class);
    violations.put(
        Invariant.ROUNDS_GROW,
        () -> {
          ReadQueue reads = new ReadQueue(state(3));
          reads.onRoundStarted(2);
          reads.onRoundStarted(2);
        });
    violations.put(
        Invariant.ONE_RANGE_ASKED,
        () -> {
          FollowerProgress peer = new FollowerProgress(N2, 1, 1, 0);
          peer.onSendRequested();
          peer.onSendRequested();
        });
    violations.put(
        Invariant.IN_FLIGHT_NOT_NEGATIVE,
        () -> {
          UnackedBatches backlog = new UnackedBatches();
          backlog.add(1, -1);
          backlog.add(2, 0);
          backlog.acknowledgeUpTo(0);
        });
    violations.put(
        Invariant.REPLICATION_NUMBERS_GROW,
        () -> new FollowerProgress(N2, 2, 1, 0).startStream(2, 1, 0));
    violations.put(
        Invariant.WRITE_NUMBERS_GROW,
        () -> {
          DurableIndexTracker tracker = new DurableIndexTracker(0);
          tracker.onWriteIssued(2, 1, 1);
          tracker.onWriteIssued(2, 2, 2);
        });
    violations.put(
        Invariant.TIME_ALONG_LOG,
        () -> {
          CoreState state = state(3);
          state.appendNoOp(7);
          state.appendNoOp(6);
        });
    return violations;
  }

  private static Map<Invariant, ThrowingCallable> membershipViolations() {
    Map<Invariant, ThrowingCallable> violations = new EnumMap<>(Invariant.class);
    Membership both = Membership.of(member(N1), member(N2));
    violations.put(Invariant.CANDIDATE_IS_A_VOTER, () -> new Candidate(stateOf(N3, 3)).begin());
    violations.put(Invariant.VOTES_OF_MEMBERS, () -> Quorum.vote(both, new byte[3]));
    violations.put(
        Invariant.COMMITTED_MEMBERSHIP_STAYS,
        () -> {
          EntryBatch.MembershipAt later = new EntryBatch.MembershipAt(new EntryId(2, 2), both);
          MembershipLog members = new MembershipLog(N1, both, List.of(later));
          members.committed(2);
          members.truncate(2);
        });
    violations.put(
        Invariant.MEMBERSHIP_WITHIN_LOG,
        () -> {
          CoreState state = state(3);
          state.members.append(new EntryBatch.MembershipAt(new EntryId(9, 2), both));
          append(state, 3, 3);
        });
    return violations;
  }

  /// Returns the state of n1 in a group of two, with the log 1@1 2@2 (index@term).
  private static CoreState state(long term) {
    return stateOf(N1, term);
  }

  private static CoreState stateOf(Peer self, long term) {
    LogShape log =
        new LogShape(
            EntryId.ZERO, List.of(new TermRun(1, 1, 1), new TermRun(2, 2, 2)), List.of(), 0);
    CoreState state =
        new CoreState(
            TestNode.config(self.id(), self.incarnation()),
            new Ballot(term, null),
            log,
            Membership.of(member(N1), member(N2)),
            null,
            () -> 0);
    state.beginStep(0, new ArrayList<>());
    return state;
  }

  private static void append(CoreState state, long index, long term) {
    EntryBatch entry = TestNode.command(new EntryId(index, term), 1, 0);
    state.appendReceived(entry, entry.termRuns(), index);
  }

  private static Member member(Peer peer) {
    return Member.voter(peer.id(), "").withIncarnation(peer.incarnation());
  }
}
