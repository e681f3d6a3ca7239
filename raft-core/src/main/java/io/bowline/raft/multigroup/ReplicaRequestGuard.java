package io.bowline.raft.multigroup;

import io.bowline.raft.model.GroupId;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.LongSupplier;

/**
 * Detects requests to create or destroy a replica that a later operation has superseded.
 *
 * <p>A request can be late in two ways:
 *
 * <ul>
 *   <li>The network delays or duplicates a message. The receiver therefore acts only on a message
 *       that carries a nonce which it issued during the last two seconds.
 *   <li>The sender retries across a partition, and obtains a fresh nonce when the partition heals.
 *       Each message therefore also says for how long the sender has been trying, and the receiver
 *       checks whether it created or destroyed a replica of the group during that interval. A newer
 *       request that found nothing to do counts too, because its caller relies on the result.
 * </ul>
 *
 * <p>All instants here come from this host's monotonic clock. The sender contributes only an
 * elapsed time, so an offset between the clocks has no effect. The estimated start of a request is
 * too late by the transit time of one message, which the nonce's lifetime bounds. Operations that
 * start closer together than that are concurrent, and may take effect in either order.
 *
 * <p>Thread-safe.
 */
public final class ReplicaRequestGuard {
  static final long NONCE_LIFETIME_NANOS = 2_000_000_000L;
  static final int MAX_GROUPS = 10_000;

  /** Whether another operation on the group has superseded a request. */
  public enum Verdict {
    UNCHANGED,
    CHANGED,
    /** The request is older than this process, or than the changes that it still remembers. */
    UNKNOWN
  }

  private final LongSupplier clock;
  private final long bootId;

  /** When each group's replica was last created, destroyed or confirmed, in order of recording. */
  private final Map<GroupId, Long> changedAt = new LinkedHashMap<>();

  /** Invariant: {@link #changedAt} has every group that changed after this instant. */
  private long completeSince;

  /**
   * Creates the guard of a host that has just started.
   *
   * @param clock the host's monotonic clock, in nanoseconds
   * @param bootId a random number that invalidates the nonces of earlier processes
   */
  public ReplicaRequestGuard(LongSupplier clock, long bootId) {
    this.clock = clock;
    this.bootId = bootId;
    this.completeSince = clock.getAsLong();
  }

  /** Records that this host is about to create or destroy a replica of the group. */
  public synchronized void recordChange(GroupId group) {
    record(group, clock.getAsLong());
  }

  /**
   * Records a request that found the replica already present or already absent. The request counts
   * from its start, so that its retries cannot supersede a newer request.
   */
  public synchronized void recordNoOp(HostMessage.Guarded request) {
    long now = clock.getAsLong();
    long age = age(request, now);
    GroupId group = request.request().group();
    Long changed = changedAt.get(group);
    if (changed == null || now - changed > age) {
      record(group, now - age);
    }
  }

  private void record(GroupId group, long instant) {
    changedAt.remove(group);
    changedAt.put(group, instant);
    if (changedAt.size() > MAX_GROUPS) {
      Iterator<Long> oldest = changedAt.values().iterator();
      long evicted = oldest.next();
      if (evicted - completeSince > 0) { // no-ops are backdated, so the instants are not sorted
        completeSince = evicted;
      }
      oldest.remove();
    }
  }

  /** Returns a nonce for the sender to repeat. The guard keeps no state for it. */
  public HostMessage.Nonce issueNonce() {
    return new HostMessage.Nonce(bootId, clock.getAsLong());
  }

  /** Whether the request carries an unexpired nonce of this process. */
  public boolean hasValidNonce(HostMessage.Guarded request) {
    HostMessage.Nonce nonce = request.nonce();
    if (nonce == null || nonce.bootId() != bootId) {
      return false;
    }
    long age = clock.getAsLong() - nonce.issuedNanos();
    return age >= 0 && age <= NONCE_LIFETIME_NANOS;
  }

  /** Compares the start of the request with the latest change of its group on this host. */
  public synchronized Verdict check(HostMessage.Guarded request) {
    long now = clock.getAsLong();
    long age = age(request, now);
    Long changed = changedAt.get(request.request().group());
    if (changed != null && now - changed < age) {
      return Verdict.CHANGED;
    }
    return now - completeSince < age ? Verdict.UNKNOWN : Verdict.UNCHANGED;
  }

  private long age(HostMessage.Guarded request, long now) {
    long age = request.ageNanos();
    HostMessage.Nonce nonce = request.nonce();
    if (nonce != null && nonce.bootId() == bootId) {
      age = Math.max(age, now - nonce.issuedNanos());
    }
    return age;
  }
}
