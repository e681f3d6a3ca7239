package io.bowline.raft.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.client.ScriptedNodes.Talk;
import io.bowline.raft.model.ClientReply;
import io.bowline.raft.model.ClientRequest;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.model.SessionHeader;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/**
 * Tests leader discovery: following hints, rotating addresses, and avoiding nodes that are
 * unresponsive, closed or have a different bootstrap ID.
 */
class RaftClientLeaderTest extends ClientUnderTest {
  private static final FoundingId HERE = new FoundingId(1, 2);
  private static final FoundingId THERE = new FoundingId(3, 4);
  private static final Refusal OTHER = new Refusal.OtherFounding(HERE, THERE);

  /** Makes each of the three nodes refuse the client. */
  private void turnAwayAll(Refusal refusal) {
    for (int i = 0; i < 3; i++) {
      time.advance(Duration.ofMillis(400));
      Talk next = nodes.last().open();
      next.refuse(next.lastRequest(), refusal);
    }
    time.settle();
  }

  @Test
  void hintIsFollowedWithoutAPause() {
    Talk talk = connected();
    outcomes.add(client.submit("x"));
    ClientRequest.Command before = talk.lastCommand();

    talk.notLeader(before, "d");
    assertThat(nodes.last().address).isEqualTo("d");
    Talk leader = nodes.last().open();

    assertThat(leader.lastCommand().session()).isEqualTo(before.session());
    assertThat(time.elapsed()).isZero();
    assertThat(talk.closedByClient).isTrue();
    assertThat(client.stats().redirects()).isEqualTo(1);
  }

  @Test
  void withoutAHintTheNextAddressIsAskedAfterAPause() {
    Talk talk = connected();
    outcomes.add(client.submit("x"));

    talk.notLeader(talk.lastRequest(), null);
    assertThat(nodes.last()).isSameAs(talk);
    time.advance(Duration.ofMillis(10));

    assertThat(nodes.last().address).isNotEqualTo(talk.address);
    nodes.last().open();
    assertThat(nodes.last().lastCommand().session().sequence()).isEqualTo(2);
  }

  @Test
  void failuresThatAreLongOverLengthenNoPause() {
    Talk talk = connected();
    CompletableFuture<Outcome<String>> inTrouble = client.query("x");
    while (!inTrouble.isDone()) {
      talk.notLeader(talk.lastRequest(), talk.address);
      time.advance(Duration.ofMillis(200));
    }
    talk.notLeader(talk.lastRequest(), talk.address);
    time.advance(Duration.ofSeconds(1));
    outcomes.add(client.query("y"));
    ClientRequest asked = talk.lastRequest();

    talk.notLeader(asked, talk.address);
    time.advance(Duration.ofMillis(10));

    assertThat(talk.lastRequest().id()).isGreaterThan(asked.id());
  }

  @Test
  void leaderThatIsNotReadyYetIsAskedAgainAfterAPause() {
    Talk talk = connected();
    outcomes.add(client.submit("x"));
    ClientRequest.Command asked = talk.lastCommand();

    talk.notLeader(asked, talk.address);
    assertThat(talk.lastCommand()).isEqualTo(asked);
    time.advance(Duration.ofMillis(10));

    assertThat(talk.lastCommand().session()).isEqualTo(asked.session());
    assertThat(talk.lastCommand().id()).isNotEqualTo(asked.id());
    assertThat(nodes.last()).isSameAs(talk);
  }

  /** The leader is healthy, so the other nodes still redirect to it. */
  @Test
  void aConnectionThatBreaksCostsOnePause() {
    Talk leader = connected();
    outcomes.add(client.submit("x"));

    leader.lose("reset");
    time.advance(Duration.ofMillis(10));
    Talk other = nodes.last().open();
    assertThat(other.address).isNotEqualTo(leader.address);
    other.notLeader(other.lastRequest(), leader.address);

    assertThat(nodes.last().address).isEqualTo(leader.address);
  }

  /** The nodes that redirect to the failed leader have not noticed its failure yet. */
  @Test
  void aNodeThatBreaksTwiceIsNotAskedAgainAtOnce() {
    Talk leader = connected();
    outcomes.add(client.submit("x"));
    leader.lose("reset");
    time.advance(Duration.ofMillis(10));
    Talk other = nodes.last().open();
    other.notLeader(other.lastRequest(), leader.address);

    nodes.last().lose("reset");
    time.advance(Duration.ofMillis(20));
    Talk third = nodes.last().open();
    third.notLeader(third.lastRequest(), leader.address);
    time.advance(Duration.ofMillis(40));

    assertThat(nodes.last().address).isNotEqualTo(leader.address);
  }

  @Test
  void aLeaderThatWasSilentIsAskedAgainWhenItSpeaks() {
    Talk leader = connected();
    outcomes.add(client.submit("x"));
    ClientRequest late = leader.lastRequest();
    time.advance(ATTEMPT.plusMillis(10));
    Talk other = nodes.last();
    assertThat(other.address).isNotEqualTo(leader.address);

    leader.done(late, 7, "x");
    other.open();
    outcomes.add(client.submit("y"));
    other.notLeader(other.lastRequest(), leader.address);

    assertThat(nodes.last().address).isEqualTo(leader.address);
  }

  @Test
  void nodeThatIsClosedIsLeftForTheNext() {
    Talk talk = connected();
    outcomes.add(client.submit("x"));

    talk.refuse(talk.lastRequest(), new Refusal.Closed("halted"));
    time.advance(Duration.ofMillis(10));

    assertThat(nodes.last().address).isNotEqualTo(talk.address);
  }

  @Test
  void aLeaderThatClosesIsBelievedWhomItHasHandedOverTo() {
    Talk leader = connected();
    outcomes.add(client.submit("x"));
    Refusal closed = new Refusal.Closed("closing");

    leader.reply(new ClientReply.Refused(leader.lastRequest().id(), closed, NodeId.of("d"), "d"));
    Talk next = nodes.last().open();
    next.reply(new ClientReply.Refused(next.lastRequest().id(), closed, NodeId.of("e"), "e"));
    time.advance(Duration.ofMillis(10));

    assertThat(next.address).isEqualTo("d");
    assertThat(nodes.last().address)
        .as("the hint of a closed non-leader is ignored")
        .isIn("a", "b", "c");
  }

  /**
   * Until the election ends, the other nodes redirect to the dead leader, which refuses
   * connections.
   */
  @Test
  void aLeaderThatIsElectedSoonIsFoundSoon() {
    for (int electedAt = 20; electedAt <= 100; electedAt += 5) {
      Duration lost = time.elapsed();
      RaftClient<String, String> asker = builder().open();
      outcomes.add(asker.query("x"));
      Talk dead = nodes.last().open();
      dead.done(dead.lastRequest(), 8, "");
      CompletableFuture<Outcome<String>> outcome = asker.query("x");
      dead.lose("reset");

      for (Talk seen = dead; !outcome.isDone(); time.advance(Duration.ofMillis(1))) {
        if (nodes.last().equals(seen)) {
          continue;
        }
        seen = nodes.last();
        if (seen.address.equals(dead.address)) {
          seen.lose("refused");
        } else if (time.elapsed().minus(lost).toMillis() < electedAt) {
          seen.open().notLeader(seen.lastRequest(), dead.address);
        } else {
          seen.open().done(seen.lastRequest(), 9, "");
        }
      }

      assertThat(time.elapsed().minus(lost).toMillis()).isLessThan(electedAt + 45);
    }
  }

  @Test
  void nodeThatMayNotLeadIsAskedOneThingOnly() {
    Talk talk = connected();
    for (int i = 0; i < 5; i++) {
      outcomes.add(client.submit("x"));
    }

    talk.lose("reset");
    time.advance(Duration.ofMillis(10));
    Talk guessed = nodes.last().open();
    assertThat(guessed.received()).hasSize(1);
    guessed.notLeader(guessed.lastRequest(), "d");
    Talk hinted = nodes.last().open();

    assertThat(hinted.received()).hasSize(1);
    hinted.done(hinted.lastRequest(), 9, "");

    assertThat(hinted.lastBatch()).hasSize(4);
  }

  /**
   * Each call times out before the attempt timeout, so the node's silence must be measured across
   * calls.
   */
  @Test
  void aSilentNodeIsLeftAlthoughNoCallWaitsForSoLong() {
    Duration timeout = ATTEMPT.multipliedBy(3).dividedBy(4);
    RaftClient<String, String> hasty = builder().timeout(timeout).open();
    outcomes.add(hasty.query("x"));
    Talk silent = nodes.last().open();
    silent.done(silent.lastRequest(), 8, "");

    for (int call = 0; call < 3; call++) {
      outcomes.add(hasty.query("x"));
      time.advance(timeout);
    }

    assertThat(nodes.last().address).isNotEqualTo(silent.address);
  }

  @Test
  void silentNodeIsLeftAndHintsToItAreNotBelieved() {
    Talk talk = connected();
    outcomes.add(client.submit("x"));
    SessionHeader header = talk.lastCommand().session();

    time.advance(ATTEMPT.plusMillis(10));
    Talk other = nodes.last().open();
    assertThat(other.lastCommand().session()).isEqualTo(header);
    other.notLeader(other.lastCommand(), talk.address);
    time.advance(Duration.ofMillis(30));

    Talk third = nodes.last();
    assertThat(third.address).isNotIn(talk.address, other.address);
  }

  @Test
  void addressThatCannotBeConnectedToIsLikeALostConnection() {
    Talk talk = connected();
    outcomes.add(client.submit("x"));

    talk.notLeader(talk.lastRequest(), "bad");
    time.advance(Duration.ofMillis(10));

    assertThat(nodes.last()).isNotSameAs(talk);
    assertThat(nodes.last().address).isIn("a", "b", "c");
  }

  @Test
  void nodesThatPointAtEachOtherAreAskedAtAPace() {
    outcomes.add(client.query("x"));
    int talks = 0;
    for (int i = 0; i < 1_000; i++) {
      if (nodes.talks.size() > talks) {
        talks = nodes.talks.size();
        Talk talk = nodes.last().open();
        talk.notLeader(talk.lastRequest(), talk.address.equals("a") ? "b" : "a");
      } else {
        time.advance(Duration.ofMillis(1));
      }
    }

    assertThat(talks).isLessThan(30);
  }

  @Test
  void nothingIsAskedBeforeTheNodeHasSaidWhichGroupItServes() {
    nodes.founding = null;
    outcomes.add(client.query("x"));
    Talk talk = nodes.last().open();

    ClientRequest.Greet greet = (ClientRequest.Greet) talk.lastRequest();
    assertThat(talk.received()).hasSize(1);
    assertThat(greet.pinned()).isNull();
    talk.reply(new ClientReply.Founded(greet.id(), HERE));

    assertThat(talk.lastRequest()).isInstanceOf(ClientRequest.Query.class);
    talk.lose("reset");
    time.advance(Duration.ofMillis(10));
    Talk next = nodes.last().open();
    assertThat(((ClientRequest.Greet) next.lastRequest()).pinned()).isEqualTo(HERE);
    assertThat(next.received()).hasSize(1);
  }

  @Test
  void nodeOfAnotherFoundingIsLeftAndTheCallIsAnsweredByTheNext() {
    Talk talk = connected();
    nodes.founding = null;
    CompletableFuture<Outcome<String>> outcome = client.submit("x");
    talk.lose("reset");
    time.advance(Duration.ofMillis(100));
    Talk stranger = nodes.last().open();
    stranger.refuse(stranger.lastRequest(), OTHER);
    time.advance(Duration.ofMillis(300));
    Talk good = nodes.last().open();
    good.reply(new ClientReply.Founded(good.lastRequest().id(), HERE));

    good.done(good.lastRequest(), 9, "y");
    time.settle();

    assertThat(stranger.received()).hasSize(1);
    assertThat(stranger.closedByClient).isTrue();
    assertThat(outcome).isCompletedWithValue(new Outcome.Committed<>(new FoundingId(1, 2), 9, "y"));
  }

  @Test
  void whereAllNodesAreOfAnotherFoundingCallsEndByWhatIsCertain() {
    Talk talk = connected();
    nodes.founding = null;
    CompletableFuture<Outcome<String>> sent = client.submit("sent");
    talk.full = true;
    CompletableFuture<Outcome<String>> kept = client.submit("kept");
    talk.lose("reset");

    turnAwayAll(OTHER);

    assertThat(sent.join()).isInstanceOf(Outcome.Unknown.class);
    assertThat(sent.join().toString()).contains(HERE.toString(), THERE.toString());
    assertThat(refusal(kept)).isEqualTo(OTHER);
    CompletableFuture<Outcome<String>> later = client.submit("later");
    turnAwayAll(OTHER);
    assertThat(refusal(later)).isEqualTo(OTHER);
  }

  @Test
  void groupThatIsServedNowhereEndsACallLongBeforeItsDeadline() {
    nodes.founding = null;
    CompletableFuture<Outcome<String>> outcome = client.submit("x");

    turnAwayAll(new Refusal.NotServed("no such group"));

    assertThat(refusal(outcome)).isEqualTo(new Refusal.NotServed("no such group"));
  }

  @Test
  void groupThatWasServedBeforeIsWaitedFor() {
    Talk talk = connected();
    nodes.founding = null;
    CompletableFuture<Outcome<String>> outcome = client.query("x");
    talk.lose("reset");

    turnAwayAll(new Refusal.NotServed("restarting"));

    assertThat(outcome).isNotDone();
    nodes.founding = HERE;
    time.advance(Duration.ofMillis(400));
    Talk back = nodes.last().open();
    back.done(back.lastRequest(), 9, "y");
    time.settle();
    assertThat(outcome).isCompletedWithValue(new Outcome.Committed<>(new FoundingId(1, 2), 9, "y"));
  }
}
