package io.bowline.raft.runtime.session;

import io.bowline.raft.model.Payload;
import io.bowline.raft.protocol.SessionKey;
import io.bowline.raft.protocol.SessionOpening;
import io.bowline.raft.runtime.session.SessionTable.Verdict;
import org.jspecify.annotations.Nullable;

/// One session of a [SessionTable]. Replies are cached in a ring buffer at slot `sequence mod
/// length`.
///
/// Owned by the apply stage.
final class SessionState {
  private static final int INITIAL_RING_SIZE = 8;

  final long id;
  final SessionKey key;

  /// The name of the client that opened the session, or empty if it has none.
  final String name;

  long lastUsed;

  /// Orders sessions by how recently they were used: a higher value is more recent. It comes from a
  /// counter in the session table.
  long useOrder;

  long lowestWanted = 1;

  /// The total encoded size of the cached replies.
  long bytes;

  /// The highest sequence number that has been answered.
  private long highest;

  private @Nullable Payload[] ring = new Payload[INITIAL_RING_SIZE];

  /// The log index of each cached reply's command, at the same array position as the reply.
  private long[] indexes = new long[INITIAL_RING_SIZE];

  /// Whether a snapshot also refers to [#ring] and [#indexes]. If so, they must be copied before
  /// they are modified.
  private boolean shared;

  /// The hash of each cached reply, at the same array position as the reply, so that it is computed
  /// only once.
  private long[] replyHashes = new long[INITIAL_RING_SIZE];

  /// The session ID's contribution to the session's hash, computed once because it never changes.
  private final long mixedId;

  private final long mixedKey;

  /// Links in the circular LRU list. An unlinked session points to itself.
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

  void linkBefore(SessionState other) {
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

  /// The highest sequence number that has been answered.
  long highest() {
    return highest;
  }

  Verdict.@Nullable Duplicate get(long sequence) {
    Payload reply = sequence > highest ? null : ring[slot(sequence)];
    return reply == null ? null : new Verdict.Duplicate(indexes[slot(sequence)], reply);
  }

  /// Returns the size of the cached replies to commands with lower sequence numbers.
  long bytesBelow(long sequence) {
    long below = bytes;
    for (long later = highest; later >= sequence; later--) {
      Payload cached = ring[slot(later)];
      below -= cached == null ? 0 : cached.length();
    }
    return below;
  }

  /// Caches a reply and returns its hash.
  long put(long sequence, long index, Payload cached) {
    while (sequence - lowestWanted >= ring.length) {
      grow();
    }
    copyRingIfShared();
    long hash = hash(sequence, index, cached);
    ring[slot(sequence)] = cached;
    indexes[slot(sequence)] = index;
    replyHashes[slot(sequence)] = hash;
    bytes += cached.length();
    highest = Math.max(highest, sequence);
    return hash;
  }

  /// Discards the cached replies below the sequence number. Returns the sum of their hashes, so
  /// that the hash of the whole session table can be updated.
  long discardBelow(long wanted) {
    long discarded = 0;
    for (long sequence = lowestWanted; sequence < wanted && sequence <= highest; sequence++) {
      int slot = slot(sequence);
      Payload cached = ring[slot];
      if (cached != null) {
        copyRingIfShared();
        discarded += replyHashes[slot];
        bytes -= cached.length();
        ring[slot] = null;
      }
    }
    lowestWanted = wanted;
    return discarded;
  }

  /// Captures the session for a snapshot. The array of cached replies is shared, and is copied only
  /// when the session next modifies it.
  SessionSnapshot.CapturedSession capture() {
    shared = true;
    return new SessionSnapshot.CapturedSession(this, highest, ring, indexes);
  }

  private void copyRingIfShared() {
    if (shared) {
      ring = ring.clone();
      indexes = indexes.clone();
      shared = false;
    }
  }

  private void grow() {
    shared = false;
    @Nullable Payload[] old = ring;
    long[] oldIndexes = indexes;
    long[] oldHashes = replyHashes;
    ring = new Payload[old.length * 2];
    indexes = new long[ring.length];
    replyHashes = new long[ring.length];
    for (long sequence = lowestWanted; sequence <= highest; sequence++) {
      int from = (int) (sequence & (old.length - 1));
      ring[slot(sequence)] = old[from];
      indexes[slot(sequence)] = oldIndexes[from];
      replyHashes[slot(sequence)] = oldHashes[from];
    }
  }

  private int slot(long sequence) {
    return (int) (sequence & (ring.length - 1));
  }

  long hash() {
    return mix(mix(mixedKey + lastUsed) + lowestWanted);
  }

  private long hash(long sequence, long index, Payload cached) {
    return mix(mix(mixedId + sequence) + mix(index) + cached.hashCode());
  }

  /// Scrambles the bits of a value for hashing, using the final step of the SplitMix64 generator.
  private static long mix(long value) {
    long z = value + 0x9E3779B97F4A7C15L;
    z = (z ^ (z >>> 30)) * 0xBF58476D1CE4E5B9L;
    z = (z ^ (z >>> 27)) * 0x94D049BB133111EBL;
    return z ^ (z >>> 31);
  }
}
