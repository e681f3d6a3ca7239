package io.bowline.raft.runtime.session;

import io.bowline.raft.model.SessionKey;
import io.bowline.raft.model.SessionOpening;
import io.bowline.raft.runtime.session.SessionTable.Verdict;
import org.jspecify.annotations.Nullable;

/**
 * One session of a {@link SessionTable}: its answered sequences stand in a ring, slot {@code
 * sequence mod length}.
 */
final class SessionState {
  private static final int SMALLEST_RING = 8;

  final long id;
  final SessionKey key;

  /** Of its opener; empty for none. */
  final String name;

  long lastUsed;

  /** The number of its last use: orders sessions by their last use. */
  long used;

  long lowestWanted = 1;

  /** Of the replies kept, as they are encoded. */
  long bytes;

  /** Every sequence above is unanswered. */
  private long highest;

  private Verdict.@Nullable Duplicate[] ring = new Verdict.@Nullable Duplicate[SMALLEST_RING];

  /** A snapshot holds the ring, too: it is copied before it changes. */
  private boolean shared;

  /** The mark of each kept reply, in the ring's order: a reply is looked through once. */
  private long[] marks = new long[SMALLEST_RING];

  /** What never changes of its marks. */
  private final long mixedId;

  private final long mixedKey;

  /** Its neighbours in the order of last use; itself while it stands nowhere. */
  SessionState previous = this;

  SessionState next = this;

  SessionState(long id, SessionKey key, long openedAt) {
    this(id, new SessionOpening(key, ""), openedAt);
  }

  SessionState(long id, SessionOpening opening, long openedAt) {
    this.id = id;
    this.key = opening.key();
    this.name = opening.name();
    this.lastUsed = openedAt;
    this.mixedId = mix(id);
    this.mixedKey = mix(mix(mixedId + key.high()) + key.low() + name.hashCode());
  }

  boolean isNamed() {
    return !name.isEmpty();
  }

  void putBefore(SessionState other) {
    previous = other.previous;
    next = other;
    previous.next = this;
    other.previous = this;
  }

  void unlink() {
    previous.next = next;
    next.previous = previous;
    previous = this;
    next = this;
  }

  /** No higher sequence was answered. */
  long highest() {
    return highest;
  }

  Verdict.@Nullable Duplicate get(long sequence) {
    return sequence > highest ? null : ring[slot(sequence)];
  }

  /** Keeps it; returns its mark. */
  long put(long sequence, Verdict.Duplicate answered) {
    while (sequence - lowestWanted >= ring.length) {
      grow();
    }
    ownRing();
    long mark = mark(sequence, answered);
    ring[slot(sequence)] = answered;
    marks[slot(sequence)] = mark;
    bytes += answered.reply().length();
    highest = Math.max(highest, sequence);
    return mark;
  }

  /** Drops what is not wanted any more; returns the sum of its marks. */
  long discardBelow(long wanted) {
    long discarded = 0;
    for (long sequence = lowestWanted; sequence < wanted && sequence <= highest; sequence++) {
      int slot = slot(sequence);
      Verdict.Duplicate answered = ring[slot];
      if (answered != null) {
        ownRing();
        discarded += marks[slot];
        bytes -= answered.reply().length();
        ring[slot] = null;
      }
    }
    lowestWanted = wanted;
    return discarded;
  }

  /** As it is now; from here on the ring belongs to both. */
  SessionSnapshot.One capture() {
    shared = true;
    return new SessionSnapshot.One(this, highest, ring);
  }

  private void ownRing() {
    if (shared) {
      ring = ring.clone();
      shared = false;
    }
  }

  private void grow() {
    shared = false;
    Verdict.@Nullable Duplicate[] old = ring;
    long[] oldMarks = marks;
    ring = new Verdict.@Nullable Duplicate[old.length * 2];
    marks = new long[ring.length];
    for (long sequence = lowestWanted; sequence <= highest; sequence++) {
      int from = (int) (sequence & (old.length - 1));
      ring[slot(sequence)] = old[from];
      marks[slot(sequence)] = oldMarks[from];
    }
  }

  private int slot(long sequence) {
    return (int) (sequence & (ring.length - 1));
  }

  long mark() {
    return mix(mix(mixedKey + lastUsed) + lowestWanted);
  }

  private long mark(long sequence, Verdict.Duplicate answered) {
    return mix(mix(mixedId + sequence) + mix(answered.index()) + answered.reply().hashCode());
  }

  /** The finalizer of SplitMix64. */
  private static long mix(long value) {
    long z = value + 0x9E3779B97F4A7C15L;
    z = (z ^ (z >>> 30)) * 0xBF58476D1CE4E5B9L;
    z = (z ^ (z >>> 27)) * 0x94D049BB133111EBL;
    return z ^ (z >>> 31);
  }
}
