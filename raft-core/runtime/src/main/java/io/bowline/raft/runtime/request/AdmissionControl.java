package io.bowline.raft.runtime.request;

import io.bowline.raft.model.Refusal;
import io.bowline.raft.runtime.exec.RuntimeConfig;
import io.bowline.raft.runtime.observe.NodeMetrics;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Limits the number and size of a node's outstanding requests. A proposal counts until it is
/// applied locally and its caller is notified; a read counts until it is answered. A request over a
/// limit is refused with the name of that limit.
///
/// Shared by all stages. The counters are atomic and updated per batch.
public final class AdmissionControl {
  public final AtomicInteger hostWatches;
  private final RuntimeConfig config;
  private final LongSupplier clock;
  private final ApplyDelayEstimator delayEstimator;
  private final FairShareLimiter shares;
  private final AtomicInteger proposals = new AtomicInteger();
  private final AtomicInteger reads = new AtomicInteger();
  private final AtomicLong bytes = new AtomicLong();
  private final AtomicLong dropped = new AtomicLong();
  private final PendingRequestBudget.Account hostBudget;
  private long publishedBytes;
  private long publishedDropped;

  /// Creates the limits of a node that shares no budget with other groups.
  public AdmissionControl(RuntimeConfig config, LongSupplier clock) {
    this(config, new PendingRequestBudget(Long.MAX_VALUE), clock);
  }

  public AdmissionControl(RuntimeConfig config, PendingRequestBudget host, LongSupplier clock) {
    this.hostWatches = host.watches;
    this.hostBudget = host.openAccount();
    this.config = config;
    this.clock = clock;
    long maxWaitNanos = config.callTimeoutNanos() / 2;
    this.delayEstimator = new ApplyDelayEstimator(maxWaitNanos);
    this.shares = new FairShareLimiter(config, maxWaitNanos);
  }

  /// Returns the estimator of how long a new request would wait for the state machine. The apply
  /// stage feeds it timings, and this class refuses requests if the wait is too long.
  public ApplyDelayEstimator delayEstimator() {
    return delayEstimator;
  }

  /// Returns the number of admitted proposals and reads that have not ended.
  public int outstandingRequests() {
    return proposals.get() + reads.get();
  }

  /// Reserves capacity for proposals and returns null, or returns the refusal.
  public @Nullable Refusal admitProposals(int count, long sizeBytes) {
    Refusal refusal =
        reserve(proposals, count, "maxPendingProposals", config.maxPendingProposals());
    if (refusal != null) {
      return refusal;
    }
    refusal = reserve(count, sizeBytes);
    if (refusal == null) {
      refusal = delayEstimator.checkBacklog(proposals.get(), 0, clock.getAsLong());
      if (refusal == null) {
        return null;
      }
      releaseBytes(count, sizeBytes);
    }
    proposals.addAndGet(-count);
    return refusal;
  }

  /// Reserves capacity for a proposal that must not be refused.
  public void admitBeyondLimits(Proposal proposal) {
    proposals.incrementAndGet();
    bytes.addAndGet(proposal.heldBytes());
    hostBudget.charge(1, proposal.heldBytes());
  }

  /// Reserves capacity for reads and returns null, or returns the refusal.
  public @Nullable Refusal admitReads(int count, long sizeBytes) {
    Refusal refusal = reserve(reads, count, "maxWaitingReads", config.maxWaitingReads());
    if (refusal != null) {
      return refusal;
    }
    refusal = reserve(count, sizeBytes);
    if (refusal == null) {
      refusal = delayEstimator.checkBacklog(0, reads.get(), clock.getAsLong());
      if (refusal == null) {
        return null;
      }
      releaseBytes(count, sizeBytes);
    }
    reads.addAndGet(-count);
    return refusal;
  }

  private static @Nullable Refusal reserve(
      AtomicInteger counter, int count, String limit, int allowed) {
    int total = counter.addAndGet(count);
    if (total <= allowed) {
      return null;
    }
    counter.addAndGet(-count);
    return new Refusal.Overloaded(limit, allowed, total - count);
  }

  /// Counts the requests' bytes against the limit for all outstanding requests, and returns a
  /// refusal if they do not fit. A request is allowed to exceed that limit if it is the only one,
  /// because a separate limit bounds its size.
  private @Nullable Refusal reserve(int count, long sizeBytes) {
    long total = bytes.addAndGet(sizeBytes);
    Refusal refusal =
        total <= config.maxUncommittedBytes() || (count == 1 && total == sizeBytes)
            ? hostBudget.reserve(count, sizeBytes)
            : new Refusal.Overloaded(
                "maxUncommittedBytes", config.maxUncommittedBytes(), total - sizeBytes);
    if (refusal != null) {
      bytes.addAndGet(-sizeBytes);
    }
    return refusal;
  }

  private void releaseBytes(int count, long sizeBytes) {
    bytes.addAndGet(-sizeBytes);
    hostBudget.release(count, sizeBytes);
  }

  /// Returns this node's part of the host's budget, because the node has stopped.
  public void onStopped() {
    hostBudget.close();
  }

  /// Refuses newly admitted requests if their client is using more than its fair share of the
  /// node's capacity, and then releases what was reserved for them.
  ///
  /// @param inMailbox the number of requests queued for the Raft stage, including these
  public @Nullable Refusal checkFairShare(List<? extends PendingRequest> requests, int inMailbox) {
    boolean isContended =
        proposals.get() > config.maxPendingProposals() / 2
            || reads.get() > config.maxWaitingReads() / 2
            || bytes.get() > config.maxUncommittedBytes() / 2
            || inMailbox > config.maxMailboxItems() / 2
            || delayEstimator.longWaitNanos() != 0;
    if (!isContended) {
      return null;
    }
    FairShareLimiter.Load load =
        new FairShareLimiter.Load(
            proposals.get(), reads.get(), bytes.get(), inMailbox, delayEstimator.longWaitNanos());
    Refusal refusal = shares.charge(requests, load, clock.getAsLong());
    if (refusal != null) {
      requests.forEach(this::release);
    }
    return refusal;
  }

  /// Remembers the clients whose requests were refused because of overload, so that other clients
  /// must leave some capacity free for their retries.
  public void onRefused(List<? extends PendingRequest> requests) {
    shares.onRefused(requests, clock.getAsLong());
  }

  /// Releases the capacity of finished requests.
  void release(int proposalCount, int readCount, long sizeBytes) {
    if (proposalCount != 0) {
      proposals.addAndGet(-proposalCount);
    }
    if (readCount != 0) {
      reads.addAndGet(-readCount);
    }
    releaseBytes(proposalCount + readCount, sizeBytes);
  }

  /// Releases the capacity of one finished request.
  void release(PendingRequest request) {
    boolean isProposal = request instanceof Proposal;
    release(isProposal ? 1 : 0, isProposal ? 0 : 1, request.heldBytes());
  }

  /// Counts a peer message that was dropped because the mailbox was full.
  public void countDroppedMessage() {
    dropped.incrementAndGet();
  }

  /// Publishes the metrics that have changed. Called by the Raft stage once per iteration.
  public void publishMetrics(NodeMetrics metrics) {
    long total = bytes.get();
    if (total != publishedBytes) {
      publishedBytes = total;
      metrics.setWaitingRequests(proposals.get(), reads.get(), total);
    }
    long lost = dropped.get();
    if (lost != publishedDropped) {
      metrics.countDroppedMessages(lost - publishedDropped);
      publishedDropped = lost;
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
