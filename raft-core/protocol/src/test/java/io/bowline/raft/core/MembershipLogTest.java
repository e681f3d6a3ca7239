package io.bowline.raft.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Origin;
import io.bowline.raft.model.Peer;
import io.bowline.raft.model.Removal;
import io.bowline.raft.protocol.EntryBatch.MembershipAt;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/// Tests that quorums use the newest membership in the log, whereas a replica counts as removed
/// only once its removal has committed (identity.md rules 13, 14).
class MembershipLogTest {
  private static final Peer N1 = ScenarioCoreHarness.peerOf(NodeId.of("n1"));
  private static final Peer N2 = ScenarioCoreHarness.peerOf(NodeId.of("n2"));
  private static final Peer N3 = ScenarioCoreHarness.peerOf(NodeId.of("n3"));

  private static Member member(Peer peer) {
    return Member.voter(peer.id(), "").withIncarnation(peer.incarnation());
  }

  private static MembershipAt at(long index, Peer... members) {
    Member[] named =
        List.of(members).stream().map(MembershipLogTest::member).toArray(Member[]::new);
    return new MembershipAt(new EntryId(index, 1), Membership.of(named));
  }

  private static MembershipAt without(MembershipAt at, Peer... removed) {
    List<Removal> gone =
        Stream.of(removed).map(peer -> new Removal(peer.incarnation(), at.id().index())).toList();
    Membership rest = at.membership();
    return new MembershipAt(
        at.id(), new Membership(rest.members(), rest.settings(), gone, Origin.NONE));
  }

  @Test
  void nodeWithAMembersIdButAnotherDiskIsNotAMember() {
    Membership initial = Membership.of(member(N1), member(N2), Member.voter(N3.id(), ""));
    MembershipLog log = new MembershipLog(N1, initial, List.of());

    assertThat(log.isMember(N2)).isTrue();
    assertThat(log.isMember(new Peer(N2.id(), new Incarnation(0, 9)))).isFalse();
    assertThat(log.isMember(new Peer(N3.id(), N2.incarnation()))).isFalse();
    assertThat(log.isMember(N3)).as("the member has no incarnation").isFalse();
  }

  @Test
  void groupHashPicksFirstCandidateAmongHighestPriorityVoters() {
    Peer learner = ScenarioCoreHarness.peerOf(NodeId.of("n4"));
    Membership members =
        Membership.of(
            member(N1).described(1, List.of()),
            member(N2),
            member(N3).described(1, List.of()),
            member(learner).as(Member.Role.LEARNER).described(2, List.of()));

    for (int hash = -4; hash < 4; hash++) {
      int drawn = hash;
      assertThat(Stream.of(N1, N2, N3, learner))
          .filteredOn(self -> new MembershipLog(self, members, List.of()).isStartupCandidate(drawn))
          .containsExactly(hash % 2 == 0 ? N1 : N3);
    }
  }

  @Test
  void replicaCountsAsRemovedOnlyAfterCommit() {
    MembershipLog log = new MembershipLog(N1, at(0, N1, N2, N3).membership(), List.of());
    log.append(without(at(5, N1, N2), N3));
    log.append(without(at(7, N1), N3, N2));

    assertThat(log.isMember(N2)).isFalse();
    assertThat(log.isRemoved(N3)).isFalse();
    log.committed(4);
    assertThat(log.isRemoved(N3)).isFalse();
    log.committed(6);
    assertThat(log.isRemoved(N3)).isTrue();
    assertThat(log.isRemoved(N2)).isFalse();
    log.truncate(7);
    assertThat(log.isMember(N2)).isTrue();
    log.append(without(at(7, N1), N3, N2));
    log.committed(7);
    assertThat(log.isRemoved(N2)).isTrue();
    assertThat(log.isRemoved(N3)).as("still removed in a later membership").isTrue();
  }

  @Test
  void departingVoterCampaignsUntilRemovalCommits() {
    MembershipLog log = new MembershipLog(N1, at(0, N1, N2).membership(), List.of(at(5, N2)));
    assertThat(List.of(log.selfIsVoter(), log.selfMayCampaign(), log.selfIsOnlyVoter()))
        .containsExactly(false, true, false);

    log.committed(5);

    assertThat(log.selfMayCampaign()).isFalse();
  }

  @Test
  void lostMembershipPreventsCampaignUntilSnapshotArrives() {
    MembershipLog log = new MembershipLog(N1, at(0, N1).membership(), List.of(at(9, N1, N2, N3)));
    log.markCommittedMembershipLost();
    log.truncate(9);
    assertThat(log.selfMayCampaign()).isFalse();

    log.recoverLost(at(5, N1, N2));

    assertThat(log.effectiveIndex()).isEqualTo(5);
    assertThat(log.selfMayCampaign()).isTrue();
    log.recoverLost(at(3, N1));
    assertThat(log.effectiveIndex()).as("an older snapshot is ignored").isEqualTo(5);
  }

  @Test
  void removalDoesNotAffectSameNodeIdWithAnotherDataDirectory() {
    MembershipLog log =
        new MembershipLog(N1, at(0, N1, N2, N3).membership(), List.of(without(at(1, N1, N2), N3)));
    log.committed(1);

    assertThat(log.isRemoved(N3)).isTrue();
    assertThat(log.isRemoved(new Peer(N3.id(), new Incarnation(0, 9)))).isFalse();
  }
}
