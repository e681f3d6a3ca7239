package io.bowline.raft.testkit.simulation;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * A binary heap of pending events, ordered by time, a random tie-breaker and insertion order. The
 * tie-breaker makes different seeds explore different orders of simultaneous events.
 */
final class EventQueue {
  private final Prng ties;
  private @Nullable Event[] heap = new Event[256];
  private int size;
  private long sequence;

  EventQueue(Prng ties) {
    this.ties = ties;
  }

  int size() {
    return size;
  }

  void add(Event event, long time) {
    long tie = event.kind() == Event.Kind.INJECTION ? Long.MIN_VALUE : ties.nextLong();
    event.setOrder(time, tie, sequence++);
    if (size == heap.length) {
      heap = Arrays.copyOf(heap, size * 2);
    }
    int at = size++;
    while (at > 0) {
      int parent = (at - 1) >>> 1;
      Event above = at(parent);
      if (!event.isBefore(above)) {
        break;
      }
      heap[at] = above;
      at = parent;
    }
    heap[at] = event;
  }

  /** Returns the next event without removing it, or null if the queue is empty. */
  @Nullable Event peek() {
    return size == 0 ? null : heap[0];
  }

  /** Removes and returns the next event, or returns null if the queue is empty. */
  @Nullable Event poll() {
    if (size == 0) {
      return null;
    }
    Event first = at(0);
    Event last = at(--size);
    heap[size] = null;
    if (size > 0) {
      siftDown(last);
    }
    return first;
  }

  private void siftDown(Event event) {
    int at = 0;
    int half = size >>> 1;
    while (at < half) {
      int child = 2 * at + 1;
      if (child + 1 < size && at(child + 1).isBefore(at(child))) {
        child++;
      }
      Event below = at(child);
      if (!below.isBefore(event)) {
        break;
      }
      heap[at] = below;
      at = child;
    }
    heap[at] = event;
  }

  private Event at(int i) {
    Event event = heap[i];
    if (event == null) {
      throw new AssertionError(
          "the event queue is corrupt: no event at heap index "
              + i
              + ", although its size is "
              + size);
    }
    return event;
  }
}
