package io.bowline.raft.testkit.junit.conformance;

import io.bowline.raft.model.Ballot;
import io.bowline.raft.model.EntryBatch;
import io.bowline.raft.testkit.junit.conformance.TestEntries.Framed;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reference model of a storage: a list of entries, the term and vote, and at most one write in
 * flight. After a crash, any prefix of the in-flight write may be present, including none or all of
 * it.
 */
final class StorageModel {
  private List<Framed> log = new ArrayList<>();
  private Ballot ballot = Ballot.NONE;
  private @Nullable List<EntryBatch> appending;
  private @Nullable Ballot voting;

  List<Framed> log() {
    return log;
  }

  long lastIndex() {
    return log.size();
  }

  Ballot ballot() {
    return ballot;
  }

  void begin(List<EntryBatch> batches) {
    appending = batches;
  }

  void begin(Ballot next) {
    voting = next;
  }

  /** Marks the in-flight write as durable. */
  void completed() {
    if (appending != null) {
      log = with(appending, Integer.MAX_VALUE);
      appending = null;
    }
    if (voting != null) {
      ballot = voting;
      voting = null;
    }
  }

  /**
   * Returns the log that results from appending only the first {@code entries} entries of the
   * batches.
   */
  private List<Framed> with(List<EntryBatch> batches, int entries) {
    List<Framed> after = new ArrayList<>(log);
    int left = entries;
    for (EntryBatch batch : batches) {
      for (Framed entry : TestEntries.of(batch)) {
        if (left-- <= 0) {
          return after;
        }
        after.subList((int) entry.id().index() - 1, after.size()).clear();
        after.add(entry);
      }
    }
    return after;
  }

  /** Returns why the recovered state is invalid, or {@code null} if it is valid. */
  @Nullable String whyNot(List<Framed> found, Ballot foundBallot) {
    if (!foundBallot.equals(ballot) && !foundBallot.equals(voting)) {
      return "recovered "
          + foundBallot
          + ", but expected the saved "
          + ballot
          + " or the in-flight "
          + voting;
    }
    int begun = appending == null ? 0 : appending.stream().mapToInt(EntryBatch::count).sum();
    for (int entries = 0; entries <= begun; entries++) {
      if (found.equals(appending == null ? log : with(appending, entries))) {
        return null;
      }
    }
    return "recovered "
        + found.size()
        + " entries, with "
        + log.size()
        + " acknowledged and "
        + appending
        + " in flight; the first difference from the acknowledged log is at index "
        + firstDifference(found)
        + ": "
        + at(found, firstDifference(found))
        + " instead of "
        + at(log, firstDifference(found));
  }

  private int firstDifference(List<Framed> found) {
    int index = 1;
    while (index <= Math.min(found.size(), log.size())
        && found.get(index - 1).equals(log.get(index - 1))) {
      index++;
    }
    return index;
  }

  private static String at(List<Framed> entries, int index) {
    return index > entries.size() ? "nothing" : entries.get(index - 1).toString();
  }

  /**
   * Adopts the recovered state, which must never be lost because recovery makes it durable
   * (durability D-h).
   */
  void believe(List<Framed> found, Ballot foundBallot) {
    log = new ArrayList<>(found);
    ballot = foundBallot;
    appending = null;
    voting = null;
  }
}
