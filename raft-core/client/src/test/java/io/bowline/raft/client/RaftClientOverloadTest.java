package io.bowline.raft.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.client.ScriptedNodes.ScriptedConnection;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.ReadMode;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.protocol.ClientReply;
import io.bowline.raft.protocol.ClientRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests that a client does not keep an overload alive after its cause has ended.
class RaftClientOverloadTest extends RaftClientTestBase {
  private static final Refusal TOO_LATE = new Refusal.Overloaded("queueMillis", 5, 9);
  private static final Duration MAX_BACKOFF = Duration.ofMillis(200);

  private final ScriptedConnection leader = connected();

  /// Submits commands that the leader receives at once, and returns their requests.
  private List<ClientRequest> submit(int count) {
    List<ClientRequest> requests = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      outcomes.add(client.submit("x"));
      requests.add(leader.lastCommand());
    }
    return requests;
  }

  private List<ClientRequest> receivedDuring(Runnable action) {
    int before = leader.received().size();
    action.run();
    return leader.received().subList(before, leader.received().size());
  }

  private void refuse(List<ClientRequest> requests, Refusal refusal) {
    leader.reply(
        requests.stream()
            .map(request -> new ClientReply.Refused(request.id(), refusal, null, null))
            .toArray(ClientReply[]::new));
    time.advance(MAX_BACKOFF);
  }

  /// Lets the leader refuse one command until it has timed out.
  private void timeOutOneCall() {
    CompletableFuture<Outcome<String>> call = client.submit("x");
    while (!call.isDone()) {
      refuse(List.of(leader.lastCommand()), TOO_LATE);
    }
    refuse(List.of(leader.lastCommand()), TOO_LATE);
  }

  @Test
  void lateReplyToTheFirstCallOfAConnectionReleasesTheOthers() {
    RaftClient<String, String> busy = builder().attemptTimeout(TIMEOUT.multipliedBy(2)).open();
    outcomes.add(busy.submit("first"));
    ScriptedConnection first = nodes.last().open();
    first.openSession(9);
    first.disconnect("reset");
    time.advance(TIMEOUT.minusMillis(1));
    for (int i = 0; i < 3; i++) {
      outcomes.add(busy.submit("later"));
    }
    ScriptedConnection next = nodes.last().open();
    ClientRequest.Command expiring = next.lastCommand();
    assertThat(expiring.timeoutNanos()).isEqualTo(TIMEOUT.toNanos());

    time.advance(Duration.ofMillis(80));
    assertThat(outcomes.getFirst()).isDone();
    next.done(expiring, 10, "");

    assertThat(next.lastBatch()).hasSize(3);
  }

  @Test
  void returnsToASlowLeaderWithoutResendingWhatWaitsThere() {
    List<ClientRequest> waiting = submit(4);
    time.advance(ATTEMPT.plus(MAX_BACKOFF));
    assertThat(nodes.last()).isNotSameAs(leader);

    List<ClientRequest> sent =
        receivedDuring(() -> {
          leader.done(waiting.getFirst(), 9, "");
          outcomes.add(client.submit("new"));
        });
    waiting.subList(1, 4).forEach(request -> leader.done(request, 10, ""));
    time.settle();

    assertThat(sent).containsExactly(leader.lastCommand());
    assertThat(leader.lastCommand().command()).isEqualTo(ScriptedNodes.payload("new"));
    assertThat(outcomes.subList(0, 4)).allMatch(outcome -> outcome.getNow(null).hasReply());
  }

  @Test
  void resendsNothingWhileTheRepliesArriveInOrder() {
    for (ClientRequest request : submit(8)) {
      time.advance(ATTEMPT.minusMillis(100));
      leader.done(request, 9, "");
    }
    time.settle();

    assertThat(client.stats().retries()).isZero();
    assertThat(outcomes).allMatch(outcome -> outcome.getNow(null).hasReply());
  }

  @Test
  void clientWhoseCallsTimeOutRetriesOnlyItsNewestCommandAfterALongQueue() {
    timeOutOneCall();
    List<ClientRequest> requests = submit(3);

    assertThat(receivedDuring(() -> refuse(requests, TOO_LATE)))
        .extracting(retry -> ((ClientRequest.Command) retry).session().sequence())
        .containsExactly(((ClientRequest.Command) requests.get(2)).session().sequence());
    leader.done(leader.lastCommand(), 9, "");
    time.advance(TIMEOUT.minus(MAX_BACKOFF).minusMillis(1));
    assertThat(outcomes.getFirst()).isNotDone();
    time.advance(Duration.ofMillis(1));
    assertThat(refusal(outcomes.getFirst())).isInstanceOf(Refusal.TimedOut.class);
  }

  @Test
  void clientWithoutARecentTimeoutRetriesEveryCommandAfterALongQueue() {
    timeOutOneCall();
    time.advance(TIMEOUT);
    List<ClientRequest> requests = submit(3);

    assertThat(receivedDuring(() -> refuse(requests, TOO_LATE))).hasSize(3);
  }

  @Test
  void commandWithAnUncertainAttemptIsRetriedAfterALongQueue() {
    timeOutOneCall();
    ClientRequest uncertain = submit(2).getFirst();
    leader.reply(new ClientReply.Unknown(uncertain.id(), "stepped down"));
    time.advance(MAX_BACKOFF);

    assertThat(receivedDuring(() -> refuse(List.of(leader.lastCommand()), TOO_LATE))).hasSize(1);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void narrowWindowSkipsExpiringCommandsOnlyIfCallsAreTimingOut(boolean areTimingOut) {
    if (areTimingOut) {
      timeOutOneCall();
    }
    refuse(submit(1), new Refusal.Overloaded("maxReplyBytes", 2, 3));
    outcomes.add(client.submit("expiring"));
    for (int i = 0; i < 46; i++) {
      refuse(List.of(leader.lastCommand()), new Refusal.DiskFull("full"));
    }
    outcomes.add(client.submit("fresh"));
    outcomes.add(client.submit("fresher"));

    leader.done(leader.lastCommand(), 9, "");

    assertThat(leader.received())
        .filteredOn(ClientRequest.Command.class::isInstance)
        .extracting(request -> ((ClientRequest.Command) request).command())
        .contains(ScriptedNodes.payload("fresh"))
        .filteredOn(ScriptedNodes.payload("expiring")::equals)
        .hasSize(areTimingOut ? 0 : 1);
  }

  @Test
  void idleClientForgetsItsNarrowWindow() {
    refuse(submit(1), new Refusal.Overloaded("maxReplyBytes", 2, 3));
    leader.done(leader.lastCommand(), 9, "large");
    time.advance(ATTEMPT.plus(MAX_BACKOFF));

    assertThat(receivedDuring(() -> submit(8))).hasSize(8);
  }

  @Test
  void smallRepliesSoonWidenTheWindowOfABusyClient() {
    RaftClient<String, String> job = builder().maxInFlight(500).maxInFlightBytes(500).open();
    for (int i = 0; i < 500; i++) {
      outcomes.add(job.submit("x"));
    }
    ScriptedConnection node = nodes.last().open();
    node.openSession(9);
    int answered = node.received().size();
    Refusal full = new Refusal.Overloaded("maxReplyBytes", 4 << 20, 5 << 20);
    node.reply(
        node.lastBatch().stream()
            .map(request -> new ClientReply.Refused(request.id(), full, null, null))
            .toArray(ClientReply[]::new));
    time.advance(MAX_BACKOFF);

    for (int roundTrip = 0; roundTrip < 12; roundTrip++) {
      List<ClientRequest> received = node.received();
      received.subList(answered, received.size()).forEach(request -> node.done(request, 10, ""));
      answered = received.size();
    }
    time.settle();

    assertThat(outcomes).allMatch(CompletableFuture::isDone);
  }

  @ParameterizedTest
  @ValueSource(strings = {"maxReplyBytes", "maxRepliesPerSession"})
  void fullReplyCacheNarrowsTheWindowUntilCommandsSucceed(String limit) {
    List<ClientRequest> requests = submit(8);
    requests.subList(0, 2).forEach(request -> leader.done(request, 9, ""));

    Refusal full = new Refusal.Overloaded(limit, 2, 3);
    List<ClientRequest> retries = receivedDuring(() -> refuse(requests.subList(2, 8), full));
    assertThat(retries).hasSize(2);

    int answered = leader.received().size() - retries.size();
    for (int i = 0; i < 60; i++) {
      outcomes.add(client.submit("x"));
      leader.done(leader.received().get(answered++), 9, "");
    }
    assertThat(leader.received()).hasSize(answered + 6);
  }

  @Test
  void readThatAnyMemberCanServeDoesNotResetTheBackoffOfACommand() {
    submit(1);
    for (int i = 0; i < 6; i++) {
      refuse(List.of(leader.lastCommand()), TOO_LATE);
    }
    ClientRequest command = leader.lastCommand();
    outcomes.add(client.query("x", ReadMode.anyMember()));
    leader.done(leader.lastRequest(), 9, "");

    leader.refuse(command, TOO_LATE);

    assertThat(receivedDuring(() -> time.advance(MAX_BACKOFF.dividedBy(4)))).isEmpty();
    assertThat(receivedDuring(() -> time.advance(MAX_BACKOFF))).hasSize(1);
  }
}
