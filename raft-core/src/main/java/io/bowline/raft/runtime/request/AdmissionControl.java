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
 * Limits the number and size of a node's outstanding requests. A proposal counts until it is
 * applied locally and its caller is notified; a read counts until it is answered. A request over a
 * limit is refused with the name of that limit.
 *
 * <p>Shared by all stages. The counters are atomic and updated per batch.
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

  /** The apply delay estimator, which the apply stage updates and admission consults. */
  public ApplyDelayEstimator pace() {
    return pace;
  }

  /** Reserves capacity for proposals and returns null, or returns the refusal. */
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

  /** Reserves capacity for reads and returns null, or returns the refusal. */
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

  /**
   * Reserves bytes. A sole outstanding request may exceed the limit, because its size is limited
   * separately.
   */
  private @Nullable Refusal taken(int count, long held) {
    long now = bytes.addAndGet(held);
    if (now <= config.maxUncommittedBytes() || (count == 1 && now == held)) {
      return null;
    }
    bytes.addAndGet(-held);
    return new Refusal.Overloaded("maxUncommittedBytes", config.maxUncommittedBytes(), now - held);
  }

  /**
   * Checks newly admitted requests against their callers' fair shares. On refusal, releases their
   * capacity.
   *
   * @param inMailbox the number of requests queued for the Raft stage, including these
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

  /**
   * Records the callers of requests refused at a limit, so that capacity is kept for their retries.
   */
  public void turnedAway(List<? extends PendingRequest> calls) {
    shares.turnedAway(calls, clock.getAsLong());
  }

  /** Releases the capacity of finished requests. */
  void giveBack(int proposalCount, int readCount, long held) {
    if (proposalCount != 0) {
      proposals.addAndGet(-proposalCount);
    }
    if (readCount != 0) {
      reads.addAndGet(-readCount);
    }
    bytes.addAndGet(-held);
  }

  /** Releases the capacity of one finished request. */
  void giveBack(PendingRequest call) {
    boolean isProposal = call instanceof Proposal;
    giveBack(isProposal ? 1 : 0, isProposal ? 0 : 1, call.heldBytes());
  }

  /** Counts a peer message that was dropped because the mailbox was full. */
  public void dropped() {
    dropped.incrementAndGet();
  }

  /** Publishes the metrics that have changed. Called by the Raft stage once per iteration. */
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
