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
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * An incoming connection and the limits that apply to it: handshake deadlines, stream counts, frame
 * rate and memory (docs/operations/security.md). A stream's <em>hello</em> is its first message,
 * which identifies the caller. Stricter limits apply until the first hello.
 *
 * <p>Confined to the connection's event loop unless a method says otherwise.
 */
public final class AcceptedConnection {
  static final Attributes.Key<AcceptedConnection> KEY = Attributes.Key.create("bowline.visit");

  /** Timeout for the TLS handshake plus the first hello, and for the hello of each later stream. */
  static final long HELLO_SECONDS = 5;

  /**
   * Maximum open streams that have not sent a hello. Also limits the total number of streams opened
   * before the connection's first hello.
   */
  public static final int SILENT_STREAMS = 96;

  private static final long HELLO_NANOS = TimeUnit.SECONDS.toNanos(HELLO_SECONDS);
  private static final int BYTES_BEFORE_HELLO = 64 << 10;
  private static final int RESERVE_STREAMS = 16;
  private static final long HOARD_BYTES = 8 << 20;

  /** Controls the underlying socket and its event loop. */
  public interface Wire {
    /** Queues a task on the connection's event loop. Thread-safe. */
    void execute(Runnable task);

    /**
     * Runs a task on the event loop after a delay. Returns an action that cancels it. Thread-safe.
     */
    Runnable schedule(long nanos, Runnable task);

    void reads(boolean on);

    void close();
  }

  public final StreamAdmission admission;
  public final Wire wire;
  final FrameRateLimiter frames = new FrameRateLimiter(System::nanoTime);
  private final AddressRateLimiter.Token token;
  private final Map<Integer, AcceptedStream> streams = new HashMap<>();
  private final Set<AcceptedStream> silent = new LinkedHashSet<>();
  private @Nullable ResourcePool pool;
  private volatile @Nullable ConnectionAccount account;
  private Runnable cancelEnd = () -> {};
  private int opening;
  private int streamsBeforeHello;
  private long bytesBeforeHello;
  private boolean awaitsHellos;
  private boolean greeted;
  private boolean closed;
  private Instant trustedUntil = Instant.MAX;

  AcceptedConnection(StreamAdmission admission, AddressRateLimiter.Token token, Wire wire) {
    this.admission = admission;
    this.token = token;
    this.wire = wire;
  }

  public AddressRateLimiter.Origin origin() {
    return token.origin();
  }

  /** Returns the memory account, which exists once the first stream has opened. Thread-safe. */
  public ConnectionAccount account() {
    return Objects.requireNonNull(account);
  }

  boolean isClosed() {
    return closed;
  }

  void begin() {
    cancelEnd = wire.schedule(HELLO_NANOS, () -> close("no hello within " + HELLO_SECONDS + " s"));
  }

  /** Records when the remote side's certificate expires. */
  void trustedUntil(Instant end) {
    trustedUntil = end;
  }

  // ---- Frame checks, which run before gRPC sees the frame

  void frame(int type, int stream, int length) {
    if (!frames.frame(type, length)) {
      sendAway("too many HTTP/2 frames without payload");
    } else if (type == FrameRateLimiter.HEADERS) {
      opening = stream;
      if (!greeted && ++streamsBeforeHello > SILENT_STREAMS) {
        bar("over " + SILENT_STREAMS + " streams before a hello");
      }
    } else if (type == FrameRateLimiter.DATA) {
      AcceptedStream to = streams.get(stream);
      if (to != null) {
        to.received(length);
      }
    }
    bytesBeforeHello += greeted || type == FrameRateLimiter.HEADERS ? 0 : length;
  }

  /**
   * Enforces the byte limit before the first hello. Call after gRPC has processed the received
   * bytes.
   */
  void read() {
    if (!greeted && bytesBeforeHello > BYTES_BEFORE_HELLO) {
      close("over 64 KiB before a hello");
    }
  }

  /**
   * Returns whether this is a client that holds many undelivered bytes and should be throttled.
   * Always false while the pool is over budget, because the client then has only five seconds to
   * complete a message.
   */
  boolean hoards() {
    return pool == admission.clients
        && account().receivedBytes() > HOARD_BYTES
        && admission.clients.receivedBytes() <= admission.budget.bytes();
  }

  // ---- Streams

  /**
   * Registers the stream whose headers are being read. Returns null if a stream limit is reached.
   */
  @Nullable AcceptedStream open(ResourcePool in, Caller caller) throws AccessControl.Refused {
    if (pool == null) {
      pool = in;
      account = new ConnectionAccount(in, wire, this::stalls);
    }
    if (pool != in) {
      throw new AccessControl.Refused("clients cannot share a connection with peers or operators");
    } else if (silent.size() >= SILENT_STREAMS) {
      bar("over " + SILENT_STREAMS + " streams without a hello");
    }
    if (closed || !countStream(in)) {
      frames.refund();
      return null;
    }
    AcceptedStream stream = new AcceptedStream(this, opening, caller);
    streams.put(opening, stream);
    silent.add(stream);
    awaitHellos();
    return stream;
  }

  private boolean countStream(ResourcePool in) {
    if (in == admission.reserve) {
      return streams.size() < RESERVE_STREAMS && in.tryAddStream();
    } else if (!admission.origins.streams(origin(), 1)) {
      return false;
    } else if (!in.tryAddStream()) {
      admission.origins.streams(origin(), -1);
      return false;
    }
    return true;
  }

  private void awaitHellos() {
    if (!awaitsHellos && !silent.isEmpty()) {
      awaitsHellos = true;
      wire.schedule(HELLO_NANOS - silent.iterator().next().ageNanos(), this::endSilent);
    }
  }

  private void endSilent() {
    awaitsHellos = false;
    for (AcceptedStream stream : List.copyOf(silent)) {
      if (stream.ageNanos() >= HELLO_NANOS && silent.remove(stream)) {
        stream.end("no hello within " + HELLO_SECONDS + " s");
      }
    }
    awaitHellos();
  }

  /**
   * Records a stream's hello. Returns false if the connection is closed, for example by the
   * connection limit.
   */
  boolean greeted(AcceptedStream stream) {
    if (silent.remove(stream)) {
      frames.refund();
    }
    if (!greeted && !closed) {
      admission.origins.greeted(token);
      cancelEnd.run();
      greeted = enter(Objects.requireNonNull(pool));
      if (!greeted) {
        close(
            "connection limit reached ("
                + admission.budget.connections()
                + " in total, a quarter of that per address)");
      } else if (!trustedUntil.equals(Instant.MAX)) {
        cancelEnd = wire.schedule(Certificates.nanosUntil(trustedUntil), this::expired);
      }
    }
    return !closed;
  }

  private boolean enter(ResourcePool in) {
    if (!in.tryAddConnection(account())) {
      return false;
    } else if (in == admission.clients && !admission.origins.connections(origin(), 1)) {
      in.removeConnection(account());
      return false;
    }
    return true;
  }

  /**
   * Closes the streams gracefully, because a reset would make peers think that this node has
   * crashed.
   */
  private void expired() {
    List.copyOf(streams.values())
        .forEach(stream -> stream.end("the certificate of this connection has expired: reconnect"));
    cancelEnd = wire.schedule(2 * TransportLimits.CLOSE_GRACE_NANOS, wire::close);
  }

  void ended(AcceptedStream stream) {
    silent.remove(stream);
    if (streams.remove(stream.id, stream)) {
      stream.release();
      Objects.requireNonNull(pool).removeStream();
      if (pool == admission.clients) {
        admission.origins.streams(origin(), -1);
      }
    }
  }

  // ---- Closing

  /** Penalizes the connection and its address for a malformed message. Thread-safe. */
  void faulty() {
    admission.origins.faulty(origin());
    wire.execute(
        () -> {
          if (!frames.fault()) {
            sendAway("too many malformed messages");
          }
        });
  }

  /**
   * Closes a connection that exceeds its share of a full pool and makes no progress. Thread-safe.
   */
  private void stalls() {
    wire.execute(
        () -> {
          String why =
              "the connection exceeds its share of the byte budget and is neither "
                  + "completing messages nor reading replies";
          if (account().receivedBytes()
              > admission.budget.bytes()) { // Bowline's own client never sends this much.
            bar(why);
          } else {
            close(why);
          }
        });
  }

  /**
   * Closes the connection and bans its address. Admitted peers and operators are not banned,
   * because a false positive would cut a member off from its group.
   */
  private void sendAway(String why) {
    if (greeted && pool == admission.reserve) {
      close(why);
    } else {
      bar(why);
    }
  }

  /** Closes the connection and temporarily bans its address. Only for clearly abusive behavior. */
  public void bar(String why) {
    if (!closed) {
      admission.origins.bar(origin());
      close(why + "; the address is banned for " + AddressRateLimiter.BARRED_SECONDS + " s");
    }
  }

  void close(String why) {
    if (!closed) {
      closed = true;
      admission.warnings.warnInSum("closed a connection", origin().name, why);
      wire.close();
    }
  }

  /** Releases all resources after the socket has closed. Called once. */
  void gone() {
    closed = true;
    cancelEnd.run();
    List.copyOf(streams.values()).forEach(this::ended);
    if (greeted) {
      Objects.requireNonNull(pool).removeConnection(account());
      if (pool == admission.clients) {
        admission.origins.connections(origin(), -1);
      }
    }
  }
}
