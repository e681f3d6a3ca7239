package io.bowline.raft.storage.shared;

import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.EntryBatch.MembershipAt;
import io.bowline.raft.protocol.LogShape;
import io.bowline.raft.protocol.internal.TermRuns;
import io.bowline.raft.storage.shared.format.BlockBuilder;
import io.bowline.raft.storage.shared.format.EntryExtent;
import io.bowline.raft.storage.shared.format.EntryExtentList;
import io.bowline.raft.storage.shared.format.MetadataCodec;
import io.bowline.raft.storage.shared.format.RecordKind;
import io.bowline.raft.storage.shared.format.SegmentFiles;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/// Indexes one group's entries in the shared log: their locations, terms and memberships.
/// Thread-safe.
public final class GroupLogIndex {
  public final Incarnation owner;

  /// The total size of the entries that are not yet compacted or overwritten. All groups in the
  /// shared log update this one counter.
  private final AtomicLong liveBytes;

  private final EntryExtentList extents;
  private final List<MembershipAt> memberships;
  private TermRuns terms;
  private long lastTime;
  private long accountedBytes;

  /// The extent with the highest indexes that a read found corrupt. It may have been dropped since.
  private @Nullable EntryExtent corrupt;

  public GroupLogIndex(
      Incarnation owner, LogShape shape, EntryExtentList extents, AtomicLong liveBytes) {
    this.owner = owner;
    this.liveBytes = liveBytes;
    this.extents = extents;
    this.memberships = new ArrayList<>(shape.memberships());
    this.terms = new TermRuns(shape.before());
    this.lastTime = shape.lastTime();
    shape.runs().forEach(run -> terms.append(run.term(), run.last()));
    updateLiveBytes();
  }

  private void updateLiveBytes() {
    liveBytes.addAndGet(extents.bytes() - accountedBytes);
    accountedBytes = extents.bytes();
  }

  public synchronized LogShape shape() {
    return new LogShape(terms.before(), terms.all(), List.copyOf(memberships), lastTime);
  }

  public synchronized long bytes() {
    return accountedBytes;
  }

  /// Returns the heap that the locations of the entries take.
  synchronized long heapBytes() {
    return (long) extents.size() * SharedLog.INDEX_BYTES_PER_WRITE;
  }

  /// Estimates the bytes from `index` on.
  synchronized long bytesFrom(long index) {
    return extents.bytesFrom(index);
  }

  synchronized boolean contains(EntryId entry) {
    return terms.holds(entry);
  }

  /// Rejects an index gap or a decreasing term, which recovery could not read back.
  public synchronized void validate(List<EntryBatch> batches) {
    EntryId last = terms.last();
    for (EntryBatch batch : batches) {
      long first = batch.firstIndex();
      if (first <= terms.before().index()
          || first > last.index() + 1
          || !batch.isOrdered()
          || (first == last.index() + 1 && batch.termAt(first) < last.term())) {
        throw new IllegalArgumentException(
            "cannot append: the batch "
                + batch
                + " does not follow "
                + last
                + ", the log's last entry. Its indexes or terms are out of order");
      }
      last = batch.last();
    }
  }

  /// Returns the last entry that compaction may drop, or null if there is none. The log's last
  /// entry is kept unless it is corrupt.
  synchronized @Nullable EntryId compactable(long upTo) {
    long index = Math.min(upTo, Math.max(terms.lastIndex() - 1, corruptUpTo()));
    return index <= terms.before().index() ? null : new EntryId(index, terms.termAt(index));
  }

  /// Returns the file locations of about `maxBytes` of entries from `index` on. The result is empty
  /// only if the log lacks that entry.
  public synchronized List<EntryExtent> extentsFrom(long index, long maxBytes) {
    List<EntryExtent> found = new ArrayList<>();
    long bytes = 0;
    int i = index <= terms.before().index() ? -1 : extents.find(index);
    for (; i >= 0 && i < extents.size() && (found.isEmpty() || bytes < maxBytes); i++) {
      found.add(extents.get(i).clampTo(index, Long.MAX_VALUE));
      bytes += extents.get(i).length();
    }
    return found;
  }

  /// Returns the log's start after compaction. An empty log takes its last timestamp from there.
  synchronized MetadataCodec.LogStart startAfter(EntryId before) {
    return new MetadataCodec.LogStart(before, before.index() == terms.lastIndex() ? lastTime : 0);
  }

  synchronized void markCorrupt(EntryExtent extent) {
    if (lastLiveIndex(extent) > corruptUpTo()) {
      corrupt = extent;
    }
  }

  /// Returns the index up to which compaction would drop all entries known to be corrupt, or 0.
  synchronized long corruptUpTo() {
    return corrupt == null ? 0 : lastLiveIndex(corrupt);
  }

  /// Returns the last entry that the log still reads from this record, or 0 if there is none.
  private long lastLiveIndex(EntryExtent extent) {
    int i = extents.find(extent.first());
    return i >= 0 && extents.get(i).logPosition() == extent.logPosition()
        ? extents.get(i).last()
        : 0;
  }

  synchronized List<EntryExtent> extentsInSegment(long segment) {
    return IntStream.range(0, extents.size())
        .mapToObj(extents::get)
        .filter(extent -> SegmentFiles.segment(extent.logPosition()) == segment)
        .toList();
  }

  // ---- Called while a block is being built

  public synchronized void append(BlockBuilder block, EntryBatch batch) {
    long first = batch.firstIndex();
    if (first <= terms.lastIndex()) {
      extents.truncate(first);
      terms.truncate(first);
      memberships.removeIf(entry -> entry.id().index() >= first);
    }
    extents.add(EntryExtent.of(batch, block.add(RecordKind.APPEND, owner, batch)));
    batch.termRuns().forEach(run -> terms.append(run.term(), run.last()));
    memberships.addAll(batch.memberships());
    lastTime = batch.lastTime();
    updateLiveBytes();
  }

  /// Copies entries from an old segment file into the new block, so that the old file can be
  /// deleted. Skips entries that were overwritten or compacted since they were read.
  synchronized void move(BlockBuilder block, EntryExtent read, EntryBatch entries) {
    int i = extents.find(read.first());
    if (i >= 0 && extents.get(i).logPosition() == read.logPosition()) {
      EntryBatch live = entries.range(read.first(), extents.get(i).last());
      extents.set(i, EntryExtent.of(live, block.add(RecordKind.MOVED, owner, live)));
      updateLiveBytes();
    }
  }

  synchronized void compacted(long index) {
    terms.forgetTo(index);
    extents.dropTo(index);
    memberships.removeIf(entry -> entry.id().index() <= index);
    updateLiveBytes();
  }

  synchronized void reset(EntryId before, long time) {
    extents.dropTo(Long.MAX_VALUE);
    memberships.clear();
    terms = new TermRuns(before);
    lastTime = time;
    updateLiveBytes();
  }
}
