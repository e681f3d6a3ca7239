package io.bowline.raft.systemtests;

import com.google.errorprone.annotations.FormatMethod;
import io.bowline.raft.examples.recipes.MetadataApi.Listing;
import io.bowline.raft.examples.recipes.MetadataApi.Put;
import io.bowline.raft.examples.recipes.MetadataApi.Result;
import io.bowline.raft.examples.recipes.MetadataApi.Status;
import io.bowline.raft.examples.recipes.MetadataApi.Version;
import io.bowline.raft.model.Outcome;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/// Checks one group of the metadata service against the changes that a watch of all keys delivers.
/// Every put must have a unique value, and keys must be deleted only by their TTLs.
///
/// - Watches: revisions have no gap, and a watch of [#WATCHED_DIRECTORY] delivers exactly the
///   changes in that directory.
/// - Exactly once: an acknowledged put appears once, at the revision of its reply. A put with an
///   unknown outcome appears at most once, and any other never.
/// - Timers: a key expires only if its last put had a TTL, once, and not before that TTL has passed
///   since the put was submitted.
/// - State: a listing equals the result of the changes up to its revision.
///
/// A violation throws [AssertionError]. The checker forgets a put once it has both its outcome and
/// its change, so only unknown outcomes accumulate. Thread-safe.
final class ChangeStreamChecker {
  static final String WATCHED_DIRECTORY = "leases/";

  /// Replicated time stops during faults, so this is longer than a fault and its recovery.
  static final Duration MAX_TIMER_DELAY = Duration.ofMinutes(5);

  private static final int PAGE_SIZE = 100;

  private static final class Write {
    final Put put;
    final long submittedNanos;
    boolean isUnknown;

    /// The revision at which the watch delivered the put, or 0.
    long watchedAt;

    Write(Put put, long submittedNanos) {
      this.put = put;
      this.submittedNanos = submittedNanos;
    }
  }

  private final LongSupplier nanoClock;
  private final Consumer<String> counter;

  /// The puts that the watch may still deliver or whose outcome is missing, by value.
  private final Map<String, Write> writes = new HashMap<>();

  // Replies that are ahead of the watch, by revision.
  private final Map<Long, Write> acknowledged = new HashMap<>();
  private final Map<Long, Listing> listings = new HashMap<>();

  // The state at the revision of the last change. A deadline is the earliest legal expiry.
  private final Map<String, Version> values = new TreeMap<>();
  private final Map<String, Long> deadlines = new HashMap<>();
  private long revision;

  // The changes that only one of the two watches has delivered. At most one queue is not empty.
  private final Deque<Version> expectedInDirectory = new ArrayDeque<>();
  private final Deque<Version> seenInDirectory = new ArrayDeque<>();
  private long expiries;

  /// The counter receives the name of each check that passes.
  ChangeStreamChecker(LongSupplier nanoClock, Consumer<String> counter) {
    this.nanoClock = nanoClock;
    this.counter = counter;
  }

  /// Call this before submitting the put.
  synchronized void onSubmit(Put put) {
    writes.put(put.value(), new Write(put, nanoClock.getAsLong()));
  }

  synchronized void onOutcome(Put put, Outcome<Result> outcome) {
    Write write = writes.get(put.value());
    if (outcome instanceof Outcome.Unknown) {
      write.isUnknown = true;
      if (write.watchedAt != 0) {
        writes.remove(put.value());
      }
    } else if (outcome.hasReply() && outcome.orElseThrow().status() == Status.OK) {
      long at = outcome.orElseThrow().revision();
      if (write.watchedAt == 0 && at > revision) {
        require(acknowledged.put(at, write) == null, "exactly once: two puts have revision %d", at);
      } else {
        confirm(write, at);
      }
    } else {
      require(
          write.watchedAt == 0,
          "exactly once: %s took effect at revision %d, but ended as %s",
          put,
          write.watchedAt,
          outcome);
      writes.remove(put.value());
    }
  }

  private void confirm(Write write, long acknowledgedAt) {
    require(
        write.watchedAt != 0,
        "exactly once: %s was acknowledged at revision %d, but is lost",
        write.put,
        acknowledgedAt);
    require(
        write.watchedAt == acknowledgedAt,
        "exactly once: %s took effect at revision %d, but was acknowledged at revision %d",
        write.put,
        write.watchedAt,
        acknowledgedAt);
    writes.remove(write.put.value());
    counter.accept("acknowledged puts seen exactly once");
  }

  /// Takes the next change from the watch of all keys.
  synchronized void onChange(Version change) {
    require(change.revision() == revision + 1, "watches: %s follows revision %d", change, revision);
    revision++;
    if (change.value() == null) {
      onExpiry(change);
    } else {
      onPut(change);
    }
    Write write = acknowledged.remove(revision);
    if (write != null) {
      confirm(write, revision);
    }
    Listing listing = listings.remove(revision);
    if (listing != null) {
      onListing(listing);
    }
    if (change.key().startsWith(WATCHED_DIRECTORY)) {
      expectedInDirectory.add(change);
      compareWatches();
    }
    counter.accept("changes watched without a gap");
  }

  private void onPut(Version change) {
    Write write = writes.get(change.value());
    require(
        write != null && write.watchedAt == 0 && write.put.key().equals(change.key()),
        "exactly once: %s repeats a put, or applies one that was refused or never submitted",
        change);
    write.watchedAt = revision;
    if (write.isUnknown) {
      writes.remove(change.value());
    }
    values.put(change.key(), change);
    Long ttlMillis = write.put.ttlMillis();
    if (ttlMillis == null) {
      deadlines.remove(change.key());
    } else {
      deadlines.put(change.key(), write.submittedNanos + ttlMillis * 1_000_000);
    }
  }

  private void onExpiry(Version change) {
    Long deadline = deadlines.remove(change.key());
    require(deadline != null, "timers: %s deletes a key that has no TTL", change);
    long earlyNanos = deadline - nanoClock.getAsLong();
    require(earlyNanos <= 0, "timers: %s is at least %d ms early", change, earlyNanos / 1_000_000);
    values.remove(change.key());
    expiries++;
    counter.accept("timers fired once and not early");
  }

  /// Takes the next change from the watch of [#WATCHED_DIRECTORY].
  synchronized void onDirectoryChange(Version change) {
    seenInDirectory.add(change);
    compareWatches();
  }

  private void compareWatches() {
    if (!expectedInDirectory.isEmpty() && !seenInDirectory.isEmpty()) {
      Version expected = expectedInDirectory.remove();
      Version seen = seenInDirectory.remove();
      require(seen.equals(expected), "watches: a directory's watch got %s, not %s", seen, expected);
      counter.accept("changes equal in a directory's watch");
    }
  }

  /// Takes the first page of all keys. Ignores it if the watch has passed its revision.
  synchronized void onListing(Listing listing) {
    if (listing.revision() > revision) {
      listings.put(listing.revision(), listing);
    } else if (listing.revision() == revision) {
      List<Version> expected = values.values().stream().limit(PAGE_SIZE).toList();
      require(
          listing.keys().equals(expected),
          "state: got %s, but the changes add up to %s",
          listing,
          expected);
      counter.accept("listings equal to the watched changes");
    }
  }

  synchronized void requireNoOverdueTimer() {
    long now = nanoClock.getAsLong();
    deadlines.forEach((key, deadline) ->
        require(
            now - deadline < MAX_TIMER_DELAY.toNanos(),
            "timers: %s is %d s overdue",
            values.get(key),
            (now - deadline) / 1_000_000_000));
  }

  /// Returns whether both watches have delivered all changes up to this revision.
  synchronized boolean hasWatched(long target) {
    return revision >= target
        && (expectedInDirectory.isEmpty() || expectedInDirectory.element().revision() > target);
  }

  /// Returns whether every acknowledged put has been watched, and every timer has fired.
  synchronized boolean isDrained() {
    return acknowledged.isEmpty() && deadlines.isEmpty();
  }

  synchronized long expiries() {
    return expiries;
  }

  @Override
  public synchronized String toString() {
    return "watched up to revision %d, with %d acknowledged puts ahead, %d changes missing in the directory's watch, and timers for %s"
        .formatted(revision, acknowledged.size(), expectedInDirectory.size(), deadlines.keySet());
  }

  @FormatMethod
  private static void require(boolean holds, String format, Object... arguments) {
    if (!holds) {
      throw new AssertionError(String.format(format, arguments));
    }
  }
}
