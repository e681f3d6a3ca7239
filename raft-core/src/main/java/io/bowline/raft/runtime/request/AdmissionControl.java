package io.bowline.raft.runtime.request;

import io.bowline.raft.model.Refusal;
import io.bowline.raft.runtime.exec.RuntimeConfig;
import io.bowline.raft.runtime.observe.NodeMetrics;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Counts the calls that one node has taken on: proposals until they are applied here and told,
 * reads until they are answered. Over a bound the next call is refused, and told which bound; the
 * first that ends makes room. Safe from any thread; one update a batch.
 */
public final class AdmissionControl {
  private final RuntimeConfig config;
  private final LongSupplier clock;
  private final ApplyDelayEstimator pace;
  private final FairShareLimiter shares;
  private final AtomicInteger proposals = new AtomicInteger();
  private final AtomicInteger reads = new AtomicInteger();
  private final AtomicLong bytes = new AtomicLong();
  private final AtomicLong dropped = new AtomicLong();
  private long measuredBytes;
  private long measuredDropped;

  public AdmissionControl(RuntimeConfig config, LongSupplier clock) {
    this.config = config;
    this.clock = clock;
    long mostWaitNanos = config.callTimeoutNanos() / 2;
    this.pace = new ApplyDelayEstimator(mostWaitNanos);
    this.shares = new FairShareLimiter(config, mostWaitNanos);
  }

  /** How fast apply is: its stage keeps it, admission asks it. */
  public ApplyDelayEstimator pace() {
    return pace;
  }

  /** Takes so many proposals, or says why not. */
  public @Nullable Refusal proposals(int count, long held) {
    Refusal refusal = taken(proposals, count, "maxPendingProposals", config.maxPendingProposals());
    if (refusal != null) {
      return refusal;
    }
    refusal = taken(count, held);
    if (refusal == null) {
      refusal = pace.refusal(proposals.get(), 0, clock.getAsLong());
      if (refusal == null) {
        return null;
      }
      bytes.addAndGet(-held);
    }
    proposals.addAndGet(-count);
    return refusal;
  }

  /** Takes so many reads, or says why not. */
  public @Nullable Refusal reads(int count, long held) {
    Refusal refusal = taken(reads, count, "maxWaitingReads", config.maxWaitingReads());
    if (refusal != null) {
      return refusal;
    }
    refusal = taken(count, held);
    if (refusal == null) {
      refusal = pace.refusal(0, reads.get(), clock.getAsLong());
      if (refusal == null) {
        return null;
      }
      bytes.addAndGet(-held);
    }
    reads.addAndGet(-count);
    return refusal;
  }

  private static @Nullable Refusal taken(AtomicInteger of, int count, String limit, int allowed) {
    int now = of.addAndGet(count);
    if (now <= allowed) {
      return null;
    }
    of.addAndGet(-count);
    return new Refusal.Overloaded(limit, allowed, now - count);
  }

  /** One call alone is always taken: its size has a bound of its own. */
  private @Nullable Refusal taken(int count, long held) {
    long now = bytes.addAndGet(held);
    if (now <= config.maxUncommittedBytes() || (count == 1 && now == held)) {
      return null;
    }
    bytes.addAndGet(-held);
    return new Refusal.Overloaded("maxUncommittedBytes", config.maxUncommittedBytes(), now - held);
  }

  /**
   * Judges calls that were just taken by their callers' shares, and gives them back if it refuses.
   *
   * @param inMailbox calls that wait for the raft stage, with these
   */
  public @Nullable Refusal shared(List<? extends PendingRequest> calls, int inMailbox) {
    boolean isCrowded =
        proposals.get() > config.maxPendingProposals() / 2
            || reads.get() > config.maxWaitingReads() / 2
            || bytes.get() > config.maxUncommittedBytes() / 2
            || inMailbox > config.maxMailboxItems() / 2
            || pace.longWaitNanos() != 0;
    if (!isCrowded) {
      return null;
    }
    FairShareLimiter.Load load =
        new FairShareLimiter.Load(
            proposals.get(), reads.get(), bytes.get(), inMailbox, pace.longWaitNanos());
    Refusal refusal = shares.charge(calls, load, clock.getAsLong());
    if (refusal != null) {
      calls.forEach(this::giveBack);
    }
    return refusal;
  }

  /** These have found a bound reached. */
  public void turnedAway(List<? extends PendingRequest> calls) {
    shares.turnedAway(calls, clock.getAsLong());
  }

  /** These are over. */
  void giveBack(int proposalCount, int readCount, long held) {
    if (proposalCount != 0) {
      proposals.addAndGet(-proposalCount);
    }
    if (readCount != 0) {
      reads.addAndGet(-readCount);
    }
    bytes.addAndGet(-held);
  }

  /** One call is over. */
  void giveBack(PendingRequest call) {
    boolean isProposal = call instanceof Proposal;
    giveBack(isProposal ? 1 : 0, isProposal ? 0 : 1, call.heldBytes());
  }

  /** There was no room for a peer's message. */
  public void dropped() {
    dropped.incrementAndGet();
  }

  /** Tells what is held and what was dropped, if that has changed; one thread, once a turn. */
  public void measure(NodeMetrics metrics) {
    long now = bytes.get();
    if (now != measuredBytes) {
      measuredBytes = now;
      metrics.setWaitingRequests(proposals.get(), reads.get(), now);
    }
    long lost = dropped.get();
    if (lost != measuredDropped) {
      metrics.countDroppedMessages(lost - measuredDropped);
      measuredDropped = lost;
    }
  }

  int chargedCallers() {
    return shares.callers();
  }

  int pendingProposals() {
    return proposals.get();
  }

  public int pendingReads() {
    return reads.get();
  }

  long pendingBytes() {
    return bytes.get();
  }
}
