package io.bowline.raft.storage.log;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.DiskFile;
import io.bowline.raft.disk.Poison;
import io.bowline.raft.disk.WholeFile;
import io.bowline.raft.model.EntryBatch.MembershipAt;
import io.bowline.raft.model.EntryId;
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

/**
 * {@code DIR/log} before it is open. A new one begins; one that is there is first read, which
 * changes nothing, and then reopened, which makes all that is believed durable (durability D-h).
 */
public final class LogDirectory {
  private static final int COPIED_AT_ONCE = 1 << 20;

  private final Disk disk;
  private final Path directory;
  private final StorageOptions options;
  private final Executor background;
  private @Nullable RecoveryScan found;

  /**
   * In that directory.
   *
   * @param background runs the tasks that prepare room ahead of the log writer
   */
  public LogDirectory(Disk disk, Path directory, StorageOptions options, Executor background) {
    this.disk = disk;
    this.directory = directory;
    this.options = options;
    this.background = background;
  }

  /** The log of a new directory. */
  public SegmentedLog begin(Identity owner, RandomGenerator random, Poison poison)
      throws IOException {
    return open(reopening(owner, random).begin(), random, poison);
  }

  /**
   * Reads all that is there.
   *
   * @param durableBlock the highest block number that the ballot proves durable
   * @param usedBlock no block number up to this one is used again
   * @param ballotTerm no entry may be of a later one (durability O2)
   * @param snapshot the newest one's last entry: up to there nothing is missed (durability D-i)
   * @param namedIndex of the newest one that has a name, whole or not: the log was compacted up to
   *     there at most (durability F7)
   * @throws StorageException if not all of it can be believed
   */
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

  /**
   * Reads all that is there, damaged or not, and changes nothing.
   *
   * @param durableBlock the highest block number that the ballot proves durable
   * @param snapshot the last entry of the newest one that is whole
   * @throws StorageException if files are not this directory's, or do not fit each other
   */
  public RecoverableLog survey(Identity owner, long durableBlock, EntryId snapshot)
      throws IOException {
    long index = snapshot.index();
    return new RecoveryScan(disk, directory, owner, durableBlock, durableBlock, index, index)
        .survey(snapshot.term());
  }

  /**
   * Removes all from the first damage on, so that what is left can be read. Newest first: after a
   * crash the next survey finds the same whole part.
   */
  public void cutOff(RecoverableLog found, Identity owner, RandomGenerator random)
      throws IOException {
    Path last = found.wholeIn();
    List<String> names = new ArrayList<>(disk.list(directory));
    Collections.reverse(names);
    for (String name : names) {
      if (last == null || directory.resolve(name).compareTo(last) > 0) {
        disk.delete(directory.resolve(name));
        disk.syncDirectory(directory);
      }
    }
    if (last == null) {
      begin(owner, random, new Poison()).close();
    } else {
      shorten(last, found.wholeBytes());
    }
  }

  private void shorten(Path segment, long bytes) throws IOException {
    Path temp = segment.resolveSibling(segment.getFileName() + NextSegmentPreparer.TEMP);
    try (DiskFile from = disk.open(segment);
        DiskFile to = disk.create(temp)) {
      ByteBuffer piece = ByteBuffer.allocate((int) Math.min(bytes, COPIED_AT_ONCE));
      for (long at = 0; at < bytes; at += piece.capacity()) {
        from.read(piece.clear().limit((int) Math.min(piece.capacity(), bytes - at)), at);
        to.write(piece.flip(), at);
      }
      to.force();
    }
    WholeFile.publish(disk, temp, segment);
  }

  private RecoveryScan found() {
    RecoveryScan scan = found;
    if (scan == null) {
      throw new IllegalStateException(directory + " was not read yet");
    }
    return scan;
  }

  /** Whether any entry was read, proven durable or not. */
  public boolean hasEntries() {
    return found().hasEntries();
  }

  /**
   * Returns the last membership entry that is known to be committed, or null if there is none.
   *
   * @param commitHint the commit index in the ballot file; block headers may record a higher one
   */
  public @Nullable MembershipAt lastCommittedMembership(long commitHint) {
    BlockReplayer replay = found().replay();
    IntactBlock last =
        replay.pending().isEmpty() ? replay.applied() : replay.pending().getLast().block();
    long commit = Math.max(commitHint, last == null ? 0 : last.block().commit());
    return replay.outline().shape().memberships().stream()
        .filter(entry -> entry.id().index() <= commit)
        .reduce((earlier, later) -> later)
        .orElse(null);
  }

  /** The number of the last block that counts. */
  public long lastBlock() {
    return found().replay().appliedNumber();
  }

  /** What was found, for the operator. */
  public RecoveryReport report() {
    return found().report();
  }

  /** The log that was read, to be looked at and not to be opened. */
  public ReadOnlyLog view() throws IOException {
    return new ReadOnlyLog(disk, found().replay());
  }

  /** Opens the log that was read, for the next start of its owner. */
  public SegmentedLog reopen(Identity owner, RandomGenerator random, Poison poison)
      throws IOException {
    return open(reopening(owner, random).reopen(found()), random, poison);
  }

  private LogReopener reopening(Identity owner, RandomGenerator random) {
    return new LogReopener(disk, directory, owner, options.blockAlignment(), random);
  }

  private SegmentedLog open(RecoveredLog log, RandomGenerator random, Poison poison) {
    return new SegmentedLog(log, disk, directory, options, background, random, poison);
  }
}
