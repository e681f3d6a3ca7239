package io.bowline.raft.watch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.model.Codec;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.OutcomeException;
import io.bowline.raft.model.QueryType;
import io.bowline.raft.model.Refusal;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Flow;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.junit.jupiter.api.Test;

class WatchPublisherTest {
  private static final QueryType<Long, Long> PLAIN =
      QueryType.of("latest", Codec.int64(), Codec.int64());
  private static final QueryType<Long, Long> EVEN =
      PLAIN.waitingOn(_ -> "", (_, reply) -> reply % 2 == 0);

  private final List<Long> requests = new ArrayList<>();
  private final List<Object> signals = new ArrayList<>();
  private CompletableFuture<Outcome<Long>> pending;
  private Flow.Subscription subscription;

  private static Outcome<Long> reply(long value) {
    return new Outcome.Committed<>(new FoundingId(1, 1), 1, value);
  }

  private void follow(BiFunction<Long, Long, Long> next) {
    follow(
        next,
        request -> {
          requests.add(request);
          pending = new CompletableFuture<>();
          return pending;
        });
  }

  private void follow(
      BiFunction<Long, Long, Long> next, Function<Long, CompletableFuture<Outcome<Long>>> await) {
    new WatchPublisher<>(
            EVEN, 0L, next, Duration.ofSeconds(1), (request, _) -> await.apply(request))
        .subscribe(
            new Flow.Subscriber<>() {
              @Override
              public void onSubscribe(Flow.Subscription given) {
                subscription = given;
              }

              @Override
              public void onNext(Long reply) {
                signals.add(reply);
              }

              @Override
              public void onError(Throwable failure) {
                signals.add(failure.getClass());
              }

              @Override
              public void onComplete() {
                signals.add("complete");
              }
            });
  }

  @Test
  void replyThatIsNotReadyAdvancesTheRequestAndUsesNoDemand() {
    follow((_, reply) -> reply);
    assertThat(requests).isEmpty();

    subscription.request(1);
    pending.complete(reply(3));
    pending.complete(reply(4));
    assertThat(requests).containsExactly(0L, 3L);
    assertThat(signals).containsExactly(4L);

    subscription.request(1);
    assertThat(requests).containsExactly(0L, 3L, 4L);
  }

  @Test
  void timeoutRepeatsTheRequestAndAFinalRefusalFailsTheSubscription() {
    follow((_, reply) -> reply);
    subscription.request(5);

    pending.complete(new Outcome.NotCommitted<>(new Refusal.TimedOut("no leader"), null));
    pending.complete(new Outcome.NotCommitted<>(new Refusal.Closed("closed"), null));
    subscription.request(-1);

    assertThat(requests).containsExactly(0L, 0L);
    assertThat(signals).containsExactly(OutcomeException.class);
  }

  @Test
  void cancellingEndsThePendingWatchWithoutASignal() {
    follow((_, reply) -> reply);
    subscription.request(1);

    subscription.cancel();

    assertThat(pending).isCancelled();
    assertThat(signals).isEmpty();
  }

  @Test
  void invalidDemandFailsTheSubscriptionAndEndsThePendingWatch() {
    follow((_, reply) -> reply);
    subscription.request(1);

    subscription.request(0);

    assertThat(pending).isCancelled();
    assertThat(signals).containsExactly(IllegalArgumentException.class);
  }

  @Test
  void exceptionFromTheNextFunctionReachesTheSubscriber() {
    follow((request, reply) -> reply / request);
    subscription.request(1);

    pending.complete(reply(1));

    assertThat(signals).containsExactly(ArithmeticException.class);
  }

  @Test
  void immediateRepliesDoNotRecurseAndANullRequestCompletes() {
    follow(
        (_, reply) -> reply == 40_000 ? null : reply,
        request -> CompletableFuture.completedFuture(reply(request + 2)));

    subscription.request(Long.MAX_VALUE);

    assertThat(signals).hasSize(20_001).endsWith(40_000L, "complete");
  }

  @Test
  void invalidArgumentsAreNamed() {
    assertThatThrownBy(
            () -> new WatchPublisher<>(PLAIN, 0L, (_, a) -> a, Duration.ZERO, (_, _) -> null))
        .hasMessageContainingAll("QueryType.waitingOn", "refresh=PT0S");
  }
}
