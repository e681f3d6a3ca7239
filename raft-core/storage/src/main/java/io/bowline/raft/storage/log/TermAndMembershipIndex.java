package io.bowline.raft.storage.log;

import io.bowline.raft.model.EntryId;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.LogShape;
import io.bowline.raft.protocol.TermRun;
import io.bowline.raft.protocol.internal.TermRuns;
import java.util.ArrayList;
import java.util.List;

/// An in-memory summary of the log: the index range of each term, and the membership entries.
/// Updated on every append and overwrite (durability.md rule F6). Not thread-safe.
final class TermAndMembershipIndex {
  private TermRuns terms;
  private long timeBefore;
  private final List<EntryBatch.MembershipAt> memberships = new ArrayList<>();
  private long lastTime;

  /// Creates the index of an empty log.
  ///
  /// @param before the entry before the first one; [EntryId#ZERO] without a snapshot
  /// @param timeBefore the replicated time of `before`
  TermAndMembershipIndex(EntryId before, long timeBefore) {
    this.terms = new TermRuns(before);
    this.timeBefore = timeBefore;
    this.lastTime = timeBefore;
  }

  /// Returns the ID of the entry before the first one.
  EntryId before() {
    return terms.before();
  }

  /// Returns the leader-assigned timestamp of the entry just before the log's first entry, or 0 if
  /// it is unknown.
  long timeBefore() {
    return timeBefore;
  }

  /// Returns the last entry, or [#before] if the log is empty.
  EntryId last() {
    return terms.last();
  }

  /// Returns the leader-assigned timestamp of the last entry.
  long lastTime() {
    return lastTime;
  }

  /// Returns the term at an index between [#before] and [#last], inclusive.
  long termAt(long index) {
    if (index < before().index() || index > terms.lastIndex()) {
      throw new IndexOutOfBoundsException("no entry " + index + " in a log that ends at " + last());
    }
    return terms.termAt(index);
  }

  /// Appends a batch, replacing any entries from its first index on.
  void append(EntryBatch batch) {
    append(batch.termRuns(), batch.memberships(), batch.lastTime());
  }

  /// Records appended entries from a summary of them: the index range of each term, the membership
  /// entries among them, and the last entry's timestamp.
  void append(List<TermRun> more, List<EntryBatch.MembershipAt> moreMemberships, long time) {
    dropFrom(more.getFirst().first());
    for (TermRun run : more) {
      terms.append(run.term(), run.last());
    }
    memberships.addAll(moreMemberships);
    lastTime = time;
  }

  /// Clears the index, for a log that restarts after `entry`.
  ///
  /// @param time the entry's replicated time, or 0 if unknown
  void resetAfter(EntryId entry, long time) {
    terms = new TermRuns(entry);
    timeBefore = time;
    lastTime = time;
    memberships.clear();
  }

  /// Forgets the entries up to and including `index`, which compaction has dropped.
  void forgetTo(long index) {
    if (index > before().index()) {
      terms.forgetTo(index);
      timeBefore = 0;
      memberships.removeIf(entry -> entry.id().index() <= index);
    }
  }

  private void dropFrom(long index) {
    terms.truncate(index);
    while (!memberships.isEmpty() && memberships.getLast().id().index() >= index) {
      memberships.removeLast();
    }
  }

  /// Returns an immutable copy, used to initialize the Raft core.
  LogShape shape() {
    return new LogShape(
        terms.before(), List.copyOf(terms.all()), List.copyOf(memberships), lastTime);
  }
}
