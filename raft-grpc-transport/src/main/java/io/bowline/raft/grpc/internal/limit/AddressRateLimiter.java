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
 * The addresses from which connections come, and how many more may come from each. A connection
 * takes a token and gives it back with its hello: so tokens bound both the connections before their
 * hello and the rate of those that never say one, and who belongs here never runs out. An address
 * is known once somebody there has said hello, or was dialled as a peer; known ones have tokens of
 * their own, which strangers cannot use up. Safe from any thread.
 */
public final class AddressRateLimiter {
  static final long BARRED_SECONDS = 30;
  static final int OPENINGS_A_SECOND = 1_000;

  /**
   * For one address, and for all of a kind together: tokens, and how many come back in a second.
   */
  private static final int TOKENS = 64;

  private static final int ALL_TOKENS = 256;
  private static final int ALL_STRANGERS_TOKENS = 32;
  private static final double STRANGER_RATE = 1;
  private static final double ALL_STRANGERS_RATE = 4;
  private static final double KNOWN_RATE = 20;
  private static final double ALL_KNOWN_RATE = 100;

  /** Of a stranger's tokens only so many are there at first, for each may cost a handshake. */
  private static final int FIRST_TOKENS = 16;

  private static final int FAULT_TOKENS = 8;

  /** So far ahead openings are given a time. */
  public static final long OPENINGS_AHEAD_NANOS = TimeUnit.SECONDS.toNanos(10);

  private static final long OPENING_NANOS = TimeUnit.SECONDS.toNanos(1) / OPENINGS_A_SECOND;
  private static final long SAVED_NANOS = 256 * OPENING_NANOS;

  /** One address; of IPv6 one /64, which is what one machine gets. */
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

  /** A connection's token, and where it goes back. */
  record Token(Origin origin, TokenBucket ofAll) {}

  private final TransportBudget budget;
  private final LongSupplier clock;

  /** Without TLS a connection costs a tenth. */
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

  /** For a connection that has just come. */
  synchronized Token admit(String address) throws AccessControl.Refused {
    Origin origin = origin(address);
    long now = clock.getAsLong();
    TokenBucket ofAll = origin.isKnown ? allKnown : allStrangers;
    if (origin.barredUntilNanos - now > 0) {
      throw new AccessControl.Refused("its address is barred");
    } else if (origin.tokens.level(cheapness * (origin.isKnown ? KNOWN_RATE : STRANGER_RATE), now)
        == 0) {
      throw new AccessControl.Refused("too many from its address have said no hello");
    } else if (ofAll.level(cheapness * (origin.isKnown ? ALL_KNOWN_RATE : ALL_STRANGERS_RATE), now)
        == 0) {
      throw new AccessControl.Refused("too many from all addresses have said no hello");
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

  /** Its connection has said hello. */
  synchronized void greeted(Token token) {
    token.origin().tokens.add(1);
    token.ofAll().add(1);
    know(token.origin());
  }

  /** A peer answers there. */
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

  /** From there came what cannot be read. */
  synchronized void faulty(Origin origin) {
    origin.tokens.add(-FAULT_TOKENS);
  }

  /** From there came what no mistake explains. Its connections that are open stay. */
  synchronized void bar(Origin origin) {
    origin.barredUntilNanos = clock.getAsLong() + TimeUnit.SECONDS.toNanos(BARRED_SECONDS);
    origin.isKnown = false;
    origin.tokens.add(-origin.tokens.level(0, clock.getAsLong()));
    known.remove(origin.name);
    keep(strangers, origin);
  }

  /** Counts a client's connection, 1 or -1; false if the address has its share. */
  synchronized boolean connections(Origin origin, int more) {
    boolean fits = origin.connections + more <= budget.connections() / 4;
    origin.connections += fits ? more : 0;
    return fits;
  }

  /** The same of a client's stream. */
  synchronized boolean streams(Origin origin, int more) {
    boolean fits = origin.streams + more <= budget.streams() / 4 * 3;
    origin.streams += fits ? more : 0;
    return fits;
  }

  /**
   * Gives so many openings of sessions from there their time, so that nobody has to ask twice: how
   * long it is until then. {@link #OPENINGS_AHEAD_NANOS} if all that time is given away.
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
