package io.bowline.raft.grpc.internal.limit;

import io.bowline.raft.model.Refusal;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/// Tracks the bytes that one accepted connection holds in its [ConnectionResourcePool], and pauses
/// or resumes reads on its socket accordingly.
///
/// [#addReceived] must run on the connection's event loop. The other methods are thread-safe.
public final class ConnectionMemoryAccount {
  /// A stream's unsent replies count against the memory budget only from this total size. A typical
  /// small reply then avoids updating counters that all connections share.
  private static final int MIN_COUNTED_UNSENT_BYTES = 4 << 10;

  private final ConnectionResourcePool pool;
  private final AcceptedConnection.SocketControl socket;
  private final Runnable onEviction;
  private final AtomicLong received = new AtomicLong();
  private final AtomicLong unsent = new AtomicLong();
  private final AtomicInteger backloggedStreams = new AtomicInteger();
  private final AtomicLong progress = new AtomicLong();
  private final AtomicLong sendProgress = new AtomicLong();
  private volatile boolean paused;

  /// Bytes that this connection read beyond its fair share of the memory budget, with the pool's
  /// permission, to complete a message. When the connection releases bytes, this count is reduced
  /// first.
  private long borrowed;

  ConnectionMemoryAccount(
      ConnectionResourcePool pool, AcceptedConnection.SocketControl socket, Runnable onEviction) {
    this.pool = pool;
    this.socket = socket;
    this.onEviction = onEviction;
  }

  /// Adds bytes read from the socket to this connection's memory use. A negative delta releases
  /// them.
  void addReceived(long delta) {
    pool.addReceived(delta);
    received.addAndGet(delta);
    long borrowedDelta = delta < 0 || pool.isBorrower(this) ? Math.max(delta, -borrowed) : 0;
    if (borrowedDelta != 0) {
      borrowed += borrowedDelta;
      pool.addLent(borrowedDelta);
    }
    if (delta < 0) {
      pool.stopBorrowing(this);
    }
    if (delta > 0 || paused) {
      pauseOrResumeReads();
    }
  }

  long receivedBytes() {
    return received.get();
  }

  private void pauseOrResumeReads() {
    long heldBytes = received.get();
    boolean overShare = pool.exceedsReceivedShare(heldBytes);
    if (!overShare) {
      pool.stopBorrowing(this);
    }
    boolean mayRead = !overShare || pool.tryBorrow(this, heldBytes);
    if (paused == mayRead) {
      paused = !mayRead;
      socket.setReading(mayRead);
    }
  }

  boolean isPaused() {
    return paused;
  }

  /// Schedules a task on the event loop that pauses or resumes socket reads according to the
  /// current memory use.
  void scheduleReadCheck() {
    socket.execute(this::pauseOrResumeReads);
  }

  /// Returns a refusal if this connection must keep no further requests waiting, or else null.
  public @Nullable Refusal checkWaitingShare() {
    return pool.checkWaitingShare(received.get());
  }

  /// Returns the number of streams and lanes whose unsent replies count against the budget.
  int backloggedStreams() {
    return backloggedStreams.get();
  }

  public boolean exceedsUnsentShare() {
    return pool.exceedsUnsentShare(unsent.get());
  }

  /// Increments a progress counter after data was delivered or flushed. The pool's periodic check
  /// does not close a connection as stalled while this counter keeps changing.
  public void recordProgress() {
    progress.lazySet(progress.get() + 1);
  }

  /// Records that the caller has taken reply bytes. Only this counts for a connection with too many
  /// unsent bytes, because each further request adds a refusal to them.
  void recordSendProgress() {
    sendProgress.lazySet(sendProgress.get() + 1);
  }

  ConnectionResourcePool.Sample sample() {
    ConnectionResourcePool.State state;
    if (pool.exceedsReceivedShare(received.get())) {
      state = paused ? ConnectionResourcePool.State.PAUSED : ConnectionResourcePool.State.BORROWING;
    } else {
      state =
          exceedsUnsentShare()
              ? ConnectionResourcePool.State.NOT_READING
              : ConnectionResourcePool.State.WITHIN_SHARE;
    }
    AtomicLong counter = exceedsUnsentShare() ? sendProgress : progress;
    return new ConnectionResourcePool.Sample(state, counter.get());
  }

  /// Closes the connection because it has stalled.
  void evict() {
    onEviction.run();
  }

  public UnsentBytes newUnsentBytes() {
    return new UnsentBytes();
  }

  /// Counts one stream's unsent replies, in its send queue and in gRPC's buffer, towards the
  /// connection's memory use.
  public final class UnsentBytes {
    private long bufferedBytes;
    private long chargedBytes;
    private boolean released;

    private UnsentBytes() {}

    /// Records that a message moved from the send queue to gRPC's buffer.
    public synchronized void onTransmitted(long messageBytes, long queuedBytes) {
      bufferedBytes = messageBytes;
      onQueued(queuedBytes);
    }

    /// Records that gRPC's buffer has drained.
    public synchronized void onFlushed(long queuedBytes) {
      if (chargedBytes != 0) {
        recordProgress();
        recordSendProgress();
      }
      onTransmitted(0, queuedBytes);
    }

    /// Records the current size of the send queue.
    public synchronized void onQueued(long queuedBytes) {
      long backlog = queuedBytes + bufferedBytes;
      long charge = released || backlog < MIN_COUNTED_UNSENT_BYTES ? 0 : backlog;
      if (charge != chargedBytes) {
        pool.addUnsent(charge - chargedBytes);
        unsent.addAndGet(charge - chargedBytes);
        backloggedStreams.addAndGet(Long.signum(charge) - Long.signum(chargedBytes));
        chargedBytes = charge;
      }
    }

    /// Removes this stream's unsent bytes from the connection's memory use when the stream ends.
    /// Later updates add nothing.
    public synchronized void release() {
      released = true;
      onQueued(0);
    }
  }
}
