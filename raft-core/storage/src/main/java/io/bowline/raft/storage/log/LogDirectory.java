package io.bowline.raft.storage.log;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.DiskFile;
import io.bowline.raft.disk.internal.FailureLatch;
import io.bowline.raft.disk.internal.WholeFile;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.protocol.EntryBatch.MembershipAt;
import io.bowline.raft.storage.Identity;
import io.bowline.raft.storage.RecoveryReport;
import io.bowline.raft.storage.StorageOptions;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/// Creates or recovers the log in `DIR/log`. Recovery has two steps: [#read] verifies the log
/// without changing it, and [#reopen] makes the recovered entries durable (durability.md rule D-h).
/// Not thread-safe.
public final class LogDirectory {
  private static final int COPY_BUFFER_BYTES = 1 << 20;

  private final Disk disk;
  private final Path directory;
  private final StorageOptions options;
  private final Executor background;
  private @Nullable RecoveryScan found;

  /// Creates an instance without accessing the directory.
  ///
  /// @param background runs the tasks that preallocate log files
  public LogDirectory(Disk disk, Path directory, StorageOptions options, Executor background) {
    this.disk = disk;
    this.directory = directory;
    this.options = options;
    this.background = background;
  }

  /// Creates an empty log.
  public SegmentedLog create(Identity owner, RandomGenerator random, FailureLatch failureLatch)
      throws IOException {
    return open(reopener(owner, random).create(), random, failureLatch);
  }

  /// Reads and verifies all segments.
  ///
  /// @param durableBlock the highest block number that the ballot file records as durable
  /// @param usedBlock block numbers up to this one must not be reused
  /// @param ballotTerm the stored term, which no entry may exceed (durability.md rule O2)
  /// @param snapshot the newest snapshot's last entry; entries up to it may be missing
  ///   (durability.md rule D-i)
  /// @param namedIndex the index of the newest snapshot file, even if corrupt; compaction cannot
  ///   have passed it (durability.md rule F7)
  /// @throws io.bowline.raft.disk.StorageException if the log is corrupt or incomplete
  public void read(
      Identity owner,
      long durableBlock,
      long usedBlock,
      long ballotTerm,
      EntryId snapshot,
      long namedIndex)
      throws IOException {
    RecoveryScan scan =
        new RecoveryScan(
            disk, directory, owner, durableBlock, usedBlock, snapshot.index(), namedIndex);
    scan.read(ballotTerm, snapshot.term());
    found = scan;
  }

  /// Determines the intact prefix of a possibly corrupt log, without changing it.
  ///
  /// @param durableBlock the highest block number that the ballot file records as durable
  /// @param snapshot the last entry of the newest intact snapshot
  /// @throws io.bowline.raft.disk.StorageException if segments belong to another directory or
  ///   contradict each other
  public RecoverableLog findIntactPrefix(Identity owner, long durableBlock, EntryId snapshot)
      throws IOException {
    long index = snapshot.index();
    RecoveryScan partial =
        new RecoveryScan(disk, directory, owner, durableBlock, durableBlock, index, index);
    RecoverableLog prefix = partial.findIntactPrefix(snapshot.term());
    found = partial;
    return prefix;
  }

  /// Truncates the log at the first corruption. Deletes the newest files first, so that a retry
  /// after a crash finds the same intact prefix.
  public void truncateAtCorruption(RecoverableLog found, Identity owner, RandomGenerator random)
      throws IOException {
    Path last = found.lastIntactFile();
    List<String> names = new ArrayList<>(disk.list(directory));
    Collections.reverse(names);
    for (String name : names) {
      if (last == null || directory.resolve(name).compareTo(last) > 0) {
        disk.delete(directory.resolve(name));
        disk.syncDirectory(directory);
      }
    }
    if (last == null) {
      create(owner, random, new FailureLatch()).close();
    } else {
      shorten(last, found.intactBytes());
    }
  }

  private void shorten(Path segment, long bytes) throws IOException {
    Path temp = segment.resolveSibling(segment.getFileName() + NextSegmentPreparer.TEMP);
    try (DiskFile from = disk.open(segment);
        DiskFile to = disk.create(temp)) {
      ByteBuffer piece = ByteBuffer.allocate((int) Math.min(bytes, COPY_BUFFER_BYTES));
      for (long at = 0; at < bytes; at += piece.capacity()) {
        from.read(piece.clear().limit((int) Math.min(piece.capacity(), bytes - at)), at);
        to.write(piece.flip(), at);
      }
      to.force();
    }
    WholeFile.publish(disk, temp, segment);
  }

  private RecoveryScan completedScan() {
    RecoveryScan scan = found;
    if (scan == null) {
      throw new IllegalStateException(
          "the log in " + directory + " was not read yet: call read() first");
    }
    return scan;
  }

  /// Returns whether reading the log found any entry, including one not known to have been fsynced.
  public boolean hasEntries() {
    return completedScan().hasEntries();
  }

  /// Returns the last membership entry that is known to be committed, or null if there is none.
  ///
  /// @param commitHint the commit index in the ballot file; block headers may record a higher one
  public @Nullable MembershipAt lastCommittedMembership(long commitHint) {
    BlockReplayer replay = completedScan().replay();
    IntactBlock last =
        replay.pending().isEmpty() ? replay.applied() : replay.pending().getLast().block();
    long commit = Math.max(commitHint, last == null ? 0 : last.block().commit());
    return replay.termIndex().shape().memberships().stream()
        .filter(entry -> entry.id().index() <= commit)
        .reduce((_, later) -> later)
        .orElse(null);
  }

  /// Returns the number of the last block known to be durable.
  public long lastBlock() {
    return completedScan().replay().appliedNumber();
  }

  /// Returns the recovery findings for the operator.
  public RecoveryReport report() {
    return completedScan().report();
  }

  /// Returns a read-only view of the log. Requires [#read].
  public ReadOnlyLog view() throws IOException {
    return new ReadOnlyLog(disk, completedScan().replay());
  }

  /// Opens the log for appending. Requires [#read].
  public SegmentedLog reopen(Identity owner, RandomGenerator random, FailureLatch failureLatch)
      throws IOException {
    return open(reopener(owner, random).reopen(completedScan()), random, failureLatch);
  }

  private LogReopener reopener(Identity owner, RandomGenerator random) {
    return new LogReopener(disk, directory, owner, options.blockAlignment(), random);
  }

  private SegmentedLog open(RecoveredLog log, RandomGenerator random, FailureLatch failureLatch) {
    return new SegmentedLog(log, disk, directory, options, background, random, failureLatch);
  }
}
