package io.bowline.raft.client;

import io.bowline.raft.client.ConnectionTable.Role;
import io.bowline.raft.protocol.ClientReply;
import java.util.Collection;
import java.util.List;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Chooses the node that receives one dispatcher's requests: it decides when to dial, when to leave
/// a node, and how long to back off. [LeaderCache] picks the address, and [ConnectionTable] holds
/// the connections.
///
/// Whenever the client leaves an open connection, its unanswered writes are queued again. A query
/// has no session, so nodes cannot recognize its copies. It keeps waiting on its connection until
/// the node refuses it or stops answering probes.
///
/// By default, backoff grows from 10 to 200 ms with jitter, and resets on success. Owned by the
/// client loop.
final class ConnectionRouter {
  /// Guards against nodes that redirect the client to each other in a cycle. After this many
  /// consecutive redirects per known address, the client waits before it follows each further one.
  private static final int REDIRECTS_BEFORE_BACKOFF = 2;

  /// The share of `attemptTimeout` after which the client dials further addresses.
  private static final int SLOW_DIAL_DIVISOR = 10;

  /// Enough for a group of five, without dialling every host of a long address list.
  private static final int MAX_EXTRA_DIALS = 4;

  private final ClientLimits limits;
  private final SendQueue queue;
  private final Consumer<NodeConnection> dialer;
  private final RandomGenerator random;
  private final ClientCounters counters;

  /// The preferred node for reads, or null if this router follows the leader.
  private final @Nullable PreferredReadNode preferred;

  private final ConnectionTable table;
  private final LeaderCache leaders;
  private final RetryPolicy retries;
  private long now;
  private long pauseUntilNanos;
  private long redialAtNanos;
  private long standbyRefreshAtNanos;
  private int redirectsInARow;

  /// False if standby connections are disabled, or the client is closed.
  private boolean keepsStandby;

  /// Whether the client has had a call that only the leader can serve.
  private boolean needsLeader;

  /// True until a connection has opened or [#dialOtherAddresses] has run.
  private boolean mayDialOthers;

  /// The address of the last lost connection. Cleared when a request succeeds.
  private @Nullable String lastLostAddress;

  ConnectionRouter(
      ClientLimits limits,
      @Nullable String readFrom,
      SendQueue queue,
      Consumer<NodeConnection> dialer,
      RandomGenerator random,
      ClientCounters counters,
      long nowNanos) {
    this.limits = limits;
    this.queue = queue;
    this.dialer = dialer;
    this.random = random;
    this.counters = counters;
    this.preferred =
        readFrom == null ? null : new PreferredReadNode(readFrom, limits.attemptTimeoutNanos());
    this.keepsStandby = limits.standby() && readFrom == null;
    this.mayDialOthers = keepsStandby;
    List<String> given =
        Stream.concat(Stream.ofNullable(readFrom), limits.addresses().stream()).distinct().toList();
    this.leaders =
        new LeaderCache(
            given,
            limits.configuredAddressesOnly(),
            readFrom == null ? random.nextInt(given.size()) : 0);
    // Reusing a connection through a load balancer would lead to the same follower forever.
    this.table =
        new ConnectionTable(
            limits.attemptTimeoutNanos(),
            address -> keepsStandby && leaders.members().contains(address));
    this.retries = new RetryPolicy(random, limits.backOffNanos(), limits.maxBackOffNanos());
    this.now = nowNanos;
    this.pauseUntilNanos = nowNanos;
    this.redialAtNanos = nowNanos;
    this.standbyRefreshAtNanos = nowNanos;
  }

  void beginIteration(long nowNanos) {
    now = nowNanos;
  }

  void onCallAccepted(PendingCall call) {
    needsLeader |= call.needsLeader();
  }

  @Nullable NodeConnection current() {
    return table.current();
  }

  private boolean isCurrentAddress(String address) {
    NodeConnection link = current();
    return link != null && link.address.equals(address);
  }

  /// Whether the current node has accepted the handshake, and so reports changes of the members.
  boolean isConnected() {
    NodeConnection link = current();
    return link != null && link.isAccepted();
  }

  /// Returns all known addresses.
  Collection<String> addresses() {
    return leaders.addresses();
  }

  boolean isDoubtful(String address) {
    return leaders.doubtful().contains(address);
  }

  void updateMembers(ClientReply.Members update) {
    leaders.members(update.founding(), update.index(), update.addresses());
  }

  // ---- dialling

  /// Returns the connection to send on, or null if none is writable yet. Dials if necessary.
  @Nullable NodeConnection writable() {
    if (pauseUntilNanos - now > 0) {
      return null;
    }
    NodeConnection link = current();
    if (link == null) {
      link = switchTo(leaders.target());
    } else if (keepsStandby && link.servedAsLeader() && standbyRefreshAtNanos - now <= 0) {
      refreshStandby(link.address);
    }
    if (untilSlowDialNanos(link) <= 0) {
      dialOtherAddresses();
    }
    if (link.isDialing()) {
      link = preferOpenSpare(link);
    }
    return link.isWritable() ? link : null;
  }

  /// Lets an open spare replace the current dial, if there is one. Returns the current connection.
  private NodeConnection preferOpenSpare(NodeConnection dialing) {
    NodeConnection spare =
        table.find(
            Role.SPARE, link -> !link.isDialing() && leaders.addresses().contains(link.address));
    if (spare == null) {
      return dialing;
    }
    table.move(dialing, Role.SPARE, now);
    table.move(spare, Role.CURRENT, now);
    leaders.follow(spare.address, now);
    return spare;
  }

  /// Makes a connection to the address current. Dials only if no standby or spare is open there.
  private NodeConnection switchTo(String address) {
    if (keepsStandby) {
      // The leader is probably changing. Delay new idle connections, which would add load while
      // every client is looking for the new leader.
      postponeStandbyRefresh();
    }
    table.closeIf(Role.STANDBY, link -> link.address.equals(address) && link.isDialing());
    NodeConnection idle = table.find(Role.STANDBY, address);
    if (idle == null) {
      idle = table.find(Role.SPARE, link -> link.address.equals(address) && !link.isDialing());
    }
    if (idle == null) {
      return dial(address, Role.CURRENT);
    }
    idle.forgetRole();
    table.move(idle, Role.CURRENT, now);
    return idle;
  }

  private NodeConnection dial(String address, Role role) {
    NodeConnection link = new NodeConnection(address, limits, now);
    table.add(link, role, now);
    counters.connects.incrementAndGet();
    dialer.accept(link);
    return link;
  }

  /// Gives each follower a standby connection, and closes those that are stuck or not needed.
  private void refreshStandby(String leader) {
    postponeStandbyRefresh();
    List<String> members = leaders.members();
    table.closeIf(Role.STANDBY, link -> !link.isAccepted() || !members.contains(link.address));
    for (String member : members) {
      if (!member.equals(leader) && table.find(Role.STANDBY, member) == null) {
        dial(member, Role.STANDBY);
      }
    }
  }

  /// The delay is random, so that clients do not all reconnect to a node at once.
  private void postponeStandbyRefresh() {
    long interval = limits.attemptTimeoutNanos();
    standbyRefreshAtNanos = now + interval + random.nextLong(interval);
  }

  private long untilSlowDialNanos(NodeConnection link) {
    return mayDialOthers
        ? limits.attemptTimeoutNanos() / SLOW_DIAL_DIVISOR - link.silenceNanos(now)
        : Long.MAX_VALUE;
  }

  /// Dials the other configured addresses while a new client's first dial is slow. If the first
  /// node is a distant follower, its redirect then costs one round trip instead of another dial.
  private void dialOtherAddresses() {
    mayDialOthers = false;
    limits.addresses().stream()
        .filter(address -> !isCurrentAddress(address))
        .limit(MAX_EXTRA_DIALS)
        .forEach(this::dialSpare);
  }

  /// Dials the doubtful addresses in the background, while the client has no open current
  /// connection. The search passes over those addresses, even in a redirect, until one of these
  /// dials opens; see [LeaderCache]. The dispatcher stops calling this when it is closed, or one
  /// `timeout` after its last call.
  void dialDoubtfulAddresses() {
    if (untilRedialNanos() <= 0) {
      // A long attemptTimeout must not delay the return to a leader that is back, but each backoff
      // allows only one round of dials.
      long interval =
          Math.min(limits.attemptTimeoutNanos() / SLOW_DIAL_DIVISOR, limits.maxBackOffNanos());
      redialAtNanos = now + Math.max(interval, pauseUntilNanos - now);
      leaders.doubtful().forEach(this::dialSpare);
    }
  }

  private long untilRedialNanos() {
    NodeConnection link = current();
    boolean isOpen = link != null && !link.isDialing();
    return isOpen || leaders.doubtful().isEmpty() ? Long.MAX_VALUE : redialAtNanos - now;
  }

  /// Dials an address unless it is the current one, or an earlier dial of it still has time.
  private void dialSpare(String address) {
    if (isCurrentAddress(address)) {
      return;
    }
    for (NodeConnection link : table.all(Role.SPARE)) {
      if (link.address.equals(address) && link.isDialing()) {
        if (link.untilUnresponsiveNanos(now) > 0) {
          return;
        }
        link.retire(); // the new dial must not join this one
      }
    }
    dial(address, Role.SPARE);
  }

  /// Returns the spare connection that carries the call's latest attempt, or null.
  @Nullable NodeConnection spareThatAwaits(PendingCall call) {
    return table.find(Role.SPARE, link -> link.awaits(call, call.requestId()));
  }

  /// Dials the preferred node for reads from time to time, while reads go to another node. Returns
  /// that trial connection once it is open and needs its handshake sent, and null otherwise.
  @Nullable NodeConnection trialAwaitingHandshake() {
    NodeConnection link = current();
    if (preferred == null || link == null || link.address.equals(preferred.address)) {
      return null;
    }
    if (table.all(Role.TRIAL).isEmpty() && preferred.tryStartTrial(now)) {
      dial(preferred.address, Role.TRIAL);
    }
    return table.find(Role.TRIAL, trial -> trial.isWritable() && trial.isUnused());
  }

  // ---- opened connections and successful replies

  /// Marks the connection open. Returns true for a standby, which needs its handshake at once.
  boolean onOpened(NodeConnection link) {
    mayDialOthers = false;
    if (!link.isClosed()) {
      link.onOpened(now);
      leaders.opened(link.address);
    }
    return table.is(link, Role.STANDBY);
  }

  /// Moves the reads back to their preferred node, if this was the handshake of a trial.
  void onHandshakeAccepted(NodeConnection link) {
    if (table.is(link, Role.TRIAL)) {
      replaceCurrent(link);
    }
  }

  /// Resumes a connection that the client left for its silence, after a late reply has shown that
  /// its node is a slow leader. On a new connection, one call at a time would wait in the same
  /// queue. The client stays where it is if another node has answered as the leader since.
  void returnToSlowLeader(NodeConnection link) {
    NodeConnection current = current();
    boolean hasFoundLeader = current != null && current.servedAsLeader();
    if (!hasFoundLeader && table.mayBeSlowLeader(link)) {
      replaceCurrent(link);
    }
  }

  private void replaceCurrent(NodeConnection link) {
    leaveCurrent();
    table.move(link, Role.CURRENT, now);
    leaders.confirmed(link.address);
    leaders.follow(link.address, now);
  }

  /// Records that requests succeeded on a connection, which normally resets the backoff. `leads` is
  /// true if only a leader could have served one of them, which proves that the node is the leader.
  void succeeded(NodeConnection link, boolean leads) {
    if (!leads && link.hasAskedLeader()) {
      // Any member could have sent these replies. The client also needs the leader and may not
      // have found it yet, so do not reset the backoff.
      return;
    }
    redirectsInARow = 0;
    lastLostAddress = null;
    retries.reset();
    NodeConnection current = current();
    // A follower's reply does not end the search for the leader, whose dial may still be opening.
    if (leads || !needsLeader) {
      leaders.confirmed(link.address);
      if (link == current && table.hasExpiring()) {
        table.closeAll(Role.SPARE);
      }
    }
    if (preferred != null && link == current && link.address.equals(preferred.address)) {
      preferred.served();
    }
    if (!leads) {
      return;
    }
    link.onServedAsLeader();
    if (link == current) {
      counters.recordLeader(link.address);
    } else if (current == null && !link.repliedNotServed()) {
      // The client had given up on this node, but its late reply shows that it is the leader.
      // Return to it.
      leaders.follow(link.address, now);
    }
  }

  // ---- leaving a node, and backing off

  /// Chooses the next node after `from`, the current connection, refused a request. Switches
  /// immediately to `hint`, the leader address in the refusal. If there is no hint or that address
  /// failed recently, backs off and tries the next known address.
  void redirect(NodeConnection from, @Nullable String hint) {
    if (from.address.equals(hint)) {
      // The node refused the request but named itself as leader, so it is not ready yet. Wait and
      // retry there.
      pauseSearch();
      return;
    }
    leaveCurrent();
    if (!leaders.follow(hint, now)) {
      recordMiss(from);
      leaders.rotate(now);
      pauseSearch();
      return;
    }
    counters.redirects.incrementAndGet();
    if (++redirectsInARow > REDIRECTS_BEFORE_BACKOFF * leaders.addresses().size()) {
      pause(); // the nodes are redirecting in a cycle
    }
  }

  /// Switches away from a node that does not have the client's group, and ignores redirects to that
  /// node for a while.
  void avoid(NodeConnection link) {
    queue.retryWrites(link);
    if (link == current()) {
      recordMiss(link);
      leaveCurrent();
      suspectAndRotate(link, limits.attemptTimeoutNanos());
    }
  }

  /// Retries the requests of a closed connection, and returns whether it was the current one.
  boolean onClosed(NodeConnection link) {
    if (link.isDialing()) {
      leaders.dialFailed(link.address);
    }
    boolean wasCurrent = link == current();
    link.onClosed();
    table.onClosed(link);
    queue.retryAll(link);
    if (wasCurrent) {
      // If the connection broke only once, the node may still be healthy, so keep following
      // redirects to it. If it broke twice in a row, ignore those redirects for a while.
      boolean again = link.address.equals(lastLostAddress);
      lastLostAddress = link.address;
      suspectAndRotate(link, again ? limits.maxBackOffNanos() : 0);
    }
    return wasCurrent;
  }

  /// Switches away from a node that does not respond. Redirects to that node are ignored for a
  /// while, because other nodes may not have noticed the failure and still name it as leader.
  private void abandon(NodeConnection link) {
    boolean isAlive = link.untilDeadNanos(now) > 0;
    // The next dial must not join an unfinished one, which TCP retries ever more slowly. Nor must
    // it share a gateway's network connection, which leads to the same dead node.
    if (!isAlive && (link.isDialing() || leaders.mayBeGateway(link.address))) {
      link.retire();
    }
    if (link.isDialing()) {
      leaders.dialFailed(link.address);
    }
    queue.retryWrites(link);
    table.leaveSilent(link, now);
    // A slow query alone is no reason to keep other calls away from the leader.
    boolean isOnlySlow =
        isAlive && !link.hasUnanswered(call -> call.kind != PendingCall.Kind.QUERY);
    suspectAndRotate(link, isOnlySlow ? 0 : limits.attemptTimeoutNanos());
  }

  private void leaveCurrent() {
    NodeConnection link = current();
    if (link != null) {
      queue.retryWrites(link);
      table.leaveCurrent(now);
    }
  }

  private void recordMiss(NodeConnection link) {
    if (leaders.recordMiss(link.address)) {
      link.retire();
    }
  }

  private void suspectAndRotate(NodeConnection link, long suspicionNanos) {
    pauseSearch();
    leaders.suspect(link.address, Math.max(pauseUntilNanos, now + suspicionNanos));
    leaders.rotate(now);
  }

  /// Backs off without switching connections.
  void pause() {
    pauseUntilNanos = now + retries.backOffNanos();
  }

  private void pauseSearch() {
    pauseUntilNanos = now + retries.searchNanos();
  }

  /// Resets the backoff when a call arrives after an idle period, so that old failures do not delay
  /// it.
  void resetStaleBackoff() {
    if (now - pauseUntilNanos > limits.maxBackOffNanos()) {
      retries.reset();
    }
  }

  // ---- timeouts

  void closeExpired() {
    table.expire(now);
  }

  /// Leaves a node that has been silent for `attemptTimeout`, resends overdue requests and sends
  /// probes. Returns the connection that the client has left, or null.
  @Nullable NodeConnection checkTimeouts() {
    NodeConnection current = current();
    boolean isSilent =
        current != null && current.isWaiting() && current.untilUnresponsiveNanos(now) <= 0;
    if (current != null && isSilent) {
      abandon(current);
    }
    if (table.hasExpiring()) {
      table.all(Role.LINGERING).forEach(this::checkQueries);
    }
    if (current != null && !isSilent) {
      queue.retryOverdue(current);
      probeIfDue(current);
    }
    return isSilent ? current : null;
  }

  private void checkQueries(NodeConnection lingering) {
    // A copy of a query would run too, so it is resent only if the probe is unanswered as well.
    if (lingering.mayAwaitQuery() && lingering.untilDeadNanos(now) <= 0) {
      queue.retryAll(lingering);
    }
    probeIfDue(lingering);
  }

  private void probeIfDue(NodeConnection link) {
    if (link.untilProbeNanos(now) <= 0) {
      link.sendProbe(now);
    }
  }

  /// Returns nanoseconds until the next deadline. `working` is true if calls are pending.
  long untilNextNanos(boolean working) {
    long wait = table.untilExpiryNanos(now);
    if (!working) {
      return wait;
    }
    wait = Math.min(wait, untilRedialNanos());
    if (pauseUntilNanos - now > 0) {
      wait = Math.min(wait, pauseUntilNanos - now);
    }
    if (table.hasExpiring()) {
      wait = Math.min(wait, untilQueryCheckNanos());
    }
    NodeConnection link = current();
    if (link != null && link.isWaiting()) {
      wait = Math.min(wait, untilSlowDialNanos(link));
      wait = Math.min(wait, link.untilUnresponsiveNanos(now));
      wait = Math.min(wait, link.untilProbeNanos(now));
      wait = Math.min(wait, link.untilResendNanos(now));
    }
    return wait;
  }

  private long untilQueryCheckNanos() {
    long wait = Long.MAX_VALUE;
    for (NodeConnection link : table.all(Role.LINGERING)) {
      if (link.mayAwaitQuery()) {
        wait = Math.min(wait, Math.min(link.untilProbeNanos(now), link.untilDeadNanos(now)));
      }
    }
    return wait;
  }

  // ---- closing

  /// Closes the spares, because no call needs them. While the search passes over addresses,
  /// unfinished dials continue, or a dial that takes longer than a call would never open.
  void onIdle() {
    if (!table.hasExpiring()) {
      return;
    }
    table.closeOpenSpares();
    if (leaders.areAllDoubtful()) {
      table.closeAll(Role.SPARE);
    }
  }

  void closeAll() {
    closeIdle();
    table.leaveCurrent(now);
    table.closeAll(Role.LINGERING);
  }

  /// Like [#closeAll], but the current connection lingers until its session is closed.
  void closeAllButCurrent() {
    closeIdle();
    table.closeAll(Role.LINGERING);
    table.leaveCurrent(now);
  }

  private void closeIdle() {
    keepsStandby = false;
    table.closeAll(Role.SPARE);
    table.closeAll(Role.STANDBY);
    table.closeAll(Role.TRIAL);
  }

  boolean hasNoConnections() {
    return table.isEmpty();
  }
}
