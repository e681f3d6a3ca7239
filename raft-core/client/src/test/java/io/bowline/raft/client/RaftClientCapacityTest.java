package io.bowline.raft.client;

import static io.bowline.raft.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.client.ScriptedNodes.ScriptedConnection;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.protocol.ClientRequest;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// Tests the wait for capacity, by default and with [RaftClientBuilder#waitForCapacity].
class RaftClientCapacityTest extends RaftClientTestBase {
  private static final Refusal FULL = new Refusal.Overloaded("maxInFlightBytes", 100, 90);

  private final RaftClient<String, String> waiting =
      builder().maxInFlight(2).waitForCapacity(true).open();

  @Test
  void callsFromACallbackWaitInOrderUpToABound() {
    ScriptedConnection connection = queryFiveTimesFromACallback();
    assertThat(waiting.stats().inFlight()).isEqualTo(2);
    assertThat(refusal(outcomes.get(4))).isInstanceOf(Refusal.Overloaded.class);

    for (int i = 0; i < 4; i++) {
      assertThat(outcomes.get(i)).isNotDone();
      connection.done(connection.received().get(i + 1), 9, "");
      time.settle();
      assertThat(outcomes.get(i)).isCompletedWithValueMatching(Outcome.Committed.class::isInstance);
    }
  }

  @Test
  void waitingCountsTowardTheTimeout() {
    queryFiveTimesFromACallback();

    time.advance(TIMEOUT);

    assertThat(refusal(outcomes.get(3))).isInstanceOf(Refusal.TimedOut.class);
    assertThat(waiting.stats().inFlight()).isZero();
  }

  @Test
  void closeRefusesWaitingCalls() {
    queryFiveTimesFromACallback();

    waiting.close();
    time.settle();

    assertThat(refusal(outcomes.get(3))).isInstanceOf(Refusal.Closed.class);
  }

  @Test
  void applicationThreadBlocksUntilACallCompletes() throws Exception {
    // A blocked thread waits in real time.
    RaftClient<String, String> patient =
        builder().timeout(Duration.ofHours(1)).maxInFlight(2).waitForCapacity(true).open();
    outcomes.add(patient.query("a"));
    outcomes.add(patient.query("b"));
    ScriptedConnection connection = nodes.last().open();
    FutureTask<CompletableFuture<Outcome<String>>> third =
        new FutureTask<>(() -> patient.query("c"));
    Thread caller = new Thread(third);
    caller.start();
    await().until(() -> caller.getState() == Thread.State.TIMED_WAITING);

    connection.done(connection.lastRequest(), 9, "");

    assertThat(third.get(30, TimeUnit.SECONDS)).isNotDone();
    assertThat(((ClientRequest.Query) connection.lastRequest()).query())
        .isEqualTo(ScriptedNodes.payload("c"));
  }

  @Test
  void interruptWithdrawsAWaitingCall() {
    outcomes.add(waiting.query("a"));
    outcomes.add(waiting.query("b"));
    ScriptedConnection connection = nodes.last().open();

    Thread.currentThread().interrupt();
    CompletableFuture<Outcome<String>> third = waiting.query("c");

    assertThat(Thread.interrupted()).isTrue();
    assertThat(refusal(third).toString()).contains("interrupted");
    connection.done(connection.lastRequest(), 9, "");
    assertThat(waiting.stats().inFlight()).isEqualTo(1);
  }

  @Test
  @Timeout(30)
  void callbackOfAnotherClientQueuesInsteadOfBlocking() {
    ScriptedConnection other = connected();
    outcomes.add(waiting.query("a"));
    outcomes.add(waiting.query("b"));
    CompletableFuture<Outcome<String>> chained =
        client.query("first").thenCompose(_ -> waiting.query("c"));

    other.done(other.lastRequest(), 9, "");
    time.settle();
    assertThat(chained).isNotDone();
    time.advance(TIMEOUT);

    assertThat(refusal(chained)).isInstanceOf(Refusal.TimedOut.class);
  }

  @Test
  @Timeout(30)
  void blockedCallerGivesUpAtItsDeadlineEvenIfNoTimerRuns() {
    RaftClient<String, String> hasty =
        builder().timeout(Duration.ofMillis(20)).maxInFlight(1).waitForCapacity(true).open();
    outcomes.add(hasty.query("a"));

    assertThat(refusal(hasty.query("b")).toString()).contains("TimedOut", "maxInFlight");
  }

  @Test
  void blockingCallsWaitInOrderByDefault() throws Exception {
    ScriptedConnection connection = fillByteLimit();
    FutureTask<Outcome<String>> large = startBlockingQuery("x".repeat(50));
    FutureTask<Outcome<String>> small = startBlockingQuery("y");
    assertThat(refusal(client.query("z"))).as("a future that would overtake").isEqualTo(FULL);

    connection.done(connection.received().get(0), 9, "");
    connection.done(connection.received().get(2), 9, "large");
    connection.done(connection.received().get(3), 9, "small");

    assertThat(large.get().orElseThrow()).isEqualTo("large");
    assertThat(small.get().orElseThrow()).isEqualTo("small");
  }

  @Test
  void blockingCallIsRefusedAfterATenthOfItsTimeout() throws Exception {
    fillByteLimit();
    time.advance(Duration.ofMillis(123));
    FutureTask<Outcome<String>> large = startBlockingQuery("x".repeat(50));
    time.advance(TIMEOUT.dividedBy(10).minusNanos(1));
    assertThat(refusal(client.query("z"))).as("while the call waits").isEqualTo(FULL);

    time.advance(Duration.ofNanos(1));

    assertThat(large.get()).isEqualTo(new Outcome.NotCommitted<>(FULL, null));
    assertThat(client.query("z")).isNotDone();
  }

  @Test
  void interruptOfABlockingCallThrowsAndWithdrawsIt() {
    ScriptedConnection connection = fillByteLimit();

    Thread.currentThread().interrupt();
    assertThatThrownBy(() -> client.queryAndWait("x".repeat(50)))
        .isInstanceOf(InterruptedException.class);

    connection.done(connection.lastRequest(), 9, "");
    assertThat(client.stats().inFlight()).isEqualTo(1);
  }

  @Test
  void closeRefusesABlockingCallThatWaits() throws Exception {
    fillByteLimit();
    FutureTask<Outcome<String>> large = startBlockingQuery("x".repeat(50));

    client.close();

    assertThat(((Outcome.NotCommitted<String>) large.get()).refusal())
        .isInstanceOf(Refusal.Closed.class);
  }

  /// Takes 90 of the default client's 100 bytes.
  private ScriptedConnection fillByteLimit() {
    outcomes.add(client.query("a".repeat(45)));
    outcomes.add(client.query("b".repeat(45)));
    return nodes.last().open();
  }

  private FutureTask<Outcome<String>> startBlockingQuery(String query) {
    FutureTask<Outcome<String>> call = new FutureTask<>(() -> client.queryAndWait(query));
    Thread caller = Thread.startVirtualThread(call);
    await().until(() -> caller.getState() == Thread.State.WAITING || call.isDone());
    assertThat(call).isNotDone();
    return call;
  }

  private ScriptedConnection queryFiveTimesFromACallback() {
    CompletableFuture<Void> callback =
        waiting
            .query("first")
            .thenRun(() -> {
              for (int i = 0; i < 5; i++) {
                outcomes.add(waiting.query("q" + i));
              }
            });
    ScriptedConnection connection = nodes.last().open();
    connection.done(connection.lastRequest(), 8, "");
    time.settle();
    assertThat(callback).isCompleted();
    return connection;
  }
}
