package io.bowline.raft.runtime.request;

import io.bowline.raft.model.Refusal;
import io.bowline.raft.runtime.exec.RuntimeConfig;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Prevents one caller from using all of a node's admission capacity. While several callers are
 * active, the last fifth of each limit is reserved for light callers: those that hold at most half
 * of an equal share, and at most four times the remaining capacity.
 *
 * <p>A caller is a connection or a session. Local requests without a session count as one caller.
 * Requests are tracked only while some limit is more than half used, so a lightly loaded node has
 * no overhead.
 *
 * <p>Shared by all stages, under this object's lock.
 */
final class FairShareLimiter {
  private static final int TIMES_FREE = 4;

  /** How long a caller counts as active after its last request to a loaded node. */
  private static final long LATELY_NANOS = 10_000_000_000L;

  private static final Object THIS_NODE = new Object();

  /**
   * The node's outstanding requests, including those being checked.
   *
   * @param waitNanos the estimated apply backlog
   */
  record Load(int proposals, int reads, long bytes, int inMailbox, long waitNanos) {}

  /** The outstanding requests of one caller. */
  private static final class Holder {
    final Map<Object, Holder> among;
    final Object caller;
    int proposals;
    int reads;
    long bytes;

    Holder(Map<Object, Holder> among, Object caller) {
      this.among = among;
      this.caller = caller;
    }

    int calls() {
      return proposals + reads;
    }
  }

  /** The callers that a request is charged to: its connection, its session, or both. */
  final class Charge {
    private final List<Holder> to;

    private Charge(List<Holder> to) {
      this.to = to;
    }

    /** Removes a finished request from its callers' usage. */
    void release(PendingRequest call) {
      add(this, call, -1);
    }
  }

  private final RuntimeConfig config;
  private final long mostWaitNanos;

  /** The callers that have outstanding requests. */
  private final Map<Object, Holder> holders = new LinkedHashMap<>();

  /**
   * Remote sessions, kept separately so that opening many does not shrink other callers' shares.
   */
  private final Map<Object, Holder> sessions = new LinkedHashMap<>();

  private @Nullable Object newest;
  private long newestNanos;

  /** When a caller other than the latest one was last seen, or null if never. */
  private @Nullable Long otherNanos;

  FairShareLimiter(RuntimeConfig config, long mostWaitNanos) {
    this.config = config;
    this.mostWaitNanos = mostWaitNanos;
  }

  /**
   * Marks the callers of refused requests as active, so that capacity is reserved for their
   * retries.
   */
  synchronized void turnedAway(List<? extends PendingRequest> calls, long nowNanos) {
    calls.forEach(call -> seen(call, nowNanos));
  }

  /**
   * Charges requests of one type to their callers. Returns a refusal if a caller exceeds its share,
   * otherwise null.
   */
  synchronized @Nullable Refusal charge(
      List<? extends PendingRequest> calls, Load load, long nowNanos) {
    List<Holder> charged = new ArrayList<>(2);
    Charge charge = null;
    PendingRequest before = null;
    for (PendingRequest call : calls) {
      if (charge == null || before == null || !isOfSameCallers(call, before)) {
        seen(call, nowNanos);
        charge = chargeFor(call);
        charged.addAll(charge.to);
      }
      add(charge, call, 1);
      call.charge = charge;
      before = call;
    }
    if (otherNanos == null || nowNanos - otherNanos > LATELY_NANOS) {
      return null;
    }
    for (Holder holder : charged) {
      Refusal refusal = refusal(holder, calls, load);
      if (refusal != null) {
        calls.forEach(PendingRequest::discharge);
        return refusal;
      }
    }
    return null;
  }

  /**
   * Records caller activity. A connection and its sessions count as one caller for this purpose.
   */
  private void seen(PendingRequest call, long nowNanos) {
    Object caller = caller(call);
    if (newest != null && !newest.equals(caller)) {
      otherNanos = newestNanos;
    }
    newest = caller;
    newestNanos = nowNanos;
  }

  private static Object caller(PendingRequest call) {
    if (call.replyBuffer != null) {
      return call.replyBuffer.connection();
    }
    Long session = session(call);
    return session == null ? THIS_NODE : session;
  }

  private static @Nullable Long session(PendingRequest call) {
    return call instanceof Proposal proposal && proposal.session != null
        ? proposal.session.session()
        : null;
  }

  private static boolean isOfSameCallers(PendingRequest one, PendingRequest other) {
    return one.replyBuffer == other.replyBuffer && Objects.equals(session(one), session(other));
  }

  private Charge chargeFor(PendingRequest call) {
    Holder first = holder(holders, caller(call));
    Long session = session(call);
    return new Charge(
        session == null || call.replyBuffer == null
            ? List.of(first)
            : List.of(first, holder(sessions, session)));
  }

  private static Holder holder(Map<Object, Holder> among, Object caller) {
    return among.computeIfAbsent(caller, any -> new Holder(among, caller));
  }

  private synchronized void add(Charge charge, PendingRequest call, int sign) {
    for (Holder holder : charge.to) {
      if (call instanceof Proposal) {
        holder.proposals += sign;
      } else {
        holder.reads += sign;
      }
      holder.bytes += sign * call.heldBytes();
      if (holder.calls() == 0) {
        holder.among.remove(holder.caller);
      }
    }
  }

  /** Checks one caller against each limit. A caller's only outstanding request always passes. */
  private @Nullable Refusal refusal(Holder of, List<? extends PendingRequest> calls, Load load) {
    if (of.calls() == 1) {
      return null;
    }
    int count = calls.size();
    if (calls.get(0) instanceof Proposal) {
      if (of.proposals > 1
          && isOver(of.proposals, load.proposals(), config.maxPendingProposals())) {
        return shareOf(
            "maxPendingProposals", config.maxPendingProposals(), load.proposals() - count);
      }
    } else if (of.reads > 1 && isOver(of.reads, load.reads(), config.maxWaitingReads())) {
      return shareOf("maxWaitingReads", config.maxWaitingReads(), load.reads() - count);
    }
    if (isOver(of.bytes, load.bytes(), config.maxUncommittedBytes())) {
      long asked = calls.stream().mapToLong(PendingRequest::heldBytes).sum();
      return shareOf("maxUncommittedBytes", config.maxUncommittedBytes(), load.bytes() - asked);
    }
    int mayWait = Math.min(of.calls(), load.inMailbox()); // upper bound on its queued requests
    if (load.inMailbox() > count && isOver(mayWait, load.inMailbox(), config.maxMailboxItems())) {
      return shareOf("maxMailboxItems", config.maxMailboxItems(), load.inMailbox() - count);
    }
    long itsWaitNanos = load.waitNanos() / (load.proposals() + load.reads()) * of.calls();
    return isOver(itsWaitNanos, load.waitNanos(), mostWaitNanos)
        ? shareOf("applyBacklogMillis", mostWaitNanos / 1_000_000, load.waitNanos() / 1_000_000)
        : null;
  }

  /**
   * Whether a caller exceeds its share. Never true until four fifths of the limit are used. The
   * equal-share cap handles many heavy callers: without it, the first to arrive after a batch
   * completes would take most of the freed capacity, and the others would fill the rest with one
   * request each.
   */
  private boolean isOver(long held, long all, long allowed) {
    long most = TIMES_FREE * (allowed - all);
    return all > most && held > Math.min(most, allowed / (2L * holders.size()));
  }

  private static Refusal shareOf(String limit, long allowed, long now) {
    return new Refusal.Overloaded("fair share of " + limit, allowed, now);
  }

  /** The number of callers with outstanding requests. */
  synchronized int callers() {
    return holders.size() + sessions.size();
  }
}
