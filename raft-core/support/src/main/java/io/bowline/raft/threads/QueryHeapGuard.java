package io.bowline.raft.threads;

import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Stops a query before it exhausts the heap, because the JVM's own error could strike any thread
/// and halt the node. Commands, timers, snapshots and hashes must not use it: their results may not
/// depend on the heap.
///
/// Confined to one call of one query.
public final class QueryHeapGuard {
  /// A small query is never stopped, because another one must have filled the heap.
  private static final long UNCHECKED_BYTES = 1 << 20;

  private static final long CHECK_INTERVAL_BYTES = 32 << 10;
  private static final long ROW_OVERHEAD_BYTES = 100;

  /// Commands and queries share codecs, and the application may wrap one codec in another.
  private static final ThreadLocal<Boolean> IS_ENCODING_REPLY =
      ThreadLocal.withInitial(() -> false);

  private long bytesUntilCheck = UNCHECKED_BYTES;
  private @Nullable HeapReserve reserve;

  /// Runs the encoder of a query's reply, and allows its codec to check the heap.
  public static byte[] encodeReply(Supplier<byte[]> encoder) {
    IS_ENCODING_REPLY.set(true);
    try {
      return encoder.get();
    } finally {
      IS_ENCODING_REPLY.set(false);
    }
  }

  /// Returns whether this thread is inside [#encodeReply].
  public static boolean isEncodingReply() {
    return IS_ENCODING_REPLY.get();
  }

  /// Returns a stream whose writes throw an [OutOfMemoryError] if the heap is almost full.
  public OutputStream guard(OutputStream buffer) {
    return new FilterOutputStream(buffer) {
      @Override
      public void write(byte[] bytes, int offset, int length) throws IOException {
        count(length);
        out.write(bytes, offset, length);
      }
    };
  }

  /// Throws an [OutOfMemoryError] if the heap is almost full.
  public void onRowRead(byte[] key, byte[] value) {
    count(ROW_OVERHEAD_BYTES + key.length + value.length);
  }

  private void count(long bytes) {
    bytesUntilCheck -= bytes;
    if (bytesUntilCheck < 0) {
      reserve = (reserve == null ? HeapReserve.acquire() : reserve).requireHeadroom();
      bytesUntilCheck = CHECK_INTERVAL_BYTES;
    }
  }
}
