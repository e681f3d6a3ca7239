package io.bowline.raft.runtime.call;

import io.bowline.raft.runtime.call.CallStore.ReadyCall;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.function.Predicate;

/// Chooses the calls of one table that get an attempt, within the limits on slots and bytes.
///
/// The table has one queue, which is read in two *lanes*, each with a cursor of its own. One lane
/// takes the calls that have never failed, and the other the retries, so that new calls overtake
/// them. Each position belongs to one lane, which offers it until it is taken, and then not again
/// in this term.
///
/// - Retries go first, because new calls could otherwise starve them. They hold at most half of the
///   slots and of the bytes, but one may always run.
/// - After a retry has failed, its lane is one slot short for a second. That bounds the rate at
///   which an outage is probed, and does not slow retries that succeed.
/// - An attempt starts while the running ones hold less than [#MAX_BYTES], whatever its own size,
///   so that every request gets its turn.
///
/// Not thread-safe.
public final class CallSelector {
  private static final long MAX_BYTES = 16 << 20;
  private static final long MAX_RETRY_BYTES = MAX_BYTES / 2;
  private static final long PAUSE_NANOS = 1_000_000_000L;

  /// How much a lane reads in one step, counting each call as at least [#MIN_CALL_BYTES].
  private static final long MAX_READ_BYTES = 4 << 20;

  private static final long MIN_CALL_BYTES = 4 << 10;

  private final CallStore store;
  private final String table;
  private final int slots;

  private int newCalls;
  private long newBytes;
  private int retries;
  private long retryBytes;

  /// When the pauses after failed retries end, in order. At most one for each slot of that lane.
  private final Queue<Long> pauseEnds = new ArrayDeque<>();

  /// The position of the last call that each lane has taken or skipped, or 0.
  private long newCursor;

  private long retryCursor;

  /// The last retry that [#newCursor] has skipped. Invariant: `retryCursor <= lastRetry`.
  private long lastRetry;

  /// The size of the retry that waits for bytes, or 0. It saves reading that request again.
  private int waitingRetryBytes;

  private long readBytes;

  public CallSelector(CallStore store, String table, int slots) {
    this.store = store;
    this.table = table;
    this.slots = slots;
  }

  /// Starts again at the front of the queue. Running attempts keep their slots.
  public void rewind() {
    newCursor = 0;
    retryCursor = 0;
    lastRetry = 0;
    waitingRetryBytes = 0;
  }

  /// Offers the calls whose turn it is.
  ///
  /// @param taker calls [#acquire] if it starts an attempt. If it returns false, that lane waits
  /// @return whether another step is due at once
  public boolean offerCalls(long nowNanos, Predicate<ReadyCall> taker) {
    while (!pauseEnds.isEmpty() && nowNanos - pauseEnds.element() >= 0) {
      pauseEnds.remove();
    }
    readBytes = 0;
    if (retryCursor < lastRetry
        && hasRoomForRetry()
        && store.readQueue(table, retryCursor, call -> offerRetry(call, taker))) {
      retryCursor = lastRetry;
      waitingRetryBytes = 0;
    }
    boolean hasMoreRetries = readBytes >= MAX_READ_BYTES;
    long lastRetryBefore = lastRetry;
    readBytes = 0;
    if (hasRoom()) {
      var _ = store.readQueue(table, newCursor, call -> offerNew(call, taker));
    }
    return hasMoreRetries || readBytes >= MAX_READ_BYTES || lastRetry != lastRetryBefore;
  }

  private boolean offerRetry(ReadyCall call, Predicate<ReadyCall> taker) {
    if (call.isRetry() && call.position() <= lastRetry) {
      waitingRetryBytes = call.request().length();
      if (!hasRoomForRetry() || !taker.test(call)) {
        return false;
      }
    }
    waitingRetryBytes = 0;
    retryCursor = Math.min(call.position(), lastRetry);
    return mayReadAfter(call) && retryCursor < lastRetry && hasRoomForRetry();
  }

  private boolean offerNew(ReadyCall call, Predicate<ReadyCall> taker) {
    if (call.isRetry()) {
      if (retryCursor == lastRetry) {
        retryCursor = call.position() - 1; // No retry waits before this one.
      }
      lastRetry = call.position();
    } else if (!taker.test(call)) {
      return false;
    }
    newCursor = call.position();
    return mayReadAfter(call) && hasRoom();
  }

  private boolean mayReadAfter(ReadyCall call) {
    readBytes += Math.max(MIN_CALL_BYTES, call.request().length());
    return readBytes < MAX_READ_BYTES;
  }

  private boolean hasRoom() {
    // A single retry can exceed its lane's bytes, and must not take those of new calls.
    return newCalls + retries < slots
        && newBytes + Math.min(retryBytes, MAX_RETRY_BYTES) < MAX_BYTES;
  }

  private boolean hasRoomForRetry() {
    return hasRoom()
        && retries + pauseEnds.size() < Math.max(1, slots / 2)
        && (retries == 0 || retryBytes + waitingRetryBytes <= MAX_RETRY_BYTES);
  }

  /// Whether a retry may be waiting for the end of a pause.
  public boolean isPausing() {
    return !pauseEnds.isEmpty();
  }

  /// Whether the call's lane has passed it in this term.
  public boolean hasPassed(ReadyCall call) {
    return call.position() <= (call.isRetry() ? retryCursor : newCursor);
  }

  /// Takes a slot for an attempt.
  public void acquire(ReadyCall call) {
    count(call, 1);
  }

  /// Frees the slot that [#acquire] took for the same object.
  public void release(ReadyCall call, boolean hasFailed, long nowNanos) {
    count(call, -1);
    if (hasFailed && call.isRetry()) {
      pauseEnds.add(nowNanos + PAUSE_NANOS);
    }
  }

  private void count(ReadyCall call, int sign) {
    long bytes = sign * (long) call.request().length();
    if (call.isRetry()) {
      retries += sign;
      retryBytes += bytes;
    } else {
      newCalls += sign;
      newBytes += bytes;
    }
  }
}
