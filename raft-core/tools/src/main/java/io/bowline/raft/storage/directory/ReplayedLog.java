package io.bowline.raft.storage.directory;

import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.GroupSettings;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NewerFormatException;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.EntryBatch.MembershipAt;
import io.bowline.raft.protocol.EntryType;
import io.bowline.raft.protocol.SnapshotMeta;
import io.bowline.raft.storage.shared.offline.SharedLogEditor.EntrySource;
import java.util.ArrayList;
import java.util.List;
import java.util.function.DoubleConsumer;
import java.util.function.UnaryOperator;

/// Produces the log of a restored group, one batch at a time: the old group's entries after the
/// backup, and then one membership entry with the requested settings.
///
/// Each old membership entry is rewritten to name only the new member, so that the old members
/// never return. It keeps its settings, because they decide how later commands are applied.
///
/// Must be read once, in order. Not thread-safe.
final class ReplayedLog implements EntrySource {
  private final ReplaySource source;
  private final Member self;
  private final UnaryOperator<GroupSettings> requested;
  private final long finalTerm;
  private final long backupIndex;
  private final DoubleConsumer progress;

  // The last entry that was copied, its replicated time, and the settings in effect after it.
  private EntryId last;
  private long time;
  private GroupSettings settings;

  ReplayedLog(
      ReplaySource source,
      SnapshotMeta backup,
      Member self,
      UnaryOperator<GroupSettings> requested,
      long finalTerm,
      DoubleConsumer progress) {
    this.source = source;
    this.self = self;
    this.requested = requested;
    this.finalTerm = finalTerm;
    this.backupIndex = backup.last().index();
    this.progress = progress;
    this.last = backup.last();
    this.time = backup.replicatedTime();
    this.settings = backup.membership().membership().settings();
  }

  /// Returns a membership with these settings in which `self` is the only member.
  static Membership alone(Member self, GroupSettings settings) {
    return new Membership(
        List.of(self.withLevels(Membership.FEATURE_LEVEL, settings.applicationLevel())), settings);
  }

  /// Returns the last of the old group's entries that has been read.
  EntryId last() {
    return last;
  }

  @Override
  public EntryBatch read(long first) throws StorageException {
    progress.accept((double) (first - backupIndex) / (source.lastIndex() + 1 - backupIndex));
    if (first > source.lastIndex()) {
      GroupSettings reached =
          requested
              .apply(settings)
              .withLevels(settings.featureLevel(), settings.applicationLevel());
      return membershipEntry(new EntryId(first, finalTerm), time, reached);
    }
    // Collect small reads, because each batch costs an fsync.
    List<EntryBatch> parts = new ArrayList<>();
    for (long bytes = 0; bytes < ReplaySource.READ_BYTES && last.index() < source.lastIndex(); ) {
      EntryBatch batch = readNext();
      rewrite(batch, parts);
      bytes += batch.byteLength();
      last = batch.last();
      time = batch.lastTime();
    }
    return EntryBatch.join(parts);
  }

  private EntryBatch readNext() throws StorageException {
    long next = last.index() + 1;
    EntryBatch read = source.entries().read(next);
    if (read.isEmpty()
        || read.firstIndex() > next
        || read.lastIndex() < next
        || read.termAt(next) < last.term()
        || read.timeAt(next) < time
        || !read.isOrdered()
        || read.last().term() >= finalTerm) {
      throw StorageException.corrupt(
          "the entries after " + last + " are missing or out of order: restore up to that entry");
    }
    return read.range(next, Math.min(read.lastIndex(), source.lastIndex()));
  }

  private void rewrite(EntryBatch batch, List<EntryBatch> parts) throws StorageException {
    long next = batch.firstIndex();
    for (MembershipAt old : batch.memberships()) {
      long index = old.id().index();
      settings = old.membership().settings();
      if (settings.featureLevel() > Membership.FEATURE_LEVEL) {
        throw new StorageException(
            new NewerFormatException("entry " + old.id(), settings.featureLevel()));
      }
      parts.add(batch.range(next, index - 1));
      parts.add(membershipEntry(old.id(), batch.timeAt(index), settings));
      next = index + 1;
    }
    parts.add(batch.range(next, batch.lastIndex()));
  }

  private EntryBatch membershipEntry(EntryId id, long at, GroupSettings with) {
    byte[] payload = alone(self, with).encode();
    return EntryBatch.builder(id, 1, payload.length, at).add(EntryType.MEMBERSHIP, payload).build();
  }
}
