package io.bowline.raft.testkit.junit.conformance;

import io.bowline.raft.protocol.Ballot;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.testkit.junit.conformance.TestEntries.EncodedEntry;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Reference model of a storage: a list of entries, the term and vote, and at most one write in
/// flight. After a crash, any prefix of the in-flight write may be present, including none or all
/// of it.
final class StorageModel {
  private List<EncodedEntry> log = new ArrayList<>();
  private Ballot ballot = Ballot.NONE;
  private @Nullable List<EntryBatch> pendingAppend;
  private @Nullable Ballot pendingBallot;

  List<EncodedEntry> log() {
    return log;
  }

  long lastIndex() {
    return log.size();
  }

  Ballot ballot() {
    return ballot;
  }

  void begin(List<EntryBatch> batches) {
    pendingAppend = batches;
  }

  void begin(Ballot next) {
    pendingBallot = next;
  }

  /// Marks the in-flight write as durable.
  void completed() {
    if (pendingAppend != null) {
      log = logAfterAppending(pendingAppend, Integer.MAX_VALUE);
      pendingAppend = null;
    }
    if (pendingBallot != null) {
      ballot = pendingBallot;
      pendingBallot = null;
    }
  }

  /// Returns the log that results from appending only the first `entries` entries of the batches.
  private List<EncodedEntry> logAfterAppending(List<EntryBatch> batches, int entries) {
    List<EncodedEntry> after = new ArrayList<>(log);
    int left = entries;
    for (EntryBatch batch : batches) {
      for (EncodedEntry entry : TestEntries.of(batch)) {
        if (left-- <= 0) {
          return after;
        }
        after.subList((int) entry.id().index() - 1, after.size()).clear();
        after.add(entry);
      }
    }
    return after;
  }

  /// Returns why the recovered state is invalid, or `null` if it is valid.
  @Nullable String findViolation(List<EncodedEntry> found, Ballot foundBallot) {
    if (!foundBallot.equals(ballot) && !foundBallot.equals(pendingBallot)) {
      return "recovered "
          + foundBallot
          + ", but expected the saved "
          + ballot
          + " or the in-flight "
          + pendingBallot;
    }
    int begun =
        pendingAppend == null ? 0 : pendingAppend.stream().mapToInt(EntryBatch::count).sum();
    for (int entries = 0; entries <= begun; entries++) {
      if (found.equals(pendingAppend == null ? log : logAfterAppending(pendingAppend, entries))) {
        return null;
      }
    }
    return "recovered "
        + found.size()
        + " entries, with "
        + log.size()
        + " acknowledged and "
        + pendingAppend
        + " in flight; the first difference from the acknowledged log is at index "
        + firstDifference(found)
        + ": "
        + describeEntry(found, firstDifference(found))
        + " instead of "
        + describeEntry(log, firstDifference(found));
  }

  private int firstDifference(List<EncodedEntry> found) {
    int index = 1;
    while (index <= Math.min(found.size(), log.size())
        && found.get(index - 1).equals(log.get(index - 1))) {
      index++;
    }
    return index;
  }

  private static String describeEntry(List<EncodedEntry> entries, int index) {
    return index > entries.size() ? "nothing" : entries.get(index - 1).toString();
  }

  /// Makes the recovered log, term and vote the expected contents from now on. Recovery must make
  /// what it finds durable, so no later crash may lose it (durability.md rule D-h).
  void adoptRecoveredState(List<EncodedEntry> found, Ballot foundBallot) {
    log = new ArrayList<>(found);
    ballot = foundBallot;
    pendingAppend = null;
    pendingBallot = null;
  }
}
