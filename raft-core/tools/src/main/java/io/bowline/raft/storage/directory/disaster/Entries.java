package io.bowline.raft.storage.directory.disaster;

import io.bowline.raft.model.EntryId;
import java.util.List;

/// The entries that a [Source] holds, and those that it is known to have held.
///
/// @param terms the entry before a log's first one, and then the last intact entry of each term. A
///   state lists only its last entry
/// @param committed the last intact entry that the source proves to be committed
/// @param seenIndex the highest index that the source has held and not overwritten, even after any
///   damage
/// @param seenTerm the highest term of any entry that the source has held
public record Entries(List<EntryId> terms, EntryId committed, long seenIndex, long seenTerm) {
  public static final Entries NONE = upTo(EntryId.ZERO);

  /// Describes a state, whose entries are all committed.
  public static Entries upTo(EntryId last) {
    return new Entries(List.of(last), last, last.index(), last.term());
  }

  public EntryId last() {
    return terms.getLast();
  }

  /// Returns whether these entries contain the given one, or begin directly after it.
  boolean continues(EntryId entry) {
    return entry.index() >= terms.getFirst().index()
        && terms.stream()
            .filter(end -> end.index() >= entry.index())
            .limit(1)
            .anyMatch(end -> end.term() == entry.term());
  }

  /// Returns whether these entries contain the given one.
  boolean contains(EntryId entry) {
    return entry.index() > terms.getFirst().index() && continues(entry);
  }

  /// Returns the entry before one that these entries contain.
  EntryId before(EntryId entry) {
    long index = entry.index() - 1;
    return new EntryId(
        index, terms.stream().filter(end -> end.index() >= index).findFirst().orElseThrow().term());
  }

  /// Returns the highest index at which both are known to have the same entry, or 0.
  long lastCommonIndex(Entries other) {
    long common = 0;
    for (EntryId own : terms) {
      for (EntryId end : other.terms) {
        if (own.term() == end.term()) {
          common = Math.min(own.index(), end.index());
        }
      }
    }
    return common;
  }

  /// Like [#continues], but also accepts a committed entry that has been compacted.
  boolean includes(EntryId entry) {
    EntryId first = terms.getFirst();
    return entry.index() < first.index() ? entry.term() <= first.term() : continues(entry);
  }
}
