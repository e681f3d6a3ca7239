package io.bowline.raft.client;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.client.ScriptedNodes.ScriptedConnection;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.Payload;
import io.bowline.raft.model.QueryType;
import io.bowline.raft.model.ReadMode;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.protocol.ClientReply;
import io.bowline.raft.protocol.ClientRequest;
import io.bowline.raft.watch.WatchProtocol;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Flow;
import org.junit.jupiter.api.Test;

/// Tests when a watch repeats its read, and how it ends.
class RaftClientWatchTest extends RaftClientTestBase {
  private static final QueryType<String, String> PLAIN =
      QueryType.of("get", Codec.utf8(), Codec.utf8());
  private static final QueryType<String, String> GET =
      PLAIN.waitingOn(key -> key, (_, value) -> !value.isEmpty());
  private static final Duration WAIT = Duration.ofMinutes(1);

  private final ScriptedConnection leader = connected();

  private static WatchProtocol.Request watchIn(ClientRequest request) {
    return requireNonNull(WatchProtocol.decode(((ClientRequest.Query) request).query()));
  }

  private static ClientReply registered(ClientRequest request) {
    return new ClientReply.Done(request.id(), 9, WatchProtocol.REGISTERED);
  }

  private void answer(ScriptedConnection node, String value) {
    node.reply(
        new ClientReply.Done(node.lastRequest().id(), 9, Payload.of(GET.replies().encode(value))));
    time.settle();
  }

  private CompletableFuture<Outcome<String>> register(String key) {
    CompletableFuture<Outcome<String>> watch = client.await(GET, key, WAIT);
    leader.reply(registered(leader.lastRequest()));
    return watch;
  }

  private long reads(ScriptedConnection node) {
    return node.received().stream().filter(ClientRequest.Query.class::isInstance).count();
  }

  @Test
  void idleWatchSendsNothingUntilItsLastReadAtTheLimit() {
    CompletableFuture<Outcome<String>> watch = register("a");

    time.advance(WAIT.minusMillis(1));
    assertThat(reads(leader)).isEqualTo(1);

    time.advance(Duration.ofMillis(1));
    assertThat(watchIn(leader.lastRequest()).waitNanos()).isZero();
    answer(leader, "");
    assertThat(watch.getNow(null).orElseThrow()).isEmpty();
  }

  @Test
  void noticeWakesOnlyTheWatchesOfItsTopic() {
    CompletableFuture<Outcome<String>> other = register("a");
    CompletableFuture<Outcome<String>> watch = register("b");

    leader.reply(WatchProtocol.notice("b"));
    answer(leader, "1");

    assertThat(reads(leader)).isEqualTo(3);
    assertThat(watch.getNow(null).orElseThrow()).isEqualTo("1");
    assertThat(other).isNotDone();
  }

  /// Lets a command wait until the client leaves its node, and serves it on the next connection.
  private ScriptedConnection leaveForSilence(RaftClient<String, String> caller) {
    outcomes.add(caller.submit("x"));
    time.advance(ATTEMPT.plusMillis(200));
    ScriptedConnection next = nodes.last().open();
    next.done(next.lastCommand(), 10, "");
    return next;
  }

  @Test
  void connectionThatTheClientLeftStaysOpenUntilItsLastWatchEnds() {
    leader.answersProbes = true;
    CompletableFuture<Outcome<String>> watch = register("a");

    ScriptedConnection next = leaveForSilence(client);
    time.advance(TIMEOUT.multipliedBy(2));
    assertThat(leader.closedByClient).isFalse();
    assertThat(reads(next)).isZero();

    notifyWithAnswer("a", 10);
    time.advance(ATTEMPT);
    assertThat(watch.getNow(null).orElseThrow()).isEqualTo("1");
    assertThat(leader.closedByClient).isTrue();
  }

  @Test
  void atMostEightConnectionsToAnAddressStayOpenForWatches() {
    nodes.connections.clear();
    RaftClient<String, String> watcher = builder().addresses(List.of("a")).open();
    outcomes.add(watcher.submit("x"));
    ScriptedConnection current = nodes.last().open();
    current.openSession(9);
    current.done(current.lastCommand(), 10, "");
    for (int watches : new int[] {2, 2, 2, 1, 2, 2, 2, 2, 3}) {
      for (int i = 0; i < watches; i++) {
        outcomes.add(watcher.await(GET, "key", WAIT));
        current.reply(registered(current.lastRequest()));
      }
      current.answersProbes = true;
      current = leaveForSilence(watcher);
    }

    time.advance(ATTEMPT.dividedBy(2).plus(ATTEMPT));

    assertThat(nodes.connections)
        .filteredOn(connection -> connection.closedByClient)
        .containsExactly(nodes.connections.get(3));
    assertThat(reads(current)).isEqualTo(1);
  }

  @Test
  void readAfterANoticeMayWaitForTheWholeTimeout() {
    outcomes.add(register("a"));

    leader.reply(WatchProtocol.notice("a"));

    assertThat(leader.lastRequest().timeoutNanos()).isEqualTo(TIMEOUT.toNanos());
  }

  private void notifyWithAnswer(String key, long index) {
    Payload query = Payload.of(GET.requests().encode(key));
    Payload reply = Payload.of(GET.replies().encode("1"));
    leader.reply(WatchProtocol.notice("a", new WatchProtocol.Answer(query, index, reply)));
    time.settle();
  }

  @Test
  void noticeWithTheAnswerCompletesTheWatchWithoutARead() {
    CompletableFuture<Outcome<String>> watch = register("a");

    notifyWithAnswer("a", 10);

    assertThat(watch.getNow(null).orElseThrow()).isEqualTo("1");
    assertThat(reads(leader)).isEqualTo(1);
  }

  @Test
  void answerThatIsOlderThanTheWatchOrForAnotherQueryOnlyWakesIt() {
    CompletableFuture<Outcome<String>> watch = register("a");

    notifyWithAnswer("a", 8);
    leader.reply(registered(leader.lastRequest()));
    notifyWithAnswer("b", 10);

    assertThat(watch).isNotDone();
    assertThat(reads(leader)).isEqualTo(3);
  }

  @Test
  void noticeThatOvertakesTheReplyIsNotLost() {
    outcomes.add(client.await(GET, "a", WAIT));

    leader.reply(WatchProtocol.notice("a"), registered(leader.lastRequest()));

    assertThat(reads(leader)).isEqualTo(2);
  }

  @Test
  void watchMovesToAnotherNodeWhenItsConnectionCloses() {
    CompletableFuture<Outcome<String>> watch = register("a");

    leader.disconnect("reset");
    time.advance(Duration.ofMillis(100));
    answer(nodes.last().open(), "1");

    assertThat(watch.getNow(null).orElseThrow()).isEqualTo("1");
  }

  @Test
  void watchLeavesANodeThatStopsAnsweringProbes() {
    outcomes.add(register("a"));
    nodes.bootstrapId = null;

    time.advance(ATTEMPT.multipliedBy(5));

    assertThat(nodes.last().address).isNotEqualTo(leader.address);
  }

  @Test
  void watchOutlastsAnOutageAndTimesOutAfterItsLimit() {
    CompletableFuture<Outcome<String>> watch = register("a");
    leader.disconnect("reset");

    time.advance(WAIT.plus(TIMEOUT).minusMillis(1));
    assertThat(watch).isNotDone();

    time.advance(Duration.ofMillis(1));
    assertThat(refusal(watch)).isInstanceOf(Refusal.TimedOut.class);
  }

  @Test
  void watchesAreBoundedReadInTurnsAndLeaveCapacityForCommands() {
    for (int i = 0; i <= WatchProtocol.MAX_WATCHES_PER_CALLER; i++) {
      outcomes.add(client.await(GET, "k" + i, WAIT));
    }
    time.settle();

    assertThat(outcomes).filteredOn(CompletableFuture::isDone).hasSize(1);
    assertThat(refusal(outcomes.getLast())).isInstanceOf(Refusal.Overloaded.class);
    assertThat(reads(leader)).isEqualTo(256);
    assertThat(client.submit("x")).isNotDone();
    assertThat(client.stats().inFlight()).isEqualTo(1);
  }

  @Test
  void limitOfTheNodeEndsTheWatchWithoutARetry() {
    CompletableFuture<Outcome<String>> watch = client.await(GET, "a", WAIT);
    Refusal full = new Refusal.Overloaded(WatchProtocol.LIMIT_NAME, 1, 1);

    leader.refuse(leader.lastRequest(), full);
    time.settle();

    assertThat(refusal(watch)).isEqualTo(full);
  }

  @Test
  void onlyTheReadAfterANoticeOfItsTopicNeedsNoQuorum() {
    outcomes.add(register("a"));

    leader.reply(WatchProtocol.notice("a"));
    assertThat(lastMode())
        .isInstanceOfSatisfying(
            ReadMode.AtLeast.class, mode -> assertThat(mode.index()).isEqualTo(9));

    leader.reply(registered(leader.lastRequest()), WatchProtocol.NOTICE_FOR_ALL);
    assertThat(lastMode()).isEqualTo(ReadMode.linearizable());

    leader.reply(registered(leader.lastRequest()));
    time.advance(WAIT);
    assertThat(reads(leader)).isEqualTo(4);
    assertThat(lastMode()).isEqualTo(ReadMode.linearizable());
  }

  @Test
  void followStartsEveryWatchWithALinearizableRead() {
    subscribe(client.follow(GET, "a", (key, _) -> key, WAIT));

    answer(leader, "1");

    assertThat(reads(leader)).isEqualTo(2);
    assertThat(lastMode()).isEqualTo(ReadMode.linearizable());
  }

  @Test
  void monotonicFollowReadsAtLeastItsPreviousReply() {
    subscribe(client.followMonotonic(GET, "a", (key, _) -> key, WAIT));
    assertThat(lastMode()).isEqualTo(ReadMode.linearizable());

    answer(leader, "1");
    assertReadsAtLeast(leader, 9);

    leader.reply(registered(leader.lastRequest()));
    notifyWithAnswer("a", 12);
    assertReadsAtLeast(leader, 12);

    leader.disconnect("reset");
    time.advance(Duration.ofMillis(100));
    assertReadsAtLeast(nodes.last().open(), 12);
  }

  @Test
  void monotonicFollowLooksForTheLeaderAfterItsNodeStopsServing() {
    subscribe(client.followMonotonic(GET, "a", (key, _) -> key, WAIT));
    answer(leader, "1");

    leader.reply(registered(leader.lastRequest()), WatchProtocol.NOTICE_FOR_ALL);

    assertThat(lastMode()).isEqualTo(ReadMode.linearizable());
  }

  @Test
  void monotonicFollowLooksForTheLeaderAfterTwoRepliesFromOneState() {
    subscribe(client.followMonotonic(GET, "a", (key, _) -> key, WAIT));

    answer(leader, "1");
    answer(leader, "1");

    assertThat(lastMode()).isEqualTo(ReadMode.linearizable());
  }

  private static void assertReadsAtLeast(ScriptedConnection node, long index) {
    assertThat(((ClientRequest.Query) node.lastRequest()).mode())
        .isInstanceOfSatisfying(
            ReadMode.AtLeast.class, mode -> assertThat(mode.index()).isEqualTo(index));
  }

  private static void subscribe(Flow.Publisher<String> replies) {
    replies.subscribe(
        new Flow.Subscriber<>() {
          @Override
          public void onSubscribe(Flow.Subscription subscription) {
            subscription.request(Long.MAX_VALUE);
          }

          @Override
          public void onNext(String reply) {}

          @Override
          public void onError(Throwable failure) {}

          @Override
          public void onComplete() {}
        });
  }

  private ReadMode lastMode() {
    return ((ClientRequest.Query) leader.lastRequest()).mode();
  }

  @Test
  void cancellingTheLastWatchOfATopicReleasesItOnce() {
    CompletableFuture<Outcome<String>> first = register("a");
    CompletableFuture<Outcome<String>> second = register("a");

    first.cancel(false);
    time.settle();
    assertThat(reads(leader)).isEqualTo(2);

    second.cancel(false);
    time.settle();
    assertThat(watchIn(leader.lastRequest()).waitNanos())
        .isEqualTo(WatchProtocol.RELEASE_WAIT_NANOS);
    leader.reply(WatchProtocol.notice("a"), registered(leader.lastRequest()));
    assertThat(reads(leader)).isEqualTo(3);
  }

  @Test
  void watchThatIsCancelledDuringItsReadIsReleasedAfterTheReply() {
    client.await(GET, "a", WAIT).cancel(false);
    time.settle();

    leader.reply(registered(leader.lastRequest()));

    assertThat(watchIn(leader.lastRequest()).waitNanos())
        .isEqualTo(WatchProtocol.RELEASE_WAIT_NANOS);
  }

  @Test
  void cancelledWatchIsForgottenAndCloseEndsTheOthers() {
    register("a").cancel(false);
    CompletableFuture<Outcome<String>> watch = register("b");

    leader.reply(WatchProtocol.notice("a"));
    client.close();
    CompletableFuture<Outcome<String>> late = client.await(GET, "c", WAIT);
    time.settle();

    assertThat(reads(leader)).as("two first reads and one release").isEqualTo(3);
    assertThat(List.of(refusal(watch), refusal(late))).hasOnlyElementsOfType(Refusal.Closed.class);
  }

  @Test
  void longTopicIsTruncatedEvenWithinASurrogatePair() {
    QueryType<String, String> type = PLAIN.waitingOn(key -> "x" + key.repeat(200), (_, _) -> false);
    outcomes.add(client.await(type, "\uD83D\uDE00", WAIT));
    String topic = watchIn(leader.lastRequest()).topic();

    leader.reply(registered(leader.lastRequest()), WatchProtocol.notice(topic));

    assertThat(topic).hasSize(256);
    assertThat(reads(leader)).isEqualTo(2);
  }

  @Test
  void invalidArgumentsNameTheRemedy() {
    assertThatThrownBy(() -> outcomes.add(client.await(PLAIN, "a", Duration.ofMinutes(6))))
        .hasMessageContainingAll("QueryType.waitingOn", "maxWait=PT6M");
    assertThat(refusal(client.await(PLAIN.waitingOn(_ -> null, (_, _) -> true), "a", WAIT)))
        .asString()
        .contains("the topic is null");
  }
}
