package io.bowline.raft.grpc.internal.limit;

import io.bowline.raft.grpc.TransportBudget;
import io.bowline.raft.grpc.internal.tls.AccessControl;
import java.net.InetAddress;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.SequencedMap;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/// Limits connections, streams and new sessions per remote address.
///
/// A new connection takes a token from a token bucket. It gives the token back when it completes
/// the handshake by sending a hello message. The tokens therefore bound the rate of connections
/// that never complete one. Pending handshakes are also limited by count, because each holds a file
/// descriptor.
///
/// An address becomes *known* after it completes a handshake, or after this host connects to a peer
/// there. Known addresses use a separate bucket that unknown addresses cannot drain. Thread-safe.
public final class AddressRateLimiter {
  static final long BAN_SECONDS = 30;
  static final int SESSION_OPENS_PER_SECOND = 1_000;

  /// Token bucket capacity for one address. The refill rates below are in tokens per second.
  private static final int TOKENS_PER_ADDRESS = 64;

  private static final int ALL_KNOWN_TOKENS = 256;
  private static final int ALL_UNKNOWN_TOKENS = 32;
  private static final double UNKNOWN_RATE = 1;
  private static final double ALL_UNKNOWN_RATE = 4;
  private static final double KNOWN_RATE = 20;
  private static final double ALL_KNOWN_RATE = 100;

  /// Number of connection tokens that an address has when it is first seen. It is low because each
  /// token allows a connection, which may cost a TLS handshake.
  private static final int INITIAL_TOKENS = 16;

  private static final int MALFORMED_PENALTY_TOKENS = 8;

  /// Longest delay that the rate limit assigns to a request to open a client session. A request
  /// that would have to wait longer gets no reservation.
  public static final long MAX_SESSION_BACKLOG_NANOS = TimeUnit.SECONDS.toNanos(10);

  private static final long NANOS_PER_SESSION_OPEN =
      TimeUnit.SECONDS.toNanos(1) / SESSION_OPENS_PER_SECOND;
  private static final long SESSION_BURST_NANOS = 256 * NANOS_PER_SESSION_OPEN;

  /// The limiter's state for one IPv4 address or one IPv6 /64 prefix, which a single machine may
  /// own.
  public static final class Origin {
    public final String name;
    private final TokenBucket tokens;
    private long sessionBacklogEndNanos;
    private boolean isKnown;
    private long bannedUntilNanos;
    private int connections;
    private int streams;
    private int pendingHandshakes;

    private Origin(String name, long nowNanos) {
      this.name = name;
      this.tokens = new TokenBucket(TOKENS_PER_ADDRESS, nowNanos);
      this.sessionBacklogEndNanos = nowNanos - SESSION_BURST_NANOS;
      this.bannedUntilNanos = nowNanos;
      tokens.add(INITIAL_TOKENS - TOKENS_PER_ADDRESS);
    }
  }

  /// The rate-limit token that a new connection holds during its handshake. It records the source
  /// address and the shared bucket, which are refunded when the handshake completes.
  record Token(long id, Origin origin, TokenBucket sharedBucket) {}

  private final TransportBudget budget;
  private final LongSupplier clock;

  /// Factor for the refill rates of the token buckets. It is 10 without TLS, because accepting a
  /// connection then costs about a tenth as much.
  private final double rateMultiplier;

  private final SequencedMap<String, Origin> known = new LinkedHashMap<>(16, 0.75f, true);
  private final SequencedMap<String, Origin> unknown = new LinkedHashMap<>(16, 0.75f, true);
  private final TokenBucket allKnown;
  private final TokenBucket allUnknown;
  private final Set<Token> pendingKnown = new HashSet<>();
  private final Set<Token> pendingUnknown = new HashSet<>();
  private long lastTokenId;

  AddressRateLimiter(TransportBudget budget, boolean isPlaintext, LongSupplier clock) {
    this.budget = budget;
    this.clock = clock;
    this.rateMultiplier = isPlaintext ? 10 : 1;
    int tokens = Math.clamp(budget.connections() / 4, 8, ALL_KNOWN_TOKENS);
    this.allKnown = new TokenBucket(tokens, clock.getAsLong());
    this.allUnknown = new TokenBucket(Math.min(tokens, ALL_UNKNOWN_TOKENS), clock.getAsLong());
  }

  public static String name(InetAddress address) {
    byte[] bytes = address.getAddress();
    return bytes.length == 4
        ? address.getHostAddress()
        : HexFormat.of().formatHex(bytes, 0, 8).replaceAll("(....)", "$1:") + ":/64";
  }

  /// Takes a token for a new connection. Throws if the address is banned or no token is available.
  synchronized Token admit(String address) throws AccessControl.RejectedException {
    Origin origin = origin(address);
    long now = clock.getAsLong();
    TokenBucket sharedBucket = origin.isKnown ? allKnown : allUnknown;
    Set<Token> pending = origin.isKnown ? pendingKnown : pendingUnknown;
    int maxPerAddress = Math.max(8, budget.connections() / 4);
    if (origin.bannedUntilNanos - now > 0) {
      throw new AccessControl.RejectedException("the address is temporarily banned");
    } else if (origin.pendingHandshakes >= maxPerAddress
        || origin.tokens.refill(rateMultiplier * (origin.isKnown ? KNOWN_RATE : UNKNOWN_RATE), now)
            == 0) {
      throw new AccessControl.RejectedException("too many incomplete handshakes from this address");
    } else if (pending.size() >= 2 * maxPerAddress
        || sharedBucket.refill(
                rateMultiplier * (origin.isKnown ? ALL_KNOWN_RATE : ALL_UNKNOWN_RATE), now)
            == 0) {
      throw new AccessControl.RejectedException(
          "too many incomplete handshakes from all addresses");
    }
    origin.tokens.add(-1);
    sharedBucket.add(-1);
    Token token = new Token(++lastTokenId, origin, sharedBucket);
    pending.add(token);
    origin.pendingHandshakes++;
    return token;
  }

  /// Stops counting a connection as a pending handshake. May be called repeatedly.
  synchronized void release(Token token) {
    if (pendingKnown.remove(token) || pendingUnknown.remove(token)) {
      token.origin().pendingHandshakes--;
    }
  }

  private Origin origin(String address) {
    Origin origin = known.get(address);
    origin = origin == null ? unknown.get(address) : origin;
    if (origin == null) {
      origin = new Origin(address, clock.getAsLong());
      putBounded(unknown, origin);
    }
    return origin;
  }

  private void putBounded(SequencedMap<String, Origin> cache, Origin origin) {
    cache.put(origin.name, origin);
    if (cache.size() > 2 * budget.connections()) {
      cache.pollFirstEntry();
    }
  }

  /// Refunds the rate-limit token of a connection that has completed its handshake. Its address now
  /// counts as known, so floods from unknown addresses cannot lock it out.
  synchronized void onHello(Token token) {
    release(token);
    token.origin().tokens.add(1);
    token.sharedBucket().add(1);
    markKnown(token.origin());
  }

  /// Marks an address as known, because this host has connected to a peer there. Known addresses
  /// have their own token bucket, which floods from other addresses cannot drain.
  public synchronized void markKnown(String address) {
    markKnown(origin(address));
  }

  private void markKnown(Origin origin) {
    if (!origin.isKnown && origin.bannedUntilNanos - clock.getAsLong() <= 0) {
      origin.isKnown = true;
      origin.tokens.add(TOKENS_PER_ADDRESS - INITIAL_TOKENS);
      unknown.remove(origin.name);
      putBounded(known, origin);
    }
  }

  /// Deducts tokens from an address that sent a malformed message.
  synchronized void penalize(Origin origin) {
    origin.tokens.add(-MALFORMED_PENALTY_TOKENS);
  }

  /// Temporarily rejects new connections from an abusive address. Existing connections stay open.
  synchronized void ban(Origin origin) {
    origin.bannedUntilNanos = clock.getAsLong() + TimeUnit.SECONDS.toNanos(BAN_SECONDS);
    origin.isKnown = false;
    origin.tokens.add(-origin.tokens.refill(0, clock.getAsLong()));
    known.remove(origin.name);
    putBounded(unknown, origin);
  }

  /// Adds 1 or -1 to the address's client connection count. Returns false if that would exceed the
  /// per-address limit.
  synchronized boolean tryAddConnections(Origin origin, int delta) {
    boolean fits = origin.connections + delta <= budget.connections() / 4;
    origin.connections += fits ? delta : 0;
    return fits;
  }

  /// Adds 1 or -1 to the address's client stream count. Returns false if that would exceed the
  /// per-address limit.
  synchronized boolean tryAddStreams(Origin origin, int delta) {
    boolean fits = origin.streams + delta <= budget.streams() / 4 * 3;
    origin.streams += fits ? delta : 0;
    return fits;
  }

  /// Applies the address's rate limit to `count` requests to open a client session. Reserves a time
  /// for them and returns the nanoseconds until that time, so that callers need not poll. If the
  /// wait would be too long, reserves nothing and returns [#MAX_SESSION_BACKLOG_NANOS].
  public synchronized long reserveSessionOpens(Origin origin, int count) {
    long now = clock.getAsLong();
    long wait =
        Math.max(origin.sessionBacklogEndNanos - now, -SESSION_BURST_NANOS)
            + count * NANOS_PER_SESSION_OPEN;
    if (wait >= MAX_SESSION_BACKLOG_NANOS) {
      return MAX_SESSION_BACKLOG_NANOS;
    }
    origin.sessionBacklogEndNanos = now + wait;
    return Math.max(0, wait);
  }
}
