package io.bowline.raft.grpc.internal.client;

import io.bowline.raft.grpc.internal.limit.AcceptedStream;
import io.bowline.raft.grpc.internal.limit.AddressRateLimiter;
import io.bowline.raft.grpc.internal.limit.ConnectionResourcePool;
import io.bowline.raft.grpc.internal.limit.TransportLimits;
import io.bowline.raft.grpc.internal.wire.ClientRequestCodec;
import io.bowline.raft.protocol.ClientRequest;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/// Applies backpressure to one client stream. The host's limit on unanswered requests is divided
/// among the active streams, and this class delivers requests only up to this stream's part. The
/// rest of the current message waits here, and later messages wait in gRPC's flow-control window.
/// Excess requests are delayed because refusing one costs as much as serving it.
final class RequestFlowControl {
  /// Estimated heap size of a decoded request.
  private static final int REQUEST_BYTES = 160;

  /// If at least this many requests of a batch are refused, they keep counting against the stream's
  /// limit of unanswered requests for a while. Otherwise a client could flood the node, because
  /// refusals free capacity immediately.
  private static final int REFUSAL_PENALTY_THRESHOLD = 8;

  private static final long REFUSAL_PENALTY_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  private final AcceptedStream inbound;
  private final ConnectionResourcePool pool;
  private final TransportLimits limits;
  private final Consumer<List<ClientRequest>> host;
  private final Runnable read;
  private final LongSupplier replyBytes;

  // Confined to the connection's event loop.
  private List<ClientRequest> waiting = List.of();
  private int messageBytes;

  // Guarded by this.
  private int inFlight;
  private boolean paused;
  private boolean ended;

  /// Creates the flow control for one stream. `read` asks gRPC for the stream's next message.
  /// `replyBytes` returns the size of the replies that are waiting to be sent.
  RequestFlowControl(
      AcceptedStream inbound,
      TransportLimits limits,
      Consumer<List<ClientRequest>> host,
      Runnable read,
      LongSupplier replyBytes) {
    this.inbound = inbound;
    this.pool = inbound.connection.admission.clients;
    this.limits = limits;
    this.host = host;
    this.read = read;
    this.replyBytes = replyBytes;
  }

  /// Handles a decoded message of the given wire size. Runs on the connection's event loop.
  void onMessage(ClientRequestCodec.Received message, int bytes) {
    waiting = message.requests();
    messageBytes = bytes;
    if (message.opensSessions()) {
      throttleSessionOpens(
          (int) waiting.stream().filter(ClientRequest.OpenSession.class::isInstance).count());
    } else {
      deliverWaiting();
    }
  }

  /// Delays a message that opens client sessions until the rate limit of its source address allows
  /// it. If the delay would reach the maximum and the message opens several sessions, the address
  /// is banned as abusive, because RaftClient opens only one session per stream.
  private void throttleSessionOpens(int openings) {
    long wait =
        inbound.connection.admission.addressLimiter.reserveSessionOpens(
            inbound.connection.origin(), openings);
    if (wait == 0) {
      deliverWaiting();
    } else if (wait == AddressRateLimiter.MAX_SESSION_BACKLOG_NANOS && openings > 1) {
      inbound.connection.ban("too many open-session requests: the backlog exceeds 10 s");
    } else if (!isEnded()) {
      chargeWaitingRequests();
      inbound.connection.socket.schedule(
          wait,
          wait < AddressRateLimiter.MAX_SESSION_BACKLOG_NANOS
              ? this::deliverWaiting
              : () -> throttleSessionOpens(openings));
    }
  }

  private synchronized boolean isEnded() {
    return ended;
  }

  private void chargeWaitingRequests() {
    inbound.setRetainedBytes(messageBytes + (long) REQUEST_BYTES * waiting.size());
  }

  private void deliverWaiting() {
    while (!waiting.isEmpty()) {
      int count = reserve(waiting.size());
      if (count == 0) {
        chargeWaitingRequests();
        return;
      }
      List<ClientRequest> now = count == waiting.size() ? waiting : waiting.subList(0, count);
      waiting = count == waiting.size() ? List.of() : waiting.subList(count, waiting.size());
      inbound.connection.account().recordProgress();
      host.accept(now);
    }
    inbound.setRetainedBytes(0);
    read.run();
  }

  /// If the stream is paused, passes the waiting requests to `refuser` instead of the host, and
  /// reads on. Returns whether it did. Runs on the connection's event loop.
  boolean refuseWaiting(Consumer<List<ClientRequest>> refuser) {
    synchronized (this) {
      if (!paused || ended) {
        return false;
      }
      paused = false;
      addInFlight(waiting.size());
    }
    List<ClientRequest> refused = waiting;
    waiting = List.of();
    refuser.accept(refused);
    deliverWaiting();
    return true;
  }

  /// Returns how many of the wanted requests may be delivered to the host now, and counts them as
  /// unanswered. After a result of 0, [#deliverWaiting] runs again when the stream is back under
  /// its limits.
  private synchronized int reserve(int wanted) {
    int count = Math.min(wanted, share() - inFlight);
    if (ended || count <= 0 || replyBytes.getAsLong() >= limits.clientReplyBytes()) {
      paused = !ended;
      return 0;
    }

    addInFlight(count);
    return count;
  }

  private int share() {
    return Math.min(limits.clientRequests(), pool.requestShare());
  }

  private void addInFlight(int delta) {
    int change = Integer.signum(inFlight + delta) - Integer.signum(inFlight);
    if (change != 0) {
      pool.addBusyStreams(change);
    }
    inFlight += delta;
  }

  /// Records that requests were served or refused, so that they stop counting towards the stream's
  /// limit on unanswered requests. Thread-safe.
  void onReplies(int served, int refused) {
    if (refused < REFUSAL_PENALTY_THRESHOLD) {
      resume(served + refused);
    } else {
      resume(served);
      inbound.connection.socket.schedule(REFUSAL_PENALTY_NANOS, () -> resume(refused));
    }
  }

  /// Subtracts completed requests from the unanswered count. A paused stream resumes once its
  /// unanswered requests and its queued reply bytes are each at most half of their limit.
  private void resume(int completed) {
    synchronized (this) {
      if (ended) {
        return;
      }
      addInFlight(-completed);
      if (!paused
          || inFlight > share() / 2
          || replyBytes.getAsLong() > limits.clientReplyBytes() / 2) {
        return;
      }
      paused = false;
    }
    inbound.connection.socket.execute(this::deliverWaiting);
  }

  synchronized void end() {
    ended = true;
    addInFlight(-inFlight);
  }
}
