package io.bowline.raft.grpc.internal.client;

import io.bowline.raft.grpc.internal.limit.AcceptedStream;
import io.bowline.raft.grpc.internal.limit.AddressRateLimiter;
import io.bowline.raft.grpc.internal.limit.ResourcePool;
import io.bowline.raft.grpc.internal.limit.TransportLimits;
import io.bowline.raft.grpc.internal.wire.ClientRequestCodec;
import io.bowline.raft.model.ClientRequest;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * Applies backpressure to one client stream. Requests are delivered to the host only up to the
 * stream's share of unanswered requests. The rest of the current message waits here, and later
 * messages wait in gRPC's flow-control window. Excess requests are delayed because refusing one
 * costs as much as serving it.
 */
final class RequestFlowControl {
  /** Estimated heap size of a decoded request. */
  private static final int REQUEST_BYTES = 160;

  /**
   * A batch with at least this many refusals keeps counting as unanswered for a while, so that fast
   * refusals do not let a client exceed its share.
   */
  private static final int MANY_REFUSALS = 8;

  private static final long REFUSED_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  private final AcceptedStream inbound;
  private final ResourcePool pool;
  private final TransportLimits limits;
  private final Consumer<List<ClientRequest>> host;
  private final Runnable read;
  private final LongSupplier replyBytes;

  // Confined to the connection's event loop.
  private List<ClientRequest> waiting = List.of();
  private int messageBytes;

  // Guarded by this.
  private int open;
  private boolean paused;
  private boolean ended;

  /**
   * {@code read} requests the next message from gRPC. {@code replyBytes} gives the size of the
   * queued replies.
   */
  RequestFlowControl(
      AcceptedStream inbound,
      TransportLimits limits,
      Consumer<List<ClientRequest>> host,
      Runnable read,
      LongSupplier replyBytes) {
    this.inbound = inbound;
    this.pool = inbound.visit.admission.clients;
    this.limits = limits;
    this.host = host;
    this.read = read;
    this.replyBytes = replyBytes;
  }

  /** Handles a decoded message of the given wire size. Runs on the connection's event loop. */
  void came(ClientRequestCodec.Received message, int bytes) {
    waiting = message.requests();
    messageBytes = bytes;
    if (message.opensSessions()) {
      pace((int) waiting.stream().filter(ClientRequest.OpenSession.class::isInstance).count());
    } else {
      goOn();
    }
  }

  /**
   * Rate-limits open-session requests. RaftClient opens one session per stream, so a message with
   * several that overflows the backlog gets its address banned.
   */
  private void pace(int openings) {
    long wait = inbound.visit.admission.origins.openings(inbound.visit.origin(), openings);
    if (wait == 0) {
      goOn();
    } else if (wait == AddressRateLimiter.OPENINGS_AHEAD_NANOS && openings > 1) {
      inbound.visit.bar("too many open-session requests: the backlog exceeds 10 s");
    } else if (!isEnded()) {
      keepWaiting();
      inbound.visit.wire.schedule(
          wait, wait < AddressRateLimiter.OPENINGS_AHEAD_NANOS ? this::goOn : () -> pace(openings));
    }
  }

  private synchronized boolean isEnded() {
    return ended;
  }

  private void keepWaiting() {
    inbound.keeps(messageBytes + (long) REQUEST_BYTES * waiting.size());
  }

  private void goOn() {
    while (!waiting.isEmpty()) {
      int count = take(waiting.size());
      if (count == 0) {
        keepWaiting();
        return;
      }
      List<ClientRequest> now = count == waiting.size() ? waiting : waiting.subList(0, count);
      waiting = count == waiting.size() ? List.of() : waiting.subList(count, waiting.size());
      inbound.visit.account().recordProgress();
      host.accept(now);
    }
    inbound.keeps(0);
    read.run();
  }

  /**
   * Reserves capacity and returns how many requests may be delivered now. After a result of 0,
   * {@link #goOn} runs again when there is capacity.
   */
  private synchronized int take(int wanted) {
    int count = Math.min(wanted, share() - open);
    if (ended || count <= 0 || replyBytes.getAsLong() >= limits.clientReplyBytes()) {
      paused = !ended;
      return 0;
    }

    count(count);
    return count;
  }

  private int share() {
    return Math.min(limits.clientRequests(), pool.requestShare());
  }

  private void count(int more) {
    int change = Integer.signum(open + more) - Integer.signum(open);
    if (change != 0) {
      pool.addBusyStreams(change);
    }
    open += more;
  }

  /** Releases the capacity of requests that were served or refused. Thread-safe. */
  void answered(int served, int refused) {
    if (refused < MANY_REFUSALS) {
      resume(served + refused);
    } else {
      resume(served);
      inbound.visit.wire.schedule(REFUSED_NANOS, () -> resume(refused));
    }
  }

  /** Releases capacity, and resumes a paused stream once it is at or below half of both limits. */
  private void resume(int over) {
    synchronized (this) {
      if (ended) {
        return;
      }
      count(-over);
      if (!paused || open > share() / 2 || replyBytes.getAsLong() > limits.clientReplyBytes() / 2) {
        return;
      }
      paused = false;
    }
    inbound.visit.wire.execute(this::goOn);
  }

  synchronized void end() {
    ended = true;
    count(-open);
  }
}
