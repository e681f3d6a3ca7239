package io.bowline.raft.runtime.request;

import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Payload;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.runtime.exec.NodeEnvironment;
import io.bowline.raft.runtime.observe.NodeMetrics;
import io.bowline.raft.threads.DeferredWakeups;
import io.bowline.raft.transport.ClientHandshakes;
import io.bowline.raft.watch.WatchProtocol;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/// Remembers the topics that watchers wait on, and notifies them when a matching key is signalled.
///
/// A *registration* is a topic of one subscriber, which is a client connection or a local watch.
/// The apply stage adds it at the state that the query sees, so no signal can fall between the two.
/// Invariant: a registration ends with a notice, unless its subscriber is gone. Notices are only
/// hints, so an extra one costs a read and does no harm.
///
/// If a client's registration serves one small query, a signal starts a [Recheck] instead of ending
/// it. The notice then carries the reply, which saves the client a round trip.
///
/// All registrations end when signals might be missed: after a restore, and when the node stops
/// serving. Clients cannot register until it serves again, so they move to another member.
///
/// Thread-safe, because the apply stage may be the reason why the node does not serve. Notices are
/// sent outside the lock.
public final class WatchRegistry {
  static final int MAX_REGISTRATIONS = 65_536;
  static final int MAX_HOST_REGISTRATIONS = 262_144;

  /// How often registrations are checked for expiry, while there are any.
  static final long SWEEP_NANOS = 10_000_000_000L;

  /// Bounds the memory of a [Recheck].
  private static final int MAX_RECHECK_QUERY_BYTES = 256;

  /// Further watches get a plain notice, so that rechecks leave capacity for other reads.
  private static final int MAX_QUEUED_RECHECKS = 1024;

  /// Repeats a client's query on its behalf.
  public static final class Recheck {
    private final Payload query;
    private final LongConsumer start;

    /// Whether a read is queued that will see every signal so far.
    private boolean isQueued;

    /// `start` receives the time, and queues the read. The read calls [#onDequeued], and ends the
    /// registration unless it finds that the reply is not ready.
    public Recheck(Payload query, LongConsumer start) {
      this.query = query;
      this.start = start;
    }
  }

  /// Receives the notices of one subscriber. Must not block.
  private interface Notifier {
    /// Reports that these registrations have ended. An empty list stands for all of them.
    void send(List<String> topics);
  }

  private static final class Subscriber {
    final Object key;
    final Notifier notifier;

    /// When the registration of each topic expires.
    final Map<String, Long> expiries = new LinkedHashMap<>(2);

    /// Has a topic only if all watches of its registration have the same query.
    final Map<String, Recheck> rechecks = new LinkedHashMap<>(0);

    Subscriber(Object key, Notifier notifier) {
      this.key = key;
      this.notifier = notifier;
    }
  }

  private final NodeEnvironment environment;
  private final NodeMetrics metrics;
  private final AtomicInteger hostSize;

  /// This registry until it closes. A connection may outlive the node, and must not retain it.
  private final AtomicReference<@Nullable WatchRegistry> whileOpen = new AtomicReference<>(this);

  // Guarded by this.
  private final Map<String, Set<Subscriber>> byTopic = new LinkedHashMap<>();

  /// Contains the length of every topic in [#byTopic]. It is reset only when that is empty.
  private final BitSet topicLengths = new BitSet(0);

  private final Map<Object, Subscriber> subscribers = new LinkedHashMap<>();
  private final Set<Runnable> localWatches = new LinkedHashSet<>();
  private Map<Subscriber, List<String>> unsent = new LinkedHashMap<>();
  private List<Recheck> unstarted = new ArrayList<>(0);
  private int queuedRechecks;
  private @Nullable Runnable cancelSweep;
  private boolean serving;
  private boolean ended;

  /// The number of registrations. Written under the lock.
  private volatile int size;

  /// Whether [#flush] has notices to send or a new size to publish.
  private volatile boolean changed;

  public WatchRegistry(NodeEnvironment environment, NodeMetrics metrics, AtomicInteger hostSize) {
    this.environment = environment;
    this.metrics = metrics;
    this.hostSize = hostSize;
  }

  // ---- registering

  /// Registers a client's topic, or returns the refusal. Called by the apply stage.
  public @Nullable Refusal register(
      GroupId group, ReplyBuffer replies, String topic, long waitNanos, Recheck recheck) {
    ClientHandshakes connection = replies.connection();
    Refusal refusal;
    synchronized (this) {
      boolean isNew = !isRegistered(connection, topic);
      refusal =
          serving
              ? add(connection, topics -> sendNotices(replies, topics), topic, waitNanos)
              : new Refusal.Unconfirmed("the node is not serving, so it accepts no watches");
      if (refusal == null) {
        Map<String, Recheck> rechecks =
            Objects.requireNonNull(subscribers.get(connection)).rechecks;
        if (isNew && recheck.query.length() <= MAX_RECHECK_QUERY_BYTES) {
          rechecks.put(topic, recheck);
        } else {
          rechecks.computeIfPresent(
              topic, (_, old) -> old.query.equals(recheck.query) ? old : null);
        }
      }
    }
    AtomicReference<@Nullable WatchRegistry> registry =
        whileOpen; // The lambda must not capture this.
    connection.atEnd(group, "watches", () -> onDisconnected(registry.get(), connection));
    return refusal;
  }

  private static void sendNotices(ReplyBuffer replies, List<String> topics) {
    // A notice that exceeds the client's limit on replies would not arrive.
    if (topics.isEmpty()
        || topics.stream()
            .anyMatch(topic -> replies.checkReplySize(WatchProtocol.topicBytes(topic)) != null)) {
      replies.add(WatchProtocol.NOTICE_FOR_ALL);
    } else {
      topics.forEach(topic -> replies.add(WatchProtocol.notice(topic)));
    }
    replies.flush();
  }

  private static void onDisconnected(
      @Nullable WatchRegistry registry, ClientHandshakes connection) {
    if (registry != null) {
      registry.remove(connection);
    }
  }

  /// Counts a local watch until [#remove], or returns the refusal.
  public synchronized @Nullable Refusal admitLocal(Runnable wake) {
    if (localWatches.size() == WatchProtocol.MAX_WATCHES_PER_CALLER) {
      return overloaded(WatchProtocol.MAX_WATCHES_PER_CALLER);
    }
    localWatches.add(wake);
    return null;
  }

  /// Registers the topic of a local watch, or returns the refusal. Such a watch has no other member
  /// to move to, so it may wait on a node that does not serve. Called by the apply stage.
  public synchronized @Nullable Refusal registerLocal(Runnable wake, String topic, long waitNanos) {
    return ended || !localWatches.contains(wake)
        ? new Refusal.Unconfirmed("the node is closing or was removed")
        : add(wake, _ -> wake.run(), topic, waitNanos);
  }

  private @Nullable Refusal add(Object key, Notifier notifier, String topic, long waitNanos) {
    Subscriber subscriber = subscribers.get(key);
    if (subscriber == null) {
      subscriber = new Subscriber(key, notifier);
    }
    if (!subscriber.expiries.containsKey(topic)) {
      // Local watches may exceed the totals, so that clients cannot lock out the node's own code.
      int reserve = localWatches.contains(key) ? WatchProtocol.MAX_WATCHES_PER_CALLER : 0;
      if (size >= MAX_REGISTRATIONS + reserve) {
        return overloaded(MAX_REGISTRATIONS);
      } else if (hostSize.get() >= MAX_HOST_REGISTRATIONS + reserve) {
        return overloaded(MAX_HOST_REGISTRATIONS);
      } else if (subscriber.expiries.size() == WatchProtocol.MAX_WATCHES_PER_CALLER) {
        return overloaded(WatchProtocol.MAX_WATCHES_PER_CALLER);
      }
      subscribers.put(key, subscriber);
      if (byTopic.isEmpty()) {
        topicLengths.clear();
      }
      topicLengths.set(topic.length());
      byTopic.computeIfAbsent(topic, _ -> new LinkedHashSet<>(2)).add(subscriber);
      resize(1);
    }
    subscriber.expiries.merge(
        topic, environment.nanoTime() + waitNanos, (old, next) -> next - old > 0 ? next : old);
    scheduleSweep();
    return null;
  }

  private static Refusal overloaded(int limit) {
    return new Refusal.Overloaded(WatchProtocol.LIMIT_NAME, limit, limit);
  }

  @SuppressWarnings("NonAtomicVolatileUpdate") // The caller holds the lock.
  private void resize(int delta) {
    size += delta;
    hostSize.addAndGet(delta);
    changed = true;
  }

  public synchronized boolean isRegistered(ClientHandshakes connection, String topic) {
    Subscriber subscriber = subscribers.get(connection);
    return subscriber != null && subscriber.expiries.containsKey(topic);
  }

  /// Ends a client's registration. The notice makes any watch that still needs it read again.
  public void release(ClientHandshakes connection, String topic) {
    synchronized (this) {
      if (isRegistered(connection, topic)) {
        end(Objects.requireNonNull(subscribers.get(connection)), topic);
      }
    }
    flush();
  }

  /// Ends a client's registration. The caller sends the notice, with the reply that is ready.
  public synchronized void releaseSilently(ClientHandshakes connection, String topic) {
    if (isRegistered(connection, topic)) {
      unregister(Objects.requireNonNull(subscribers.get(connection)), topic);
    }
  }

  /// Forgets a closed connection or a finished local watch.
  public void remove(Object key) {
    synchronized (this) {
      localWatches.remove(key);
      Subscriber subscriber = subscribers.get(key);
      if (subscriber == null) {
        return;
      }
      List.copyOf(subscriber.expiries.keySet()).forEach(topic -> unregister(subscriber, topic));
    }
    flush();
  }

  private void unregister(Subscriber subscriber, String topic) {
    Set<Subscriber> others = Objects.requireNonNull(byTopic.get(topic));
    others.remove(subscriber);
    if (others.isEmpty()) {
      byTopic.remove(topic);
    }
    subscriber.expiries.remove(topic);
    subscriber.rechecks.remove(topic);
    if (subscriber.expiries.isEmpty()) {
      subscribers.remove(subscriber.key);
    }
    resize(-1);
  }

  /// Whether any watcher waits on this node.
  public boolean hasRegistrations() {
    return size > 0;
  }

  // ---- notifying

  /// Ends or rechecks the registrations whose topic is a prefix of the key. Called by the apply
  /// stage.
  public void signal(String key) {
    if (size > 0) {
      endMatching(key);
    }
  }

  /// Looks up only the prefixes that have a topic's length, so the number of topics does not
  /// matter.
  private synchronized void endMatching(String key) {
    for (int length = topicLengths.previousSetBit(key.length());
        length >= 0;
        length = topicLengths.previousSetBit(length - 1)) {
      String topic = key.substring(0, length);
      Set<Subscriber> waiting = byTopic.get(topic);
      if (waiting != null) {
        List.copyOf(waiting).forEach(subscriber -> endOrRecheck(subscriber, topic));
      }
    }
  }

  private void endOrRecheck(Subscriber subscriber, String topic) {
    Recheck recheck = subscriber.rechecks.get(topic);
    if (recheck == null || (!recheck.isQueued && queuedRechecks == MAX_QUEUED_RECHECKS)) {
      end(subscriber, topic);
    } else if (!recheck.isQueued) {
      recheck.isQueued = true;
      queuedRechecks++;
      unstarted.add(recheck);
      changed = true;
    }
  }

  /// Records that a recheck was refused, or starts at the present state.
  public synchronized void onDequeued(Recheck recheck) {
    if (recheck.isQueued) {
      recheck.isQueued = false;
      queuedRechecks--;
    }
  }

  private void end(Subscriber subscriber, String topic) {
    unregister(subscriber, topic);
    unsent.computeIfAbsent(subscriber, _ -> new ArrayList<>()).add(topic);
  }

  /// Sends the notices and starts the rechecks. The apply stage calls it after each iteration.
  public void flush() {
    if (!changed) {
      return;
    }
    Map<Subscriber, List<String>> notices;
    List<Recheck> rechecks;
    synchronized (this) {
      changed = false;
      notices = unsent;
      unsent = new LinkedHashMap<>();
      rechecks = unstarted;
      unstarted = new ArrayList<>(0);
    }
    long now = environment.nanoTime();
    DeferredWakeups.run(() -> rechecks.forEach(recheck -> recheck.start.accept(now)));
    notices.forEach((subscriber, topics) -> subscriber.notifier.send(topics));
    // Repeat if another thread changed the size, whose value this one may have overwritten.
    int published;
    do {
      published = size;
      metrics.setWatches(published);
    } while (published != size);
  }

  /// Ends all registrations.
  public void notifyEveryone() {
    List<Subscriber> all;
    synchronized (this) {
      if (size == 0) {
        return;
      }
      all = List.copyOf(subscribers.values());
      subscribers.clear();
      byTopic.clear();
      resize(-size);
    }
    all.forEach(subscriber -> subscriber.notifier.send(List.of()));
    flush();
  }

  /// Records whether the node serves its group.
  public void setServing(boolean isServing) {
    synchronized (this) {
      serving = isServing;
    }
    if (!isServing) {
      notifyEveryone();
    }
  }

  /// Refuses all later registrations, because the node has stopped or was removed. Also wakes the
  /// local watches that wait to repeat a refused read, because their timers may never fire.
  public void close() {
    List<Runnable> local;
    synchronized (this) {
      ended = true;
      local = List.copyOf(localWatches);
      if (cancelSweep != null) {
        cancelSweep.run();
      }
    }
    setServing(false);
    whileOpen.set(null);
    local.forEach(Runnable::run);
  }

  // ---- expiry

  private void scheduleSweep() {
    if (cancelSweep == null && size > 0 && !ended) {
      cancelSweep =
          environment.schedule(
              environment.nanoTime() + SWEEP_NANOS,
              () -> environment.executor(NodeEnvironment.Stage.APPLY).execute(this::sweep));
    }
  }

  /// Sends notices for expired registrations too, because the watcher's clock may be slower.
  private void sweep() {
    synchronized (this) {
      long now = environment.nanoTime();
      for (Subscriber subscriber : List.copyOf(subscribers.values())) {
        subscriber.expiries.entrySet().stream()
            .filter(expiry -> expiry.getValue() - now <= 0)
            .map(Map.Entry::getKey)
            .toList()
            .forEach(topic -> end(subscriber, topic));
      }
      cancelSweep = null;
      scheduleSweep();
    }
    flush();
  }
}
