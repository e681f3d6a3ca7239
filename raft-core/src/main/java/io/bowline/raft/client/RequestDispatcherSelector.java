package io.bowline.raft.client;

import java.util.List;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Routes each call or connection event to one of the client's {@code RequestDispatcher}s. The first
 * sends requests to the leader. If a preferred node for reads is configured ({@code readFrom}), a
 * second sends the reads that any member can serve. Both share the limits on in-flight requests and
 * expect the same group identity. Accessed only from the client's event loop.
 */
final class RequestDispatcherSelector {
  private final RequestDispatcher leaderDispatcher;
  private final @Nullable RequestDispatcher readDispatcher;

  RequestDispatcherSelector(
      ClientLimits limits,
      ClientTransport transport,
      ClientLoop loop,
      ClientEnvironment environment,
      InFlightLimiter budget,
      ClientCounters counters) {
    RandomGenerator random = environment.random();
    long now = environment.nanoTime();
    PinnedGroupIdentity pinned = new PinnedGroupIdentity(limits.bootstrapId());
    ConnectionRouter toLeader =
        new ConnectionRouter(limits, null, transport, loop, random, counters, now);
    this.leaderDispatcher =
        new RequestDispatcher(limits, toLeader, pinned, budget, counters, random);
    String nearest = limits.readFrom();
    if (nearest == null) {
      this.readDispatcher = null;
    } else {
      PreferredReadNode preferred = new PreferredReadNode(nearest, limits.attemptTimeoutNanos());
      ConnectionRouter toPreferred =
          new ConnectionRouter(limits, preferred, transport, loop, random, counters, now);
      this.readDispatcher =
          new RequestDispatcher(limits, toPreferred, pinned.sibling(), budget, counters, random);
    }
  }

  RequestDispatcher of(PendingCall call) {
    return readDispatcher == null || call.needsLeader() ? leaderDispatcher : readDispatcher;
  }

  RequestDispatcher of(NodeConnection link) {
    return readDispatcher == null || !link.isForReads ? leaderDispatcher : readDispatcher;
  }

  void beginIteration(long nowNanos) {
    leaderDispatcher.beginIteration(nowNanos);
    if (readDispatcher != null) {
      readDispatcher.beginIteration(nowNanos);
    }
  }

  void dispatch() {
    leaderDispatcher.dispatch();
    if (readDispatcher != null) {
      readDispatcher.dispatch();
    }
  }

  long untilNextNanos() {
    return Math.min(
        leaderDispatcher.untilNextNanos(),
        readDispatcher == null ? Long.MAX_VALUE : readDispatcher.untilNextNanos());
  }

  void drainCompleted(Consumer<List<PendingCall>> receiver) {
    leaderDispatcher.drainCompleted(receiver);
    if (readDispatcher != null) {
      readDispatcher.drainCompleted(receiver);
    }
  }

  void close(String reason) {
    leaderDispatcher.close(reason);
    if (readDispatcher != null) {
      readDispatcher.close(reason);
    }
  }

  /**
   * Fails all pending calls after an internal error, both those for the leader and those for the
   * preferred read node. The second set is failed even if failing the first throws, so that no
   * caller is left waiting.
   */
  void abort(String reason) {
    try {
      leaderDispatcher.abort(reason);
    } finally {
      if (readDispatcher != null) {
        readDispatcher.abort(reason);
      }
    }
  }

  boolean isTerminated() {
    return leaderDispatcher.isTerminated()
        && (readDispatcher == null || readDispatcher.isTerminated());
  }
}
