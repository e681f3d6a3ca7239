package io.bowline.raft.runtime.request;

import io.bowline.raft.model.Refusal;
import io.bowline.raft.runtime.exec.RuntimeConfig;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// Prevents one caller from using up a node's limits on outstanding requests. While several callers
/// are active, the last fifth of each limit is reserved for light callers. A caller is light if it
/// uses at most half of what an equal split among the callers would give it, and at most four times
/// the capacity that is still free.
///
/// A caller is a connection or a session. Local requests without a session count as one caller.
/// Requests are tracked only while some limit is more than half used, so a lightly loaded node has
/// no overhead.
///
/// Shared by all stages, under this object's lock.
final class FairShareLimiter {
  private static final int FREE_CAPACITY_FACTOR = 4;

  /// How long a caller counts as competing for capacity after its last request. Only requests made
  /// while the node is busy are considered.
  private static final long ACTIVE_WINDOW_NANOS = 10_000_000_000L;

  private static final Object THIS_NODE = new Object();

  /// The node's outstanding requests, including those being checked.
  ///
  /// @param waitNanos the estimated apply backlog
  record Load(int proposals, int reads, long bytes, int inMailbox, long waitNanos) {}

  /// The outstanding requests of one caller.
  private static final class Usage {
    final Map<Object, Usage> table;
    final Object caller;
    int proposals;
    int reads;
    long bytes;

    Usage(Map<Object, Usage> table, Object caller) {
      this.table = table;
      this.caller = caller;
    }

    int requests() {
      return proposals + reads;
    }
  }

  /// Records whose usage a request counts towards: that of its client connection, its client
  /// session, or both.
  final class Charge {
    private final List<Usage> usages;

    private Charge(List<Usage> usages) {
      this.usages = usages;
    }

    /// Removes a finished request from its callers' usage.
    void release(PendingRequest request) {
      add(this, request, -1);
    }
  }

  private final RuntimeConfig config;
  private final long maxWaitNanos;

  /// The callers that have outstanding requests.
  private final Map<Object, Usage> usageByCaller = new LinkedHashMap<>();

  /// The usage of each remote client session. Sessions are kept apart from connections, so that a
  /// client cannot shrink other clients' shares of the capacity by opening many sessions.
  private final Map<Object, Usage> sessions = new LinkedHashMap<>();

  private @Nullable Object latestCaller;
  private long latestCallerNanos;

  /// The time of the last request from any caller other than the most recent one, or null if there
  /// was none. It shows whether several callers are competing for capacity.
  private @Nullable Long otherCallerNanos;

  FairShareLimiter(RuntimeConfig config, long maxWaitNanos) {
    this.config = config;
    this.maxWaitNanos = maxWaitNanos;
  }

  /// Marks the callers of refused requests as active, so that capacity is reserved for their
  /// retries.
  synchronized void onRefused(List<? extends PendingRequest> requests, long nowNanos) {
    requests.forEach(request -> recordActivity(request, nowNanos));
  }

  /// Adds the requests, which are all proposals or all reads, to their callers' usage. Returns a
  /// refusal if a caller exceeds its fair share of the node's capacity, otherwise null.
  synchronized @Nullable Refusal charge(
      List<? extends PendingRequest> requests, Load load, long nowNanos) {
    List<Usage> charged = new ArrayList<>(2);
    Charge charge = null;
    PendingRequest before = null;
    for (PendingRequest request : requests) {
      if (charge == null || before == null || !hasSameCallers(request, before)) {
        recordActivity(request, nowNanos);
        charge = chargeFor(request);
        charged.addAll(charge.usages);
      }
      add(charge, request, 1);
      request.charge = charge;
      before = request;
    }
    if (otherCallerNanos == null || nowNanos - otherCallerNanos > ACTIVE_WINDOW_NANOS) {
      return null;
    }
    for (Usage usage : charged) {
      Refusal refusal = checkShares(usage, requests, load);
      if (refusal != null) {
        requests.forEach(PendingRequest::releaseCharge);
        return refusal;
      }
    }
    return null;
  }

  /// Notes which caller sent the request and when, to detect whether several callers are competing.
  /// A connection and its sessions count as one caller for this purpose.
  private void recordActivity(PendingRequest request, long nowNanos) {
    Object caller = caller(request);
    if (latestCaller != null && !latestCaller.equals(caller)) {
      otherCallerNanos = latestCallerNanos;
    }
    latestCaller = caller;
    latestCallerNanos = nowNanos;
  }

  private static Object caller(PendingRequest request) {
    if (request.replyBuffer != null) {
      return request.replyBuffer.connection();
    }
    Long session = session(request);
    return session == null ? THIS_NODE : session;
  }

  private static @Nullable Long session(PendingRequest request) {
    return request instanceof Proposal proposal && proposal.session != null
        ? proposal.session.session()
        : null;
  }

  private static boolean hasSameCallers(PendingRequest one, PendingRequest other) {
    return one.replyBuffer == other.replyBuffer && Objects.equals(session(one), session(other));
  }

  private Charge chargeFor(PendingRequest request) {
    Usage first = usageOf(usageByCaller, caller(request));
    Long session = session(request);
    return new Charge(
        session == null || request.replyBuffer == null
            ? List.of(first)
            : List.of(first, usageOf(sessions, session)));
  }

  private static Usage usageOf(Map<Object, Usage> table, Object caller) {
    return table.computeIfAbsent(caller, _ -> new Usage(table, caller));
  }

  private synchronized void add(Charge charge, PendingRequest request, int sign) {
    for (Usage usage : charge.usages) {
      if (request instanceof Proposal) {
        usage.proposals += sign;
      } else {
        usage.reads += sign;
      }
      usage.bytes += sign * request.heldBytes();
      if (usage.requests() == 0) {
        usage.table.remove(usage.caller);
      }
    }
  }

  /// Returns a refusal if one caller uses more than its fair share of any of the node's request
  /// limits. A caller with only one outstanding request is never refused.
  private @Nullable Refusal checkShares(
      Usage usage, List<? extends PendingRequest> requests, Load load) {
    if (usage.requests() == 1) {
      return null;
    }
    int count = requests.size();
    if (requests.getFirst() instanceof Proposal) {
      if (usage.proposals > 1
          && exceedsShare(usage.proposals, load.proposals(), config.maxPendingProposals())) {
        return fairShareRefusal(
            "maxPendingProposals", config.maxPendingProposals(), load.proposals() - count);
      }
    } else if (usage.reads > 1
        && exceedsShare(usage.reads, load.reads(), config.maxWaitingReads())) {
      return fairShareRefusal("maxWaitingReads", config.maxWaitingReads(), load.reads() - count);
    }
    if (exceedsShare(usage.bytes, load.bytes(), config.maxUncommittedBytes())) {
      long requestedBytes = requests.stream().mapToLong(PendingRequest::heldBytes).sum();
      return fairShareRefusal(
          "maxUncommittedBytes", config.maxUncommittedBytes(), load.bytes() - requestedBytes);
    }
    int maxQueued =
        // the mailbox is not tracked per caller, so use an upper bound
        Math.min(usage.requests(), load.inMailbox());
    if (load.inMailbox() > count
        && exceedsShare(maxQueued, load.inMailbox(), config.maxMailboxItems())) {
      return fairShareRefusal(
          "maxMailboxItems", config.maxMailboxItems(), load.inMailbox() - count);
    }
    long callerWaitNanos = load.waitNanos() / (load.proposals() + load.reads()) * usage.requests();
    return exceedsShare(callerWaitNanos, load.waitNanos(), maxWaitNanos)
        ? fairShareRefusal(
            "applyBacklogMillis", maxWaitNanos / 1_000_000, load.waitNanos() / 1_000_000)
        : null;
  }

  /// Whether a caller that uses `held` of the limit `allowed` has more than its fair share. Never
  /// true until all callers together use four fifths of the limit. The share shrinks with the
  /// number of callers. Otherwise, among many busy callers, the first to arrive after a batch
  /// completes would take most of the freed capacity, and the others would fill the rest with one
  /// request each.
  private boolean exceedsShare(long held, long all, long allowed) {
    long threshold = FREE_CAPACITY_FACTOR * (allowed - all);
    return all > threshold && held > Math.min(threshold, allowed / (2L * usageByCaller.size()));
  }

  private static Refusal fairShareRefusal(String limit, long allowed, long current) {
    return new Refusal.Overloaded("fair share of " + limit, allowed, current);
  }

  /// The number of callers with outstanding requests.
  synchronized int callers() {
    return usageByCaller.size() + sessions.size();
  }
}
