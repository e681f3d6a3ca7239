package io.bowline.raft.grpc.internal.limit;

import io.bowline.raft.grpc.Caller;
import io.bowline.raft.grpc.internal.tls.AccessControl;
import io.bowline.raft.grpc.internal.tls.Certificates;
import io.grpc.Attributes;
import java.time.Instant;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SequencedSet;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// An incoming connection and the limits that apply to it: handshake deadlines, stream counts,
/// frame rate and memory (docs/operations/security-reference.md). A stream's *hello* is its first
/// message, which identifies the caller. Stricter limits apply until the first hello.
///
/// Confined to the connection's event loop unless a method says otherwise.
public final class AcceptedConnection {
  static final Attributes.Key<AcceptedConnection> KEY = Attributes.Key.create("bowline.visit");

  /// Maximum open streams that have not yet sent a hello, the first message, which identifies the
  /// caller. Further streams are refused.
  public static final int MAX_STREAMS_WITHOUT_HELLO = 1_024;

  /// With this many streams whose replies are piling up, a connection may open no further one.
  /// Small replies burden the garbage collector long before they fill the byte budget.
  public static final int MAX_BACKLOGGED_STREAMS = 128;

  private static final int MAX_BYTES_BEFORE_HELLO = 64 << 10;
  private static final int MAX_RESERVED_POOL_STREAMS = 16;
  private static final long THROTTLE_THRESHOLD_BYTES = 8 << 20;

  /// A write of this size is payload, which Netty writes only as fast as the caller reads.
  private static final int MIN_PAYLOAD_WRITE_BYTES = 1 << 10;

  /// Controls the underlying socket and its event loop.
  public interface SocketControl {
    /// Queues a task on the connection's event loop. Thread-safe.
    void execute(Runnable task);

    /// Runs a task on the event loop after a delay. Returns an action that cancels it. Thread-safe.
    Runnable schedule(long nanos, Runnable task);

    void setReading(boolean on);

    /// Raises the HTTP/2 receive window of a stream, and that of the connection, to this size.
    void widenWindow(int streamId, int bytes);

    void close();
  }

  public final StreamAdmission admission;
  public final SocketControl socket;
  final FrameRateLimiter frames = new FrameRateLimiter(System::nanoTime);
  private final AddressRateLimiter.Token token;
  private final Map<Integer, AcceptedStream> streams = new HashMap<>();
  private final SequencedSet<AcceptedStream> awaitingHello = new LinkedHashSet<>();
  private @Nullable ConnectionResourcePool pool;
  private volatile @Nullable ConnectionMemoryAccount account;
  private Runnable cancelTimeout = () -> {};
  private int openingStreamId;
  private long bytesBeforeHello;
  private boolean helloCheckScheduled;
  private boolean helloReceived;
  private boolean closed;
  private Instant certificateExpiry = Instant.MAX;

  AcceptedConnection(
      StreamAdmission admission, AddressRateLimiter.Token token, SocketControl socket) {
    this.admission = admission;
    this.token = token;
    this.socket = socket;
  }

  public AddressRateLimiter.Origin origin() {
    return token.origin();
  }

  /// Returns the tracker of this connection's buffered bytes. It exists only after the first stream
  /// has opened. Thread-safe.
  public ConnectionMemoryAccount account() {
    return Objects.requireNonNull(account);
  }

  public boolean isClosed() {
    return closed;
  }

  boolean isFromClient() {
    return pool == admission.clients;
  }

  void startHelloTimeout() {
    cancelTimeout = socket.schedule(helloTimeoutNanos(), () -> close(helloTimeoutReason()));
  }

  private long helloTimeoutNanos() {
    return TimeUnit.SECONDS.toNanos(admission.helloTimeoutSeconds);
  }

  private String helloTimeoutReason() {
    return "the handshake timed out: the caller sent no hello within "
        + admission.helloTimeoutSeconds
        + " s";
  }

  /// Records when the remote side's certificate expires.
  void setCertificateExpiry(Instant end) {
    certificateExpiry = end;
  }

  // ---- Frame checks, which run before gRPC sees the frame

  void onFrame(int type, int stream, int length) {
    if (!frames.allowFrame(type, length)) {
      // HTTP/2 permits these frames, so other callers at the same address are not banned.
      admission.addressLimiter.penalize(origin());
      close("too many HTTP/2 frames without payload");
    } else if (type == FrameRateLimiter.HEADERS) {
      openingStreamId = stream;
    } else if (type == FrameRateLimiter.DATA) {
      AcceptedStream to = streams.get(stream);
      if (to != null) {
        to.onDataFrame(length);
      }
    }
    bytesBeforeHello += helloReceived || type == FrameRateLimiter.HEADERS ? 0 : length;
  }

  void onWrite(int bytes) {
    frames.recordTraffic();
    if (bytes >= MIN_PAYLOAD_WRITE_BYTES && helloReceived) {
      account().recordSendProgress();
    }
  }

  /// Closes the connection if the caller has sent too many bytes without identifying itself in a
  /// hello message. Call after gRPC has processed the received bytes.
  void afterRead() {
    if (!helloReceived && bytesBeforeHello > MAX_BYTES_BEFORE_HELLO) {
      close("the caller sent over 64 KiB before a hello (handshake message)");
    }
  }

  /// Returns whether to slow down reads, because this is a client connection with many bytes
  /// received but not yet delivered to the host. Always false while all clients together exceed
  /// their memory budget: a client that completes no message for five seconds may then be
  /// disconnected, and slowing it down could cause that.
  boolean shouldThrottle() {
    return pool == admission.clients
        && account().receivedBytes() > THROTTLE_THRESHOLD_BYTES
        && admission.clients.receivedBytes() <= admission.budget.bytes();
  }

  // ---- Streams

  boolean hasStream(int id) {
    return streams.containsKey(id);
  }

  /// Registers the stream whose headers are being read. Returns null if a stream limit is reached.
  @Nullable AcceptedStream openStream(ConnectionResourcePool target, Caller caller)
      throws AccessControl.RejectedException {
    if (pool == null) {
      pool = target;
      account = new ConnectionMemoryAccount(target, socket, this::evictStalled);
    }
    if (pool != target) {
      throw new AccessControl.RejectedException(
          "clients cannot share a connection with peers or operators");
    }
    frames.refund();
    if (closed
        || awaitingHello.size() >= MAX_STREAMS_WITHOUT_HELLO
        || account().backloggedStreams() >= MAX_BACKLOGGED_STREAMS
        || !tryAddStream(target)) {
      return null;
    }
    AcceptedStream stream = new AcceptedStream(this, openingStreamId, caller);
    streams.put(openingStreamId, stream);
    awaitingHello.add(stream);
    scheduleHelloCheck();
    return stream;
  }

  /// Registers a further lane of a shared client stream. Returns null if a stream limit is reached.
  @Nullable AcceptedStream openLane(Caller caller) {
    return !closed && tryAddStream(admission.clients)
        ? new AcceptedStream(this, AcceptedStream.ADDITIONAL_LANE, caller)
        : null;
  }

  /// Charges a lane that failed authentication to the same rate limit as such a stream.
  void onLaneUnauthenticated() {
    if (!frames.allowFrame(FrameRateLimiter.HEADERS, 0)) {
      admission.addressLimiter.penalize(origin());
      close("too many clients failed authentication");
    }
  }

  private boolean tryAddStream(ConnectionResourcePool target) {
    if (target == admission.reservedPool) {
      return streams.size() < MAX_RESERVED_POOL_STREAMS && target.tryAddStream();
    } else if (!admission.addressLimiter.tryAddStreams(origin(), 1)) {
      return false;
    } else if (!target.tryAddStream()) {
      admission.addressLimiter.tryAddStreams(origin(), -1);
      return false;
    }
    return true;
  }

  private void scheduleHelloCheck() {
    if (!helloCheckScheduled && !awaitingHello.isEmpty()) {
      helloCheckScheduled = true;
      socket.schedule(
          helloTimeoutNanos() - awaitingHello.getFirst().ageNanos(),
          this::closeStreamsWithoutHello);
    }
  }

  private void closeStreamsWithoutHello() {
    helloCheckScheduled = false;
    for (AcceptedStream stream : List.copyOf(awaitingHello)) {
      if (stream.ageNanos() >= helloTimeoutNanos() && awaitingHello.remove(stream)) {
        stream.end(helloTimeoutReason());
      }
    }
    scheduleHelloCheck();
  }

  /// Records that a stream has received its hello, the first message, which identifies the caller.
  /// Returns false if the connection is closed, for example because the host has too many
  /// connections.
  boolean onHello(AcceptedStream stream) {
    awaitingHello.remove(stream);
    if (!helloReceived && !closed) {
      admission.addressLimiter.onHello(token);
      cancelTimeout.run();
      helloReceived = tryJoinPool(Objects.requireNonNull(pool));
      if (!helloReceived) {
        close(
            "connection limit reached ("
                + admission.budget.connections()
                + " in total, a quarter of that per address)");
      } else if (!certificateExpiry.equals(Instant.MAX)) {
        cancelTimeout =
            socket.schedule(Certificates.nanosUntil(certificateExpiry), this::onCertificateExpired);
      }
    }
    return !closed;
  }

  private boolean tryJoinPool(ConnectionResourcePool target) {
    if (!target.tryAddConnection(account())) {
      return false;
    } else if (target == admission.clients
        && !admission.addressLimiter.tryAddConnections(origin(), 1)) {
      target.removeConnection(account());
      return false;
    }
    return true;
  }

  /// Closes this connection's streams when the caller's certificate expires. They are closed
  /// gracefully, because a peer would take a connection reset as a sign that this node has crashed.
  private void onCertificateExpired() {
    List.copyOf(streams.values())
        .forEach(stream -> stream.end("the certificate of this connection has expired: reconnect"));
    cancelTimeout = socket.schedule(2 * TransportLimits.CLOSE_GRACE_NANOS, socket::close);
  }

  void onStreamClosed(AcceptedStream stream) {
    if (awaitingHello.remove(stream)) {
      frames.chargeUnusedStream();
    }
    if (streams.remove(stream.id, stream)) {
      stream.release();
      removeStream();
    }
  }

  void removeStream() {
    Objects.requireNonNull(pool).removeStream();
    if (pool == admission.clients) {
      admission.addressLimiter.tryAddStreams(origin(), -1);
    }
  }

  // ---- Closing

  /// Charges a malformed message against the rate limits of this connection and of its source
  /// address. Too many close the connection. Thread-safe.
  void onMalformedMessage() {
    admission.addressLimiter.penalize(origin());
    socket.execute(() -> {
      if (!frames.allowMalformedMessage()) {
        closeForAbuse("too many malformed messages");
      }
    });
  }

  /// Closes a connection that makes no progress while it holds more than its fair share of an
  /// exhausted memory budget. The address is not banned, because flow control allowed those bytes.
  /// Thread-safe.
  private void evictStalled() {
    socket.execute(() ->
        close(
            "the connection exceeds its share of the byte budget, and has stopped "
                + "completing messages or reading replies"));
  }

  /// Closes the connection and temporarily bans its source address. Peers and operators that have
  /// completed the handshake are only disconnected, because a mistaken ban would cut a member off
  /// from its group.
  private void closeForAbuse(String reason) {
    if (helloReceived && pool == admission.reservedPool) {
      close(reason);
    } else {
      ban(reason);
    }
  }

  /// Closes the connection and temporarily bans its address. Only for clearly abusive behavior.
  public void ban(String reason) {
    if (!closed) {
      admission.addressLimiter.ban(origin());
      close(reason + "; the address is banned for " + AddressRateLimiter.BAN_SECONDS + " s");
    }
  }

  void close(String reason) {
    if (!closed) {
      closed = true;
      admission.warnings.warnUntrusted("closed a connection", origin().name, reason);
      socket.close();
    }
  }

  /// Releases all resources after the socket has closed. Called once.
  void onSocketClosed() {
    admission.addressLimiter.release(token);
    closed = true;
    cancelTimeout.run();
    List.copyOf(streams.values()).forEach(this::onStreamClosed);
    if (helloReceived) {
      Objects.requireNonNull(pool).removeConnection(account());
      if (pool == admission.clients) {
        admission.addressLimiter.tryAddConnections(origin(), -1);
      }
    }
  }
}
