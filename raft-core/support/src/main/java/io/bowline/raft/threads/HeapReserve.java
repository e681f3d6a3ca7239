package io.bowline.raft.threads;

import java.lang.ref.SoftReference;
import java.util.ArrayList;
import java.util.List;

/// Detects that the heap is about to run out, so that optional work can stop in time.
///
/// An [OutOfMemoryError] can hit any thread, and halts the node. The JVM clears all soft references
/// before it throws one. Clearing this reserve therefore signals the shortage, and leaves room for
/// the other threads until the optional work has stopped. Thread-safe.
public final class HeapReserve {
  private static final long HEAP_BYTES = Runtime.getRuntime().maxMemory();
  private static final int BYTES = (int) Math.min(16 << 20, HEAP_BYTES / 24);

  /// Together with the reserve, less than an eighth of the heap.
  private static final long HEADROOM_BYTES = HEAP_BYTES / 32;

  private static final int PROBE_CHUNK_BYTES = 16 << 10;

  /// Shared, because a host may write the snapshots of many small groups.
  private static HeapReserve current = new HeapReserve();

  private final SoftReference<byte[]> space = new SoftReference<>(new byte[BYTES]);

  /// The free heap at the last check. Only a collection raises it. Guarded by this.
  private long lastFreeBytes;

  private HeapReserve() {}

  /// Returns a reserve that is not used up yet.
  public static synchronized HeapReserve acquire() {
    if (current.isUsedUp()) {
      current = new HeapReserve();
    }
    return current;
  }

  /// Once true, stays true. Frequent calls keep the JVM from clearing the reserve as unused.
  public boolean isUsedUp() {
    return space.get() == null;
  }

  /// Throws an [OutOfMemoryError] on this thread if the reserve is used up.
  public void require() {
    if (isUsedUp()) {
      throw new OutOfMemoryError("the heap is almost full");
    }
  }

  /// Like [#require], for work that makes much garbage while it fills the heap. The JVM would run
  /// hundreds of full collections, each freeing less, before it cleared the reserve. If a
  /// collection has left little room, this method therefore allocates the headroom, which makes the
  /// JVM find it or clear the reserve at once.
  ///
  /// @return the reserve for the next check
  public synchronized HeapReserve requireHeadroom() {
    long free = freeBytes();
    if (free > lastFreeBytes && free < HEADROOM_BYTES) {
      List<byte[]> probe = new ArrayList<>();
      while (probe.size() < HEADROOM_BYTES / PROBE_CHUNK_BYTES && !isUsedUp()) {
        probe.add(new byte[PROBE_CHUNK_BYTES]);
      }
      free = freeBytes();
    }
    lastFreeBytes = free;
    if (free > HEAP_BYTES / 4) {
      return acquire(); // The JVM also clears soft references for their age.
    }
    require();
    return this;
  }

  private static long freeBytes() {
    Runtime jvm = Runtime.getRuntime();
    return jvm.maxMemory() - jvm.totalMemory() + jvm.freeMemory();
  }
}
