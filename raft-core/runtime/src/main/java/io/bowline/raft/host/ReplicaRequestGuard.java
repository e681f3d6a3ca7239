package io.bowline.raft.host;

import static io.bowline.raft.host.autopilot.ReplicaStore.DESTROY_SILENCE_NANOS;

import io.bowline.raft.host.common.HostMessage;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.GroupId;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.LongSupplier;

/// Detects requests to create or destroy a replica that a later operation has superseded.
///
/// A request can be late in two ways:
///
/// - The network delays or duplicates a message. The receiver therefore acts only on a message that
///   carries a nonce which it issued during the last two seconds.
/// - The sender retries across a partition, and obtains a fresh nonce when the partition heals.
///   Each message therefore also says for how long the sender has been trying, and the receiver
///   checks whether it created or destroyed a replica of the group during that interval. A newer
///   request that found nothing to do counts too, because its caller relies on the result.
///
/// All instants here come from this host's monotonic clock. The sender contributes only an elapsed
/// time, so an offset between the clocks has no effect. The estimated start of a request is too
/// late by the transit time of one message, which the nonce's lifetime bounds. Operations that
/// start closer together than that are concurrent, and may take effect in either order.
///
/// Thread-safe.
public final class ReplicaRequestGuard {
  static final long NONCE_LIFETIME_NANOS = 2_000_000_000L;
  static final int MAX_GROUPS = 10_000;

  /// Whether another operation on the group has superseded a request.
  public enum Verdict {
    UNCHANGED,
    CHANGED,
    /// This host cannot tell whether the request was superseded, because the request began before
    /// this process started or before the oldest change that the process still remembers.
    UNKNOWN
  }

  /// Held from checking a request or a repair until its operation has been registered.
  final Object startLock = new Object();

  private final LongSupplier clock;
  private final long bootId;

  /// For each group, the last time that this host created or destroyed its replica, or handled such
  /// a request and found nothing to do. Ordered by when the times were recorded.
  private final Map<GroupId, Long> changedAt = new LinkedHashMap<>();

  /// The time since which no change has been forgotten: [#changedAt] contains every group whose
  /// replica was created or destroyed after it.
  private long completeSince;

  private record Destroy(FoundingId bootstrapId, long nanos) {}

  /// The recent requests to destroy a group that this host has accepted, oldest first.
  private final Map<GroupId, Destroy> destroys = new LinkedHashMap<>();

  /// Creates the guard of a host that has just started.
  ///
  /// @param clock the host's monotonic clock, in nanoseconds
  /// @param bootId a random number that invalidates the nonces of earlier processes
  public ReplicaRequestGuard(LongSupplier clock, long bootId) {
    this.clock = clock;
    this.bootId = bootId;
    this.completeSince = clock.getAsLong();
  }

  /// Records that this host is about to create or destroy a replica of the group.
  public synchronized void recordChange(GroupId group) {
    record(group, clock.getAsLong());
  }

  /// Records a create request whose replica already existed, or a destroy request whose replica was
  /// already gone. The recorded time is that of the sender's first attempt, because otherwise a
  /// late retry would appear to supersede a newer request.
  public synchronized void recordNoOp(HostMessage.Guarded request) {
    long now = clock.getAsLong();
    long age = age(request, now);
    GroupId group = request.request().group();
    Long changed = changedAt.get(group);
    if (changed == null || now - changed > age) {
      record(group, now - age);
    }
  }

  /// Records an accepted request to destroy the group, whether or not it found a replica.
  synchronized void recordDestroy(GroupId group, FoundingId bootstrapId) {
    destroys.remove(group);
    long now = clock.getAsLong();
    destroys.put(group, new Destroy(bootstrapId, now));
    Iterator<Destroy> oldest = destroys.values().iterator();
    while (now - oldest.next().nanos() >= DESTROY_SILENCE_NANOS || destroys.size() > MAX_GROUPS) {
      oldest.remove();
    }
  }

  /// Whether autopilot must ignore reports and invitations about the group. A follower may be
  /// destroyed before its leader, which then reports the replica as missing.
  synchronized boolean wasJustDestroyed(GroupId group) {
    Destroy last = destroys.get(group);
    return last != null && clock.getAsLong() - last.nanos() < DESTROY_SILENCE_NANOS;
  }

  /// Whether the group [#wasJustDestroyed], and after the given time.
  synchronized boolean wasDestroyedSince(GroupId group, long nanos) {
    Destroy last = destroys.get(group);
    return last != null && last.nanos() - nanos > 0 && wasJustDestroyed(group);
  }

  /// Returns the bootstrap ID of each group that [#wasJustDestroyed].
  public synchronized Map<GroupId, FoundingId> justDestroyed() {
    Map<GroupId, FoundingId> groups = new LinkedHashMap<>();
    destroys.forEach((group, destroy) -> groups.put(group, destroy.bootstrapId()));
    groups.keySet().removeIf(group -> !wasJustDestroyed(group));
    return groups;
  }

  private void record(GroupId group, long instant) {
    changedAt.remove(group);
    changedAt.put(group, instant);
    if (changedAt.size() > MAX_GROUPS) {
      Iterator<Long> oldest = changedAt.values().iterator();
      long evicted = oldest.next();
      // The times are not sorted, because a request that changed nothing is recorded with the time
      // of its first attempt.
      if (evicted - completeSince > 0) {
        completeSince = evicted;
      }
      oldest.remove();
    }
  }

  /// Returns a short-lived token that a sender must repeat in its request to prove that the request
  /// is recent. Issued tokens are not stored.
  public HostMessage.Nonce issueNonce() {
    return new HostMessage.Nonce(bootId, clock.getAsLong());
  }

  /// Whether the request carries an unexpired nonce of this process.
  public boolean hasValidNonce(HostMessage.Guarded request) {
    HostMessage.Nonce nonce = request.nonce();
    if (nonce == null || nonce.bootId() != bootId) {
      return false;
    }
    long age = clock.getAsLong() - nonce.issuedNanos();
    return age >= 0 && age <= NONCE_LIFETIME_NANOS;
  }

  /// Decides whether the request is outdated, by comparing the time of its first attempt with the
  /// last time that this host created or destroyed a replica of the group.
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
