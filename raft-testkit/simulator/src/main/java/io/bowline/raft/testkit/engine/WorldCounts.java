package io.bowline.raft.testkit.engine;

import java.util.Arrays;

/// Counts each machine's events and sent messages, in constant time per update. Not thread-safe.
public final class WorldCounts {
  /// One more than the number of event kinds, because their codes start at 1.
  private static final int KINDS = Event.Kind.values().length + 1;

  /// The number of events per machine and kind, at `machineIndex * KINDS + kindCode`.
  private long[] events = new long[8 * KINDS];

  private long[] requests = new long[8];
  private long[] replies = new long[8];
  private long[] bytes = new long[8];
  private long largest;

  /// Creates empty counters, which grow as machines appear.
  public WorldCounts() {}

  /// Counts an event, unless it belongs to no machine.
  void event(Event event) {
    int slot = event.slot();
    if (slot >= 0) {
      ensureCapacity(slot);
      events[slot * KINDS + event.kind().code()]++;
    }
  }

  /// Counts a message of `length` bytes sent by a node.
  public void sent(int slot, boolean isReply, int length) {
    ensureCapacity(slot);
    requests[slot] += isReply ? 0 : 1;
    replies[slot] += isReply ? 1 : 0;
    bytes[slot] += length;
    largest = Math.max(largest, length);
  }

  /// Returns the size in bytes of the largest message sent in this run.
  public long largest() {
    return largest;
  }

  private void ensureCapacity(int slot) {
    if (slot >= requests.length) {
      int larger = 2 * slot;
      events = Arrays.copyOf(events, larger * KINDS);
      requests = Arrays.copyOf(requests, larger);
      replies = Arrays.copyOf(replies, larger);
      bytes = Arrays.copyOf(bytes, larger);
    }
  }

  private long events(int slot, Event.Kind kind) {
    return events[slot * KINDS + kind.code()];
  }

  /// Returns a machine's resource usage so far, combined with the given disk counters.
  public Spent of(int slot, long fsyncs, long readBacks) {
    ensureCapacity(slot);
    return new Spent(
        events(slot, Event.Kind.TURN),
        events(slot, Event.Kind.TIMER),
        events(slot, Event.Kind.DELIVERY),
        events(slot, Event.Kind.CONNECTION),
        requests[slot],
        replies[slot],
        bytes[slot],
        fsyncs,
        readBacks);
  }
}
