package io.bowline.raft.grpc.internal.limit;

import io.bowline.raft.grpc.TransportBudget;
import io.bowline.raft.grpc.internal.tls.AccessControl;
import java.net.InetAddress;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Limits connections, streams and new sessions per remote address.
 *
 * <p>A new connection takes a token and returns it when it sends its hello. The tokens therefore
 * bound both the pending handshakes and the rate of connections that never complete one, while
 * legitimate callers do not deplete them.
 *
 * <p>An address becomes <em>known</em> after a hello from it, or after this host connects to a peer
 * there. Known addresses use a separate bucket that unknown addresses cannot drain. Thread-safe.
 */
public final class AddressRateLimiter {
  static final long BARRED_SECONDS = 30;
  static final int OPENINGS_A_SECOND = 1_000;

  /** Token bucket capacity for one address. The refill rates below are in tokens per second. */
  private static final int TOKENS = 64;

  private static final int ALL_TOKENS = 256;
  private static final int ALL_STRANGERS_TOKENS = 32;
  private static final double STRANGER_RATE = 1;
  private static final double ALL_STRANGERS_RATE = 4;
  private static final double KNOWN_RATE = 20;
  private static final double ALL_KNOWN_RATE = 100;

  /**
   * An unknown address starts with only this many tokens, because each may cost a TLS handshake.
   */
  private static final int FIRST_TOKENS = 16;

  private static final int FAULT_TOKENS = 8;

  /** Longest time that an open-session request may be scheduled ahead. */
  public static final long OPENINGS_AHEAD_NANOS = TimeUnit.SECONDS.toNanos(10);

  private static final long OPENING_NANOS = TimeUnit.SECONDS.toNanos(1) / OPENINGS_A_SECOND;
  private static final long SAVED_NANOS = 256 * OPENING_NANOS;

  /**
   * The limiter's state for one IPv4 address or one IPv6 /64 prefix, which a single machine may
   * own.
   */
  public static final class Origin {
    public final String name;
    private final TokenBucket tokens;
    private long openingsDoneNanos;
    private boolean isKnown;
    private long barredUntilNanos;
    private int connections;
    private int streams;

    private Origin(String name, long nowNanos) {
      this.name = name;
      this.tokens = new TokenBucket(TOKENS, nowNanos);
      this.openingsDoneNanos = nowNanos - SAVED_NANOS;
      this.barredUntilNanos = nowNanos;
      tokens.add(FIRST_TOKENS - TOKENS);
    }
  }

  /** A connection's token, with the address and the shared bucket to which it is returned. */
  record Token(Origin origin, TokenBucket ofAll) {}

  private final TransportBudget budget;
  private final LongSupplier clock;

  /**
   * Multiplies the refill rates: 10 without TLS, where a connection costs about a tenth as much.
   */
  private final double cheapness;

  private final Map<String, Origin> known = new LinkedHashMap<>(16, 0.75f, true);
  private final Map<String, Origin> strangers = new LinkedHashMap<>(16, 0.75f, true);
  private final TokenBucket allKnown;
  private final TokenBucket allStrangers;

  AddressRateLimiter(TransportBudget budget, boolean isPlaintext, LongSupplier clock) {
    this.budget = budget;
    this.clock = clock;
    this.cheapness = isPlaintext ? 10 : 1;
    int tokens = Math.min(ALL_TOKENS, Math.max(8, budget.connections() / 4));
    this.allKnown = new TokenBucket(tokens, clock.getAsLong());
    this.allStrangers = new TokenBucket(Math.min(tokens, ALL_STRANGERS_TOKENS), clock.getAsLong());
  }

  public static String name(InetAddress address) {
    byte[] bytes = address.getAddress();
    return bytes.length == 4
        ? address.getHostAddress()
        : HexFormat.of().formatHex(bytes, 0, 8).replaceAll("(....)", "$1:") + ":/64";
  }

  /**
   * Takes a token for a new connection. Throws if the address is banned or no token is available.
   */
  synchronized Token admit(String address) throws AccessControl.Refused {
    Origin origin = origin(address);
    long now = clock.getAsLong();
    TokenBucket ofAll = origin.isKnown ? allKnown : allStrangers;
    if (origin.barredUntilNanos - now > 0) {
      throw new AccessControl.Refused("the address is temporarily banned");
    } else if (origin.tokens.level(cheapness * (origin.isKnown ? KNOWN_RATE : STRANGER_RATE), now)
        == 0) {
      throw new AccessControl.Refused("too many incomplete handshakes from this address");
    } else if (ofAll.level(cheapness * (origin.isKnown ? ALL_KNOWN_RATE : ALL_STRANGERS_RATE), now)
        == 0) {
      throw new AccessControl.Refused("too many incomplete handshakes from all addresses");
    }
    origin.tokens.add(-1);
    ofAll.add(-1);
    return new Token(origin, ofAll);
  }

  private Origin origin(String address) {
    Origin origin = known.get(address);
    origin = origin == null ? strangers.get(address) : origin;
    if (origin == null) {
      origin = new Origin(address, clock.getAsLong());
      keep(strangers, origin);
    }
    return origin;
  }

  private void keep(Map<String, Origin> among, Origin origin) {
    among.put(origin.name, origin);
    if (among.size() > 2 * budget.connections()) {
      among.remove(among.keySet().iterator().next());
    }
  }

  /** Returns the token of a connection that sent its hello, and marks the address as known. */
  synchronized void greeted(Token token) {
    token.origin().tokens.add(1);
    token.ofAll().add(1);
    know(token.origin());
  }

  /** Marks an address as known, because this host has connected to a peer there. */
  public synchronized void know(String address) {
    know(origin(address));
  }

  private void know(Origin origin) {
    if (!origin.isKnown && origin.barredUntilNanos - clock.getAsLong() <= 0) {
      origin.isKnown = true;
      origin.tokens.add(TOKENS - FIRST_TOKENS);
      strangers.remove(origin.name);
      keep(known, origin);
    }
  }

  /** Deducts tokens from an address that sent a malformed message. */
  synchronized void faulty(Origin origin) {
    origin.tokens.add(-FAULT_TOKENS);
  }

  /**
   * Temporarily rejects new connections from an abusive address. Existing connections stay open.
   */
  synchronized void bar(Origin origin) {
    origin.barredUntilNanos = clock.getAsLong() + TimeUnit.SECONDS.toNanos(BARRED_SECONDS);
    origin.isKnown = false;
    origin.tokens.add(-origin.tokens.level(0, clock.getAsLong()));
    known.remove(origin.name);
    keep(strangers, origin);
  }

  /**
   * Adds 1 or -1 to the address's client connection count. Returns false if that would exceed its
   * share.
   */
  synchronized boolean connections(Origin origin, int more) {
    boolean fits = origin.connections + more <= budget.connections() / 4;
    origin.connections += fits ? more : 0;
    return fits;
  }

  /**
   * Adds 1 or -1 to the address's client stream count. Returns false if that would exceed its
   * share.
   */
  synchronized boolean streams(Origin origin, int more) {
    boolean fits = origin.streams + more <= budget.streams() / 4 * 3;
    origin.streams += fits ? more : 0;
    return fits;
  }

  /**
   * Reserves time slots for {@code count} open-session requests, so that callers need not poll.
   * Returns the nanoseconds to wait, or {@link #OPENINGS_AHEAD_NANOS} without reserving if the
   * backlog is full.
   */
  public synchronized long openings(Origin origin, int count) {
    long now = clock.getAsLong();
    long wait = Math.max(origin.openingsDoneNanos - now, -SAVED_NANOS) + count * OPENING_NANOS;
    if (wait >= OPENINGS_AHEAD_NANOS) {
      return OPENINGS_AHEAD_NANOS;
    }
    origin.openingsDoneNanos = now + wait;
    return Math.max(0, wait);
  }
}
