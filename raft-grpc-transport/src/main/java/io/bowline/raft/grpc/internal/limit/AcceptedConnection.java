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
 * One connection that a host has accepted, and all that bounds it (docs/operations/security.md).
 * Confined to its own thread where nothing else is said.
 */
public final class AcceptedConnection {
  static final Attributes.Key<AcceptedConnection> KEY = Attributes.Key.create("bowline.visit");

  /** For handshake and hello together, and for the hello of each later stream. */
  static final long HELLO_SECONDS = 5;

  /** Streams that have said no hello; before the first one, streams at all. */
  public static final int SILENT_STREAMS = 96;

  private static final long HELLO_NANOS = TimeUnit.SECONDS.toNanos(HELLO_SECONDS);
  private static final int BYTES_BEFORE_HELLO = 64 << 10;
  private static final int RESERVE_STREAMS = 16;
  private static final long HOARD_BYTES = 8 << 20;

  /** The socket under it. */
  public interface Wire {
    /** Later, on its thread. From any thread. */
    void execute(Runnable task);

    /** The same after so long, unless what is returned is run. From any thread. */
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

  /** From its first stream on. Any thread. */
  public ConnectionAccount account() {
    return Objects.requireNonNull(account);
  }

  boolean isClosed() {
    return closed;
  }

  void begin() {
    cancelEnd = wire.schedule(HELLO_NANOS, () -> close("no hello within " + HELLO_SECONDS + " s"));
  }

  /** The handshake has taken a certificate that ends then. */
  void trustedUntil(Instant end) {
    trustedUntil = end;
  }

  // ---- frames, before gRPC sees them

  void frame(int type, int stream, int length) {
    if (!frames.frame(type, length)) {
      sendAway("too many frames that carry nothing");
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

  /** gRPC has seen all that came. */
  void read() {
    if (!greeted && bytesBeforeHello > BYTES_BEFORE_HELLO) {
      close("over 64 KiB before a hello");
    }
  }

  /**
   * Whether a client holds much that is not handed on. Not in a room that is over its budget: there
   * it has five seconds to end a message.
   */
  boolean hoards() {
    return pool == admission.clients
        && account().receivedBytes() > HOARD_BYTES
        && admission.clients.receivedBytes() <= admission.budget.bytes();
  }

  // ---- streams

  /** For the stream whose headers are being read; null if there is no room for it. */
  @Nullable AcceptedStream open(ResourcePool in, Caller caller) throws AccessControl.Refused {
    if (pool == null) {
      pool = in;
      account = new ConnectionAccount(in, wire, this::stalls);
    }
    if (pool != in) {
      throw new AccessControl.Refused("clients need a connection of their own");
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

  /** That stream has said who it is; false if the connection was closed for want of room. */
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
            "the budget of connections, "
                + admission.budget.connections()
                + " and a quarter for one address, is taken");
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

  /** In order: a reset would look like the death of this node. */
  private void expired() {
    List.copyOf(streams.values())
        .forEach(
            stream -> stream.end("the certificate of this connection has expired: dial again"));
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

  // ---- ends

  /** A stream has ended on what cannot be read. Any thread. */
  void faulty() {
    admission.origins.faulty(origin());
    wire.execute(
        () -> {
          if (!frames.fault()) {
            sendAway("too many messages that cannot be read");
          }
        });
  }

  /** It holds more than its share of a room that is full, and does not move. Any thread. */
  private void stalls() {
    wire.execute(
        () -> {
          String why =
              "it holds more than its share of the budget of bytes, and neither ends a message nor reads";
          if (account().receivedBytes()
              > admission.budget.bytes()) { // no client of ours sends as much at once
            bar(why);
          } else {
            close(why);
          }
        });
  }

  /** A peer that is let in may come back at once: to err here would cost its group a member. */
  private void sendAway(String why) {
    if (greeted && pool == admission.reserve) {
      close(why);
    } else {
      bar(why);
    }
  }

  /** For what no mistake explains. */
  public void bar(String why) {
    if (!closed) {
      admission.origins.bar(origin());
      close(why + "; its address is barred for " + AddressRateLimiter.BARRED_SECONDS + " s");
    }
  }

  void close(String why) {
    if (!closed) {
      closed = true;
      admission.warnings.warnInSum("closed a connection", origin().name, why);
      wire.close();
    }
  }

  /** The socket is closed; once. */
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
