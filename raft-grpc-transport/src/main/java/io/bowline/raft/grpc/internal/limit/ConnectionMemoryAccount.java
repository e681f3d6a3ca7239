package io.bowline.raft.grpc.internal.limit;

import java.util.concurrent.atomic.AtomicLong;

/**
 * Tracks the bytes that one accepted connection holds in its {@link ConnectionResourcePool}, and
 * pauses or resumes reads on its socket accordingly.
 *
 * <p>{@link #addReceived} must run on the connection's event loop. The other methods are
 * thread-safe.
 */
public final class ConnectionMemoryAccount {
  /**
   * Unsent replies below this total size are not counted, so that a typical reply updates no shared
   * counter.
   */
  private static final int MIN_COUNTED_UNSENT_BYTES = 4 << 10;

  private final ConnectionResourcePool pool;
  private final AcceptedConnection.SocketControl socket;
  private final Runnable onEviction;
  private final AtomicLong received = new AtomicLong();
  private final AtomicLong unsent = new AtomicLong();
  private final AtomicLong progress = new AtomicLong();
  private volatile boolean paused;

  /**
   * Bytes that this connection read while the pool let it exceed its fair share to complete a
   * message. Released bytes are deducted from this first.
   */
  private long borrowed;

  ConnectionMemoryAccount(
      ConnectionResourcePool pool, AcceptedConnection.SocketControl socket, Runnable onEviction) {
    this.pool = pool;
    this.socket = socket;
    this.onEviction = onEviction;
  }

  /** Charges bytes read from the socket, or releases them if the delta is negative. */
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

  /** Checks again, on the event loop, whether the connection may be read. */
  void scheduleReadCheck() {
    socket.execute(this::pauseOrResumeReads);
  }

  public boolean exceedsUnsentShare() {
    return pool.exceedsUnsentShare(unsent.get());
  }

  /**
   * Records that data was delivered or flushed, so that the connection is not closed as stalled.
   * Stall detection only checks whether the count changed.
   */
  public void recordProgress() {
    progress.lazySet(progress.get() + 1);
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
    return new ConnectionResourcePool.Sample(state, progress.get());
  }

  /** Closes the connection because it has stalled. */
  void evict() {
    onEviction.run();
  }

  public UnsentBytes newUnsentBytes() {
    return new UnsentBytes();
  }

  /** Charges this account for the replies in one stream's send queue and gRPC buffer. */
  public final class UnsentBytes {
    private long bufferedBytes;
    private long chargedBytes;
    private boolean released;

    private UnsentBytes() {}

    /** Records that a message moved from the send queue to gRPC's buffer. */
    public synchronized void onTransmitted(long messageBytes, long queuedBytes) {
      bufferedBytes = messageBytes;
      onQueued(queuedBytes);
    }

    /** Records that gRPC's buffer has drained. */
    public synchronized void onFlushed(long queuedBytes) {
      if (chargedBytes != 0) {
        recordProgress();
      }
      onTransmitted(0, queuedBytes);
    }

    /** Records the current size of the send queue. */
    public synchronized void onQueued(long queuedBytes) {
      long backlog = queuedBytes + bufferedBytes;
      long charge = released || backlog < MIN_COUNTED_UNSENT_BYTES ? 0 : backlog;
      if (charge != chargedBytes) {
        pool.addUnsent(charge - chargedBytes);
        unsent.addAndGet(charge - chargedBytes);
        chargedBytes = charge;
      }
    }

    /** Releases the charge when the stream ends. Later calls charge nothing. */
    public synchronized void release() {
      released = true;
      onQueued(0);
    }
  }
}
