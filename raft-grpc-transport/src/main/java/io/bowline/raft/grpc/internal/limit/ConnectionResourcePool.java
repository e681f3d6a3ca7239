package io.bowline.raft.grpc.internal.limit;

import io.bowline.raft.grpc.TransportBudget;
import io.bowline.raft.grpc.internal.net.NetworkInputChecks;
import io.bowline.raft.grpc.internal.net.Scheduler;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Enforces a {@link TransportBudget} for one class of accepted connections: either clients, or
 * peers and operators.
 *
 * <p>While the pool is over its byte budget, it pauses reads on connections that hold more than an
 * equal share. Bytes are released only when a message is complete, so pausing all of them would
 * deadlock. One connection at a time, the <em>borrower</em>, may therefore read beyond its share
 * until it completes a message. The others wait in FIFO order.
 *
 * <p>A pool that is over budget also sweeps its connections every 100 ms. Each sweep closes at most
 * one connection that has exceeded its share for five seconds without progress.
 *
 * <p>Thread-safe. The {@code add} methods take a negative delta to release resources.
 */
public final class ConnectionResourcePool {
  private static final long SWEEP_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
  private static final int MIN_REQUEST_SHARE = 16;

  private final TransportBudget budget;
  private final Scheduler timer;
  private final Set<ConnectionMemoryAccount> accounts = ConcurrentHashMap.newKeySet();
  private final AtomicInteger streams = new AtomicInteger();

  /** Number of streams that have unanswered requests. */
  private final AtomicInteger busyStreams = new AtomicInteger();

  /** Bytes read from sockets and not yet delivered to the host. */
  private final AtomicLong received = new AtomicLong();

  /**
   * The part of {@link #received} that connections read while they were allowed to exceed their
   * fair share.
   */
  private final AtomicLong lent = new AtomicLong();

  /** Reply bytes that are waiting to be sent. */
  private final AtomicLong unsent = new AtomicLong();

  /**
   * The one connection that may read beyond its fair share to complete a message. Written under
   * this object's lock.
   */
  private volatile @Nullable ConnectionMemoryAccount borrower;

  /**
   * Connections waiting for permission to read beyond their fair share. Guarded by this object's
   * lock.
   */
  private final Set<ConnectionMemoryAccount> waiting = new LinkedHashSet<>();

  private final AtomicBoolean sweepScheduled = new AtomicBoolean();
  private final StallDetector<ConnectionMemoryAccount> stallDetector = new StallDetector<>();

  ConnectionResourcePool(TransportBudget budget, Scheduler timer) {
    this.budget = budget;
    this.timer = timer;
  }

  synchronized boolean tryAddConnection(ConnectionMemoryAccount account) {
    return accounts.size() < budget.connections() && accounts.add(account);
  }

  void removeConnection(ConnectionMemoryAccount account) {
    accounts.remove(account);
  }

  public int connections() {
    return accounts.size();
  }

  boolean tryAddStream() {
    if (streams.incrementAndGet() > budget.streams()) {
      streams.decrementAndGet();
      return false;
    }
    return true;
  }

  void removeStream() {
    streams.decrementAndGet();
  }

  public int streams() {
    return streams.get();
  }

  public void addBusyStreams(int delta) {
    busyStreams.addAndGet(delta);
  }

  public int busyStreams() {
    return busyStreams.get();
  }

  /** Returns how many unanswered requests one stream may have. */
  public int requestShare() {
    return Math.max(MIN_REQUEST_SHARE, budget.requests() / Math.max(1, busyStreams()));
  }

  public void addReceived(long delta) {
    received.addAndGet(delta);
  }

  public long receivedBytes() {
    return received.get();
  }

  void addLent(long delta) {
    lent.addAndGet(delta);
  }

  long lentBytes() {
    return lent.get();
  }

  void addUnsent(long delta) {
    unsent.addAndGet(delta);
  }

  public long unsentBytes() {
    return unsent.get();
  }

  public long maxUnsentBytes() {
    return budget.bytes() / 2;
  }

  /**
   * Returns whether a connection that holds this many received bytes is over its fair share, so
   * that it must pause reading unless {@link #tryBorrow} succeeds.
   */
  boolean exceedsReceivedShare(long heldBytes) {
    return exceedsShare(receivedBytes(), budget.bytes(), heldBytes);
  }

  /** Returns whether a connection with this many unsent bytes must get no further replies. */
  boolean exceedsUnsentShare(long heldBytes) {
    return exceedsShare(unsentBytes(), maxUnsentBytes(), heldBytes);
  }

  /**
   * Returns whether the pool is over its limit and the connection holds more than an equal share. A
   * pool over its limit also schedules a check for stalled connections.
   */
  private boolean exceedsShare(long totalBytes, long limit, long heldBytes) {
    if (totalBytes <= limit) {
      return false;
    }
    if (sweepScheduled.compareAndSet(false, true)) {
      timer.after(SWEEP_NANOS, this::sweep);
    }
    return heldBytes > limit / Math.max(1, accounts.size());
  }

  /**
   * Returns whether a connection may read beyond its share. If another connection is borrowing,
   * this one is queued, and is rechecked when it becomes the borrower.
   */
  synchronized boolean tryBorrow(ConnectionMemoryAccount account, long heldBytes) {
    if (borrower == null) {
      borrower = account;
    }
    if (borrower != account) {
      waiting.add(account);
      return false;
    }
    // Connections within their share are always read, which can add a whole budget to a full pool.
    // Those bytes must not count against the borrower, or the largest message could never complete.
    return heldBytes <= budget.bytes()
        && Math.min(lentBytes(), receivedBytes() - budget.bytes())
            <= NetworkInputChecks.MAX_INBOUND_BYTES;
  }

  boolean isBorrower(ConnectionMemoryAccount account) {
    return borrower == account;
  }

  /**
   * Passes the permission to exceed the fair share to the next waiting connection. Does nothing
   * unless the account holds that permission.
   */
  void stopBorrowing(ConnectionMemoryAccount account) {
    if (borrower == account) {
      ConnectionMemoryAccount next;
      synchronized (this) {
        next = waiting.isEmpty() ? null : waiting.iterator().next();
        waiting.remove(next);
        borrower = next;
      }
      if (next != null) {
        next.scheduleReadCheck();
      }
    }
  }

  /**
   * Rechecks paused connections and closes at most one stalled connection. While the pool is over
   * budget, sampling the connections schedules the next sweep as a side effect.
   */
  private void sweep() {
    sweepScheduled.set(false);
    Map<ConnectionMemoryAccount, Sample> samples = new HashMap<>();
    for (ConnectionMemoryAccount account : accounts) {
      samples.put(account, account.sample());
      if (account.isPaused()) {
        account.scheduleReadCheck();
      }
    }
    stallDetector.sweep(samples).ifPresent(ConnectionMemoryAccount::evict);
  }

  /** A connection's usage relative to its share. */
  enum State {
    WITHIN_SHARE,
    /** Over its share of received bytes, with reads paused. */
    PAUSED,
    /** Over its share of received bytes, and still being read. */
    BORROWING,
    /** Over its share of unsent bytes, because the remote side is not reading replies. */
    NOT_READING
  }

  /**
   * A connection's state at one periodic stall check. {@code progress} changes whenever it delivers
   * or flushes data.
   */
  record Sample(State state, long progress) {}

  /**
   * Chooses the connection to evict. A paused connection is not stalled while other connections in
   * the borrowing queue complete messages, however long the queue is. Confined to the timer thread.
   */
  static final class StallDetector<C> {
    static final int MAX_STALLED_SWEEPS = 50;

    private record Stall(Sample sample, int sweeps) {}

    private Map<C, Stall> stalls = Map.of();

    /**
     * Takes a sample of every connection; returns the longest stalled, if it has reached the limit.
     */
    Optional<C> sweep(Map<C, Sample> samples) {
      boolean queueAdvanced = queueAdvanced(samples);
      Map<C, Stall> now = new HashMap<>();
      samples.forEach(
          (connection, sample) -> {
            if (sample.state() != State.WITHIN_SHARE) {
              now.put(connection, new Stall(sample, sweeps(connection, sample, queueAdvanced)));
            }
          });
      stalls = now;
      return now.entrySet().stream()
          .filter(entry -> entry.getValue().sweeps() >= MAX_STALLED_SWEEPS)
          .max(Comparator.comparingInt(entry -> entry.getValue().sweeps()))
          .map(Map.Entry::getKey);
    }

    private int sweeps(C connection, Sample sample, boolean queueAdvanced) {
      Stall before = stalls.get(connection);
      if (before == null || before.sample().progress() != sample.progress()) {
        return 0;
      }
      return queueAdvanced && before.sample().state() == State.PAUSED ? 0 : before.sweeps() + 1;
    }

    /**
     * Returns whether the connections that take turns to exceed their share made progress. Closing
     * one of them does not count, because that would give every other stalled connection five more
     * seconds.
     */
    private boolean queueAdvanced(Map<C, Sample> samples) {
      for (Map.Entry<C, Stall> entry : stalls.entrySet()) {
        Sample before = entry.getValue().sample();
        Sample now = samples.get(entry.getKey());
        if (before.state() != State.NOT_READING
            && now != null
            && now.progress() != before.progress()) {
          return true;
        }
      }
      return false;
    }
  }
}
