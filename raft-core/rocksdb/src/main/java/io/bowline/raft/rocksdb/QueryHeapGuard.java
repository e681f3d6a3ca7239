package io.bowline.raft.rocksdb;

import io.bowline.raft.threads.HeapReserve;
import org.jspecify.annotations.Nullable;

/**
 * Stops a query before it exhausts the heap, because the JVM's own error could strike any thread
 * and halt the node. Commands, timers, snapshots and hashes must not use it: their results may not
 * depend on the heap.
 *
 * <p>Confined to one call of one query.
 */
final class QueryHeapGuard {
  /** A small query is never stopped, because another one must have filled the heap. */
  private static final long UNCHECKED_BYTES = 1 << 20;

  private static final long CHECK_INTERVAL_BYTES = 32 << 10;
  private static final long ROW_OVERHEAD_BYTES = 100;

  private long bytesUntilCheck = UNCHECKED_BYTES;
  private @Nullable HeapReserve reserve;

  /** Throws an {@link OutOfMemoryError} if the heap is almost full. */
  void onRowRead(byte[] key, byte[] value) {
    bytesUntilCheck -= ROW_OVERHEAD_BYTES + key.length + value.length;
    if (bytesUntilCheck < 0) {
      reserve = (reserve == null ? HeapReserve.acquire() : reserve).requireHeadroom();
      bytesUntilCheck = CHECK_INTERVAL_BYTES;
    }
  }
}
