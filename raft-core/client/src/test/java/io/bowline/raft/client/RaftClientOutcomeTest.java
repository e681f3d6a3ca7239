package io.bowline.raft.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.client.ScriptedNodes.ScriptedConnection;
import io.bowline.raft.model.CommandTooLargeException;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.protocol.ClientRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/// Tests that every call completes by its deadline, and reports a definite outcome only when it is
/// certain.
class RaftClientOutcomeTest extends RaftClientTestBase {
  @Test
  void lateReplyFromAbandonedNodeCompletesCall() {
    ScriptedConnection connection = connected();
    CompletableFuture<Outcome<String>> outcome = client.submit("x");
    ClientRequest.Command asked = connection.lastCommand();
    time.advance(ATTEMPT.plusMillis(10));
    nodes.last().open();

    connection.done(asked, 9, "late");
    time.settle();

    assertThat(outcome)
        .isCompletedWithValue(new Outcome.Committed<>(new FoundingId(1, 2), 9, "late"));
  }

  @Test
  void replyThatTakesSeveralAttemptTimeoutsCompletesCall() {
    ScriptedConnection slow = connected();
    CompletableFuture<Outcome<String>> outcome = client.submit("x");
    ClientRequest.Command asked = slow.lastCommand();

    time.advance(ATTEMPT.multipliedBy(5));
    assertThat(slow.closedByClient).isFalse();
    slow.done(asked, 9, "late");
    time.settle();

    assertThat(outcome).isCompletedWithValueMatching(Outcome.Committed.class::isInstance);
  }

  @Test
  void abandonedConnectionClosesAfterAnotherNodeAnswersItsCalls() {
    ScriptedConnection silent = connected();
    outcomes.add(client.submit("x"));
    time.advance(ATTEMPT.plusMillis(10));
    ScriptedConnection other = nodes.last().open();

    other.done(other.lastCommand(), 9, "x");
    time.advance(ATTEMPT);

    assertThat(silent.closedByClient).isTrue();
  }

  @Test
  void abandonedConnectionClosesEvenIfItsCallHasALongTimeout() {
    outcomes.add(builder().timeout(Duration.ofHours(1)).open().query("x"));
    ScriptedConnection silent = nodes.last().open();

    time.advance(ATTEMPT.multipliedBy(12));

    assertThat(silent.closedByClient).isTrue();
  }

  @Test
  void lateRefusalFromTimedOutNodeMakesTheOutcomeDefinite() {
    ScriptedConnection connection = connected();
    CompletableFuture<Outcome<String>> outcome = client.submit("x");
    ClientRequest.Command asked = connection.lastCommand();
    time.advance(ATTEMPT.plusMillis(10));

    connection.notLeader(asked, null);
    time.advance(TIMEOUT);

    assertThat(refusal(outcome)).isInstanceOf(Refusal.TimedOut.class);
  }

  @Test
  void resendsUnansweredRequestToResponsiveNodeWithBackoff() {
    ScriptedConnection connection = connected();
    outcomes.add(client.submit("lost"));
    List<Long> repeatedAfterMillis = new ArrayList<>();
    for (int millis = 0; millis < TIMEOUT.toMillis(); millis += 250) {
      if (connection.lastRequest() instanceof ClientRequest.Command) {
        repeatedAfterMillis.add(time.elapsed().toMillis());
      }
      outcomes.add(client.query("other"));
      connection.done(connection.lastRequest(), 10, "");
      time.advance(Duration.ofMillis(250));
    }

    assertThat(repeatedAfterMillis).containsExactly(0L, 2_000L, 6_000L);
    assertThat(connection.closedByClient).isFalse();
  }

  @Test
  void commandThatWasNeverSentTimesOutAsNotCommitted() {
    CompletableFuture<Outcome<String>> outcome = client.submit("x");

    time.advance(TIMEOUT.minusNanos(1));
    assertThat(outcome).isNotDone();
    time.advance(Duration.ofNanos(1));

    assertThat(refusal(outcome)).isInstanceOf(Refusal.TimedOut.class);
    // The timer that watched the callback expires instead of being cancelled.
    time.advance(Duration.ofNanos(CompletionDispatcher.BLOCKED_CALLBACK_NANOS));
    assertThat(time.pendingTaskCount()).isZero();
  }

  @Test
  void unansweredCommandTimesOutWithUnknownOutcome() {
    connected();
    CompletableFuture<Outcome<String>> outcome = client.submit("x");

    time.advance(TIMEOUT);

    assertThat(outcome.join()).isInstanceOf(Outcome.Unknown.class);
  }

  @Test
  void commandThatWasAlwaysRefusedTimesOutAsNotCommitted() {
    ScriptedConnection connection = connected();
    CompletableFuture<Outcome<String>> outcome = client.submit("x");
    Refusal overloaded = new Refusal.Overloaded("uncommittedBytes", 10, 20);

    int answered = 0;
    while (!outcome.isDone()) {
      if (connection.received().size() > answered) {
        answered = connection.received().size();
        connection.refuse(connection.lastRequest(), overloaded);
      }
      time.advance(Duration.ofMillis(1));
    }

    assertThat(refusal(outcome)).isInstanceOf(Refusal.TimedOut.class);
    assertThat(refusal(outcome).toString()).contains("uncommittedBytes");
    assertThat(connection.received().size()).as("retries are limited by backoff").isLessThan(150);
  }

  @Test
  void unansweredQueryTimesOutAsNotCommittedRatherThanUnknown() {
    connected();
    CompletableFuture<Outcome<String>> outcome = client.query("x");

    time.advance(TIMEOUT);

    assertThat(refusal(outcome)).isInstanceOf(Refusal.TimedOut.class);
  }

  @Test
  void nonRetryableRefusalCompletesCallImmediately() {
    ScriptedConnection connection = connected();
    CompletableFuture<Outcome<String>> outcome = client.query("x");
    Refusal invalid = new Refusal.Invalid("the query threw");

    connection.refuse(connection.lastRequest(), invalid);
    time.settle();

    assertThat(refusal(outcome)).isEqualTo(invalid);
  }

  @Test
  void closeReportsSentCommandsAsUnknownAndRefusesOtherCalls() {
    ScriptedConnection connection = connected();
    CompletableFuture<Outcome<String>> sent = client.submit("sent");
    connection.full = true;
    CompletableFuture<Outcome<String>> kept = client.submit("kept");
    CompletableFuture<Outcome<String>> query = client.query("query");

    client.close();
    time.settle();

    assertThat(sent.join()).isInstanceOf(Outcome.Unknown.class);
    assertThat(refusal(kept)).isInstanceOf(Refusal.Closed.class);
    assertThat(refusal(query)).isInstanceOf(Refusal.Closed.class);
    assertThat(connection.closedByClient).isTrue();
    CompletableFuture<Outcome<String>> late = client.submit("late");
    time.settle();
    assertThat(refusal(late)).isInstanceOf(Refusal.Closed.class);
    assertThat(time.pendingTaskCount()).isZero();
  }

  @Test
  void transportThatThrowsEndsTheCallsInsteadOfHangingThem() {
    ScriptedConnection connection = connected();
    connection.broken = true;

    CompletableFuture<Outcome<String>> outcome = client.submit("x");
    time.settle();

    assertThat(outcome).isDone();
    assertThat(outcome.join().toString()).contains("broken on purpose");
  }

  @Test
  void tooManyCallsOrBytesAreRefusedAtOnce() {
    connected();
    for (int i = 0; i < 8; i++) {
      assertThat(client.submit("x")).isNotDone();
    }
    assertThat(refusal(client.submit("x"))).isEqualTo(new Refusal.Overloaded("maxInFlight", 8, 8));
    assertThat(client.stats().inFlight()).isEqualTo(8);
    time.advance(TIMEOUT);

    assertThat(client.submit("x".repeat(50))).isNotDone();
    assertThat(client.submit("x".repeat(50))).isNotDone();
    assertThat(refusal(client.submit("x")))
        .isEqualTo(new Refusal.Overloaded("maxInFlightBytes", 100, 100));
  }

  @Test
  void oversizedCommandThrowsAndIsNotSent() {
    assertThatThrownBy(() -> client.submit("x".repeat(51)))
        .isInstanceOfSatisfying(
            CommandTooLargeException.class,
            e -> assertThat(new long[] {e.bytes(), e.limit()}).containsExactly(51, 50))
        .hasMessageContaining("51")
        .hasMessageContaining("50");
    assertThat(nodes.connections).isEmpty();
  }

  @Test
  void commandIsUnknownWhenSendThrows() {
    connected().broken = true;

    CompletableFuture<Outcome<String>> outcome = client.submit("x");
    time.settle();

    assertThat(outcome).isCompletedWithValueMatching(Outcome.Unknown.class::isInstance);
  }

  @Test
  void commandAboveTheLimitOfTheNodeIsRefusedWithoutBeingSent() {
    nodes.maxCommandBytes = 10;
    ScriptedConnection leader = connected();
    ClientRequest before = leader.lastRequest();

    CompletableFuture<Outcome<String>> outcome = client.submit("x".repeat(11));
    time.settle();

    assertThat(refusal(outcome))
        .isInstanceOf(Refusal.Invalid.class)
        .asString()
        .contains("11 bytes exceeds maxCommandBytes=10");
    assertThat(leader.lastRequest()).isSameAs(before);
  }

  @Test
  void clientLearnsARaisedCommandLimitAfterOneRefusal() {
    nodes.maxCommandBytes = 10;
    ScriptedConnection leader = connected();
    nodes.maxCommandBytes = 20;
    String large = "x".repeat(11);
    outcomes.add(client.submit(large));

    outcomes.add(client.submit(large));

    assertThat(leader.lastCommand().command()).isEqualTo(ScriptedNodes.payload(large));
  }
}
