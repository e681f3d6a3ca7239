package io.bowline.raft.grpc.internal.net;

import io.bowline.raft.threads.DeferredWakeups;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/// The send queue of one gRPC stream, bounded in bytes.
///
/// Thread-safe. The first thread that offers an item while the stream is ready drains the queue for
/// all threads. The `draining` flag serializes the sends, so no lock is held during them. Items
/// queued meanwhile are combined into the next message.
///
/// @param <T> the item type
public final class StreamSendBuffer<T> {
  /// gRPC's on-ready threshold. With 1, a stream is ready only when gRPC's buffer is empty, so
  /// items are batched while a write is in progress. With 64 outstanding requests submitted
  /// individually, this gave 3 to 4 times the throughput of the default 32 KiB.
  public static final int READY_THRESHOLD_BYTES = 1;

  /// A thread inside a [DeferredWakeups] scope postpones sending until the scope ends, so that its
  /// items are batched. It sends immediately once this many bytes are queued.
  private static final int MAX_DEFERRED_BYTES = 64 << 10;

  /// The stream that the buffer drains into. Called by one thread at a time.
  public interface Sink<T> {
    /// Returns whether a message can be sent now without piling up in gRPC's unbounded buffer.
    boolean isReady();

    /// Sends the batch as one gRPC message.
    void transmit(List<T> batch);

    /// Called when sending threw. The buffer is already closed, and the implementation must end the
    /// stream.
    void onFailure(Throwable why);

    /// Signals that the buffer has space again. Called when a full buffer that rejected an item has
    /// drained to half its limit.
    default void onWritable() {}
  }

  private final long limitBytes;
  private final long batchBytes;
  private final ToLongFunction<? super T> byteLength;
  private final Sink<T> sink;
  private final ArrayDeque<T> queue = new ArrayDeque<>();
  private final Runnable drain = this::drain;
  private long queuedBytes;
  private boolean refused;
  private boolean draining;
  private boolean held;
  private boolean closed;
  private @Nullable Runnable onFinished;

  /// Creates an empty buffer.
  ///
  /// @param limitBytes offers beyond this size are rejected, unless the queue is empty
  /// @param batchBytes queued items are combined into messages of up to this size
  /// @param byteLength returns an upper bound on an item's size, always the same for the same item
  public StreamSendBuffer(
      long limitBytes, long batchBytes, ToLongFunction<? super T> byteLength, Sink<T> sink) {
    this.limitBytes = limitBytes;
    this.batchBytes = batchBytes;
    this.byteLength = byteLength;
    this.sink = sink;
  }

  /// Queues an item and sends if possible. Returns false if the buffer is closed or full.
  public boolean offer(T item) {
    return offerAll(List.of(item));
  }

  /// Queues all items or none, and sends if possible. Returns false if the buffer is closed or
  /// full.
  public boolean offerAll(List<? extends T> items) {
    long bytes = byteLength(items);
    boolean canDefer;
    synchronized (queue) {
      if (closed || onFinished != null) {
        return false;
      }
      if (!queue.isEmpty() && queuedBytes + bytes > limitBytes) {
        refused = true;
        return false;
      }
      append(items, bytes);
      canDefer = queuedBytes < MAX_DEFERRED_BYTES;
    }
    if (!canDefer || !DeferredWakeups.tryDefer(drain)) {
      drain();
    }
    return true;
  }

  /// Queues items regardless of the limit. The caller must bound them.
  public void add(List<? extends T> items) {
    long bytes = byteLength(items);
    synchronized (queue) {
      if (!closed && onFinished == null) {
        append(items, bytes);
      }
    }
    drain();
  }

  /// Like [#add] for one item, but leaves it to the caller to [#drain] the queue.
  public void enqueue(T item) {
    long bytes = byteLength.applyAsLong(item);
    synchronized (queue) {
      if (!closed && onFinished == null) {
        queue.add(item);
        queuedBytes += bytes;
      }
    }
  }

  // Loops over the items of a message use an index. Their lists are of several classes, so the JIT
  // compiler could not remove an iterator.
  private void append(List<? extends T> items, long bytes) {
    for (int i = 0; i < items.size(); i++) {
      queue.add(items.get(i));
    }
    queuedBytes += bytes;
  }

  private long byteLength(List<? extends T> items) {
    long bytes = 0;
    for (int i = 0; i < items.size(); i++) {
      bytes += byteLength.applyAsLong(items.get(i));
    }
    return bytes;
  }

  /// Stops accepting items and runs the action after the queue has drained. Returns false if
  /// already closed.
  public boolean finish(Runnable action) {
    synchronized (queue) {
      if (closed) {
        return false;
      }
      if (onFinished == null) {
        onFinished = action;
      }
    }
    drain();
    return true;
  }

  /// Like [#finish], but discards the queued items first.
  public boolean abandon(Runnable action) {
    clear();
    return finish(action);
  }

  /// Discards the queued items. The buffer stays open.
  public void clear() {
    synchronized (queue) {
      queue.clear();
      queuedBytes = 0;
    }
  }

  /// Discards the queued items and rejects new ones.
  public void close() {
    synchronized (queue) {
      closed = true;
      clear();
    }
  }

  /// Suspends sending until [#release], so that the items from one callback are batched.
  public void hold() {
    synchronized (queue) {
      held = true;
    }
  }

  /// Resumes sending after [#hold].
  public void release() {
    synchronized (queue) {
      held = false;
    }
    drain();
  }

  public long queuedBytes() {
    synchronized (queue) {
      return queuedBytes;
    }
  }

  /// Sends queued items while the stream is ready. Call when the stream becomes ready.
  public void drain() {
    synchronized (queue) {
      if (draining) {
        return; // Another thread is sending, and it checks for new items before it stops.
      }
      draining = true;
    }
    boolean keepSending = true;
    try {
      while (keepSending) {
        keepSending = sendNextBatch();
      }
    } catch (RuntimeException | Error e) {
      stop(); // Close the buffer, or it would keep accepting items and never send them.
      sink.onFailure(e);
    }
  }

  private void stop() {
    close();
    synchronized (queue) {
      draining = false;
    }
  }

  private boolean sendNextBatch() {
    List<T> batch;
    Runnable last = null;
    boolean notifyWritable = false;
    synchronized (queue) {
      boolean mayEnd = queue.isEmpty() && onFinished != null;
      if (closed || held || !(mayEnd || (!queue.isEmpty() && sink.isReady()))) {
        draining = false;
        return false;
      }
      batch = takeBatch();
      if (mayEnd) {
        last = onFinished;
        closed = true;
      }
      if (refused && queuedBytes <= limitBytes / 2) {
        refused = false;
        notifyWritable = true;
      }
    }
    if (last != null) {
      last.run();
    } else {
      transmit(batch);
    }
    if (notifyWritable) {
      sink.onWritable();
    }
    return true;
  }

  private void transmit(List<T> batch) {
    try {
      sink.transmit(batch);
    } catch (IllegalStateException _) {
      close(); // Another thread cancelled the call; gRPC notifies the stream's listener.
    }
  }

  @SuppressWarnings("MixedMutabilityReturnType") // sinks only read the list
  private List<T> takeBatch() {
    if (queue.size() == 1) {
      queuedBytes = 0;
      return List.of(queue.remove());
    }
    List<T> batch = new ArrayList<>(queue.size());
    long bytes = 0;
    T next = queue.peek();
    while (next != null) {
      long more = byteLength.applyAsLong(next);
      if (!batch.isEmpty() && bytes + more > batchBytes) {
        break;
      }
      batch.add(next);
      bytes += more;
      queue.poll();
      next = queue.peek();
    }
    queuedBytes -= bytes;
    return batch;
  }
}
