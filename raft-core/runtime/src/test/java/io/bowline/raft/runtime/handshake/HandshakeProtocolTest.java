package io.bowline.raft.runtime.handshake;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.bootstrap.BootstrapEffect;
import io.bowline.raft.bootstrap.BootstrapProtocol;
import io.bowline.raft.disk.CrashDisk;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.Founding;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Origin;
import io.bowline.raft.model.Peer;
import io.bowline.raft.model.Removal;
import io.bowline.raft.protocol.BootId;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.storage.directory.StorageFixture;
import io.bowline.raft.transport.GroupLink;
import io.bowline.raft.transport.HandshakeMessage;
import io.bowline.raft.transport.ReplicaState;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Tests the handshake of bootstrapped node n1 with n2, message by message.
@NullMarked
class HandshakeProtocolTest {
  private static final GroupId GROUP = GroupId.of("g");
  private static final NodeId N1 = NodeId.of("n1");
  private static final NodeId N2 = NodeId.of("n2");
  private static final Incarnation PEER_INCARNATION = new Incarnation(2, 2);
  private static final BootId PEER_BOOT_ID = new BootId(1, 22);

  /// A link to n2 that records sent messages, admissions and refusals.
  private static final class Link implements GroupLink {
    final boolean dialled;
    final boolean forEntries;
    final List<HandshakeMessage> sent = new ArrayList<>();
    final List<Peer> admitted = new ArrayList<>();
    final List<String> refused = new ArrayList<>();

    Link(boolean dialled, boolean forEntries) {
      this.dialled = dialled;
      this.forEntries = forEntries;
    }

    @Override
    public GroupId group() {
      return GROUP;
    }

    @Override
    public NodeId peer() {
      return N2;
    }

    @Override
    public boolean isDialled() {
      return dialled;
    }

    @Override
    public boolean isForEntries() {
      return forEntries;
    }

    @Override
    public String remote() {
      return "n2:1";
    }

    @Override
    public void sendHandshake(HandshakeMessage message) {
      sent.add(message);
    }

    @Override
    public void admit(Peer peer) {
      admitted.add(peer);
    }

    @Override
    public void refuse(String reason) {
      refused.add(reason);
    }

    HandshakeMessage last() {
      return sent.getLast();
    }
  }

  private final List<Peer> connected = new ArrayList<>();
  private final List<String> refusals = new ArrayList<>();
  private final Link forEntries = new Link(true, true);
  private final Link inbound = new Link(false, false);
  private BootstrapProtocol bootstrap;
  private HandshakeProtocol protocol;
  private Membership record;

  @BeforeEach
  void setUp() throws Exception {
    createProtocol(true);
  }

  private void createProtocol(boolean complete) throws Exception {
    Membership list = Membership.of(Member.voter(N1, "n1:1"), Member.voter(N2, "n2:1"));
    RaftStorage storage =
        StorageFixture.on(new CrashDisk())
            .bootstrap(ClusterId.of("c"), GROUP, N1, list, new SplittableRandom(1));
    Incarnation own = storage.identity().incarnation();
    record =
        Membership.of(
            Member.voter(N1, "n1:1").withIncarnation(own),
            Member.voter(N2, "n2:1").withIncarnation(PEER_INCARNATION));
    storage.saveFounding(Founding.written(record));
    if (complete) {
      storage.saveFounding(Founding.complete(record));
    }
    ReplicaState state =
        new ReplicaState(
            own,
            storage.identity().current(),
            storage.identity().founding(),
            list.listHash(),
            Membership.FEATURE_LEVEL,
            1,
            "n1:1");
    bootstrap = new BootstrapProtocol(N1, state, list);
    PeerBootRegistry bootIds =
        new PeerBootRegistry(
            storage,
            Runnable::run,
            Runnable::run,
            PEER_INCARNATION::equals,
            (_, failure) -> {
              throw new AssertionError(failure);
            });
    protocol =
        new HandshakeProtocol(
            GROUP, storage, bootstrap, bootIds, _ -> false, new RecordingListener());
  }

  @AfterEach
  void assertNoUnexpectedRefusals() {
    assertThat(refusals).isEmpty();
  }

  private final List<Long> removedAt = new ArrayList<>();

  /// The peers that a handshake has reported as reachable. A membership change could add them to
  /// the group.
  private final Set<NodeId> identified = new LinkedHashSet<>();

  private final List<HandshakeMessage> tooOld = new ArrayList<>();

  private final class RecordingListener implements HandshakeProtocol.Listener {
    @Override
    public void onRemoved(long index) {
      removedAt.add(index);
    }

    @Override
    public void onTooOld(NodeId witness, HandshakeMessage.TooOld message) {
      tooOld.add(message);
    }

    @Override
    public void onIdentified(NodeId id, @Nullable ReplicaState theirs) {
      if (theirs == null) {
        identified.remove(id);
      } else {
        identified.add(id);
      }
    }

    @Override
    public void perform(BootstrapEffect act) {}

    @Override
    public void onConnected(Peer peer, boolean forEntries) {
      if (forEntries) {
        connected.add(peer);
      }
    }

    @Override
    public void onRestoredCopy(Peer witness, String reason) {
      throw new AssertionError(reason);
    }

    @Override
    public void onFailure(NodeId peer, String reason) {
      refusals.add(reason);
    }
  }

  private ReplicaState peerState(Founding founding) {
    long hash = record.listHash();
    return new ReplicaState(
        PEER_INCARNATION, PEER_BOOT_ID, founding, hash, Membership.FEATURE_LEVEL, 1, "n2:1");
  }

  private void receiveAnswer(Founding founding) {
    long number = forEntries.last().number();
    protocol.onMessage(
        forEntries, new HandshakeMessage.Answer(GROUP, number, peerState(founding), false, null));
  }

  private void receiveBootstrappedHello() {
    protocol.onMessage(
        inbound, new HandshakeMessage.Hello(GROUP, 1, peerState(Founding.complete(record)), false));
  }

  @Test
  void admitsBootstrappedPeerAfterFourMessages() {
    protocol.onOpened(forEntries);
    receiveAnswer(Founding.complete(record));
    assertThat(forEntries.last()).isInstanceOf(HandshakeMessage.Confirm.class);
    assertThat(forEntries.admitted).isEmpty();

    long number = forEntries.last().number();
    protocol.onMessage(forEntries, new HandshakeMessage.Confirmed(GROUP, number));

    assertThat(forEntries.admitted).containsExactly(new Peer(N2, PEER_INCARNATION));
    assertThat(connected).containsExactly(new Peer(N2, PEER_INCARNATION));
  }

  @Test
  void restartsHandshakeWhenPeerCompletesBootstrap() {
    protocol.onOpened(forEntries);
    receiveAnswer(Founding.written(record));
    assertThat(forEntries.sent).hasSize(1);

    receiveBootstrappedHello();

    assertThat(forEntries.sent).hasSize(2).last().isInstanceOf(HandshakeMessage.Hello.class);
  }

  @Test
  void refusesPeerWithDifferentBootstrapId() {
    Membership others = record.naming(N1, new Incarnation(9, 9));

    protocol.onMessage(
        inbound, new HandshakeMessage.Hello(GROUP, 1, peerState(Founding.complete(others)), false));

    assertThat(inbound.refused).singleElement().asString().contains("bootstrapped separately");
    assertThat(refusals).isEqualTo(inbound.refused);
    refusals.clear();
  }

  @Test
  void neverSendsHelloOnInboundLink() {
    Link earlier = new Link(false, true);
    protocol.onMessage(
        earlier, new HandshakeMessage.Hello(GROUP, 1, peerState(Founding.written(record)), false));

    receiveBootstrappedHello();

    assertThat(earlier.sent).hasSize(1).hasOnlyElementsOfType(HandshakeMessage.Answer.class);
  }

  /// The peer's answer says that it has not completed bootstrap, but a newer message on another
  /// connection has already said that it has. Unless the node restarts the handshake, this
  /// connection would never become usable.
  @Test
  void resendsHelloIfTheAnswerPredatesThePeersCompletedBootstrap() {
    protocol.onOpened(forEntries);
    receiveBootstrappedHello();
    assertThat(forEntries.sent).hasSize(1);

    receiveAnswer(Founding.written(record));
    assertThat(forEntries.sent).hasSize(2).last().isInstanceOf(HandshakeMessage.Hello.class);

    receiveAnswer(Founding.complete(record));
    assertThat(forEntries.last()).isInstanceOf(HandshakeMessage.Confirm.class);
  }

  @Test
  void doesNotResendHelloWhilePeerIsBootstrapping() {
    protocol.onOpened(forEntries);

    receiveAnswer(Founding.written(record));

    // The node does not retry yet, because the peer will start a handshake itself once it has
    // bootstrapped.
    assertThat(forEntries.sent).hasSize(1);
  }

  private Link dialled(Founding founding) {
    Link control = new Link(true, false);
    protocol.onOpened(control);
    protocol.onMessage(
        control,
        new HandshakeMessage.Answer(
            GROUP, control.last().number(), peerState(founding), false, null));
    return control;
  }

  @Test
  void peerCountsAsReachableUntilTheNewestOutboundConnectionCloses() {
    protocol.onMessage(
        inbound, new HandshakeMessage.Hello(GROUP, 1, peerState(Founding.FRESH), false));
    assertThat(identified).as("an inbound link does not verify the peer's address").isEmpty();
    Link older = dialled(Founding.FRESH);
    // A peer that has completed bootstrap but is not a member also counts as reachable. The entry
    // that once added it may have been overwritten, so it must be possible to add it again.
    Link newer = dialled(Founding.complete(record));

    protocol.onClosed(older);
    assertThat(identified).containsExactly(N2);
    protocol.onClosed(newer);
    assertThat(identified).isEmpty();
  }

  @Test
  void notifiesRemovedReplicaWhenRemovalCommitsAndInEachLaterHandshake() {
    receiveBootstrappedHello();
    HandshakeMessage removed = new HandshakeMessage.Removed(GROUP, 1, PEER_INCARNATION, 9);

    protocol.onMembershipCommitted(
        new Membership(
            record.members().subList(0, 1),
            record.settings(),
            List.of(new Removal(PEER_INCARNATION, 9)),
            Origin.NONE));
    assertThat(inbound.last()).isEqualTo(removed);
    receiveBootstrappedHello();

    assertThat(inbound.sent).hasSize(4).endsWith(removed);
  }

  @Test
  void ignoresRemovalNoticeMeantForAnotherDataDirectory() {
    Link control = dialled(Founding.complete(record));

    protocol.onMessage(control, new HandshakeMessage.Removed(GROUP, 77, new Incarnation(7, 7), 8));
    protocol.onMessage(
        control, new HandshakeMessage.Removed(GROUP, 77, bootstrap.state().incarnation(), 9));

    assertThat(removedAt).containsExactly(9L);
  }

  @Test
  void notifiesMemberWithOldSoftwareWhenUpgradeCommitsAndInEachLaterHandshake() {
    receiveBootstrappedHello();
    HandshakeMessage old = new HandshakeMessage.TooOld(GROUP, 1, 1, 2);
    protocol.onMembershipCommitted(record);
    assertThat(inbound.sent).hasSize(1);

    protocol.onMembershipCommitted(
        new Membership(record.members(), record.settings().withLevels(1, 2)));
    assertThat(inbound.last()).isEqualTo(old);
    receiveBootstrappedHello();

    assertThat(inbound.sent).hasSize(4).endsWith(old);
  }

  @Test
  void trustsVersionTooOldNoticeOnlyFromPeerOfTheSameBootstrap() {
    for (Founding theirs : List.of(Founding.FRESH, Founding.complete(record))) {
      assertThat(tooOld).isEmpty();
      Link control = dialled(theirs);
      protocol.onMessage(
          control, new HandshakeMessage.TooOld(GROUP, control.last().number(), 2, 1));
    }

    assertThat(tooOld).hasSize(1);
  }

  private ReplicaState peerWithBootId(BootId start) {
    return new ReplicaState(
        PEER_INCARNATION,
        start,
        Founding.complete(record),
        record.listHash(),
        Membership.FEATURE_LEVEL,
        1,
        "n2:1");
  }

  /// Simulates n2 sending Hello and Confirm on a new inbound link.
  private Link connectInbound(BootId start) {
    Link link = new Link(false, false);
    protocol.onMessage(link, new HandshakeMessage.Hello(GROUP, 1, peerWithBootId(start), false));
    protocol.onMessage(link, new HandshakeMessage.Confirm(GROUP, 1, null));
    return link;
  }

  private void assertRefused(Link link, String why) {
    assertThat(link.refused).singleElement().asString().contains(why);
    assertThat(link.admitted).isEmpty();
    assertThat(refusals).isEqualTo(link.refused);
    refusals.clear();
  }

  @ParameterizedTest
  @CsvSource({"4, 55", "5, 56"})
  void refusesPeerRestoredFromACopyOnInboundAndOutboundConnections(long counter, long nonce) {
    assertThat(connectInbound(new BootId(5, 55)).admitted).hasSize(1);
    ReplicaState copy = peerWithBootId(new BootId(counter, nonce));

    protocol.onMessage(inbound, new HandshakeMessage.Hello(GROUP, 1, copy, false));
    assertRefused(inbound, "restored copy, or it is the original and a copy of it was started");
    protocol.onOpened(forEntries);
    protocol.onMessage(
        forEntries,
        new HandshakeMessage.Answer(GROUP, forEntries.last().number(), copy, false, null));
    assertRefused(forEntries, "restored copy");
  }

  @Test
  void handshakesInProgressStartOverWhenThePeerIsSeenToHaveRestarted() {
    protocol.onOpened(forEntries);
    receiveAnswer(Founding.complete(record));
    receiveBootstrappedHello();
    connectInbound(new BootId(2, 23));

    protocol.onMessage(
        forEntries, new HandshakeMessage.Confirmed(GROUP, forEntries.last().number()));
    protocol.onMessage(inbound, new HandshakeMessage.Confirm(GROUP, 1, null));

    assertThat(forEntries.last()).isInstanceOf(HandshakeMessage.Hello.class);
    assertThat(((HandshakeMessage.Answer) inbound.last()).remembered())
        .isEqualTo(new BootId(2, 23));
    assertThat(forEntries.admitted).isEmpty();
    assertThat(inbound.admitted).isEmpty();
  }

  @Test
  void refusesOutOfOrderMessage() {
    Link wrongEnd = new Link(true, true);
    protocol.onMessage(
        wrongEnd,
        new HandshakeMessage.Hello(GROUP, 1, peerState(Founding.complete(record)), false));
    assertRefused(wrongEnd, "sent by the wrong end");

    protocol.onOpened(forEntries);
    protocol.onMessage(
        forEntries, new HandshakeMessage.Confirmed(GROUP, forEntries.last().number()));
    assertRefused(forEntries, "before both sides completed bootstrap");

    protocol.onMessage(
        inbound, new HandshakeMessage.Hello(GROUP, 1, peerState(Founding.written(record)), false));
    protocol.onMessage(inbound, new HandshakeMessage.Confirm(GROUP, 1, null));
    assertRefused(inbound, "before both sides completed bootstrap");
  }

  @Test
  void refusesToFinishAHandshakeThatItAnsweredBeforeBootstrapCompleted() throws Exception {
    createProtocol(false);
    receiveBootstrappedHello();
    Link control = new Link(true, false);
    protocol.onOpened(control);
    protocol.onMessage(
        control,
        new HandshakeMessage.Answer(
            GROUP, control.last().number(), peerState(Founding.complete(record)), false, null));
    protocol.perform(bootstrap.onWriteDurable());
    assertThat(bootstrap.isComplete()).isTrue();

    protocol.onMessage(inbound, new HandshakeMessage.Confirm(GROUP, 1, null));

    assertRefused(inbound, "before both sides completed bootstrap");
  }
}
