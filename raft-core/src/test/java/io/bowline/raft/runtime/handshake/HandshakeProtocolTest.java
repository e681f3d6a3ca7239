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
import io.bowline.raft.model.StartPair;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.storage.directory.Fixture;
import io.bowline.raft.transport.DirectoryState;
import io.bowline.raft.transport.GroupLink;
import io.bowline.raft.transport.GroupWord;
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

/** Tests the handshake of bootstrapped node n1 with n2, message by message. */
@NullMarked
class HandshakeProtocolTest {
  private static final GroupId GROUP = GroupId.of("g");
  private static final NodeId N1 = NodeId.of("n1");
  private static final NodeId N2 = NodeId.of("n2");
  private static final Incarnation THEIRS = new Incarnation(2, 2);
  private static final StartPair THEIR_START = new StartPair(1, 22);

  /** A link to n2 that records sent messages, admissions and refusals. */
  private static final class Link implements GroupLink {
    final boolean dialled;
    final boolean forEntries;
    final List<GroupWord> said = new ArrayList<>();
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
    public void say(GroupWord word) {
      said.add(word);
    }

    @Override
    public void admit(Peer peer) {
      admitted.add(peer);
    }

    @Override
    public void refuse(String reason) {
      refused.add(reason);
    }

    GroupWord last() {
      return said.get(said.size() - 1);
    }
  }

  private final List<Peer> connected = new ArrayList<>();
  private final List<String> refusals = new ArrayList<>();
  private final Link forEntries = new Link(true, true);
  private final Link fromThem = new Link(false, false);
  private BootstrapProtocol founder;
  private HandshakeProtocol protocol;
  private Membership record;

  @BeforeEach
  void isComplete() throws Exception {
    begin(true);
  }

  private void begin(boolean complete) throws Exception {
    Membership list = Membership.of(Member.voter(N1, "n1:1"), Member.voter(N2, "n2:1"));
    RaftStorage storage =
        Fixture.on(new CrashDisk())
            .bootstrap(ClusterId.of("c"), GROUP, N1, list, new SplittableRandom(1));
    Incarnation own = storage.identity().incarnation();
    record =
        Membership.of(Member.voter(N1, "n1:1").named(own), Member.voter(N2, "n2:1").named(THEIRS));
    storage.saveFounding(Founding.written(record));
    if (complete) {
      storage.saveFounding(Founding.complete(record));
    }
    DirectoryState state =
        new DirectoryState(
            own,
            storage.identity().current(),
            storage.identity().founding(),
            list.listHash(),
            Membership.FEATURE_LEVEL,
            "n1:1");
    founder = new BootstrapProtocol(N1, state, list, false, 0, 1_000_000_000L);
    PeerBootRegistry memory =
        new PeerBootRegistry(
            storage,
            Runnable::run,
            Runnable::run,
            THEIRS::equals,
            failure -> {
              throw new AssertionError(failure);
            });
    protocol =
        new HandshakeProtocol(GROUP, storage, founder, memory, any -> false, new Connections());
  }

  @AfterEach
  void nothingElseIsRefused() {
    assertThat(refusals).isEmpty();
  }

  private final List<Long> removedAt = new ArrayList<>();

  /** The identified peers, which a membership change could add. */
  private final Set<NodeId> joining = new LinkedHashSet<>();

  private final List<GroupWord> tooOld = new ArrayList<>();

  private final class Connections implements HandshakeProtocol.Listener {
    @Override
    public void onRemoved(long index) {
      removedAt.add(index);
    }

    @Override
    public void onTooOld(NodeId witness, GroupWord.TooOld word) {
      tooOld.add(word);
    }

    @Override
    public void onIdentified(NodeId id, @Nullable DirectoryState theirs) {
      if (theirs == null) {
        joining.remove(id);
      } else {
        joining.add(id);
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

  private DirectoryState they(Founding founding) {
    long hash = record.listHash();
    return new DirectoryState(
        THEIRS, THEIR_START, founding, hash, Membership.FEATURE_LEVEL, "n2:1");
  }

  private void answer(Founding founding) {
    long number = forEntries.last().number();
    protocol.onMessage(forEntries, new GroupWord.Answer(GROUP, number, they(founding), null));
  }

  private void theyAreComplete() {
    protocol.onMessage(fromThem, new GroupWord.Hello(GROUP, 1, they(Founding.complete(record))));
  }

  @Test
  void fourWordsAdmitAPeerThatIsComplete() {
    protocol.onOpened(forEntries);
    answer(Founding.complete(record));
    assertThat(forEntries.last()).isInstanceOf(GroupWord.Confirm.class);
    assertThat(forEntries.admitted).isEmpty();

    long number = forEntries.last().number();
    protocol.onMessage(forEntries, new GroupWord.Confirmed(GROUP, number));

    assertThat(forEntries.admitted).containsExactly(new Peer(N2, THEIRS));
    assertThat(connected).containsExactly(new Peer(N2, THEIRS));
  }

  @Test
  void whoAnsweredBeforeItWasCompleteIsGreetedAnewWhenItIs() {
    protocol.onOpened(forEntries);
    answer(Founding.written(record));
    assertThat(forEntries.said).hasSize(1);

    theyAreComplete();

    assertThat(forEntries.said).hasSize(2).last().isInstanceOf(GroupWord.Hello.class);
  }

  @Test
  void whoIsOfAnotherFoundingIsRefused() {
    Membership others = record.naming(N1, new Incarnation(9, 9));

    protocol.onMessage(fromThem, new GroupWord.Hello(GROUP, 1, they(Founding.complete(others))));

    assertThat(fromThem.refused).singleElement().asString().contains("bootstrapped separately");
    assertThat(refusals).isEqualTo(fromThem.refused);
    refusals.clear();
  }

  @Test
  void whoHasDialledIsNeverGreeted() {
    Link earlier = new Link(false, true);
    protocol.onMessage(earlier, new GroupWord.Hello(GROUP, 1, they(Founding.written(record))));

    theyAreComplete();

    assertThat(earlier.said).hasSize(1).hasOnlyElementsOfType(GroupWord.Answer.class);
  }

  /**
   * Messages on different links can be reordered. Without a second hello, this link would stall
   * forever.
   */
  @Test
  void anAnswerThatANewerHelloHasOvertakenIsAskedForAnew() {
    protocol.onOpened(forEntries);
    theyAreComplete();
    assertThat(forEntries.said).hasSize(1);

    answer(Founding.written(record));
    assertThat(forEntries.said).hasSize(2).last().isInstanceOf(GroupWord.Hello.class);

    answer(Founding.complete(record));
    assertThat(forEntries.last()).isInstanceOf(GroupWord.Confirm.class);
  }

  @Test
  void anAnswerOfSomebodyWhoIsNotCompleteYetIsNotAskedForAnewAtOnce() {
    protocol.onOpened(forEntries);

    answer(Founding.written(record));

    assertThat(forEntries.said).hasSize(1); // the peer sends a hello once it has bootstrapped
  }

  private Link dialled(Founding founding) {
    Link control = new Link(true, false);
    protocol.onOpened(control);
    protocol.onMessage(
        control, new GroupWord.Answer(GROUP, control.last().number(), they(founding), null));
    return control;
  }

  @Test
  void aDirectoryIsMetWhereItIsDialledUntilItsNewestStreamIsGone() {
    protocol.onMessage(fromThem, new GroupWord.Hello(GROUP, 1, they(Founding.FRESH)));
    assertThat(joining).as("an inbound link does not verify the peer's address").isEmpty();
    Link older = dialled(Founding.FRESH);
    Link newer = dialled(Founding.complete(record)); // the entry that added it may be overwritten

    protocol.onClosed(older);
    assertThat(joining).containsExactly(N2);
    protocol.onClosed(newer);
    assertThat(joining).isEmpty();
  }

  @Test
  void aRemovedDirectoryIsToldWhenThatIsCommittedAndWheneverItDials() {
    theyAreComplete();
    GroupWord removed = new GroupWord.Removed(GROUP, 1, THEIRS, 9);

    protocol.onMembershipCommitted(
        new Membership(
            record.members().subList(0, 1),
            record.settings(),
            List.of(new Removal(THEIRS, 9)),
            Origin.NONE));
    assertThat(fromThem.last()).isEqualTo(removed);
    theyAreComplete();

    assertThat(fromThem.said).hasSize(4).endsWith(removed);
  }

  @Test
  void aRemovalIsBelievedOfThisVeryDirectoryOnly() {
    Link control = dialled(Founding.complete(record));

    protocol.onMessage(control, new GroupWord.Removed(GROUP, 77, new Incarnation(7, 7), 8));
    protocol.onMessage(control, new GroupWord.Removed(GROUP, 77, founder.state().incarnation(), 9));

    assertThat(removedAt).containsExactly(9L);
  }

  @Test
  void aMemberBelowACommittedLevelIsToldThenAndWheneverItDials() {
    theyAreComplete();
    GroupWord old = new GroupWord.TooOld(GROUP, 1, 1, 2);
    protocol.onMembershipCommitted(record);
    assertThat(fromThem.said).hasSize(1);

    protocol.onMembershipCommitted(
        new Membership(record.members(), record.settings().withLevels(1, 2)));
    assertThat(fromThem.last()).isEqualTo(old);
    theyAreComplete();

    assertThat(fromThem.said).hasSize(4).endsWith(old);
  }

  @Test
  void onlyADirectoryOfTheSameFoundingIsBelievedThatThisOneIsTooOld() {
    for (Founding theirs : List.of(Founding.FRESH, Founding.complete(record))) {
      assertThat(tooOld).isEmpty();
      Link control = dialled(theirs);
      protocol.onMessage(control, new GroupWord.TooOld(GROUP, control.last().number(), 2, 1));
    }

    assertThat(tooOld).hasSize(1);
  }

  private DirectoryState startedAs(StartPair start) {
    return new DirectoryState(
        THEIRS,
        start,
        Founding.complete(record),
        record.listHash(),
        Membership.FEATURE_LEVEL,
        "n2:1");
  }

  /** Simulates n2 sending Hello and Confirm on a new inbound link. */
  private Link dialsAs(StartPair start) {
    Link link = new Link(false, false);
    protocol.onMessage(link, new GroupWord.Hello(GROUP, 1, startedAs(start)));
    protocol.onMessage(link, new GroupWord.Confirm(GROUP, 1, null));
    return link;
  }

  private void isRefused(Link link, String why) {
    assertThat(link.refused).singleElement().asString().contains(why);
    assertThat(link.admitted).isEmpty();
    assertThat(refusals).isEqualTo(link.refused);
    refusals.clear();
  }

  @ParameterizedTest
  @CsvSource({"4, 55", "5, 56"})
  void aCopyIsRefusedWhicheverSideHasDialled(long counter, long nonce) {
    assertThat(dialsAs(new StartPair(5, 55)).admitted).hasSize(1);
    DirectoryState copy = startedAs(new StartPair(counter, nonce));

    protocol.onMessage(fromThem, new GroupWord.Hello(GROUP, 1, copy));
    isRefused(fromThem, "restored copy");
    protocol.onOpened(forEntries);
    protocol.onMessage(
        forEntries, new GroupWord.Answer(GROUP, forEntries.last().number(), copy, null));
    isRefused(forEntries, "restored copy");
  }

  @Test
  void aStartThatWasMetMeanwhileHasToBeConfirmedAtBothEnds() {
    protocol.onOpened(forEntries);
    answer(Founding.complete(record));
    theyAreComplete();
    dialsAs(new StartPair(2, 23));

    protocol.onMessage(forEntries, new GroupWord.Confirmed(GROUP, forEntries.last().number()));
    protocol.onMessage(fromThem, new GroupWord.Confirm(GROUP, 1, null));

    assertThat(forEntries.last()).isInstanceOf(GroupWord.Hello.class);
    assertThat(((GroupWord.Answer) fromThem.last()).remembered()).isEqualTo(new StartPair(2, 23));
    assertThat(forEntries.admitted).isEmpty();
    assertThat(fromThem.admitted).isEmpty();
  }

  @Test
  void aWordOutOfTurnIsRefused() {
    Link wrongEnd = new Link(true, true);
    protocol.onMessage(wrongEnd, new GroupWord.Hello(GROUP, 1, they(Founding.complete(record))));
    isRefused(wrongEnd, "sent by the wrong end");

    protocol.onOpened(forEntries);
    protocol.onMessage(forEntries, new GroupWord.Confirmed(GROUP, forEntries.last().number()));
    isRefused(forEntries, "before both sides completed bootstrap");

    protocol.onMessage(fromThem, new GroupWord.Hello(GROUP, 1, they(Founding.written(record))));
    protocol.onMessage(fromThem, new GroupWord.Confirm(GROUP, 1, null));
    isRefused(fromThem, "before both sides completed bootstrap");
  }

  @Test
  void aConfirmationOfAnAnswerFromBeforeTheFoundingIsRefused() throws Exception {
    begin(false);
    theyAreComplete();
    Link control = new Link(true, false);
    protocol.onOpened(control);
    protocol.onMessage(
        control,
        new GroupWord.Answer(
            GROUP, control.last().number(), they(Founding.complete(record)), null));
    protocol.perform(founder.written());
    assertThat(founder.isComplete()).isTrue();

    protocol.onMessage(fromThem, new GroupWord.Confirm(GROUP, 1, null));

    isRefused(fromThem, "before both sides completed bootstrap");
  }
}
