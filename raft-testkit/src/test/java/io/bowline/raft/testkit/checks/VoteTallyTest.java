package io.bowline.raft.testkit.checks;

import static io.bowline.raft.testkit.checks.GhostGroup.assertSeen;
import static org.assertj.core.api.Assertions.assertThatCode;

import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.Message;
import io.bowline.raft.testkit.simulation.Names;
import org.junit.jupiter.api.Test;

/** Tests that only members' votes count, and each for at most one candidate per term. */
class VoteTallyTest {
  private final GhostGroup group = new GhostGroup(3);
  private final VoteTally votes = group.protocol.elections().votes();

  private void grants(int voter, int candidate, long term) {
    votes.granted(voter, candidate, term);
    votes.heard(voter, candidate, term);
  }

  @Test
  void oneVoterCountsForOneCandidateATerm() {
    votes.asks(0, 5);
    votes.asks(2, 5);
    grants(1, 0, 5);
    grants(1, 0, 5);

    assertSeen("ONE_VOTE_COUNTED", () -> grants(1, 2, 5));
    votes.asks(2, 6);
    grants(1, 2, 6);
  }

  @Test
  void aCandidateCountsForItself() {
    votes.asks(0, 5);
    votes.asks(2, 5);

    assertSeen("ONE_VOTE_COUNTED", () -> grants(0, 2, 5));
  }

  @Test
  void aVoteThatIsNotAskedForAnyMoreCountsForNobody() {
    votes.asks(0, 5);
    votes.asks(2, 5);
    grants(1, 0, 5);
    votes.asks(2, 6);

    assertThatCode(() -> grants(1, 2, 5)).doesNotThrowAnyException();
  }

  @Test
  void whoLeadsWasElectedByAMajority() {
    group.on(0).votes(5, 0);
    group.says(0, new Message.RequestVote(Names.id(0), 5, EntryId.ZERO, false));
    votes.granted(1, 0, 5); // the vote is never delivered

    assertSeen("ELECTED_BY_QUORUM", () -> group.protocol.elections().elected(0, 5));
  }

  @Test
  void whoHearsAMajorityMayLead() {
    group.on(0).votes(5, 0);
    group.says(0, new Message.RequestVote(Names.id(0), 5, EntryId.ZERO, false));
    grants(1, 0, 5);

    assertThatCode(() -> group.says(0, GhostGroup.beat(0, 5))).doesNotThrowAnyException();
  }

  @Test
  void aStrangerInAVotersPlaceIsCountedByNobodyWhoKnowsItsName() {
    votes.asks(0, 5);
    grants(1, 0, 5);
    group.on(1).replaceByAnEmptyDisk();
    votes.asks(2, 5);

    grants(1, 2, 5); // n2 votes again, as a new incarnation
    assertSeen("ELECTED_BY_QUORUM", () -> group.protocol.elections().elected(2, 5));
    group.protocol.elections().elected(0, 5);
  }

  @Test
  void whomALaterMembershipNamesCountsFromWhenItIsInTheLog() {
    group.on(1).replaceByAnEmptyDisk();
    Membership later = group.record();
    votes.asks(0, 5);
    grants(1, 0, 5);
    assertSeen("ELECTED_BY_QUORUM", () -> group.protocol.elections().elected(0, 5));

    for (int slot : new int[] {0, 2}) { // a membership change needs a commit in the current term
      group.on(slot).votes(5, 0);
      group.on(slot).appends(1, 5, 1);
    }
    group.protocol.committed(0, 1);
    group.on(0).appends(GhostGroup.membershipEntry(2, 5, later));
    votes.asks(0, 6);
    grants(1, 0, 6);

    group.protocol.elections().elected(0, 6);
  }

  @Test
  void aDirectoryThatVotesTwiceIsSeenInAllItsLives() {
    votes.asks(0, 5);
    grants(1, 0, 5);
    group.on(1).powerCut();
    group.on(1).open();
    votes.asks(2, 5);

    assertSeen("ONE_VOTE_COUNTED", () -> grants(1, 2, 5));
  }
}
