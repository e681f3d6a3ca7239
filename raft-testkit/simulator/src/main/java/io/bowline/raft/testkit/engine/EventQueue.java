package io.bowline.raft.testkit.engine;

import java.util.PriorityQueue;
import org.jspecify.annotations.Nullable;

/// The pending events, ordered by time, a random tie-breaker and insertion order. The tie-breaker
/// makes different seeds explore different orders of simultaneous events.
final class EventQueue {
  private final Prng ties;
  private final PriorityQueue<Event> events = new PriorityQueue<>(Event::compareOrder);
  private long sequence;

  EventQueue(Prng ties) {
    this.ties = ties;
  }

  int size() {
    return events.size();
  }

  void add(Event event, long time) {
    long tie = event.kind() == Event.Kind.INJECTION ? Long.MIN_VALUE : ties.nextLong();
    event.setOrder(time, tie, sequence++);
    events.add(event);
  }

  /// Returns the next event without removing it, or null if the queue is empty.
  @Nullable Event peek() {
    return events.peek();
  }

  /// Removes and returns the next event, or returns null if the queue is empty.
  @Nullable Event poll() {
    return events.poll();
  }
}
