package io.bowline.raft.testkit.checks;

import static io.bowline.raft.testkit.checks.GhostGroup.assertSeen;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import io.bowline.raft.model.EntryBatch;
import io.bowline.raft.model.Founding;
import io.bowline.raft.model.Message;
import io.bowline.raft.testkit.cluster.NodeGauges;
import io.bowline.raft.testkit.disk.SimulatedDisk;
import io.bowline.raft.testkit.service.ForeignCode;
import io.bowline.raft.testkit.simulation.Life;
import io.bowline.raft.testkit.simulation.Prng;
import io.bowline.raft.testkit.simulation.Simulation;
import org.junit.jupiter.api.Test;

/**
 * Tests that the commit, leader and durability checks detect violations and accept the closest
 * legal cases.
 */
class ProtocolChecksTest {
  private final GhostGroup group = new GhostGroup(3);

  /** Makes n1 leader of term 1 and commits entries 1 to 3, which are durable on n1 and n2. */
  private void committedThreeOnTwo() {
    group.leads(0, 1);
    group.on(0).appends(1, 1, 3);
    group.on(1).votes(1, 0);
    group.on(1).appends(1, 1, 3);
    group.protocol.committed(0, 3);
  }

  @Test
  void aCommitMustStandOnTheDisksOfAMajority() {
    group.leads(0, 1);
    group.on(0).appends(1, 1, 3);
    group.on(1).votes(1, 0);
    group.on(1).hold();
    group.on(1).appends(1, 1, 3);

    // written but not fsynced
    assertSeen("COMMITTED_ON_QUORUM", () -> group.protocol.committed(0, 3));
    group.on(1).release();

    group.protocol.committed(0, 3);
    assertThat(group.protocol.commitIndex()).isEqualTo(3);
  }

  @Test
  void entriesOfAnOlderTermAreNotCommittedByCounting() {
    group.leads(0, 1);
    for (int slot = 0; slot < 3; slot++) {
      group.on(slot).votes(1, 0);
      group.on(slot).appends(1, 1, 3);
    }
    group.leads(1, 2);

    // Raft paper, figure 8
    assertSeen("COMMITTED_ON_QUORUM", () -> group.protocol.committed(1, 3));
    group.on(1).appends(4, 2, 1);
    group.on(2).votes(2, 1);
    group.on(2).appends(4, 2, 1);

    group.protocol.committed(1, 4);
  }

  @Test
  void aLeaderHoldsAllThatWasCommittedBefore() {
    committedThreeOnTwo();
    group.on(2).votes(2, 2);
    group.elects(2, 2);

    assertSeen("LEADER_COMPLETENESS", () -> group.says(2, GhostGroup.beat(2, 2)));
    group.leads(1, 3);

    assertThat(group.protocol.leads(1, 3)).isTrue();
  }

  @Test
  void aLeaderHoldsAllThatIsReportedAsCommittedLaterInAnEarlierTerm() {
    group.leads(0, 1);
    group.on(0).appends(1, 1, 3);
    group.on(1).votes(1, 0);
    group.on(1).appends(1, 1, 2);
    group.leads(2, 2); // with an empty log, when nothing was committed

    assertSeen("LEADER_COMPLETENESS", () -> group.protocol.committed(0, 2));
  }

  @Test
  void aLaterLeaderThatHoldsItIsFine() {
    group.leads(0, 1);
    group.on(0).appends(1, 1, 3);
    group.on(1).votes(1, 0);
    group.on(1).appends(1, 1, 3);
    group.leads(1, 2);

    assertThatCode(() -> group.protocol.committed(0, 3)).doesNotThrowAnyException();
  }

  @Test
  void aCommittedEntryIsNeverTruncated() {
    committedThreeOnTwo();
    group.on(1).appends(4, 1, 2);
    group.on(1).votes(2, 2);

    group.on(1).appends(4, 2, 1); // 4@1 is uncommitted
    assertSeen("COMMITTED_STAYS", () -> group.on(1).appends(3, 2, 1));
  }

  /**
   * n2 commits 1@1 in term 3. Then n1, in the given term, overwrites it with n3's delayed entry of
   * term 2.
   */
  private void committedInALaterTermThanItIsTruncatedIn(long term) {
    group.leads(0, 1);
    group.on(0).appends(1, 1, 1);
    group.on(1).votes(1, 0);
    group.on(1).appends(1, 1, 1);
    group.leads(2, 2);
    group.on(2).appends(1, 2, 1);
    group.leads(1, 3);
    group.on(1).appends(2, 3, 1);
    group.on(2).votes(3, 1);
    group.on(2).appends(1, 1, 1);
    group.on(2).appends(2, 3, 1);
    group.protocol.committed(1, 2);

    group.on(0).votes(term, 2);
    group.on(0).appends(1, 2, 1);
  }

  @Test
  void anEntryMayGoInAnEarlierTermThanItIsCommittedIn() {
    committedInALaterTermThanItIsTruncatedIn(2);

    assertThat(group.protocol.hasAll(0)).isFalse();
  }

  @Test
  void anEntryMayNotGoInTheTermInWhichItIsCommitted() {
    assertSeen("COMMITTED_STAYS", () -> committedInALaterTermThanItIsTruncatedIn(3));
  }

  @Test
  void aLeaderOnlyAppends() {
    group.leads(0, 1);
    group.on(0).appends(1, 1, 3);

    group.on(0).appends(4, 1, 1);
    assertSeen("LEADER_APPENDS_ONLY", () -> group.on(0).appends(4, 1, 1));
  }

  @Test
  void nobodyCommitsWhoNeverLedUnlessALeaderDidBefore() {
    assertSeen("COMMIT_BY_LEADER", () -> group.protocol.committed(1, 3));
    committedThreeOnTwo();

    group.protocol.committed(1, 3);
    group.protocol.committed(2, 3);
  }

  @Test
  void whatIsAppliedIsCommittedAndOnTheOwnDisk() {
    assertSeen("APPLIED_IS_DURABLE", () -> group.protocol.applied(0, 1));
    committedThreeOnTwo();

    group.protocol.applied(0, 3);
    group.protocol.applied(1, 2);
    assertSeen("APPLIED_IS_DURABLE", () -> group.protocol.applied(2, 2)); // its disk is empty
    assertSeen("APPLIED_IS_DURABLE", () -> group.protocol.applied(0, 4));
  }

  @Test
  void aCommandThatTakesEffectBeforeTheFoundingIsCompleteIsSeen() {
    GhostGroup early = GhostGroup.beforeItsFounding(3);

    assertSeen("FOUNDED_FIRST", () -> early.protocol.applied(0, 0)); // nothing is committed yet
    early.allWrite(early.record());
    early.on(1).founded(Founding.complete(early.record()));
    early.protocol.applied(0, 0);
  }

  @Test
  void whoHeardALaterStartHearsNoEarlierOne() {
    Message beat = GhostGroup.beat(1, 1);
    SimulatedDisk copy = group.on(1).disk().onDisk(new Prng(3));
    for (int start = 2; start <= 3; start++) {
      group.on(1).powerCut();
      group.on(1).open();
      group.on(0).hears(1, beat);
    }
    group.on(1).powerCut();
    group.on(1).disk().replaceWith(copy);
    group.on(1).open(); // the copy reuses boot counter 2

    group.protocol.received(1, 0, true, beat);
    group.on(2).hears(1, beat);
    assertSeen("COPY_ACCEPTED", () -> group.protocol.received(1, 0, false, beat));
    group.on(0).powerCut();
    group.on(0).open(); // the peer's boot ID survives the restart
    assertSeen("COPY_ACCEPTED", () -> group.protocol.received(1, 0, false, beat));
    group.on(0).replaceByAnEmptyDisk();
    group.on(0).hears(1, beat); // a new replica knows no earlier boot ID
  }

  @Test
  void nothingIsHeardOfAStartThatIsNotRememberedDurably() {
    Message beat = GhostGroup.beat(1, 1);
    assertSeen("START_REMEMBERED", () -> group.protocol.received(1, 0, false, beat));
    group.on(0).hears(1, beat);
    group.on(0).powerCut();
    group.on(0).open();
    group.protocol.received(1, 0, false, beat);

    group.on(1).powerCut();
    group.on(1).open();
    assertSeen("START_REMEMBERED", () -> group.protocol.received(1, 0, false, beat));
  }

  @Test
  void aCopyIsSeenHoweverOftenItIsStarted() {
    Message beat = GhostGroup.beat(1, 1);
    SimulatedDisk copy = group.on(1).disk().onDisk(new Prng(3));
    group.on(1).powerCut();
    group.on(1).open();
    group.on(0).hears(1, beat); // the peer's second boot
    group.on(1).powerCut();
    group.on(1).disk().replaceWith(copy);
    for (int start = 2; start <= 4; start++) {
      group.on(1).open();
      assertSeen("COPY_ACCEPTED", () -> group.protocol.received(1, 0, false, beat));
      group.on(1).powerCut();
    }

    group.on(1).replaceByAnEmptyDisk();
    group.on(0).hears(1, beat); // the first boot of a new incarnation
  }

  @Test
  void whatIsCommittedStandsOnEachHealedDiskAtTheEnd() {
    committedThreeOnTwo();

    group.protocol.requireWhole(0);
    group.protocol.requireWhole(1);
    assertSeen("DURABILITY", () -> group.protocol.requireWhole(2));
  }

  @Test
  void whoLedOnceMayGetItsOwnEntriesBackFromALaterLeader() {
    group.leads(0, 1);
    group.on(0).appends(1, 1, 3);
    group.on(2).votes(1, 0);
    group.on(2).appends(1, 1, 3);
    group.leads(1, 2);
    group.on(1).appends(1, 2, 1);
    group.on(0).votes(2, 1);
    group.on(0).appends(1, 2, 1);

    group.leads(2, 3);
    group.on(0).votes(3, 2);
    group.on(0).appends(1, 1, 3); // overwrites the second leader's entry

    group.on(0).appends(4, 3, 1);
    assertThat(group.protocol.leads(0, 3)).isFalse();
  }

  @Test
  void aDiskThatHoldsAnotherTermsEntryHasNotAllThatIsCommitted() {
    group.leads(2, 1);
    group.on(2).appends(1, 1, 3);
    group.leads(0, 2);
    group.on(0).appends(1, 2, 3);
    group.on(1).votes(2, 0);
    group.on(1).appends(1, 2, 3);
    group.protocol.committed(0, 3);

    assertThat(group.protocol.hasAll(1)).isTrue();
    assertThat(group.protocol.hasAll(2)).isFalse(); // n3 still has the entries of term 1

    group.on(2).votes(2, 0);
    group.on(2).appends(1, 2, 3);

    assertThat(group.protocol.hasAll(2)).isTrue();
  }

  @Test
  void twoWrittenEntriesOfOneIndexAndTermAreSeen() {
    group.leads(0, 1);
    group.on(0).appends(1, 1, 3);
    group.on(1).votes(1, 0);

    group.on(1).appends(GhostGroup.commands(1, 1, 2, 1));
    assertSeen("LOG_MATCHING", () -> group.on(1).appends(GhostGroup.commands(3, 1, 1, 2)));
  }

  @Test
  void oneEntryBehindTwoTermsIsSeen() {
    group.leads(0, 1);
    group.on(0).appends(1, 1, 1);
    group.on(0).votes(3, 0);
    group.on(0).appends(2, 3, 1);
    group.on(1).votes(3, 0);
    group.on(1).appends(1, 2, 1);

    // the same entry, but after 1@2
    assertSeen("LOG_MATCHING", () -> group.on(1).appends(2, 3, 1));
  }

  /** Node 1 leads term 1, and its first entry is committed. */
  private void commitsOneOfItsOwn() {
    group.leads(0, 1);
    group.on(0).appends(1, 1, 1);
    follows(GhostGroup.commands(1, 1, 1, 1));
  }

  /** Replicates the entries to n2 and commits them. */
  private void follows(EntryBatch entries) {
    group.on(1).votes(1, 0);
    group.on(1).appends(entries);
    group.protocol.committed(0, entries.lastIndex());
  }

  private static EntryBatch change(long index) {
    return GhostGroup.membershipEntry(index, 1, GhostGroup.membership(3));
  }

  @Test
  void membershipsChangeOneAtATime() {
    commitsOneOfItsOwn();
    group.on(0).appends(change(2));

    assertSeen("ONE_CHANGE_AT_A_TIME", () -> group.on(0).appends(change(3)));
  }

  @Test
  void aMembershipMayFollowOneThatIsCommitted() {
    commitsOneOfItsOwn();
    group.on(0).appends(change(2));
    follows(change(2));

    assertThatCode(() -> group.on(0).appends(change(3))).doesNotThrowAnyException();
  }

  @Test
  void aLeaderChangesMembersWhenSomethingOfItsTermIsCommitted() {
    group.leads(0, 1);
    group.on(0).appends(1, 1, 1);

    assertSeen("CHANGE_IN_OWN_TERM", () -> group.on(0).appends(change(2)));
    follows(GhostGroup.commands(1, 1, 1, 1));
    group.on(0).appends(change(2));
  }

  private NodeGauges gauges(int slot, Life life) {
    return new NodeGauges(group.protocol, slot, life, new ForeignCode(new Simulation(1)));
  }

  @Test
  void sessionsAreTheSameWhereAsMuchIsApplied() {
    committedThreeOnTwo();
    NodeGauges first = gauges(0, new Life(0, 1));
    NodeGauges second = gauges(1, new Life(1, 1));
    first.set("bowline.sessions.hash", 77);
    first.set("bowline.apply.index", 3);
    second.set("bowline.sessions.hash", 78);

    second.set("bowline.apply.index", 2);
    assertSeen("SESSIONS_EQUAL", () -> second.set("bowline.apply.index", 3));
    second.set("bowline.sessions.hash", 77);
    second.set("bowline.apply.index", 3);
  }

  @Test
  void gaugesAreHeardOfLivingNodesOnly() {
    Life life = new Life(1, 1);
    NodeGauges gauges = gauges(1, life);

    assertSeen("COMMIT_BY_LEADER", () -> gauges.set("bowline.commit.index", 3));
    assertSeen("APPLIED_IS_DURABLE", () -> gauges.set("bowline.apply.index", 3));
    life.end();

    gauges.set("bowline.commit.index", 3);
    gauges.set("bowline.apply.index", 3);
  }
}
