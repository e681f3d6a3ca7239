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
 * Keeps one caller from taking all the room of a node: while there are several, the last fifth of a
 * bound is for those that hold little: at most half of an even share, and at most four times what
 * stays free.
 *
 * <p>Callers are the sessions, the connections beside their sessions, and this node for all that it
 * asks without a session. Only calls that come while a bound is over half full are counted here, so
 * a node that is not crowded pays nothing for it. Safe from any thread.
 */
final class FairShareLimiter {
  private static final int TIMES_FREE = 4;

  /** For so long room is kept for a caller that came to a crowded node. */
  private static final long LATELY_NANOS = 10_000_000_000L;

  private static final Object THIS_NODE = new Object();

  /**
   * The calls and bytes that a node holds, those that are judged included.
   *
   * @param waitNanos for how long the state machine has work
   */
  record Load(int proposals, int reads, long bytes, int inMailbox, long waitNanos) {}

  /** One caller's part of them. */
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

  /** The holders of a call: its connection, its session, or both. */
  final class Charge {
    private final List<Holder> to;

    private Charge(List<Holder> to) {
      this.to = to;
    }

    /** The call is over. */
    void release(PendingRequest call) {
      add(this, call, -1);
    }
  }

  private final RuntimeConfig config;
  private final long mostWaitNanos;

  /** Those that hold something. */
  private final Map<Object, Holder> holders = new LinkedHashMap<>();

  /** The sessions of connections, apart: to open many must not shrink the even share of others. */
  private final Map<Object, Holder> sessions = new LinkedHashMap<>();

  private @Nullable Object newest;
  private long newestNanos;

  /** When another caller than the newest came last. */
  private @Nullable Long otherNanos;

  FairShareLimiter(RuntimeConfig config, long mostWaitNanos) {
    this.config = config;
    this.mostWaitNanos = mostWaitNanos;
  }

  /** These came in vain: there is room for them when they come again. */
  synchronized void turnedAway(List<? extends PendingRequest> calls, long nowNanos) {
    calls.forEach(call -> seen(call, nowNanos));
  }

  /**
   * Charges calls of one kind to their callers, or says of which bound one of these has its share.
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

  /** The session of a connection is no other caller than that connection. */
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

  /** A caller's only call is taken wherever there is room for it. */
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
    int mayWait = Math.min(of.calls(), load.inMailbox()); // the rest of its calls has left there
    if (load.inMailbox() > count && isOver(mayWait, load.inMailbox(), config.maxMailboxItems())) {
      return shareOf("maxMailboxItems", config.maxMailboxItems(), load.inMailbox() - count);
    }
    long itsWaitNanos = load.waitNanos() / (load.proposals() + load.reads()) * of.calls();
    return isOver(itsWaitNanos, load.waitNanos(), mostWaitNanos)
        ? shareOf("applyBacklogMillis", mostWaitNanos / 1_000_000, load.waitNanos() / 1_000_000)
        : null;
  }

  /**
   * Nobody has its share before four fifths of a bound are taken. The even share is for floods of
   * many: without it, whoever comes first when a batch has ended would take most of that room, and
   * the rest would fill it up with one call each.
   */
  private boolean isOver(long held, long all, long allowed) {
    long most = TIMES_FREE * (allowed - all);
    return all > most && held > Math.min(most, allowed / (2L * holders.size()));
  }

  private static Refusal shareOf(String limit, long allowed, long now) {
    return new Refusal.Overloaded("fair share of " + limit, allowed, now);
  }

  /** How many callers hold something. */
  synchronized int callers() {
    return holders.size() + sessions.size();
  }
}
