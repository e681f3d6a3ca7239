package io.bowline.raft.rocksdb;

import io.bowline.raft.TimerMap;
import io.bowline.raft.model.Codec;
import io.bowline.raft.rocksdb.engine.KeySpan;
import io.bowline.raft.runtime.date.GroupDate;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;

/// Names a set of timers in the database: the counterpart of a [TimerMap] in memory. Each key has
/// one deadline in replicated time, and timers with equal deadlines fire in the order in which they
/// were set. Declare it as a constant. Immutable and thread-safe.
///
/// ```java
/// EXPIRIES.schedule(tx, key, Duration.ofSeconds(30)); // set or renew, in a handler
/// EXPIRIES.remove(tx, key); // cancel
///
/// RocksService.of(VALUES).timers(EXPIRIES, (due, tx) -> tx.delete(VALUES, due)); // fire
/// ```
///
/// A [TimedRocksApplication] fires its timers itself, with [#removeDue(RocksTransaction)].
///
/// @param <K> the key type
public final class TimerTable<K> {
  /// A position in the firing order. The sequence number breaks ties.
  record Slot(long deadline, long sequence) implements Comparable<Slot> {
    static final Slot END = new Slot(Long.MAX_VALUE, Long.MAX_VALUE);

    @Override
    public int compareTo(Slot other) {
      int order = Long.compare(deadline, other.deadline);
      return order != 0 ? order : Long.compare(sequence, other.sequence);
    }

    boolean isBefore(Slot other) {
      return compareTo(other) < 0;
    }

    Slot next() {
      return new Slot(deadline, sequence + 1);
    }
  }

  private static final KeyCodec<Slot> SLOT_KEYS =
      KeyCodec.pair(Slot::new, Slot::deadline, KeyCodec.int64(), Slot::sequence, KeyCodec.int64());
  private static final Codec<Slot> SLOTS = Codec.of(SLOT_KEYS::encode, SLOT_KEYS::decode);

  /// Marks the first slot of the queue, and is absent if the queue is empty. It saves every command
  /// a scan, which would step over all recently fired timers.
  private static final String HEAD = "head";

  /// Marks the slot that was assigned last.
  private static final String LAST = "last";

  // Invariant: each is the inverse of the other.
  final Table<K, Slot> slots;
  private final Table<Slot, K> queue;

  private final Table<String, Slot> marks;

  final String name;

  /// Whether this is a [DateTable]'s, whose deadlines are in milliseconds since 1970.
  private final boolean hasDates;

  TimerTable(String name, KeyCodec<K> keys) {
    this.name = name;
    this.hasDates = name.endsWith(DateTable.SUFFIX);
    // An application's table names cannot contain a slash.
    slots = new Table<>(name + "/slots", keys, SLOTS);
    queue =
        new Table<>(
            name + "/queue", SLOT_KEYS, Codec.of(key -> keys.encode(key).clone(), keys::decode));
    marks = new Table<>(name + "/marks", KeyCodec.utf8(), SLOTS);
  }

  /// Declares a set of timers.
  ///
  /// @param name as for [Table#of]; a table may have the same name
  /// @throws IllegalArgumentException if the name is invalid
  public static <K> TimerTable<K> of(String name, KeyCodec<K> keys) {
    return new TimerTable<>(Table.requireValidName(name), keys);
  }

  /// Sets a timer to fire a delay after the current command, replacing any timer with the same key.
  ///
  /// @param delay any duration. A negative one counts as zero, and one that would overflow never
  ///   elapses
  public void schedule(RocksTransaction tx, K key, Duration delay) {
    long deadline = tx.timeNanos() + Math.max(0, TimeUnit.NANOSECONDS.convert(delay));
    put(tx, key, deadline < tx.timeNanos() ? Long.MAX_VALUE : deadline);
  }

  /// Sets a timer, replacing any timer with the same key.
  ///
  /// @param deadlineNanos a time on the clock of [RocksTransaction#timeNanos]
  public void put(RocksTransaction tx, K key, long deadlineNanos) {
    remove(tx, key);
    Slot slot = new Slot(deadlineNanos, tx.get(marks, LAST).map(Slot::sequence).orElse(0L) + 1);
    tx.put(marks, LAST, slot);
    tx.put(slots, key, slot);
    tx.put(queue, slot, key);
    tx.timerGaps(name).onTimerAdded(slot);
    tx.hasSetDueTimer |= deadlineNanos <= now(tx);
    Slot head = tx.get(marks, HEAD).orElse(Slot.END);
    if (slot.isBefore(head)) {
      tx.timerGaps(name).add(slot.next(), head);
      tx.put(marks, HEAD, slot);
    }
  }

  /// Returns the time in the unit of the deadlines. An unknown date is before all of them.
  private long now(RocksTransaction tx) {
    if (!hasDates) {
      return tx.timeNanos();
    }
    GroupDate date = tx.dateIn(tx.term());
    return date == null ? Long.MIN_VALUE : date.millisAt(tx.timeNanos());
  }

  /// Sets a timer again, after its handler has failed.
  void retry(RocksTransaction tx, K key, Duration delay) {
    if (hasDates) {
      put(tx, key, now(tx) + delay.toMillis());
    } else {
      schedule(tx, key, delay);
    }
  }

  /// Returns the replicated time of the first timer, or empty if none can fire in this term.
  OptionalLong nextDueTime(RocksView view, long term) {
    OptionalLong next = nextDeadline(view);
    if (!hasDates || next.isEmpty()) {
      return next;
    }
    GroupDate date = view.dateIn(term);
    return date == null
        ? OptionalLong.empty()
        : OptionalLong.of(date.timeNanosOf(next.getAsLong()));
  }

  /// Cancels the key's timer, if it has one.
  public void remove(RocksTransaction tx, K key) {
    // The head is read for every command, so it is cached, and the key's slot rarely is.
    Optional<Slot> head = tx.get(marks, HEAD);
    Optional<Slot> slot = head.isPresent() ? tx.get(slots, key) : Optional.empty();
    if (slot.isPresent()) {
      tx.delete(slots, key);
      dequeue(tx, slot.get());
      if (slot.equals(head)) {
        advanceHead(tx, slot.get());
      }
    }
  }

  /// Removes the timers that are due at the current command, and returns their keys in firing
  /// order. Call it at the start of every command.
  public List<K> removeDue(RocksTransaction tx) {
    return removeDue(tx, Integer.MAX_VALUE);
  }

  /// Like [#removeDue(RocksTransaction)], but bounds the transaction when very many timers are due
  /// at once. The leader proposes further ticks for the rest.
  ///
  /// @param limit the most timers to remove; not negative
  public List<K> removeDue(RocksTransaction tx, int limit) {
    long now = now(tx);
    Optional<Slot> head = tx.get(marks, HEAD);
    if (head.isEmpty() || head.get().deadline() > now) {
      return List.of();
    }
    List<Map.Entry<Slot, K>> due =
        tx.scan(queue.range().from(head.get()).through(new Slot(now, Long.MAX_VALUE)))
            .limit(limit)
            .toList();
    for (Map.Entry<Slot, K> timer : due) {
      dequeue(tx, timer.getKey());
      tx.delete(slots, timer.getValue());
    }
    advanceHead(tx, due.isEmpty() ? head.get() : due.getLast().getKey());
    return due.stream().map(Map.Entry::getValue).toList();
  }

  private void dequeue(RocksTransaction tx, Slot slot) {
    TimerGaps gaps = tx.timerGaps(name);
    tx.delete(queue, slot);
    gaps.add(slot, slot.next());
    tx.timerGapRepairs.add(() -> gaps.onTimerAdded(slot));
  }

  /// Marks the first timer, which is not before `start`. Scans only between the gaps.
  private void advanceHead(RocksTransaction tx, Slot start) {
    TimerGaps gaps = tx.timerGaps(name);
    Optional<Slot> first = Optional.empty();
    for (Slot from = gaps.skip(start); first.isEmpty() && from.isBefore(Slot.END); ) {
      Slot end = gaps.nextStart(from);
      first = tx.keys(queue.range().from(from).before(end)).findFirst();
      from = gaps.skip(end);
    }
    first.ifPresentOrElse(head -> tx.put(marks, HEAD, head), () -> tx.delete(marks, HEAD));
  }

  /// Returns the key's deadline in nanoseconds, or empty if it has no timer.
  public OptionalLong get(RocksView view, K key) {
    return deadlineOf(view.get(slots, key));
  }

  /// Returns the earliest deadline, for [TimedRocksApplication#nextDeadline].
  public OptionalLong nextDeadline(RocksView view) {
    return deadlineOf(view.get(marks, HEAD));
  }

  Optional<K> firstKey(RocksView view) {
    return view.get(marks, HEAD).flatMap(head -> view.get(queue, head));
  }

  /// Returns a span that has a row exactly if the named table has a pending timer.
  static KeySpan headSpan(String name) {
    return new TimerTable<>(name, KeyCodec.bytes()).marks.range().withPrefix(HEAD).span;
  }

  private static OptionalLong deadlineOf(Optional<Slot> slot) {
    return slot.isPresent() ? OptionalLong.of(slot.get().deadline()) : OptionalLong.empty();
  }
}
