package io.bowline.raft.runtime.date;

import static io.bowline.raft.runtime.date.GroupDate.toMillis;

import io.bowline.raft.model.NodeId;
import io.bowline.raft.runtime.exec.DeadlineTimer;
import io.bowline.raft.runtime.exec.NodeEnvironment;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;

/// Reads the wall clocks of the voters of all groups of a host that use dates.
///
/// Once a second, the host asks each such voter for its clock, however many groups they share. A
/// reading is kept as an offset from this host's monotonic clock, so this host's own wall clock is
/// only one reading among the others. Groups are notified only of changes, so that idle groups stay
/// asleep.
///
/// Thread-safe. Subscribers and the sender are called without the lock.
public final class HostClocks {
  private static final long MILLI = 1_000_000L;
  private static final long POLL_INTERVAL_NANOS = 1_000 * MILLI;

  /// Lets the groups that elect a leader at the same moment share one request.
  private static final long MIN_POLL_INTERVAL_NANOS = 10 * MILLI;

  /// A reading errs by up to half of its round trip.
  private static final long MAX_ROUND_TRIP_NANOS = 1_000 * MILLI;

  private static final long MAX_AGE_NANOS = 4_000 * MILLI;

  /// A host reports its clock if it is further than this from the majority's.
  public static final long MAX_ERROR_MILLIS = 1_000;

  /// Clocks agree if they are at most this far apart, so any two that are not reported agree.
  private static final long MAX_SPREAD_MILLIS = 2 * MAX_ERROR_MILLIS;

  /// Subscribers learn of a reading that has moved by more than this.
  private static final long NOTABLE_CHANGE_MILLIS = 100;

  /// A group that uses dates. Its methods are called on any thread, and must not block.
  public interface Subscriber {
    /// The hosts whose clocks count for the group.
    List<NodeId> voters();

    /// Whether the group wants to hear of every reading, and not only of changes.
    boolean awaitsReadings();

    /// Called after a reading has arrived, changed or expired.
    void onReadingsChanged();
  }

  /// Asks a host for its clock. The reply must reach [#onReply] with the same time.
  public interface Sender {
    void requestClock(NodeId to, long askedNanos);
  }

  /// One host's wall clock.
  ///
  /// @param offsetMillis that clock minus this host's monotonic clock
  /// @param notifiedMillis the offset of which the subscribers were last notified
  private record Reading(long askedNanos, long offsetMillis, long notifiedMillis) {}

  private final NodeId self;
  private final NodeEnvironment environment;
  private final Sender sender;
  private final DeadlineTimer timer;

  // Guarded by this object, as the timer is.
  private final Set<Subscriber> subscribers = new LinkedHashSet<>();
  private final Map<NodeId, Reading> readings = new TreeMap<>();
  private long earliestPollNanos;

  public HostClocks(NodeId self, NodeEnvironment environment, Sender sender) {
    this.self = self;
    this.environment = environment;
    this.sender = sender;
    this.timer = new DeadlineTimer(environment, this::runLocked, this::startPoll);
  }

  private synchronized void runLocked(Runnable task) {
    task.run();
  }

  /// Reads the clocks of the group's voters from now on.
  public synchronized void subscribe(Subscriber group) {
    subscribers.add(group);
    pollSoon();
  }

  /// Ends a subscription. After the last one, the host sends no more requests.
  public synchronized void unsubscribe(Subscriber group) {
    subscribers.remove(group);
    if (subscribers.isEmpty()) {
      timer.cancel();
    }
  }

  /// Asks all voters again, without waiting for the next second.
  public synchronized void pollSoon() {
    timer.fireBy(Math.max(environment.nanoTime(), earliestPollNanos));
  }

  private void startPoll() {
    if (!subscribers.isEmpty()) {
      long now = environment.nanoTime();
      earliestPollNanos = now + MIN_POLL_INTERVAL_NANOS;
      timer.fireBy(now + POLL_INTERVAL_NANOS);
      environment.retryingExecutor(NodeEnvironment.Stage.RAFT).execute(this::poll);
    }
  }

  private void poll() {
    long now = environment.nanoTime();
    if (removeExpired(now)) {
      subscribers().forEach(Subscriber::onReadingsChanged);
    }
    Set<NodeId> peers = new TreeSet<>();
    subscribers().forEach(group -> peers.addAll(group.voters()));
    peers.remove(self);
    peers.forEach(peer -> sender.requestClock(peer, now));
    onReply(self, now, environment.currentTimeMillis());
  }

  private synchronized boolean removeExpired(long now) {
    return readings.values().removeIf(reading -> now - reading.askedNanos() > MAX_AGE_NANOS);
  }

  private synchronized List<Subscriber> subscribers() {
    return List.copyOf(subscribers);
  }

  /// Takes the wall clock that a host had when this process's request reached it.
  public void onReply(NodeId from, long askedNanos, long wallMillis) {
    long roundTrip = environment.nanoTime() - askedNanos;
    if (roundTrip < 0 || roundTrip > MAX_ROUND_TRIP_NANOS) {
      return;
    }
    boolean isChange = store(from, askedNanos, wallMillis - toMillis(askedNanos + roundTrip / 2));
    for (Subscriber group : subscribers()) {
      if (isChange || group.awaitsReadings()) {
        group.onReadingsChanged();
      }
    }
  }

  private synchronized boolean store(NodeId host, long askedNanos, long offset) {
    Reading last = readings.get(host);
    if (last != null && askedNanos <= last.askedNanos()) {
      return false; // a duplicate, or overtaken by a newer reply
    }
    boolean isChange =
        last == null || Math.abs(offset - last.notifiedMillis()) > NOTABLE_CHANGE_MILLIS;
    readings.put(
        host,
        new Reading(askedNanos, offset, last == null || isChange ? offset : last.notifiedMillis()));
    return isChange;
  }

  /// Returns each host's wall clock as an offset from this host's monotonic clock, in milliseconds.
  ///
  /// @param sinceNanos readings that were requested before this time are left out
  public synchronized SortedMap<NodeId, Long> offsets(Collection<NodeId> hosts, long sinceNanos) {
    SortedMap<NodeId, Long> offsets = new TreeMap<>();
    for (NodeId host : hosts) {
      Reading reading = readings.get(host);
      if (reading != null && reading.askedNanos() >= sinceNanos) {
        offsets.put(host, reading.offsetMillis());
      }
    }
    return offsets;
  }

  /// Returns the median of the readings if a majority of all voters agree. Any majority of adjacent
  /// readings contains the median, so a minority cannot move it out of the majority's range.
  public static OptionalLong agreement(Collection<Long> readings, int voters) {
    long[] sorted = readings.stream().mapToLong(Long::longValue).sorted().toArray();
    int majority = voters / 2 + 1;
    for (int first = 0; first + majority <= sorted.length; first++) {
      if (sorted[first + majority - 1] <= sorted[first] + MAX_SPREAD_MILLIS) {
        return OptionalLong.of(sorted[(sorted.length - 1) / 2]);
      }
    }
    return OptionalLong.empty();
  }
}
