package io.bowline.raft.runtime.snapshot;

import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.runtime.state.SnapshotPurpose;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;

/// Decides when a snapshot is due, which kind it is, whether it expires the full snapshots, and how
/// far it allows the log to be compacted. It uses no thread, clock or file.
///
/// Progress is measured by the *position*: the bytes of entries that this process has applied. A
/// snapshot that precedes the initial state has a negative position.
///
/// Owned by the apply stage. Not thread-safe.
public final class SnapshotPolicy {
  /// The feature level that allows metadata snapshots.
  static final int METADATA_FEATURE_LEVEL = 3;

  /// The period of [#onTick], which drives the work that must not wait for more entries.
  static final long TICK_NANOS = 5_000_000_000L;

  /// How long a group that uses metadata snapshots keeps a full one that nobody reads.
  static final long FULL_SNAPSHOT_LIFETIME_NANOS = 600_000_000_000L;

  /// How long the log is kept for a requested full snapshot, so that its requester can open it.
  static final long OPEN_GRACE_NANOS = 5_000_000_000L;

  /// With fewer voters, the peers cannot reliably replace a lost database.
  private static final int METADATA_MIN_VOTERS = 3;

  /// A failed snapshot is retried after the snapshot interval divided by this number.
  private static final int RETRY_INTERVAL_DIVISOR = 8;

  /// After a failure, peers and quiet groups wait this many times as long as the attempt took.
  private static final int RETRY_FACTOR = 4;

  /// A quiet group waits this much longer.
  private static final long RETRY_NANOS = 20_000_000_000L;

  enum Kind {
    /// The whole state, in a group that compacts its log with full snapshots.
    FULL,
    /// The whole state on request, in a group that uses metadata snapshots.
    COPY,
    /// Only the description of a log prefix that the database has synced.
    METADATA,
    /// A metadata snapshot that also deletes the full snapshots that nobody reads.
    EXPIRING_METADATA;

    boolean isFull() {
      return this == FULL || this == COPY;
    }
  }

  /// The decisions for one snapshot. Immutable.
  ///
  /// @param purposes those of the requests that it serves; empty if it is merely due
  /// @param compactTo the highest index up to which the log may be compacted once it is published
  /// @param positions the position of this snapshot and of the retained ones, by index
  record Plan(
      long index,
      Kind kind,
      Set<SnapshotPurpose> purposes,
      long compactTo,
      NavigableMap<Long, Long> positions) {
    /// Full snapshots already keep a log as large as the state. A compaction must free the log.
    boolean mayRetainLog() {
      return kind != Kind.FULL && !purposes.contains(SnapshotPurpose.COMPACTION);
    }

    /// A copy for a peer replaces nothing here, and both ends verify each chunk in transit.
    boolean needsReadBack() {
      return kind != Kind.COPY || !purposes.equals(Set.of(SnapshotPurpose.PEER));
    }

    long position() {
      return positionAt(index);
    }

    /// The bytes of the entries between the snapshot at `from` and this one.
    long logBytesAfter(long from) {
      return position() - positionAt(from);
    }

    private long positionAt(long at) {
      Map.Entry<Long, Long> known = positions.floorEntry(at);
      return known == null ? 0 : known.getValue();
    }
  }

  private final long minIntervalBytes;
  private final RandomGenerator random;

  /// The position of each snapshot, by index.
  private final NavigableMap<Long, Long> positions = new TreeMap<>();

  private boolean usesMetadata;
  private long position;

  /// The position at which the next snapshot is due.
  private long dueAt;

  /// The position until which a due snapshot is postponed.
  private long postponedUntil;

  /// When a failed snapshot is due again, even if no entry is applied.
  private OptionalLong retryNanos = OptionalLong.empty();

  /// The index of the newest snapshot that the current database has reached, or 0.
  private long syncedIndex;

  /// How long the full snapshots have been kept since the last copy or expiry.
  private long fullSnapshotAgeNanos;

  // The latest copy, and the time until which the log is kept for it.
  private long copyIndex;
  private long copyOpenByNanos;

  private long peerRetryNanos;

  SnapshotPolicy(long minIntervalBytes, RandomGenerator random, long newestBytes, long nowNanos) {
    this.minIntervalBytes = minIntervalBytes;
    this.random = random;
    this.dueAt = interval(newestBytes);
    this.copyOpenByNanos = nowNanos;
    this.peerRetryNanos = nowNanos;
  }

  /// Whether the other voters can replace a lost database, also during a joint change.
  public static boolean hasEnoughVoters(Membership membership) {
    return count(membership, Member.Role::votesIncoming) >= METADATA_MIN_VOTERS
        && count(membership, Member.Role::votesOutgoing) >= METADATA_MIN_VOTERS;
  }

  private static long count(Membership membership, Predicate<Member.Role> votes) {
    return membership.members().stream().filter(member -> votes.test(member.role())).count();
  }

  boolean usesMetadata() {
    return usesMetadata;
  }

  /// Switches between metadata snapshots and full snapshots.
  void setUsesMetadata(boolean uses) {
    usesMetadata = uses;
    if (uses) {
      dueAt = Math.min(dueAt, position + interval(0));
    }
  }

  /// Returns how many bytes of entries to apply before the next snapshot. This is at least the size
  /// of the last full snapshot, so those at most double the bytes written to disk. Up to 25% jitter
  /// keeps members from taking snapshots at the same index.
  private long interval(long snapshotBytes) {
    long minimum = Math.max(minIntervalBytes, usesMetadata ? 0 : snapshotBytes);
    return minimum + random.nextLong(minimum / 4 + 1);
  }

  void onApplied(long bytes) {
    position += bytes;
  }

  /// Records a snapshot that lies `logBytes` of entries before a restored state.
  void onSnapshotFound(long index, long logBytes) {
    positions.put(index, position - logBytes);
  }

  /// Continues from a restored state. The `logBytes` of entries since its newest snapshot were not
  /// applied by this process, but count all the same. Otherwise a node that restarts often would
  /// never compact its log.
  ///
  /// The database counts as synced up to that snapshot, because it was synced before the snapshot
  /// or after its restore. The exception is an older database that was put in its place, has
  /// replayed the log, and has not synced since. A power failure then makes it need a peer's
  /// snapshot, like a lost database.
  ///
  /// @param snapshotIndex of the newest snapshot that the state has reached, or 0
  /// @param logBytes negative if unknown, in which case the log may already be too long
  void onRestored(long snapshotIndex, long snapshotBytes, long logBytes) {
    long next = interval(snapshotBytes);
    dueAt = position + (logBytes < 0 ? 0 : next - logBytes);
    retryNanos = OptionalLong.empty();
    syncedIndex = snapshotIndex;
  }

  /// Postpones a due snapshot briefly, unless it is already `maxBytes` of entries late.
  public boolean postpone(long maxBytes) {
    boolean postpones = position - dueAt < maxBytes;
    if (postpones) {
      postponedUntil = position + 1 + minIntervalBytes / RETRY_INTERVAL_DIVISOR;
    }
    return postpones;
  }

  /// The room that the log needs to end a postponement, because only a second snapshot frees it.
  public long marginBytes() {
    return minIntervalBytes + minIntervalBytes / 2;
  }

  /// Returns how much more log a leader may retain for an absent member. The `othersBytes` that the
  /// host's other groups retain count against this volume, because they may be on it. The rest of
  /// the space is for a shared log's garbage and its cleaning. None is set aside for a copy,
  /// because the log matters most where no copy fits.
  public static long absentLogLimit(
      int percent, long databaseBytes, long freeBytes, long othersBytes) {
    long wanted = (long) (databaseBytes / 100.0 * percent);
    return Math.min(wanted, freeBytes / 4 - othersBytes);
  }

  boolean isDue() {
    return position >= Math.max(dueAt, postponedUntil);
  }

  /// Makes a postponed snapshot due again, and a failed one once its delay has passed. Returns
  /// whether the full snapshots have expired.
  boolean onTick(boolean hasFullSnapshots, long nowNanos) {
    postponedUntil = 0;
    if (awaitsRetry() && nowNanos - retryNanos.getAsLong() >= 0) {
      dueAt = Math.min(dueAt, position);
    }
    boolean expires = hasFullSnapshots && fullSnapshotAgeNanos >= FULL_SNAPSHOT_LIFETIME_NANOS;
    fullSnapshotAgeNanos = hasFullSnapshots && !expires ? fullSnapshotAgeNanos + TICK_NANOS : 0;
    return expires;
  }

  boolean awaitsRetry() {
    return retryNanos.isPresent();
  }

  /// Whether the requester of the latest copy may not have opened it yet.
  public boolean awaitsReader(long nowNanos) {
    return nowNanos - copyOpenByNanos < 0;
  }

  public long syncedIndex() {
    return syncedIndex;
  }

  /// Whether to serve a request. A peer repeats its request, so it must wait after a failure.
  boolean accepts(SnapshotPurpose purpose, long nowNanos) {
    return purpose != SnapshotPurpose.PEER || nowNanos - peerRetryNanos >= 0;
  }

  /// Plans a snapshot of the current state.
  ///
  /// @param purposes those of the requests that it serves; empty if it is merely due
  /// @param retained the snapshots on disk
  Plan plan(long index, Set<SnapshotPurpose> purposes, List<EntryId> retained, long nowNanos) {
    boolean awaitsReader = awaitsReader(nowNanos);
    Kind kind;
    if (!usesMetadata) {
      kind = Kind.FULL;
    } else if (purposes.stream().anyMatch(SnapshotPurpose::needsFullSnapshot)) {
      kind = Kind.COPY;
    } else {
      boolean expires = purposes.contains(SnapshotPurpose.EXPIRY) && !awaitsReader;
      kind = expires ? Kind.EXPIRING_METADATA : Kind.METADATA;
    }
    // The limit is this snapshot, not the newest file. After the database was lost or replaced by
    // an older one, the newer metadata snapshots describe entries that it no longer has.
    long compactTo = awaitsReader && kind != Kind.COPY ? Math.min(copyIndex, index) : index;
    NavigableMap<Long, Long> known = new TreeMap<>();
    for (EntryId snapshot : retained) {
      Map.Entry<Long, Long> at = positions.floorEntry(snapshot.index());
      if (at != null) {
        known.put(at.getKey(), at.getValue());
      }
    }
    known.put(index, position);
    return new Plan(index, kind, purposes, compactTo, known);
  }

  /// Records a snapshot of `bytes` that was published at `endNanos`.
  void onTaken(Plan plan, long bytes, long endNanos) {
    dueAt = plan.position() + interval(bytes);
    retryNanos = OptionalLong.empty();
    syncedIndex = plan.index();
    positions.clear();
    positions.putAll(plan.positions());
    if (plan.kind() == Kind.COPY) {
      copyIndex = plan.index();
      copyOpenByNanos = endNanos + OPEN_GRACE_NANOS;
      fullSnapshotAgeNanos = 0;
    }
  }

  /// Records a failed attempt. `bytes` is the best known size of the snapshot.
  void onFailed(Plan plan, long bytes, long startNanos, long endNanos) {
    long earliestNanos = endNanos + RETRY_FACTOR * (endNanos - startNanos);
    if (plan.kind() == Kind.COPY) {
      // A copy must not postpone the metadata snapshots. A peer repeats its request, so a leader
      // without room for the copy would never compact its log.
      peerRetryNanos = earliestNanos;
    } else {
      // The delay grows with the state, like the interval, because an attempt may write all of it.
      long size = usesMetadata ? 0 : bytes;
      dueAt = position + Math.max(minIntervalBytes, size) / RETRY_INTERVAL_DIVISOR;
      retryNanos = OptionalLong.of(earliestNanos + RETRY_NANOS);
    }
  }
}
