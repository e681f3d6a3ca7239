package io.bowline.raft.grpc.internal.limit;

import io.bowline.raft.grpc.TransportBudget;
import io.bowline.raft.grpc.internal.net.NetworkInputChecks;
import io.bowline.raft.grpc.internal.net.Scheduler;
import io.bowline.raft.model.Refusal;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedSet;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/// Enforces a [TransportBudget] for one class of accepted connections: either clients, or peers and
/// operators.
///
/// While the pool is over its byte budget, it pauses reads on connections that hold more than an
/// equal share. Bytes are released only when a message is complete, so pausing all of them would
/// deadlock. One connection at a time, the *borrower*, may therefore read beyond its share until it
/// completes a message. The others wait in FIFO order.
///
/// A pool that is over budget also sweeps its connections every 100 ms. Each sweep closes at most
/// one connection that has exceeded its share for five seconds without progress.
///
/// Thread-safe. The `add` methods take a negative delta to release resources.
public final class ConnectionResourcePool {
  private static final long SWEEP_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
  private static final int MIN_REQUEST_SHARE = 16;

  private final TransportBudget budget;
  private final Scheduler timer;
  private final Set<ConnectionMemoryAccount> accounts = ConcurrentHashMap.newKeySet();
  private final AtomicInteger streams = new AtomicInteger();

  /// Number of streams that have unanswered requests.
  private final AtomicInteger busyStreams = new AtomicInteger();

  /// Bytes read from sockets and not yet delivered to the host.
  private final AtomicLong received = new AtomicLong();

  /// The part of [#received] that connections read beyond their fair share of the memory budget.
  /// One connection at a time may do so, in order to complete a message.
  private final AtomicLong lent = new AtomicLong();

  /// Reply bytes that are waiting to be sent.
  private final AtomicLong unsent = new AtomicLong();

  /// The one connection that may currently exceed its fair share of the memory budget in order to
  /// finish receiving a message, or null. Written under this object's lock.
  private volatile @Nullable ConnectionMemoryAccount borrower;

  /// Paused connections that wait for their turn to exceed their fair share of the memory budget.
  /// Guarded by this object's lock.
  private final SequencedSet<ConnectionMemoryAccount> waiting = new LinkedHashSet<>();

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

  /// Returns how many unanswered requests one stream may have.
  public int requestShare() {
    return Math.max(MIN_REQUEST_SHARE, budget.requests() / Math.max(1, busyStreams()));
  }

  /// Returns how far one lane's flow-control window may grow. The widened windows together stay at
  /// half of what [#checkWaitingShare] allows, so they do not cause refusals.
  public long windowShare() {
    return budget.bytes() / 4 / Math.max(1, busyStreams());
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

  /// Returns whether a connection that holds this many received bytes is over its fair share, so
  /// that it must pause reading unless [#tryBorrow] succeeds.
  boolean exceedsReceivedShare(long heldBytes) {
    return exceedsShare(receivedBytes(), budget.bytes(), heldBytes);
  }

  /// Returns a refusal if a connection that holds this many received bytes must keep no further
  /// requests waiting, and otherwise null. Waiting requests may use half of the budget. The rest is
  /// for messages in transit, so that reading need not pause.
  @Nullable Refusal checkWaitingShare(long heldBytes) {
    long limit = budget.bytes() / 2;
    long total = receivedBytes();
    return total > limit && heldBytes > limit / Math.max(1, accounts.size())
        ? new Refusal.Overloaded("waiting bytes of all clients", limit, total)
        : null;
  }

  /// Returns whether a connection with this many unsent bytes must get no further replies.
  boolean exceedsUnsentShare(long heldBytes) {
    return exceedsShare(unsentBytes(), maxUnsentBytes(), heldBytes);
  }

  /// Returns whether the pool is over its limit and the connection holds more than an equal share.
  /// A pool over its limit also schedules a check for stalled connections.
  private boolean exceedsShare(long totalBytes, long limit, long heldBytes) {
    if (totalBytes <= limit) {
      return false;
    }
    if (sweepScheduled.compareAndSet(false, true)) {
      timer.after(SWEEP_NANOS, this::sweep);
    }
    return heldBytes > limit / Math.max(1, accounts.size());
  }

  /// Returns whether a connection may exceed its fair share of the memory budget to finish
  /// receiving a message. Only one connection at a time has this permission. If another has it,
  /// this one is queued and is checked again when its turn comes.
  synchronized boolean tryBorrow(ConnectionMemoryAccount account, long heldBytes) {
    if (borrower == null) {
      borrower = account;
    }
    if (borrower != account) {
      waiting.add(account);
      return false;
    }
    // Limit the excess over the budget to one message of the maximum size, but count only bytes
    // that were read with this permission. Connections within their fair share are never paused,
    // and together they can exceed the budget by another whole budget. If their bytes counted too,
    // a message of the maximum size could never complete.
    return heldBytes <= budget.bytes()
        && Math.min(lentBytes(), receivedBytes() - budget.bytes())
            <= NetworkInputChecks.MAX_INBOUND_BYTES;
  }

  boolean isBorrower(ConnectionMemoryAccount account) {
    return borrower == account;
  }

  /// Ends this connection's turn to exceed its fair share of the memory budget, and gives the turn
  /// to the next waiting connection. Does nothing if it is not this connection's turn.
  void stopBorrowing(ConnectionMemoryAccount account) {
    if (borrower == account) {
      ConnectionMemoryAccount next;
      synchronized (this) {
        next = waiting.isEmpty() ? null : waiting.getFirst();
        waiting.remove(next);
        borrower = next;
      }
      if (next != null) {
        next.scheduleReadCheck();
      }
    }
  }

  /// Runs the periodic check of a pool that exceeds its memory budget: resumes paused connections
  /// where possible and closes at most one stalled connection. If the budget is still exceeded,
  /// reading the connections' states schedules the next check as a side effect.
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

  /// How a connection's memory use compares with its fair share, an equal part of the pool's
  /// budget.
  enum State {
    WITHIN_SHARE,
    /// The connection holds more received bytes than its fair share of the memory budget, so
    /// reading from it is paused.
    PAUSED,
    /// The connection holds more received bytes than its fair share of the memory budget, but is
    /// still read so that it can complete a message.
    BORROWING,
    /// The connection holds more unsent replies than its fair share of the memory budget, because
    /// the remote side is not reading them.
    NOT_READING
  }

  /// A connection's state at one periodic stall check. `progress` changes whenever it does
  /// something that can end that state.
  record Sample(State state, long progress) {}

  /// Chooses a connection to close because it holds too much memory and makes no progress. Paused
  /// connections take turns to finish receiving a message. One that waits for its turn does not
  /// count as stalled as long as others keep completing messages. Confined to the timer thread.
  static final class StallDetector<C> {
    static final int MAX_STALLED_SWEEPS = 50;

    private record Stall(Sample sample, int sweeps) {}

    private Map<C, Stall> stalls = Map.of();

    /// Records the current state of every connection. Returns the connection that has gone longest
    /// without progress, if that time has reached the stall timeout.
    Optional<C> sweep(Map<C, Sample> samples) {
      boolean queueAdvanced = queueAdvanced(samples);
      Map<C, Stall> now = new HashMap<>();
      samples.forEach((connection, sample) -> {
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

    /// Returns whether any of the connections that take turns to exceed their memory share has made
    /// progress since the last check. Closing one of them is not progress, because that would
    /// restart the five-second stall timeout of all the others.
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
