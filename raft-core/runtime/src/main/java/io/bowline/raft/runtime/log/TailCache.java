package io.bowline.raft.runtime.log;

import io.bowline.raft.model.Peer;
import io.bowline.raft.protocol.EntryBatch;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// Caches the newest log entries in the batches in which they were appended.
///
/// Entries that are not yet durable are never evicted. Durable entries stay, within the size limit,
/// until the apply stage and all peers have read them. Only a small amount is kept beyond that, for
/// retransmissions, because retained entries add garbage collection work. A reader that falls
/// behind the cache reads from storage and retains nothing until it catches up.
///
/// Shared by the Raft and apply stages, under this object's lock.
public final class TailCache {
  private static final long MAX_CONSUMED_BYTES = 4 << 20;

  private final long maxDurableBytes;
  private final long maxConsumedBytes;

  private Readers readers = new Readers();
  private @Nullable CacheBudget budget;

  /// A ring buffer of `size` batches with contiguous indexes, starting at `head`.
  private @Nullable EntryBatch[] ring = new EntryBatch[64];

  private int head;
  private int size;
  private long bytes;
  private long durableIndex;
  private long appliedIndex;

  /// Last index and bytes of each batch that is not durable, oldest first.
  private final ArrayDeque<long[]> undurable = new ArrayDeque<>();

  private long undurableBytes;

  public TailCache(long maxDurableBytes) {
    this(maxDurableBytes, Math.min(MAX_CONSUMED_BYTES, maxDurableBytes));
  }

  TailCache(long maxDurableBytes, long maxConsumedBytes) {
    this.maxDurableBytes = maxDurableBytes;
    this.maxConsumedBytes = maxConsumedBytes;
  }

  /// Limits this cache to its part of the cache memory that all groups on the host share.
  public synchronized void setBudget(CacheBudget host) {
    budget = host;
  }

  /// Appends the batch, replacing any entries at or after its first index (Raft paper, section
  /// 5.3).
  public synchronized void append(EntryBatch batch) {
    truncateFrom(batch.firstIndex());
    if (size > 0 && get(size - 1).lastIndex() + 1 != batch.firstIndex()) {
      clear();
    }
    if (size == ring.length) {
      grow();
    }
    ring[(head + size) & (ring.length - 1)] = batch;
    size++;
    bytes += batch.byteLength();
    undurable.add(new long[] {batch.lastIndex(), batch.byteLength()});
    undurableBytes += batch.byteLength();
    evict();
  }

  /// Records that entries up to this index can be read from storage and may be evicted.
  public synchronized void setDurableIndex(long index) {
    durableIndex = index;
    for (long[] next = undurable.peek();
        next != null && next[0] <= index;
        next = undurable.peek()) {
      undurableBytes -= undurable.remove()[1];
    }
    evict();
  }

  /// Records that the apply stage no longer needs entries up to this index.
  public synchronized void setAppliedIndex(long index) {
    appliedIndex = index;
    evict();
  }

  /// Tracks the last index that the leader has sent to each peer, so that the cache keeps the
  /// entries that are still to be sent.
  public final class Readers {
    private final Map<Peer, Long> nextIndexes = new LinkedHashMap<>();

    /// Records that the peer has been sent all entries up to this index.
    public void onSent(Peer peer, long index) {
      synchronized (TailCache.this) {
        nextIndexes.put(peer, index + 1);
      }
    }
  }

  /// Forgets which entries were sent to each peer, and returns a new, empty tracker. Called when
  /// the node's Raft role changes.
  public synchronized Readers resetReaders() {
    readers = new Readers();
    return readers;
  }

  private void truncateFrom(long index) {
    durableIndex = Math.min(durableIndex, index - 1);
    for (long[] last = undurable.peekLast();
        last != null && last[0] >= index;
        last = undurable.peekLast()) {
      undurableBytes -= undurable.removeLast()[1];
    }
    while (size > 0 && get(size - 1).lastIndex() >= index) {
      EntryBatch last = get(size - 1);
      bytes -= last.byteLength();
      size--;
      int slot = (head + size) & (ring.length - 1);
      if (last.firstIndex() < index) {
        EntryBatch kept = last.range(last.firstIndex(), index - 1);
        ring[slot] = kept;
        bytes += kept.byteLength();
        size++;
        return;
      }
      ring[slot] = null;
    }
  }

  private void evict() {
    long share = budget == null ? Long.MAX_VALUE : budget.bytesPerGroup();
    long consumedShare = budget == null ? maxConsumedBytes : budget.shareOf(maxConsumedBytes);
    // Keep the newest batch too, unless it alone exceeds this group's share and has been consumed.
    while ((size > 1 || (size == 1 && bytes > share && !isNeeded(get(0))))
        && bytes > Math.min(consumedShare, share / 8)
        && get(0).lastIndex() <= durableIndex) {
      if (bytes <= Math.min(maxDurableBytes, share) && isNeeded(get(0))) {
        return;
      }
      bytes -= get(0).byteLength();
      ring[head] = null;
      head = (head + 1) & (ring.length - 1);
      size--;
    }
  }

  /// Whether the oldest cached batch contains the next entry to apply or the next entry to send to
  /// some peer.
  private boolean isNeeded(EntryBatch oldest) {
    if (isInBatch(appliedIndex + 1, oldest)) {
      return true;
    }
    for (long next : readers.nextIndexes.values()) {
      if (isInBatch(next, oldest)) {
        return true;
      }
    }
    return false;
  }

  private static boolean isInBatch(long next, EntryBatch oldest) {
    return next >= oldest.firstIndex() && next <= oldest.lastIndex();
  }

  /// Empties the cache, when a snapshot replaces the log or the node quiesces.
  public synchronized void reset() {
    clear();
    undurable.clear();
    undurableBytes = 0;
  }

  private void clear() {
    ring = new EntryBatch[64];
    head = 0;
    size = 0;
    bytes = 0;
  }

  private void grow() {
    @Nullable EntryBatch[] larger = new EntryBatch[ring.length * 2];
    for (int i = 0; i < size; i++) {
      larger[i] = get(i);
    }
    ring = larger;
    head = 0;
  }

  private EntryBatch get(int i) {
    EntryBatch batch = ring[(head + i) & (ring.length - 1)];
    if (batch == null) {
      throw new AssertionError(
          "cached batch " + i + " is missing, although the cache holds " + size + " batches");
    }
    return batch;
  }

  /// Entries `first` to at most `last` that fit into `maxBytes`, but at least one; null if `first`
  /// is not in memory.
  public synchronized @Nullable EntryBatch read(long first, long last, long maxBytes) {
    if (size == 0 || first < get(0).firstIndex() || first > get(size - 1).lastIndex()) {
      return null;
    }
    List<EntryBatch> parts = new ArrayList<>(1);
    long left = maxBytes;
    for (int i = find(first); i < size; i++) {
      EntryBatch batch = get(i);
      if (batch.firstIndex() > last) {
        break;
      }
      EntryBatch part =
          batch.range(Math.max(first, batch.firstIndex()), Math.min(last, batch.lastIndex()));
      if (part.byteLength() > left) {
        EntryBatch fitting = part.cut(part.firstIndex(), Math.max(left, 0));
        if (parts.isEmpty() || fitting.byteLength() <= left) {
          parts.add(fitting);
        }
        break;
      }
      parts.add(part);
      left -= part.byteLength();
    }
    return EntryBatch.join(parts);
  }

  private int find(long index) {
    int high = size - 1;
    // Readers usually want one of the newest two batches, and older ones have left the CPU caches.
    int low = size > 1 && get(size - 2).firstIndex() <= index ? size - 2 : 0;
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (get(middle).lastIndex() < index) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low;
  }

  /// The size of the entries that are not durable yet, which stay in memory regardless of the
  /// limit.
  public synchronized long undurableBytes() {
    return undurableBytes;
  }

  /// The size up to which durable entries stay cached until they are applied.
  public synchronized long capacity() {
    return budget == null ? maxDurableBytes : Math.min(maxDurableBytes, budget.bytesPerGroup());
  }

  public synchronized long bytes() {
    return bytes;
  }
}
