package io.bowline.raft.client;

import io.bowline.raft.model.ClientReply;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Iterator;
import java.util.List;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The links of a client: one to the node that it believes to lead, or that it reads from, and older
 * ones that still owe answers. Decides when to turn to another node; the conversation knows what
 * was sent.
 */
final class ConnectionRouter {
  /** So many redirects in a row for each known address, then each costs a pause. */
  private static final int FREE_REDIRECTS = 2;

  /** For so many attempt time-outs a leader is looked for among the members: an election. */
  private static final int PATIENT_ATTEMPTS = 3;

  private final ClientLimits limits;
  private final ClientTransport transport;
  private final ClientLoop loop;
  private final ClientCounters counters;

  /** Where it would rather be, if it does not look for a leader. */
  private final @Nullable PreferredReadNode home;

  private final @Nullable StandbyConnections standby;
  private final LeaderCache leaders;
  private final RetryPolicy retries;
  private final List<NodeConnection> lingering = new ArrayList<>();
  private @Nullable NodeConnection current;
  private long now;
  private long pauseUntilNanos;
  private int redirectsInARow;

  /** Which node's connection was lost since a leader has last answered. */
  private @Nullable String lost;

  ConnectionRouter(
      ClientLimits limits,
      @Nullable PreferredReadNode home,
      ClientTransport transport,
      ClientLoop loop,
      RandomGenerator random,
      ClientCounters counters,
      long nowNanos) {
    this.limits = limits;
    this.transport = transport;
    this.loop = loop;
    this.counters = counters;
    this.home = home;
    this.standby =
        limits.standby() && home == null
            ? new StandbyConnections(random, limits.attemptTimeoutNanos(), nowNanos)
            : null;
    List<String> given =
        home == null
            ? limits.addresses()
            : Stream.concat(Stream.of(home.address), limits.addresses().stream())
                .distinct()
                .toList();
    this.leaders =
        new LeaderCache(
            given,
            home == null ? random.nextInt(given.size()) : 0,
            PATIENT_ATTEMPTS * limits.attemptTimeoutNanos());
    this.retries = new RetryPolicy(random, limits.backOffNanos(), limits.maxBackOffNanos());
    this.now = nowNanos;
    this.pauseUntilNanos = nowNanos;
  }

  void begin(long nowNanos) {
    now = nowNanos;
  }

  /** A call comes, and none was under way: failures that are long over lengthen no pause of its. */
  void resumes() {
    if (now - pauseUntilNanos > limits.maxBackOffNanos()) {
      retries.succeeded();
    }
  }

  @Nullable NodeConnection current() {
    return current;
  }

  /** The link to send over, or null until there is one; begins to connect if there is none. */
  @Nullable NodeConnection writable() {
    if (pauseUntilNanos - now > 0) {
      return null;
    }
    NodeConnection link = current;
    if (link == null) {
      link = turnTo(leaders.target());
    } else if (standby != null && link.hasLed) {
      for (String member : standby.missing(leaders.members(), link.address, now)) {
        NodeConnection idle = new NodeConnection(member, false, loop, now);
        standby.keep(idle);
        connect(idle);
      }
    }
    return link.writable ? link : null;
  }

  private NodeConnection turnTo(String address) {
    NodeConnection idle = standby == null ? null : standby.take(address, now);
    NodeConnection next =
        idle == null ? new NodeConnection(address, home != null, loop, now) : idle;
    next.forgetRole();

    current = next;
    if (idle == null) {
      connect(next);
    }
    return next;
  }

  /**
   * A link to the home that has not been asked yet; begins one when the reads were away for long
   * enough.
   */
  @Nullable NodeConnection scoutToGreet() {
    if (home == null || current == null || current.address.equals(home.address)) {
      return null;
    }
    if (home.isDue(now)) {
      NodeConnection next = new NodeConnection(home.address, true, loop, now);
      home.send(next);
      connect(next);
    }
    NodeConnection scout = home.scout();
    return scout != null && scout.writable && scout.inFlight.next() == 1 ? scout : null;
  }

  private void connect(NodeConnection link) {
    counters.connects.incrementAndGet();
    try {
      link.connect(transport);
    } catch (RuntimeException refused) { // an address that is none, from a hint perhaps
      link.closed("cannot connect: " + refused);
    }
  }

  /** Says whether it is an idle one: that is greeted now, so that its first call need not wait. */
  boolean opened(NodeConnection link) {
    if (!link.closed) {
      link.open = true;
      link.writable = true;
    }
    return link.open && standby != null && standby.holds(link);
  }

  void writable(NodeConnection link) {
    link.writable = link.open && !link.closed;
  }

  /** Its node is one of the group. If that is the home again, says which link is left for it. */
  @Nullable NodeConnection greeted(NodeConnection link) {
    leaders.answered(link.address);
    if (home == null || !home.arrived(link)) {
      return null;
    }
    NodeConnection left = current;
    if (left != null) {
      leave(left);
    }
    current = link;
    leaders.confirmed(link.address);
    leaders.follow(link.address, now);
    return left;
  }

  void learn(ClientReply.Members news) {
    leaders.members(news.index(), news.addresses());
  }

  /** Calls were served there; {@code leads}: one of them as only a leader does. */
  void succeeded(NodeConnection link, boolean leads) {
    if (!leads && link.leaderRequest != 0) {
      return; // the search for a leader goes on, at its pace
    }
    redirectsInARow = 0;
    lost = null;
    retries.succeeded();
    leaders.confirmed(link.address);
    if (home != null && link == current && link.address.equals(home.address)) {
      home.served();
    }
    if (!leads) {
      return;
    }
    link.probing = false;
    link.hasLed = true;
    if (link == current) {
      counters.leads(link.address);
    } else if (current == null) {
      leaders.follow(link.address, now); // given up for its silence, and it leads all the same
    }
  }

  /** Stays with this link, but lets it rest. */
  void pause() {
    pauseUntilNanos = now + retries.backOffNanos();
  }

  private void pauseSearch() {
    pauseUntilNanos = now + retries.searchNanos();
  }

  /** Follows a hint at once if it can be believed; otherwise the next address has its turn. */
  void redirect(NodeConnection from, @Nullable String hint) {
    if (from.address.equals(hint)) {
      pauseSearch(); // it leads, but is not ready yet
      return;
    }
    leave(from);
    if (!leaders.follow(hint, now)) {
      leaders.rotate(now);
      pauseSearch();
      return;
    }
    counters.redirects.incrementAndGet();
    if (++redirectsInARow > FREE_REDIRECTS * leaders.addresses().size()) {
      pause(); // they point at each other
    }
  }

  /** The connection is gone; says whether it was the current one. */
  boolean lost(NodeConnection link) {
    link.open = false;
    link.writable = false;
    link.closed = true;
    if (link != current) {
      lingering.remove(link);
      if (standby != null) {
        standby.lost(link);
      }
      return false;
    }
    // The first time it may have been the connection alone: a hint to it is followed after a pause.
    boolean again = link.address.equals(lost);
    lost = link.address;
    turnAway(link, again ? limits.maxBackOffNanos() : 0);
    return true;
  }

  /** The current link, if it owed answers, or was to open, for too long without a word. */
  @Nullable NodeConnection silent() {
    NodeConnection link = current;
    return link != null
            && link.isWaiting()
            && now - link.silentSinceNanos >= limits.attemptTimeoutNanos()
        ? link
        : null;
  }

  /** Gives a silent link up: hints to it come from nodes that have not noticed yet. */
  void giveUp(NodeConnection link) {
    leave(link);
    turnAway(link, limits.attemptTimeoutNanos());
  }

  /** Leaves a node that will not serve this client for now. */
  void shun(NodeConnection link) {
    if (link == current) {
      leave(link);
      turnAway(link, limits.attemptTimeoutNanos());
    }
  }

  /** Every address that is known. */
  Collection<String> addresses() {
    return leaders.addresses();
  }

  private void turnAway(NodeConnection link, long suspicionNanos) {
    current = null;
    pauseSearch();
    leaders.suspect(link.address, Math.max(pauseUntilNanos, now + suspicionNanos));
    leaders.rotate(now);
  }

  private void leave(NodeConnection link) {
    current = null;
    if (link.inFlight.isEmpty()) {
      release(link);
    } else {
      link.lingerUntilNanos = now + limits.attemptTimeoutNanos();
      lingering.add(link);
    }
  }

  private void release(NodeConnection link) {
    if (standby != null && link.follows && link.inFlight.isEmpty()) {
      standby.keep(link);
    } else {
      link.close();
    }
  }

  /** Closes the links that owe nothing any more, or owe it for too long. */
  void dropLingering() {
    if (home != null && home.untilNextNanos(now) <= 0) {
      home.dropScout();
    }
    Iterator<NodeConnection> links = lingering.iterator();
    while (links.hasNext()) {
      NodeConnection link = links.next();
      if (link.inFlight.isEmpty() || link.lingerUntilNanos - now <= 0) {
        links.remove();
        release(link);
      }
    }
  }

  void closeAll() {
    closeStandby();
    if (home != null) {
      home.dropScout();
    }
    NodeConnection link = current;
    if (link != null) {
      leave(link);
    }
    lingering.forEach(NodeConnection::close);
    lingering.clear();
  }

  /** Closes all but the current link, which may linger for one last answer. */
  void closeAllButCurrent() {
    closeStandby();
    lingering.forEach(NodeConnection::close);
    lingering.clear();
    NodeConnection link = current;
    if (link != null) {
      leave(link);
    }
  }

  private void closeStandby() {
    if (standby != null) {
      standby.close();
    }
  }

  /** No link is left. */
  boolean isOver() {
    return current == null && lingering.isEmpty();
  }

  /** Until something is due here; {@code working}: there are calls without an outcome. */
  long untilNextNanos(boolean working) {
    long wait = home == null ? Long.MAX_VALUE : home.untilNextNanos(now);
    for (NodeConnection link : lingering) {
      wait = Math.min(wait, link.lingerUntilNanos - now);
    }
    if (!working) {
      return wait;
    }
    if (pauseUntilNanos - now > 0) {
      wait = Math.min(wait, pauseUntilNanos - now);
    }
    NodeConnection link = current;
    if (link != null && link.isWaiting()) {
      wait = Math.min(wait, link.silentSinceNanos + limits.attemptTimeoutNanos() - now);
      PendingCall oldest = link.inFlight.get(link.inFlight.lowest());
      if (oldest != null) {
        wait = Math.min(wait, oldest.repeatAtNanos(limits.attemptTimeoutNanos()) - now);
      }
    }
    return wait;
  }
}
