package io.bowline.raft.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.EntryId;
import io.bowline.raft.protocol.LogShape;
import io.bowline.raft.protocol.TermRun;
import io.bowline.raft.protocol.internal.TermRuns;
import java.util.ArrayList;
import java.util.List;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.constraints.IntRange;

/// Compares [LogMetadata] and [DurableIndexTracker] with models that store every entry.
class LogProperties {
  /// Keeps the fraction `keep` of the log, then appends `count` entries of the same or a later
  /// term.
  record Change(double keep, int laterTerm, int count) {}

  @Provide
  Arbitrary<List<Change>> changes() {
    Arbitrary<Double> keep =
        Arbitraries.oneOf(Arbitraries.just(1.0), Arbitraries.doubles().between(0, 1));
    return Combinators.combine(
            keep, Arbitraries.integers().between(0, 3), Arbitraries.integers().between(1, 5))
        .as(Change::new)
        .list()
        .ofMinSize(1)
        .ofMaxSize(40);
  }

  /// Returns an empty log that is compacted up to the index.
  private static LogMetadata compactedTo(long index) {
    EntryId before = index == 0 ? EntryId.ZERO : new EntryId(index, 1);
    return new LogMetadata(new LogShape(before, List.of(), List.of(), 0));
  }

  private static void apply(Change change, LogMetadata log, List<Long> terms) {
    int kept = (int) (terms.size() * change.keep());
    long term = (terms.isEmpty() ? 1 : terms.getLast()) + change.laterTerm();
    terms.subList(kept, terms.size()).clear();
    log.truncate(log.terms().before().index() + kept + 1);
    log.append(term, change.count(), 0, 0);
    for (int i = 0; i < change.count(); i++) {
      terms.add(term);
    }
  }

  private static List<Long> build(List<Change> changes, LogMetadata log) {
    List<Long> terms = new ArrayList<>();
    changes.forEach(change -> apply(change, log, terms));
    return terms;
  }

  @Property(tries = 300)
  void entryTermsMatchAReferenceModelThatStoresEveryEntry(
      @ForAll("changes") List<Change> changes, @ForAll @IntRange(max = 9) int before) {
    LogMetadata log = compactedTo(before);

    List<Long> terms = build(changes, log);

    long last = (long) before + terms.size();
    assertThat(log.last()).isEqualTo(new EntryId(last, terms.getLast()));
    for (int i = 1; i <= terms.size(); i++) {
      assertThat(log.termAt(before + i)).isEqualTo(terms.get(i - 1));
    }
    assertThat(log.termAt(before)).isEqualTo(before == 0 ? 0 : 1);
    assertThat(log.termAt(before - 1)).isZero();
    assertThat(log.termAt(last + 1)).isZero();
  }

  @Property(tries = 300)
  void logIsUnchangedWhenRebuiltFromItsRunLengthEncodedTerms(
      @ForAll("changes") List<Change> changes, @ForAll @IntRange(max = 9) int before) {
    LogMetadata log = compactedTo(before);
    build(changes, log);
    List<TermRun> runs = log.terms().all();

    TermRuns again =
        new LogMetadata(new LogShape(log.terms().before(), runs, List.of(), 0)).terms();

    assertThat(again.all()).isEqualTo(runs);
    assertThat(again.last()).isEqualTo(log.last());
    assertThat(log.terms().below(log.lastIndex(), 3)).hasSizeLessThanOrEqualTo(3);
    assertThat(log.terms().firstNew(runs)).isEqualTo(log.lastIndex() + 1);
  }

  /// The logs share a prefix and then diverge. The second log may have compacted that prefix.
  @Property(tries = 500)
  void lastCommonEntryOfTwoLogsIsFoundFromRunLengthEncodedTerms(
      @ForAll("changes") List<Change> common,
      @ForAll("changes") List<Change> mine,
      @ForAll("changes") List<Change> theirs,
      @ForAll @IntRange(max = 99) int compacted) {
    LogMetadata log = new LogMetadata(LogShape.EMPTY);
    LogMetadata other = new LogMetadata(LogShape.EMPTY);
    List<Long> terms = build(common, log);
    build(common, other);
    long agreed = terms.size();
    grow(log, mine, 0);
    grow(other, theirs, 1);
    other.terms().forgetTo(Math.min(compacted, agreed));

    TermRuns runs = log.terms();
    long found = runs.lastCommon(other.terms().below(other.lastIndex(), Integer.MAX_VALUE));

    assertThat(found).isEqualTo(agreed);
    assertThat(runs.holds(other.idAt(agreed))).isTrue();
    assertThat(runs.holds(other.last())).isFalse();
    assertThat(runs.lastWithTermAtMost(log.termAt(agreed), log.lastIndex())).isEqualTo(agreed);
  }

  /// Appends entries with only even or only odd terms, so that the two logs diverge.
  private static void grow(LogMetadata log, List<Change> changes, int odd) {
    long term = 2 * (log.terms().lastTerm() + 1) + odd;
    for (Change change : changes) {
      log.append(term, change.count(), 0, 0);
      term += 2L * change.laterTerm();
    }
  }

  /// Compares the tracked durable index with a simple model, in which an index is durable once the
  /// most recent write of every entry up to that index has completed (durability.md rule O3).
  @Property(tries = 500)
  void durableIndexMatchesTheModel(@ForAll("changes") List<Change> changes, @ForAll int when) {
    DurableIndexTracker tracker = new DurableIndexTracker(0);
    List<Long> writeOf = new ArrayList<>();
    long write = 0;
    long durable = 0;
    for (Change change : changes) {
      int kept = (int) (writeOf.size() * change.keep());
      write++;
      writeOf.subList(kept, writeOf.size()).clear();
      for (int i = 0; i < change.count(); i++) {
        writeOf.add(write);
      }
      tracker.onWriteIssued(write, kept + 1, writeOf.size());
      if ((when >>> (write % 31) & 1) == 1) {
        durable += (write - durable + 1) / 2;
        tracker.onDurable(durable);
      }
      long proven = 0;
      while (proven < writeOf.size() && writeOf.get((int) proven) <= durable) {
        proven++;
      }
      assertThat(tracker.durableIndex()).isEqualTo(proven);
    }
  }
}
