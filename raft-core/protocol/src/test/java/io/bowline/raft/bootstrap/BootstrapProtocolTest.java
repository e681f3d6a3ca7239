package io.bowline.raft.bootstrap;

import static io.bowline.raft.bootstrap.BootstrapFixtures.id;
import static io.bowline.raft.bootstrap.BootstrapFixtures.link;
import static io.bowline.raft.bootstrap.BootstrapFixtures.list;
import static io.bowline.raft.bootstrap.BootstrapFixtures.record;
import static io.bowline.raft.bootstrap.BootstrapFixtures.state;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.model.Founding;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.transport.ReplicaState;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Tests each rule of a successful bootstrap (identity.md rules 2 to 5 and 10).
class BootstrapProtocolTest extends BootstrapTestBase {
  // ---- only the first member creates records (identity.md rule 2)

  @Test
  void firstListedMemberStoresInitialMembershipAfterAllPeersReply() {
    startAs(1, Founding.FRESH);

    replyFrom(2, fresh(2));
    assertNoEffects();
    replyFrom(3, fresh(3));

    assertThat(requestedWrite()).isEqualTo(Founding.written(RECORD));
  }

  @Test
  void onlyFirstListedMemberProposesTheInitialMembership() {
    startAs(2, Founding.FRESH);

    replyFrom(1, fresh(1));
    replyFrom(3, fresh(3));

    assertNoEffects();
  }

  @Test
  void proposedMembershipIsReplacedWhenAPeerGetsANewDataDirectory() {
    startAs(1, Founding.written(record(0, 7, 0)));

    replyFrom(2, fresh(2));
    replyFrom(3, written(3, record(0, 7, 0)));

    assertThat(requestedWrite()).isEqualTo(Founding.written(RECORD));
  }

  @Test
  void initialMembershipUsesConfiguredAddressesAndLowestVersionsThatPeersReport() {
    startAs(1, Founding.FRESH);
    ReplicaState n2 = fresh(2);

    replyFrom(
        2,
        new ReplicaState(
            n2.incarnation(), n2.start(), n2.founding(), n2.listHash(), 0, 4, "elsewhere:9"));
    replyFrom(3, fresh(3));

    Membership record = requestedWrite().record();
    assertThat(record).isNotNull();
    assertThat(record.members())
        .extracting(Member::address)
        .containsExactly("host1:1", "host2:1", "host3:1");
    assertThat(record.members()).extracting(Member::featureLevel).containsExactly(1, 0, 1);
    assertThat(record.settings().featureLevel()).isZero();
    assertThat(record.members()).extracting(Member::applicationLevel).containsExactly(1, 4, 1);
    assertThat(record.settings().applicationLevel()).isEqualTo(1);
  }

  @Test
  void bootstrapsAtTheRequestedFeatureLevelOnlyIfAllMembersSupportIt() {
    Membership list = BootstrapFixtures.list(1);

    assertThat(bootstrappedLevel(list, 2)).isEqualTo(1);
    assertThat(bootstrappedLevel(list.withFeatureLevel(2), 2)).isEqualTo(2);
    assertThat(bootstrappedLevel(list.withFeatureLevel(2), 1)).isEqualTo(1);
    assertThat(list.withFeatureLevel(2).listHash()).isEqualTo(list.listHash());
  }

  private static int bootstrappedLevel(Membership list, int supported) {
    ReplicaState own =
        new ReplicaState(
            fresh(1).incarnation(),
            fresh(1).start(),
            Founding.FRESH,
            list.listHash(),
            supported,
            1,
            "");
    Membership record = new BootstrapProtocol(id(1), own, list).createRecord();
    assertThat(record).isNotNull();
    return record.settings().featureLevel();
  }

  @Test
  void initialMembershipKeepsConfiguredPrioritiesAndAttributes() {
    Membership list =
        Membership.of(Member.voter(id(1), "host1:1").described(3, List.of("zone a")))
            .withFeatureLevel(1);

    ReplicaState own =
        new ReplicaState(
            fresh(1).incarnation(), fresh(1).start(), Founding.FRESH, list.listHash(), 1, 1, "");

    Membership record = new BootstrapProtocol(id(1), own, list).createRecord();

    assertThat(record).isEqualTo(list.naming(id(1), fresh(1).incarnation()));
  }

  // ---- other members adopt the record (identity.md rule 3)

  @Test
  void memberAdoptsFirstListedMembersProposalIfItIsIncluded() {
    startAs(2, Founding.written(record(5, 0, 0)));

    replyFrom(1, written(1, RECORD));

    assertThat(requestedWrite()).isEqualTo(Founding.written(RECORD));
  }

  @Test
  void proposedMembershipThatListsAnotherDataDirectoryIsNotAdopted() {
    startAs(2, Founding.FRESH);

    replyFrom(1, written(1, record(0, 4, 0)));

    assertNoEffects();
  }

  @Test
  void proposedMembershipIsAdoptedOnlyFromFirstListedMember() {
    startAs(2, Founding.FRESH);

    replyFrom(3, written(3, RECORD));

    assertNoEffects();
  }

  // ---- completion requires every member (identity.md rule 4)

  @Test
  void completesWhenAllMembersHaveStoredTheSameInitialMembership() {
    startAs(2, Founding.written(RECORD));

    replyFrom(1, written(1, RECORD));
    assertNoEffects();
    replyFrom(3, written(3, RECORD));

    assertThat(requestedWrite()).isEqualTo(Founding.complete(RECORD));
  }

  @Test
  void doesNotCompleteWhileAPeerReportsAnotherMembershipOrDataDirectory() {
    startAs(2, Founding.written(RECORD));

    replyFrom(1, written(1, RECORD));
    replyFrom(3, written(3, record(0, 0, 8)));
    assertNoEffects();
    replyFrom(3, state(3, 8, Founding.written(RECORD), INITIAL_LIST));

    assertNoEffects();
  }

  @Test
  void completesWhenABootstrappedPeersMembershipIncludesThisReplica() {
    startAs(3, Founding.written(record(0, 9, 0)));

    replyFrom(2, complete(2, RECORD));

    assertThat(requestedWrite()).isEqualTo(Founding.complete(RECORD));
  }

  @Test
  void bootstrappedReplicaIgnoresOtherProposedMemberships() {
    startAs(2, Founding.complete(RECORD));

    replyFrom(1, written(1, record(3, 0, 0)));

    assertNoEffects();
    assertThat(protocol.isComplete()).isTrue();
  }

  // ---- only replies to the latest hello count (identity.md rule 5)

  @Test
  void replyToOlderHelloIsIgnored() {
    startAs(1, Founding.FRESH);
    long old = helloNumber(link(2, "to"));
    replyFrom(3, fresh(3));
    capture(protocol.linkOpened(link(3, "to again")));

    capture(protocol.onHelloReply(link(2, "to"), old, fresh(2)));
    capture(protocol.onHelloReply(link(3, "to again"), helloNumber(link(3, "to again")), fresh(3)));

    assertNoEffects();
    assertThat(helloNumber(link(2, "to"))).isGreaterThan(old);
  }

  @Test
  void replyOnReplacedConnectionIsIgnored() {
    startAs(1, Founding.FRESH);
    capture(protocol.linkOpened(link(2, "to again")));

    capture(protocol.onHelloReply(link(2, "to"), helloNumber(link(2, "to again")), fresh(2)));
    replyFrom(3, fresh(3));

    assertNoEffects();
  }

  @Test
  void persistingNewStateRestartsHandshakesAndDiscardsEarlierReplies() {
    startAs(2, Founding.FRESH);
    replyFrom(3, written(3, RECORD));
    replyFrom(1, written(1, RECORD));
    assertThat(protocol.state().founding()).isEqualTo(Founding.FRESH);
    assertThat(protocol.onHelloReply(link(1, "to"), helloNumber(link(1, "to")), written(1, RECORD)))
        .isEmpty();

    capture(protocol.onWriteDurable());

    assertThat(effects).hasSize(2).allMatch(BootstrapEffect.SendHello.class::isInstance);
    assertThat(protocol.state().founding()).isEqualTo(Founding.written(RECORD));
  }

  @Test
  void peerWithChangedStateGetsNewHello() {
    startAs(2, Founding.FRESH);
    replyFrom(1, fresh(1));

    capture(protocol.onHello(link(1, "from"), written(1, RECORD)));

    assertThat(onlyEffect(BootstrapEffect.SendHello.class).link()).isEqualTo(link(1, "to"));
    capture(protocol.onHello(link(1, "from"), written(1, RECORD)));
    assertNoEffects();
  }

  @Test
  void replyIsDiscardedWhenItsConnectionCloses() {
    startAs(1, Founding.FRESH);
    replyFrom(2, fresh(2));

    capture(protocol.linkClosed(link(2, "to")));
    replyFrom(3, fresh(3));

    assertNoEffects();
  }

  @Test
  void completionIsReportedOnceDurable() {
    startAs(2, Founding.written(RECORD));
    replyFrom(1, complete(1, RECORD));
    assertThat(protocol.isComplete()).isFalse();

    capture(protocol.onWriteDurable());

    assertThat(effects.getFirst()).isEqualTo(new BootstrapEffect.Completed(RECORD));
    assertThat(protocol.allowsMessagesWith(complete(3, RECORD))).isTrue();
    assertThat(protocol.allowsMessagesWith(written(3, RECORD))).isFalse();
    assertThatThrownBy(() -> protocol.onWriteDurable()).isInstanceOf(IllegalStateException.class);
  }

  // ---- a single initial member (identity.md rule 10)

  @Test
  void singleMemberCompletesImmediately() {
    Membership alone = list(1);

    capture(new BootstrapProtocol(id(1), state(1, 0, Founding.FRESH, alone), alone).start());

    assertThat(requestedWrite()).isEqualTo(Founding.complete(record(0)));
  }

  @Test
  void singleMemberWaitsForAPermission() {
    Membership alone = list(1);
    protocol = new BootstrapProtocol(id(1), state(1, 0, Founding.FRESH, alone), alone);
    protocol.onPermissionEnded();

    capture(protocol.start());
    assertNoEffects();
    capture(protocol.onPermissionGranted());

    assertThat(requestedWrite()).isEqualTo(Founding.complete(record(0)));
  }

  @Test
  void singleMemberIsExcludedIfItsGroupAlreadyExists() {
    Membership alone = list(1);
    protocol = new BootstrapProtocol(id(1), state(1, 0, Founding.FRESH, alone), alone);
    protocol.onPermissionEnded();
    capture(protocol.start());

    capture(protocol.onHello(link(2, "from"), complete(2, record(4))));
    onlyEffect(BootstrapEffect.Excluded.class);
    capture(protocol.onPermissionGranted());

    assertNoEffects();
  }

  // ---- message admission and status

  @Test
  void raftMessagesAreBlockedUntilThePeerCompletesBootstrap() {
    startAs(1, Founding.complete(RECORD));

    capture(protocol.onHello(link(2, "from"), fresh(2)));

    assertNoEffects();
    assertThat(protocol.allowsMessagesWith(fresh(2))).isFalse();
  }

  @Test
  void raftMessagesFlowBetweenReplicasBootstrappedWithTheSameMembership() {
    startAs(1, Founding.complete(RECORD));

    capture(protocol.onHello(link(2, "from"), complete(2, RECORD)));

    assertNoEffects();
    assertThat(protocol.allowsMessagesWith(complete(2, RECORD))).isTrue();
  }

  @Test
  void statusListsAwaitedPeersAndTheirStates() {
    startAs(1, Founding.FRESH);
    replyFrom(2, fresh(2));

    assertThat(protocol.status().text())
        .isEqualTo("bootstrap not complete: waiting for n2 (fresh), n3 (not met)");
    capture(protocol.linkClosed(link(2, "to")));
    assertThat(protocol.status().text()).contains("n2 (fresh, not connected)");
  }

  @Test
  void initialListThatDiffersFromStoredHashIsRejected() {
    assertThatThrownBy(
            () -> new BootstrapProtocol(id(1), state(1, 0, Founding.FRESH, list(4)), INITIAL_LIST))
        .isInstanceOf(IllegalArgumentException.class);
  }
}
