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
 * Hands one stream's requests to the host, as many as are its share of the unanswered ones. The
 * rest of a message waits here, and the next message in gRPC's window: who asks for more than the
 * host does is not refused, which would cost as much as to serve it, but not read.
 */
final class RequestFlowControl {
  /** What a request takes as objects. */
  private static final int REQUEST_BYTES = 160;

  /**
   * So many refusals at once count as unanswered for a while: to be refused is no way around the
   * share.
   */
  private static final int MANY_REFUSALS = 8;

  private static final long REFUSED_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  private final AcceptedStream inbound;
  private final ResourcePool pool;
  private final TransportLimits limits;
  private final Consumer<List<ClientRequest>> host;
  private final Runnable read;
  private final LongSupplier replyBytes;

  // Of the connection's thread.
  private List<ClientRequest> waiting = List.of();
  private int messageBytes;

  // Guarded by this.
  private int open;
  private boolean paused;
  private boolean ended;

  /**
   * {@code read} asks for the next message; {@code replyBytes} are those that wait for the client.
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

  /** A message of that length. The connection's thread. */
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
   * A client of ours opens one session on its stream: who asks for more than may wait is no client.
   */
  private void pace(int openings) {
    long wait = inbound.visit.admission.origins.openings(inbound.visit.origin(), openings);
    if (wait == 0) {
      goOn();
    } else if (wait == AddressRateLimiter.OPENINGS_AHEAD_NANOS && openings > 1) {
      inbound.visit.bar("more openings of sessions than are taken in 10 s");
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

  /** How many go on now; if none, {@link #goOn} is called again when some may. */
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

  /** So many were answered, and so many refused. Any thread. */
  void answered(int served, int refused) {
    if (refused < MANY_REFUSALS) {
      resume(served + refused);
    } else {
      resume(served);
      inbound.visit.wire.schedule(REFUSED_NANOS, () -> resume(refused));
    }
  }

  /** If it pauses, it goes on when half of each limit is free again. */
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
