package io.bowline.raft.watch;

import static java.util.Objects.requireNonNull;

import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.QueryType;
import io.bowline.raft.model.ReadMode;
import io.bowline.raft.model.internal.Problems;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Flow;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/// Implements `follow` for clients and nodes. A subscription has one `await` call pending while its
/// subscriber has demand, and none otherwise, so it buffers nothing.
///
/// @param await receives the request, and a mode that sees at least the state of the previous
///   reply. The mode is null at the start, after a refusal, and after two replies from the same
///   state
public record WatchPublisher<Q, A>(
    QueryType<Q, A> type,
    Q first,
    BiFunction<Q, A, @Nullable Q> next,
    Duration refresh,
    BiFunction<Q, @Nullable ReadMode, CompletableFuture<Outcome<A>>> await)
    implements Flow.Publisher<A> {
  public static final Duration DEFAULT_REFRESH = Duration.ofSeconds(5);

  /// Not a compact constructor, whose class file would lack the nested `@Nullable`.
  public WatchPublisher(
      QueryType<Q, A> type,
      Q first,
      BiFunction<Q, A, @Nullable Q> next,
      Duration refresh,
      BiFunction<Q, @Nullable ReadMode, CompletableFuture<Outcome<A>>> await) {
    Problems problems = new Problems("follow");
    WatchProtocol.checkCanWait(type, problems);
    problems.within("refresh", refresh, Duration.ofMillis(10), WatchProtocol.MAX_WAIT);
    problems.throwIfAny();
    this.type = type;
    this.first = first;
    this.next = requireNonNull(next, "next");
    this.refresh = refresh;
    this.await = await;
  }

  @Override
  public void subscribe(Flow.Subscriber<? super A> subscriber) {
    WatchSubscription subscription = new WatchSubscription(subscriber);
    subscriber.onSubscribe(subscription);
    subscription.drain();
  }

  /// The thread that raises [#events] from zero handles events until none is left. Signals to the
  /// subscriber therefore never overlap or recurse, and no lock is held during them.
  private final class WatchSubscription implements Flow.Subscription {
    private final Flow.Subscriber<? super A> subscriber;
    private final AtomicLong demand = new AtomicLong();

    /// Starts at one, which stands for the call of `onSubscribe`.
    private final AtomicInteger events = new AtomicInteger(1);

    private volatile boolean ended;
    private volatile @Nullable RuntimeException invalidDemand;
    private Q request = first;
    private long previousIndex;
    private @Nullable ReadMode sincePrevious;
    private @Nullable CompletableFuture<Outcome<A>> pending;

    WatchSubscription(Flow.Subscriber<? super A> subscriber) {
      this.subscriber = subscriber;
    }

    @Override
    public void request(long n) {
      if (n > 0) {
        demand.updateAndGet(old -> old + n < 0 ? Long.MAX_VALUE : old + n);
      } else {
        invalidDemand = new IllegalArgumentException("n=" + n + ": request at least one reply");
      }
      onEvent();
    }

    @Override
    public void cancel() {
      ended = true;
      onEvent();
    }

    private void onEvent() {
      if (events.getAndIncrement() == 0) {
        drain();
      }
    }

    private void drain() {
      do {
        try {
          advance();
        } catch (Throwable failure) { // A future's callback would swallow it.
          if (!ended) {
            ended = true;
            subscriber.onError(failure);
          }
        } finally {
          if (ended && pending != null) {
            pending.cancel(false);
          }
        }
      } while (events.decrementAndGet() > 0);
    }

    private void advance() {
      if (invalidDemand != null) {
        throw invalidDemand;
      }
      if (!ended && pending != null && pending.isDone()) {
        Outcome<A> outcome = pending.join();
        pending = null;
        sincePrevious = null;
        // A node that is cut off refuses only reads that must wait. A query that is always ready
        // would otherwise get that node's last state for ever.
        if (outcome instanceof Outcome.Committed<A> done && done.index() > previousIndex) {
          previousIndex = done.index();
          sincePrevious = ReadMode.atLeast(done);
        }
        // A temporary refusal arrives only at the end of the wait, so retrying needs no delay.
        if (!(outcome instanceof Outcome.NotCommitted<A> refused
            && WatchProtocol.isTemporary(refused.refusal()))) {
          onReply(outcome.orElseThrow());
        }
      }
      if (!ended && pending == null && demand.get() > 0) {
        pending = await.apply(request, sincePrevious);
        var _ = pending.thenRun(this::onEvent);
      }
    }

    private void onReply(A reply) {
      if (type.waiting().orElseThrow().ready().test(request, reply)) {
        demand.decrementAndGet();
        subscriber.onNext(reply);
      }
      Q following = next.apply(request, reply);
      if (following != null) {
        request = following;
      } else if (!ended) {
        ended = true;
        subscriber.onComplete();
      }
    }
  }
}
