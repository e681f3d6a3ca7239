package io.bowline.raft.client;

import static io.bowline.raft.client.ScriptedNodes.payload;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.client.ScriptedNodes.ScriptedConnection;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.ReadMode;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.protocol.ClientReply;
import io.bowline.raft.protocol.ClientRequest;
import io.bowline.raft.protocol.SessionHeader;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/// Tests client sessions, which ensure that a retried command is applied at most once (thesis
/// §6.3).
class RaftClientSessionTest extends RaftClientTestBase {
  private static final Refusal REPLY_CACHE_FULL = new Refusal.Overloaded("maxReplyBytes", 4, 5);

  @Test
  void firstCommandOpensASessionAndIsAnswered() {
    CompletableFuture<Outcome<String>> outcome = client.submit("x");
    ScriptedConnection connection = nodes.last().open();
    assertThat(connection.received()).singleElement().isInstanceOf(ClientRequest.OpenSession.class);

    connection.openSession(7);

    ClientRequest.Command command = connection.lastCommand();
    assertThat(command.session()).isEqualTo(nodes.header(7, 1, 1));
    assertThat(command.command()).isEqualTo(payload("x"));
    assertThat(command.timeoutNanos()).isEqualTo(TIMEOUT.toNanos());
    connection.done(command, 9, "y");
    time.settle();
    assertThat(outcome).isCompletedWithValue(new Outcome.Committed<>(new FoundingId(1, 2), 9, "y"));
  }

  @Test
  void retriesOnAnotherNodeWithSameSequenceAfterDisconnect() {
    ScriptedConnection connection = connected();
    CompletableFuture<Outcome<String>> outcome = client.submit("x");
    SessionHeader header = connection.lastCommand().session();

    connection.disconnect("reset");
    time.advance(Duration.ofMillis(10));
    ScriptedConnection other = nodes.last().open();

    assertThat(other.address).isNotEqualTo(connection.address);
    assertThat(other.lastCommand().session()).isEqualTo(header);
    other.done(other.lastCommand(), 12, "y");
    time.settle();
    assertThat(outcome)
        .isCompletedWithValue(new Outcome.Committed<>(new FoundingId(1, 2), 12, "y"));
    assertThat(client.stats().retries()).isEqualTo(1);
  }

  @Test
  void retriesWithSameSequenceNumberWhenNodeReportsUnknownOutcome() {
    ScriptedConnection connection = connected();
    outcomes.add(client.submit("x"));
    ClientRequest.Command asked = connection.lastCommand();

    connection.reply(new ClientReply.Unknown(asked.id(), "stepped down"));
    time.advance(Duration.ofMillis(10));

    assertThat(connection.lastCommand().id()).isNotEqualTo(asked.id());
    assertThat(connection.lastCommand().session()).isEqualTo(asked.session());
  }

  @Test
  void unappliedCommandMovesToNewSessionAfterExpiry() {
    ScriptedConnection connection = connected();
    CompletableFuture<Outcome<String>> one = client.submit("x");
    CompletableFuture<Outcome<String>> two = client.submit("y");
    List<ClientRequest> asked = connection.received();

    for (ClientRequest request : asked.subList(asked.size() - 2, asked.size())) {
      connection.refuse(request, new Refusal.SessionExpired(7));
    }
    time.advance(Duration.ofMillis(100));
    connection.openSession(20);

    assertThat(connection.lastBatch())
        .extracting(request -> ((ClientRequest.Command) request).session())
        .containsExactly(nodes.header(20, 1, 1), nodes.header(20, 2, 1));
    connection.lastBatch().forEach(request -> connection.done(request, 21, "z"));
    time.settle();
    assertThat(one).isCompletedWithValue(new Outcome.Committed<>(new FoundingId(1, 2), 21, "z"));
    assertThat(two).isCompletedWithValue(new Outcome.Committed<>(new FoundingId(1, 2), 21, "z"));
  }

  @Test
  void expiredSessionLeavesACommandUnknownIfAnAttemptWasNotAnswered() {
    ScriptedConnection connection = connected();
    CompletableFuture<Outcome<String>> outcome = client.submit("x");
    connection.disconnect("reset");
    time.advance(Duration.ofMillis(10));
    ScriptedConnection other = nodes.last().open();

    other.refuse(other.lastRequest(), new Refusal.SessionExpired(7));
    time.settle();

    assertThat(outcome.join()).isInstanceOf(Outcome.Unknown.class);
  }

  /// A `SessionExpired` refusal for a command's first attempt arrives after a retry has already
  /// completed the command. The client must still stop using that session.
  @Test
  void lateSessionExpiredReplyInvalidatesSession() {
    ScriptedConnection connection = connected();
    outcomes.add(client.submit("x"));
    ClientRequest.Command first = connection.lastCommand();
    connection.reply(new ClientReply.Unknown(first.id(), "stepped down"));
    time.advance(Duration.ofMillis(10));
    connection.done(connection.lastCommand(), 12, "x");

    connection.refuse(first, new Refusal.SessionExpired(7));
    outcomes.add(client.submit("y"));
    time.settle();

    assertThat(connection.lastRequest()).isInstanceOf(ClientRequest.OpenSession.class);
  }

  @Test
  void sessionKeyIsReusedOnRetryButNotForNewSession() {
    outcomes.add(client.submit("x"));
    ScriptedConnection connection = nodes.last().open();
    ClientRequest.OpenSession first = (ClientRequest.OpenSession) connection.lastRequest();
    connection.refuse(first, new Refusal.Overloaded("maxSessions", 3, 3));
    time.advance(Duration.ofMillis(100));
    ClientRequest.OpenSession again = (ClientRequest.OpenSession) connection.lastRequest();
    connection.openSession(7);
    connection.refuse(connection.lastRequest(), new Refusal.SessionExpired(7));
    time.advance(Duration.ofMillis(100));
    ClientRequest.OpenSession other = (ClientRequest.OpenSession) connection.lastRequest();

    assertThat(again.id()).isNotEqualTo(first.id());
    assertThat(again.key()).isEqualTo(first.key());
    assertThat(other.key()).isNotEqualTo(first.key());
  }

  @Test
  void queriesProceedWhileSessionTableIsFull() {
    outcomes.add(client.submit("x"));
    ScriptedConnection connection = nodes.last().open();
    CompletableFuture<Outcome<String>> read = client.query("q");
    connection.refuse(connection.lastRequest(), new Refusal.Overloaded("maxSessions", 3, 3));
    time.advance(Duration.ofMillis(100));

    assertThat(connection.received().get(1)).isInstanceOf(ClientRequest.Query.class);
    connection.done(connection.received().get(1), 9, "a");
    time.settle();

    assertThat(read).isCompletedWithValue(new Outcome.Committed<>(new FoundingId(1, 2), 9, "a"));
    assertThat(connection.lastRequest()).isInstanceOf(ClientRequest.OpenSession.class);
  }

  @Test
  void sequencesDoNotRunAheadOfTheLowestUnansweredByMoreThanTheWindow() {
    ScriptedConnection connection = connected();
    outcomes.add(client.submit("stuck"));
    ClientRequest.Command stuck = connection.lastCommand();
    for (int i = 0; i < 7; i++) {
      outcomes.add(client.submit("x"));
      connection.done(connection.lastRequest(), 10 + i, "");
    }
    int before = connection.received().size();

    outcomes.add(client.submit("waits"));
    assertThat(connection.received()).hasSize(before);
    connection.done(stuck, 20, "");

    assertThat(connection.lastCommand().session())
        .isEqualTo(nodes.header(7, stuck.session().sequence() + 8, stuck.session().sequence() + 8));
  }

  @Test
  void closeSendsCloseSessionToLeader() {
    ScriptedConnection connection = connected();

    client.close();
    ClientRequest.CloseSession last = (ClientRequest.CloseSession) connection.lastRequest();
    assertThat(last.session()).isEqualTo(nodes.header(7, 2, 2));
    assertThat(connection.closedByClient).isFalse();
    connection.done(last, 9, "");

    assertThat(connection.closedByClient).isTrue();
    time.settle();
    assertThat(time.pendingTaskCount()).isZero();
  }

  @Test
  void closeDoesNotWaitLongForTheLeader() {
    ScriptedConnection connection = connected();

    client.close();
    time.advance(ATTEMPT);

    assertThat(connection.closedByClient).isTrue();
    assertThat(time.pendingTaskCount()).isZero();
  }

  @Test
  void commandRefusedForReplyBytesTakesANewNumberAndAcknowledgesLaterReplies() {
    ScriptedConnection connection = connected();
    outcomes.add(client.submit("refused"));
    ClientRequest refused = connection.lastRequest();
    outcomes.add(client.submit("later"));

    connection.refuse(refused, REPLY_CACHE_FULL);
    connection.done(connection.lastRequest(), 10, "large");
    time.advance(Duration.ofMillis(10));

    assertThat(connection.lastCommand().command()).isEqualTo(payload("refused"));
    assertThat(connection.lastCommand().session()).isEqualTo(nodes.header(7, 4, 4));
  }

  @Test
  void uncertainCommandKeepsItsNumberAndEndsOnceItBlocksTheSession() {
    ScriptedConnection connection = connected();
    outcomes.add(client.submit("earlier"));
    ClientRequest earlier = connection.lastRequest();
    CompletableFuture<Outcome<String>> outcome = client.submit("x");
    connection.reply(new ClientReply.Unknown(connection.lastRequest().id(), "stepped down"));
    time.advance(Duration.ofMillis(100));

    connection.done(earlier, 9, "large");
    connection.refuse(connection.lastRequest(), REPLY_CACHE_FULL);
    time.advance(Duration.ofMillis(100));
    assertThat(connection.lastCommand().session()).isEqualTo(nodes.header(7, 3, 3));
    connection.refuse(connection.lastRequest(), REPLY_CACHE_FULL);
    time.settle();

    assertThat(outcome).isCompletedWithValueMatching(Outcome.Unknown.class::isInstance);
    assertThat(outcome.join().toString()).contains("feature level to 2");
  }

  @Test
  void closeDisconnectsAfterOneAttemptTimeoutAlthoughAQueryIsUnanswered() {
    ScriptedConnection frozen = connected();
    outcomes.add(client.query("x"));

    client.close();
    time.advance(ATTEMPT);

    assertThat(frozen.lastRequest()).isInstanceOf(ClientRequest.CloseSession.class);
    assertThat(frozen.closedByClient).isTrue();
    assertThat(time.pendingTaskCount()).isZero();
  }

  @Test
  void unansweredSessionRequestDoesNotKeepAFormerConnectionOpen() {
    RaftClient<String, String> hasty = builder().timeout(ATTEMPT.dividedBy(4)).open();
    outcomes.add(hasty.submit("x"));
    ScriptedConnection former = nodes.last().open();
    outcomes.add(hasty.query("unanswered", ReadMode.anyMember()));
    outcomes.add(hasty.query("refused", ReadMode.anyMember()));

    former.refuse(former.lastRequest(), new Refusal.Unconfirmed("no leader answers"));
    time.advance(ATTEMPT.multipliedBy(9));

    assertThat(former.closedByClient).isTrue();
  }

  @Test
  void sessionRequestIsRetriedEvenAfterARefusalThatWouldEndACall() {
    CompletableFuture<Outcome<String>> outcome = client.submit("x");
    ScriptedConnection connection = nodes.last().open();

    connection.refuse(connection.lastRequest(), new Refusal.Invalid("refused once"));
    time.advance(Duration.ofMillis(10));
    assertThat(connection.received()).hasSize(2);
    connection.openSession(7);
    connection.done(connection.lastCommand(), 8, "");
    time.settle();

    assertThat(outcome).isCompletedWithValueMatching(Outcome::hasReply);
  }
}
