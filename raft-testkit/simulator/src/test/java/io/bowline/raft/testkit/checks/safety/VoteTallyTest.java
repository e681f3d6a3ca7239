package io.bowline.raft.testkit.checks.safety;

import static io.bowline.raft.testkit.checks.safety.CheckerFixture.assertViolation;
import static org.assertj.core.api.Assertions.assertThatCode;

import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.Membership;
import io.bowline.raft.protocol.Message;
import io.bowline.raft.testkit.engine.Names;
import org.junit.jupiter.api.Test;

/// Tests that only members' votes count, and each for at most one candidate per term.
class VoteTallyTest {
  private final CheckerFixture group = new CheckerFixture(3);
  private final VoteTally votes = group.protocol.elections().votes();

  private void deliverVote(int voter, int candidate, long term) {
    votes.granted(voter, candidate, term);
    votes.onVoteReceived(voter, candidate, term);
  }

  @Test
  void detectsVoteCountedForTwoCandidates() {
    votes.onCampaign(0, 5);
    votes.onCampaign(2, 5);
    deliverVote(1, 0, 5);
    deliverVote(1, 0, 5);

    assertViolation("ONE_VOTE_COUNTED", () -> deliverVote(1, 2, 5));
    votes.onCampaign(2, 6);
    deliverVote(1, 2, 6);
  }

  @Test
  void detectsCandidateVotingForRival() {
    votes.onCampaign(0, 5);
    votes.onCampaign(2, 5);

    assertViolation("ONE_VOTE_COUNTED", () -> deliverVote(0, 2, 5));
  }

  @Test
  void ignoresVoteForFinishedCampaign() {
    votes.onCampaign(0, 5);
    votes.onCampaign(2, 5);
    deliverVote(1, 0, 5);
    votes.onCampaign(2, 6);

    assertThatCode(() -> deliverVote(1, 2, 5)).doesNotThrowAnyException();
  }

  @Test
  void detectsLeaderWithoutMajority() {
    group.on(0).vote(5, 0);
    group.send(0, new Message.RequestVote(Names.id(0), 5, EntryId.ZERO, false));
    votes.granted(1, 0, 5); // the vote is never delivered

    assertViolation("ELECTED_BY_QUORUM", () -> group.protocol.elections().elected(0, 5));
  }

  @Test
  void acceptsLeaderWithMajority() {
    group.on(0).vote(5, 0);
    group.send(0, new Message.RequestVote(Names.id(0), 5, EntryId.ZERO, false));
    deliverVote(1, 0, 5);

    assertThatCode(() -> group.send(0, CheckerFixture.heartbeat(0, 5))).doesNotThrowAnyException();
  }

  @Test
  void ignoresVoteFromANodeWhoseDataDirectoryIsNotInTheMembership() {
    votes.onCampaign(0, 5);
    deliverVote(1, 0, 5);
    group.on(1).replaceByAnEmptyDisk();
    votes.onCampaign(2, 5);

    deliverVote(1, 2, 5); // n2 votes again in the same term after losing its disk.
    assertViolation("ELECTED_BY_QUORUM", () -> group.protocol.elections().elected(2, 5));
    group.protocol.elections().elected(0, 5);
  }

  @Test
  void newVoterCountsOnceMembershipIsAppended() {
    group.on(1).replaceByAnEmptyDisk();
    Membership later = group.record();
    votes.onCampaign(0, 5);
    deliverVote(1, 0, 5);
    assertViolation("ELECTED_BY_QUORUM", () -> group.protocol.elections().elected(0, 5));

    // Commit an entry first, because a leader may change the membership only after committing an
    // entry of its own term.
    for (int slot : new int[] {0, 2}) {
      group.on(slot).vote(5, 0);
      group.on(slot).append(1, 5, 1);
    }
    group.protocol.committed(0, 1);
    group.on(0).append(CheckerFixture.membershipEntry(2, 5, later));
    votes.onCampaign(0, 6);
    deliverVote(1, 0, 6);

    group.protocol.elections().elected(0, 6);
  }

  @Test
  void detectsDoubleVoteAcrossRestart() {
    votes.onCampaign(0, 5);
    deliverVote(1, 0, 5);
    group.on(1).powerCut();
    group.on(1).open();
    votes.onCampaign(2, 5);

    assertViolation("ONE_VOTE_COUNTED", () -> deliverVote(1, 2, 5));
  }
}
