package io.bowline.raft.storage.log;

import io.bowline.raft.model.EntryBatch;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.LogShape;
import io.bowline.raft.model.TermRun;
import io.bowline.raft.model.TermRuns;
import java.util.ArrayList;
import java.util.List;

/**
 * The outline of a log, without its entries: runs of terms, and the membership entries. Follows
 * every append and every overwrite (durability F6). One thread at a time.
 */
final class TermAndMembershipIndex {
  private TermRuns terms;
  private long timeBefore;
  private final List<EntryBatch.MembershipAt> memberships = new ArrayList<>();
  private long lastTime;

  /**
   * Of a log that has no entry yet.
   *
   * @param before stands before the first one: {@link EntryId#ZERO} without a snapshot
   * @param timeBefore the replicated time of {@code before}
   */
  TermAndMembershipIndex(EntryId before, long timeBefore) {
    this.terms = new TermRuns(before);
    this.timeBefore = timeBefore;
    this.lastTime = timeBefore;
  }

  /** What stands before the first entry. */
  EntryId before() {
    return terms.before();
  }

  /** The replicated time of that. */
  long timeBefore() {
    return timeBefore;
  }

  /** The last entry, or what stands before the first. */
  EntryId last() {
    return terms.last();
  }

  /** The replicated time of the last entry. */
  long lastTime() {
    return lastTime;
  }

  /** The term at an index from {@code before} to the last one. */
  long termAt(long index) {
    if (index < before().index() || index > terms.lastIndex()) {
      throw new IndexOutOfBoundsException("no entry " + index + " in a log that ends at " + last());
    }
    return terms.termAt(index);
  }

  /** Adds entries; what stood at their first index and behind is dropped. */
  void append(EntryBatch batch) {
    append(batch.termRuns(), batch.memberships(), batch.lastTime());
  }

  /** The same, of entries that are known by their outline. */
  void append(List<TermRun> more, List<EntryBatch.MembershipAt> moreMemberships, long time) {
    dropFrom(more.get(0).first());
    for (TermRun run : more) {
      terms.append(run.term(), run.last());
    }
    memberships.addAll(moreMemberships);
    lastTime = time;
  }

  /**
   * Drops all entries: the log begins anew behind that one.
   *
   * @param time its replicated time, or 0 if that is not known
   */
  void beginBehind(EntryId entry, long time) {
    terms = new TermRuns(entry);
    timeBefore = time;
    lastTime = time;
    memberships.clear();
  }

  private void dropFrom(long index) {
    terms.truncate(index);
    while (!memberships.isEmpty()
        && memberships.get(memberships.size() - 1).id().index() >= index) {
      memberships.remove(memberships.size() - 1);
    }
  }

  /** An immutable picture, for the core to start from. */
  LogShape shape() {
    return new LogShape(
        terms.before(), List.copyOf(terms.all()), List.copyOf(memberships), lastTime);
  }
}
