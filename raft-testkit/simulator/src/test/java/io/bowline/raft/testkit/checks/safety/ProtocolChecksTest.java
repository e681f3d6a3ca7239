package io.bowline.raft.testkit.checks.safety;

import static io.bowline.raft.testkit.checks.safety.CheckerFixture.assertViolation;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import io.bowline.raft.model.Founding;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.Message;
import io.bowline.raft.testkit.cluster.process.CheckingMetricsSink;
import io.bowline.raft.testkit.disk.SimulatedDisk;
import io.bowline.raft.testkit.engine.Prng;
import io.bowline.raft.testkit.engine.ProcessLifetime;
import io.bowline.raft.testkit.engine.Simulation;
import io.bowline.raft.testkit.workload.ForeignCode;
import org.junit.jupiter.api.Test;

/// Tests the simulator's checks of commits, leaders and durability. Each check must fail on wrong
/// behaviour and pass on similar correct behaviour.
class ProtocolChecksTest {
  private final CheckerFixture group = new CheckerFixture(3);

  /// Makes n1 leader of term 1 and commits entries 1 to 3, which are durable on n1 and n2.
  private void commitThreeEntriesOnTwoNodes() {
    group.makeLeader(0, 1);
    group.on(0).append(1, 1, 3);
    group.on(1).vote(1, 0);
    group.on(1).append(1, 1, 3);
    group.protocol.committed(0, 3);
  }

  @Test
  void commitRequiresDurableMajority() {
    group.makeLeader(0, 1);
    group.on(0).append(1, 1, 3);
    group.on(1).vote(1, 0);
    group.on(1).blockFsyncs();
    group.on(1).append(1, 1, 3);

    // Entries that are written but not fsynced do not count towards the majority.
    assertViolation("COMMITTED_ON_QUORUM", () -> group.protocol.committed(0, 3));
    group.on(1).releaseFsyncs();

    group.protocol.committed(0, 3);
    assertThat(group.protocol.commitIndex()).isEqualTo(3);
  }

  @Test
  void entriesOfAnOlderTermAreNotCommittedByCounting() {
    group.makeLeader(0, 1);
    for (int slot = 0; slot < 3; slot++) {
      group.on(slot).vote(1, 0);
      group.on(slot).append(1, 1, 3);
    }
    group.makeLeader(1, 2);

    // An entry of an older term is not committed just because a majority has it (Raft paper,
    // figure 8).
    assertViolation("COMMITTED_ON_QUORUM", () -> group.protocol.committed(1, 3));
    group.on(1).append(4, 2, 1);
    group.on(2).vote(2, 1);
    group.on(2).append(4, 2, 1);

    group.protocol.committed(1, 4);
  }

  @Test
  void detectsLeaderMissingCommittedEntries() {
    commitThreeEntriesOnTwoNodes();
    group.on(2).vote(2, 2);
    group.elect(2, 2);

    assertViolation("LEADER_COMPLETENESS", () -> group.send(2, CheckerFixture.heartbeat(2, 2)));
    group.makeLeader(1, 3);

    assertThat(group.protocol.isLeader(1, 3)).isTrue();
  }

  @Test
  void detectsOldLeaderCommittingAnEntryThatANewerLeaderLacks() {
    group.makeLeader(0, 1);
    group.on(0).append(1, 1, 3);
    group.on(1).vote(1, 0);
    group.on(1).append(1, 1, 2);
    // n3 may be elected with an empty log, because nothing is committed yet.
    group.makeLeader(2, 2);

    assertViolation("LEADER_COMPLETENESS", () -> group.protocol.committed(0, 2));
  }

  @Test
  void allowsOldLeaderToCommitAnEntryThatTheNewerLeaderHas() {
    group.makeLeader(0, 1);
    group.on(0).append(1, 1, 3);
    group.on(1).vote(1, 0);
    group.on(1).append(1, 1, 3);
    group.makeLeader(1, 2);

    assertThatCode(() -> group.protocol.committed(0, 3)).doesNotThrowAnyException();
  }

  @Test
  void aCommittedEntryIsNeverTruncated() {
    commitThreeEntriesOnTwoNodes();
    group.on(1).append(4, 1, 2);
    group.on(1).vote(2, 2);

    // Overwriting index 4 is allowed, because that entry is not committed.
    group.on(1).append(4, 2, 1);
    assertViolation("COMMITTED_STAYS", () -> group.on(1).append(3, 2, 1));
  }

  /// In term 3, n2 commits the entry with index 1 and term 1. Then n1, in the given term,
  /// overwrites it with n3's delayed entry of term 2.
  private void truncateCommittedEntryInTerm(long term) {
    group.makeLeader(0, 1);
    group.on(0).append(1, 1, 1);
    group.on(1).vote(1, 0);
    group.on(1).append(1, 1, 1);
    group.makeLeader(2, 2);
    group.on(2).append(1, 2, 1);
    group.makeLeader(1, 3);
    group.on(1).append(2, 3, 1);
    group.on(2).vote(3, 1);
    group.on(2).append(1, 1, 1);
    group.on(2).append(2, 3, 1);
    group.protocol.committed(1, 2);

    group.on(0).vote(term, 2);
    group.on(0).append(1, 2, 1);
  }

  @Test
  void allowsTruncatingACommittedEntryOnANodeStillInATermBeforeTheCommit() {
    truncateCommittedEntryInTerm(2);

    assertThat(group.protocol.hasAllCommitted(0)).isFalse();
  }

  @Test
  void detectsTruncatingAnEntryInTheTermInWhichItWasCommitted() {
    assertViolation("COMMITTED_STAYS", () -> truncateCommittedEntryInTerm(3));
  }

  @Test
  void aLeaderOnlyAppends() {
    group.makeLeader(0, 1);
    group.on(0).append(1, 1, 3);

    group.on(0).append(4, 1, 1);
    assertViolation("LEADER_APPENDS_ONLY", () -> group.on(0).append(4, 1, 1));
  }

  @Test
  void detectsFollowerCommittingBeforeLeader() {
    assertViolation("COMMIT_BY_LEADER", () -> group.protocol.committed(1, 3));
    commitThreeEntriesOnTwoNodes();

    group.protocol.committed(1, 3);
    group.protocol.committed(2, 3);
  }

  @Test
  void readIndexReplyCountsAsACommitOfALeaderThatHaltsBeforeReportingIt() {
    Message reply = new Message.ReadIndexReply(NodeId.of("n1"), 1, 7, 3);
    group.makeLeader(0, 1);
    group.on(0).append(1, 1, 3);
    assertViolation("COMMITTED_ON_QUORUM", () -> group.send(0, reply));
    group.on(1).vote(1, 0);
    group.on(1).append(1, 1, 3);

    group.send(0, reply);

    group.protocol.committed(1, 3);
    assertThat(group.protocol.commitIndex()).isEqualTo(3);
  }

  @Test
  void appliedEntryMustBeCommittedAndLocallyDurable() {
    assertViolation("APPLIED_IS_DURABLE", () -> group.protocol.applied(0, 1));
    commitThreeEntriesOnTwoNodes();

    group.protocol.applied(0, 3);
    group.protocol.applied(1, 2);
    // n3 must not apply the entry, because its own disk is empty.
    assertViolation("APPLIED_IS_DURABLE", () -> group.protocol.applied(2, 2));
    assertViolation("APPLIED_IS_DURABLE", () -> group.protocol.applied(0, 4));
  }

  @Test
  void detectsApplyBeforeBootstrap() {
    CheckerFixture early = CheckerFixture.beforeBootstrap(3);

    assertViolation(
        // Applying is a violation here, because the group is not bootstrapped and has committed
        // nothing.
        "FOUNDED_FIRST", () -> early.protocol.applied(0, 0));
    early.writeRecordOnAll(early.record());
    early.on(1).saveBootstrap(Founding.complete(early.record()));
    early.protocol.applied(0, 0);
  }

  @Test
  void detectsMessageAcceptedFromAPeerRestoredFromAnOldDiskCopy() {
    Message beat = CheckerFixture.heartbeat(1, 1);
    SimulatedDisk copy = group.on(1).disk().durableCopy(new Prng(3));
    for (int start = 2; start <= 3; start++) {
      group.on(1).powerCut();
      group.on(1).open();
      group.on(0).receive(1, beat);
    }
    group.on(1).powerCut();
    group.on(1).disk().replaceWith(copy);
    // Started from the old disk copy, n2 counts this as its second start, although it already had
    // a second start on the original disk.
    group.on(1).open();

    group.protocol.received(1, 0, true, beat);
    group.on(2).receive(1, beat);
    assertViolation("COPY_ACCEPTED", () -> group.protocol.received(1, 0, false, beat));
    group.on(0).powerCut();
    group.on(0).open(); // After a restart, n1 must still remember which start of n2 it last saw.
    assertViolation("COPY_ACCEPTED", () -> group.protocol.received(1, 0, false, beat));
    group.on(0).replaceByAnEmptyDisk();
    // Allowed, because a replica with a new disk has no record of the peer's earlier starts.
    group.on(0).receive(1, beat);
  }

  @Test
  void detectsMessageAcceptedBeforeTheSendersStartIsRecordedOnDisk() {
    Message beat = CheckerFixture.heartbeat(1, 1);
    assertViolation("START_REMEMBERED", () -> group.protocol.received(1, 0, false, beat));
    group.on(0).receive(1, beat);
    group.on(0).powerCut();
    group.on(0).open();
    group.protocol.received(1, 0, false, beat);

    group.on(1).powerCut();
    group.on(1).open();
    assertViolation("START_REMEMBERED", () -> group.protocol.received(1, 0, false, beat));
  }

  @Test
  void detectsRestoredCopyAfterRepeatedRestarts() {
    Message beat = CheckerFixture.heartbeat(1, 1);
    SimulatedDisk copy = group.on(1).disk().durableCopy(new Prng(3));
    group.on(1).powerCut();
    group.on(1).open();
    group.on(0).receive(1, beat); // n1 records the second start of n2.
    group.on(1).powerCut();
    group.on(1).disk().replaceWith(copy);
    for (int start = 2; start <= 4; start++) {
      group.on(1).open();
      assertViolation("COPY_ACCEPTED", () -> group.protocol.received(1, 0, false, beat));
      group.on(1).powerCut();
    }

    group.on(1).replaceByAnEmptyDisk();
    // Allowed, because a peer with a new data directory counts its starts from the beginning.
    group.on(0).receive(1, beat);
  }

  @Test
  void detectsCommittedEntriesMissingAtEndOfRun() {
    commitThreeEntriesOnTwoNodes();

    group.protocol.requireAllCommitted(0);
    group.protocol.requireAllCommitted(1);
    assertViolation("DURABILITY", () -> group.protocol.requireAllCommitted(2));
  }

  @Test
  void formerLeaderMayReceiveItsOwnEntriesAgain() {
    group.makeLeader(0, 1);
    group.on(0).append(1, 1, 3);
    group.on(2).vote(1, 0);
    group.on(2).append(1, 1, 3);
    group.makeLeader(1, 2);
    group.on(1).append(1, 2, 1);
    group.on(0).vote(2, 1);
    group.on(0).append(1, 2, 1);

    group.makeLeader(2, 3);
    group.on(0).vote(3, 2);
    // n1 overwrites the entry that it received from the second leader.
    group.on(0).append(1, 1, 3);

    group.on(0).append(4, 3, 1);
    assertThat(group.protocol.isLeader(0, 3)).isFalse();
  }

  @Test
  void logWithConflictingTermIsNotCaughtUp() {
    group.makeLeader(2, 1);
    group.on(2).append(1, 1, 3);
    group.makeLeader(0, 2);
    group.on(0).append(1, 2, 3);
    group.on(1).vote(2, 0);
    group.on(1).append(1, 2, 3);
    group.protocol.committed(0, 3);

    assertThat(group.protocol.hasAllCommitted(1)).isTrue();
    assertThat(group.protocol.hasAllCommitted(2)).isFalse(); // n3 still has the entries of term 1

    group.on(2).vote(2, 0);
    group.on(2).append(1, 2, 3);

    assertThat(group.protocol.hasAllCommitted(2)).isTrue();
  }

  @Test
  void detectsDifferentEntriesWithSameIndexAndTerm() {
    group.makeLeader(0, 1);
    group.on(0).append(1, 1, 3);
    group.on(1).vote(1, 0);

    group.on(1).append(CheckerFixture.commands(1, 1, 2, 1));
    assertViolation("LOG_MATCHING", () -> group.on(1).append(CheckerFixture.commands(3, 1, 1, 2)));
  }

  @Test
  void detectsSameEntryWithDifferentPreviousTerms() {
    group.makeLeader(0, 1);
    group.on(0).append(1, 1, 1);
    group.on(0).vote(3, 0);
    group.on(0).append(2, 3, 1);
    group.on(1).vote(3, 0);
    group.on(1).append(1, 2, 1);

    // The entry is the same, but on this node it follows an entry of term 2.
    assertViolation("LOG_MATCHING", () -> group.on(1).append(2, 3, 1));
  }

  /// Makes n1 the leader of term 1 and commits its first entry.
  private void commitFirstEntryOfTerm() {
    group.makeLeader(0, 1);
    group.on(0).append(1, 1, 1);
    replicateAndCommit(CheckerFixture.commands(1, 1, 1, 1));
  }

  /// Replicates the entries to n2 and commits them.
  private void replicateAndCommit(EntryBatch entries) {
    group.on(1).vote(1, 0);
    group.on(1).append(entries);
    group.protocol.committed(0, entries.lastIndex());
  }

  private static EntryBatch change(long index) {
    return CheckerFixture.membershipEntry(index, 1, CheckerFixture.membership(3));
  }

  @Test
  void membershipsChangeOneAtATime() {
    commitFirstEntryOfTerm();
    group.on(0).append(change(2));

    assertViolation("ONE_CHANGE_AT_A_TIME", () -> group.on(0).append(change(3)));
  }

  @Test
  void aMembershipMayFollowOneThatIsCommitted() {
    commitFirstEntryOfTerm();
    group.on(0).append(change(2));
    replicateAndCommit(change(2));

    assertThatCode(() -> group.on(0).append(change(3))).doesNotThrowAnyException();
  }

  @Test
  void membershipChangeRequiresCommitInCurrentTerm() {
    group.makeLeader(0, 1);
    group.on(0).append(1, 1, 1);

    assertViolation("CHANGE_IN_OWN_TERM", () -> group.on(0).append(change(2)));
    replicateAndCommit(CheckerFixture.commands(1, 1, 1, 1));
    group.on(0).append(change(2));
  }

  private CheckingMetricsSink gauges(int slot, ProcessLifetime life) {
    return new CheckingMetricsSink(
        group.protocol, slot, life, new ForeignCode(new Simulation(1)), () -> {});
  }

  @Test
  void detectsDifferentSessionsAtSameAppliedIndex() {
    commitThreeEntriesOnTwoNodes();
    CheckingMetricsSink first = gauges(0, new ProcessLifetime(0, 1));
    CheckingMetricsSink second = gauges(1, new ProcessLifetime(1, 1));
    first.set("bowline.sessions.hash", 77);
    first.set("bowline.apply.index", 3);
    second.set("bowline.sessions.hash", 78);

    second.set("bowline.apply.index", 2);
    assertViolation("SESSIONS_EQUAL", () -> second.set("bowline.apply.index", 3));
    second.set("bowline.sessions.hash", 77);
    second.set("bowline.apply.index", 3);
  }

  @Test
  void ignoresGaugesOfCrashedProcess() {
    ProcessLifetime life = new ProcessLifetime(1, 1);
    CheckingMetricsSink gauges = gauges(1, life);

    assertViolation("COMMIT_BY_LEADER", () -> gauges.set("bowline.commit.index", 3));
    assertViolation("APPLIED_IS_DURABLE", () -> gauges.set("bowline.apply.index", 3));
    life.end();

    gauges.set("bowline.commit.index", 3);
    gauges.set("bowline.apply.index", 3);
  }
}
