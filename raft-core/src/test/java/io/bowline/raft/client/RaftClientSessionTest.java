package io.bowline.raft.client;

import static io.bowline.raft.client.ScriptedNodes.payload;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.client.ScriptedNodes.Talk;
import io.bowline.raft.model.ClientReply;
import io.bowline.raft.model.ClientRequest;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.model.SessionHeader;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/**
 * Tests client sessions, which ensure that a retried command is applied at most once (thesis §6.3).
 */
class RaftClientSessionTest extends ClientUnderTest {
  @Test
  void firstCommandOpensASessionAndIsAnswered() {
    CompletableFuture<Outcome<String>> outcome = client.submit("x");
    Talk talk = nodes.last().open();
    assertThat(talk.received()).singleElement().isInstanceOf(ClientRequest.OpenSession.class);

    talk.openSession(7);

    ClientRequest.Command command = talk.lastCommand();
    assertThat(command.session()).isEqualTo(nodes.header(7, 1, 1));
    assertThat(command.command()).isEqualTo(payload("x"));
    assertThat(command.timeoutNanos()).isEqualTo(TIMEOUT.toNanos());
    talk.done(command, 9, "y");
    time.settle();
    assertThat(outcome).isCompletedWithValue(new Outcome.Committed<>(new FoundingId(1, 2), 9, "y"));
  }

  @Test
  void lostConnectionMakesACommandGoElsewhereWithTheSameSequence() {
    Talk talk = connected();
    CompletableFuture<Outcome<String>> outcome = client.submit("x");
    SessionHeader header = talk.lastCommand().session();

    talk.lose("reset");
    time.advance(Duration.ofMillis(10));
    Talk other = nodes.last().open();

    assertThat(other.address).isNotEqualTo(talk.address);
    assertThat(other.lastCommand().session()).isEqualTo(header);
    other.done(other.lastCommand(), 12, "y");
    time.settle();
    assertThat(outcome)
        .isCompletedWithValue(new Outcome.Committed<>(new FoundingId(1, 2), 12, "y"));
    assertThat(client.stats().retries()).isEqualTo(1);
  }

  @Test
  void unknownIsAskedAgainWithTheSameSequence() {
    Talk talk = connected();
    outcomes.add(client.submit("x"));
    ClientRequest.Command asked = talk.lastCommand();

    talk.reply(new ClientReply.Unknown(asked.id(), "stepped down"));
    time.advance(Duration.ofMillis(10));

    assertThat(talk.lastCommand().id()).isNotEqualTo(asked.id());
    assertThat(talk.lastCommand().session()).isEqualTo(asked.session());
  }

  @Test
  void expiredSessionCostsACommandNothingThatHadNoOtherAttempt() {
    Talk talk = connected();
    CompletableFuture<Outcome<String>> one = client.submit("x");
    CompletableFuture<Outcome<String>> two = client.submit("y");
    List<ClientRequest> asked = talk.received();

    for (ClientRequest request : asked.subList(asked.size() - 2, asked.size())) {
      talk.refuse(request, new Refusal.SessionExpired(7));
    }
    time.advance(Duration.ofMillis(100));
    talk.openSession(20);

    assertThat(talk.lastBatch())
        .extracting(request -> ((ClientRequest.Command) request).session())
        .containsExactly(nodes.header(20, 1, 1), nodes.header(20, 2, 1));
    talk.lastBatch().forEach(request -> talk.done(request, 21, "z"));
    time.settle();
    assertThat(one).isCompletedWithValue(new Outcome.Committed<>(new FoundingId(1, 2), 21, "z"));
    assertThat(two).isCompletedWithValue(new Outcome.Committed<>(new FoundingId(1, 2), 21, "z"));
  }

  @Test
  void expiredSessionLeavesACommandUnknownIfAnAttemptWasNotAnswered() {
    Talk talk = connected();
    CompletableFuture<Outcome<String>> outcome = client.submit("x");
    talk.lose("reset");
    time.advance(Duration.ofMillis(10));
    Talk other = nodes.last().open();

    other.refuse(other.lastRequest(), new Refusal.SessionExpired(7));
    time.settle();

    assertThat(outcome.join()).isInstanceOf(Outcome.Unknown.class);
  }

  /**
   * The refusal arrives after a retry has completed the call, but still shows that the session
   * expired.
   */
  @Test
  void aLateWordThatTheSessionHasExpiredIsHeard() {
    Talk talk = connected();
    outcomes.add(client.submit("x"));
    ClientRequest.Command first = talk.lastCommand();
    talk.reply(new ClientReply.Unknown(first.id(), "stepped down"));
    time.advance(Duration.ofMillis(10));
    talk.done(talk.lastCommand(), 12, "x");

    talk.refuse(first, new Refusal.SessionExpired(7));
    outcomes.add(client.submit("y"));
    time.settle();

    assertThat(talk.lastRequest()).isInstanceOf(ClientRequest.OpenSession.class);
  }

  @Test
  void eachSessionHasAnotherKeyAndARetryOfItsOpeningTheSame() {
    outcomes.add(client.submit("x"));
    Talk talk = nodes.last().open();
    ClientRequest.OpenSession first = (ClientRequest.OpenSession) talk.lastRequest();
    talk.refuse(first, new Refusal.Overloaded("maxSessions", 3, 3));
    time.advance(Duration.ofMillis(100));
    ClientRequest.OpenSession again = (ClientRequest.OpenSession) talk.lastRequest();
    talk.openSession(7);
    talk.refuse(talk.lastRequest(), new Refusal.SessionExpired(7));
    time.advance(Duration.ofMillis(100));
    ClientRequest.OpenSession other = (ClientRequest.OpenSession) talk.lastRequest();

    assertThat(again.id()).isNotEqualTo(first.id());
    assertThat(again.key()).isEqualTo(first.key());
    assertThat(other.key()).isNotEqualTo(first.key());
  }

  @Test
  void queriesDoNotWaitUntilThereIsRoomForASession() {
    outcomes.add(client.submit("x"));
    Talk talk = nodes.last().open();
    CompletableFuture<Outcome<String>> read = client.query("q");
    talk.refuse(talk.lastRequest(), new Refusal.Overloaded("maxSessions", 3, 3));
    time.advance(Duration.ofMillis(100));

    assertThat(talk.lastRequest()).isInstanceOf(ClientRequest.Query.class);
    talk.done(talk.lastRequest(), 9, "a");
    time.settle();

    assertThat(read).isCompletedWithValue(new Outcome.Committed<>(new FoundingId(1, 2), 9, "a"));
    assertThat(talk.lastRequest()).isInstanceOf(ClientRequest.OpenSession.class);
  }

  @Test
  void sequencesDoNotRunAheadOfTheLowestUnansweredByMoreThanTheWindow() {
    Talk talk = connected();
    outcomes.add(client.submit("stuck"));
    ClientRequest.Command stuck = talk.lastCommand();
    for (int i = 0; i < 7; i++) {
      outcomes.add(client.submit("x"));
      talk.done(talk.lastRequest(), 10 + i, "");
    }
    int before = talk.received().size();

    outcomes.add(client.submit("waits"));
    assertThat(talk.received()).hasSize(before);
    talk.done(stuck, 20, "");

    assertThat(talk.lastCommand().session())
        .isEqualTo(nodes.header(7, stuck.session().sequence() + 8, stuck.session().sequence() + 8));
  }

  @Test
  void closeTellsTheLeaderThatTheSessionIsDoneWith() {
    Talk talk = connected();

    client.close();
    ClientRequest.CloseSession last = (ClientRequest.CloseSession) talk.lastRequest();
    assertThat(last.session()).isEqualTo(nodes.header(7, 2, 2));
    assertThat(talk.closedByClient).isFalse();
    talk.done(last, 9, "");

    assertThat(talk.closedByClient).isTrue();
    time.settle();
    assertThat(time.waiting()).isZero();
  }

  @Test
  void closeDoesNotWaitLongForTheLeader() {
    Talk talk = connected();

    client.close();
    time.advance(ATTEMPT);

    assertThat(talk.closedByClient).isTrue();
    assertThat(time.waiting()).isZero();
  }
}
