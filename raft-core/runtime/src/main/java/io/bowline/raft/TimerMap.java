package io.bowline.raft;

import java.time.Duration;
import java.util.AbstractMap;
import java.util.AbstractSet;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Set;
import java.util.Spliterator;
import java.util.Spliterators;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// The timers of an in-memory [TimedStateMachine]: a map from keys to deadlines in replicated time,
/// which iterates in firing order. Timers with equal deadlines fire in the order in which they were
/// set.
///
/// ```java
/// expiries.schedule(key, batch.timeNanos(), Duration.ofSeconds(30)); // set or renew
/// expiries.remove(key); // cancel
/// expiries.removeDue(batch.timeNanos()).forEach(values::remove); // fire
/// ```
///
/// For a snapshot, write the entries in iteration order. To restore it, [#put] them in that order.
/// Jackson does both for a field or record component declared as `TimerMap<K>`, if `K` can be the
/// key of a JSON object. Use `JacksonCodec.snapshotOf`, because `encode` sorts maps by key, and a
/// restored replica would then fire equal deadlines in another order.
///
/// Changes take logarithmic time. The entries do not support `setValue`. Not thread-safe.
///
/// @param <K> the key type; immutable, with `equals` and `hashCode`
public final class TimerMap<K> extends AbstractMap<K, Long> {
  /// The sequence number only breaks ties, so it may differ among replicas after a restore.
  private record Timer<K>(K key, long deadline, long sequence) implements Comparable<Timer<K>> {
    @Override
    public int compareTo(Timer<K> other) {
      int order = Long.compare(deadline, other.deadline);
      return order != 0 ? order : Long.compare(sequence, other.sequence);
    }
  }

  // Invariant: both hold the same timers. Only the ordered set is ever iterated.
  private final Map<K, Timer<K>> byKey = new HashMap<>();
  private final TreeSet<Timer<K>> byDeadline = new TreeSet<>();

  private long lastSequence;

  /// Creates an empty map.
  public TimerMap() {}

  /// Creates a copy.
  ///
  /// @param timers the deadline of each key. Its iteration order decides among equal deadlines
  public TimerMap(Map<? extends K, Long> timers) {
    putAll(timers);
  }

  /// Sets a timer to fire after a delay, replacing any timer with the same key.
  ///
  /// @param key the timer's key
  /// @param nowNanos the current command's [CommittedBatch#timeNanos]
  /// @param delay any duration. A negative one counts as zero, and one that would overflow never
  ///   elapses, so that a client's value cannot make `apply` throw
  public void schedule(K key, long nowNanos, Duration delay) {
    long deadline = nowNanos + Math.max(0, TimeUnit.NANOSECONDS.convert(delay));
    put(key, deadline < nowNanos ? Long.MAX_VALUE : deadline);
  }

  /// Sets a timer to fire at a deadline, replacing any timer with the same key.
  ///
  /// @param key the timer's key
  /// @param deadlineNanos a time on the clock of [CommittedBatch#timeNanos]
  /// @return the key's previous deadline, or null
  @Override
  public @Nullable Long put(K key, Long deadlineNanos) {
    Timer<K> timer = new Timer<>(Objects.requireNonNull(key, "key"), deadlineNanos, ++lastSequence);
    Long previous = remove(key);
    byKey.put(key, timer);
    byDeadline.add(timer);
    return previous;
  }

  /// Cancels a timer.
  ///
  /// @param key the timer's key
  /// @return its deadline, or null if there was none
  @Override
  public @Nullable Long remove(@Nullable Object key) {
    Timer<K> timer = byKey.remove(key);
    if (timer == null) {
      return null;
    }
    byDeadline.remove(timer);
    return timer.deadline();
  }

  /// Removes the timers that are due. Call it before each command.
  ///
  /// @param nowNanos the current command's [CommittedBatch#timeNanos]
  /// @return the keys whose deadline is at or before that time, in firing order. Later changes to
  ///   this map do not affect the list
  public List<K> removeDue(long nowNanos) {
    List<K> due = new ArrayList<>();
    while (isDue(nowNanos)) {
      K key = byDeadline.first().key();
      remove(key);
      due.add(key);
    }
    return due;
  }

  private boolean isDue(long nowNanos) {
    return !byDeadline.isEmpty() && byDeadline.first().deadline() <= nowNanos;
  }

  /// Returns the earliest deadline, for [TimedStateMachine#nextDeadline].
  ///
  /// @return the deadline, or empty if this map is empty
  public OptionalLong nextDeadline() {
    return isEmpty() ? OptionalLong.empty() : OptionalLong.of(byDeadline.first().deadline());
  }

  @Override
  public @Nullable Long get(@Nullable Object key) {
    Timer<K> timer = byKey.get(key);
    return timer == null ? null : timer.deadline();
  }

  @Override
  public boolean containsKey(@Nullable Object key) {
    return byKey.containsKey(key);
  }

  @Override
  public int size() {
    return byKey.size();
  }

  @Override
  public Set<Entry<K, Long>> entrySet() {
    return new Entries();
  }

  private final class Entries extends AbstractSet<Entry<K, Long>> {
    @Override
    public int size() {
      return byKey.size();
    }

    @Override
    public Spliterator<Entry<K, Long>> spliterator() {
      return Spliterators.spliterator(this, Spliterator.DISTINCT | Spliterator.ORDERED);
    }

    @Override
    public Iterator<Entry<K, Long>> iterator() {
      Iterator<Timer<K>> timers = byDeadline.iterator();
      return new Iterator<>() {
        private @Nullable K current;

        @Override
        public boolean hasNext() {
          return timers.hasNext();
        }

        @Override
        public Entry<K, Long> next() {
          Timer<K> timer = timers.next();
          current = timer.key();
          return Map.entry(timer.key(), timer.deadline());
        }

        @Override
        public void remove() {
          timers.remove();
          byKey.remove(current);
        }
      };
    }
  }
}
