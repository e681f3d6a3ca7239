package io.bowline.raft.codec;

import java.lang.ref.SoftReference;

/**
 * Detects that the heap is about to run out, so that optional work can stop in time.
 *
 * <p>An {@link OutOfMemoryError} can hit any thread, and halts the node. The JVM clears all soft
 * references before it throws one. Clearing this reserve therefore signals the shortage, and leaves
 * room for the other threads until the optional work has stopped. Thread-safe.
 */
final class HeapReserve {
  private static final int BYTES = (int) Math.min(16 << 20, Runtime.getRuntime().maxMemory() / 16);

  /** Shared, because a host may write the snapshots of many small groups. */
  private static HeapReserve current = new HeapReserve();

  private final SoftReference<byte[]> space = new SoftReference<>(new byte[BYTES]);

  private HeapReserve() {}

  /** Returns a reserve that is not used up yet. */
  static synchronized HeapReserve acquire() {
    if (current.isUsedUp()) {
      current = new HeapReserve();
    }
    return current;
  }

  /** Once true, stays true. Frequent calls keep the JVM from clearing the reserve as unused. */
  boolean isUsedUp() {
    return space.get() == null;
  }

  /** Throws an {@link OutOfMemoryError} on this thread if the reserve is used up. */
  void require() {
    if (isUsedUp()) {
      throw new OutOfMemoryError("the heap is almost full");
    }
  }
}
