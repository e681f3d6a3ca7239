package io.bowline.raft.storage.directory;

import static java.util.Objects.requireNonNull;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.disk.internal.FailureLatch;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.Founding;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.storage.Identity;
import io.bowline.raft.storage.StorageOptions;
import io.bowline.raft.storage.directory.legacy.LegacyDirectory;
import io.bowline.raft.storage.directory.legacy.LegacyEntryConverter;
import io.bowline.raft.storage.group.GroupStorageProvider;
import io.bowline.raft.storage.group.LogRecoveryHints;
import io.bowline.raft.storage.log.LegacyLog;
import io.bowline.raft.storage.log.LogDirectory;
import io.bowline.raft.storage.log.SegmentedLog;
import java.io.Closeable;
import java.io.IOException;
import java.nio.BufferUnderflowException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.random.RandomGenerator;

/// Converts a group from directory format version 1 (commit 0dfb439) to the current format.
///
/// Run it once per group, with all members stopped. The result is the directory of a new group with
/// one member: resume that member, then let the others join with empty directories. Commands keep
/// their index and replicated time. Client sessions end. The old directories are only read.
///
/// The log is chosen as in an election: among a majority of the voters, the log with the highest
/// last term, and then the highest last index, contains every committed entry (Raft paper, section
/// 5.4.1). Its uncommitted entries commit too, as they would under a new leader.
///
/// Not thread-safe.
public final class Migration {
  private static final int WRITE_BATCH_BYTES = 1 << 20;

  private final List<LegacyDirectory> directories;
  private final LegacyDirectory source;

  private Migration(List<LegacyDirectory> directories) {
    this.directories = directories;
    Comparator<EntryId> upToDate =
        Comparator.comparingLong(EntryId::term).thenComparingLong(EntryId::index);
    this.source =
        directories.stream()
            .max(Comparator.comparing(directory -> directory.log().last(), upToDate))
            .orElseThrow();
  }

  /// Verifies the old directories and chooses the log. Blocks while it reads all their logs.
  ///
  /// @param oldDirectories the directories of a majority of the voters, or copies made after all
  ///   members stopped; the new directory gets the node ID and address of the first
  /// @param progress receives each directory before it is read, on the calling thread
  /// @throws IllegalArgumentException if the list is empty
  /// @throws StorageException if a directory is in use, corrupt or not of version 1, or if the
  ///   directories are not a majority of one group
  public static Migration plan(List<Path> oldDirectories, Consumer<Path> progress)
      throws StorageException {
    if (oldDirectories.isEmpty()) {
      throw new IllegalArgumentException(
          "oldDirectories is empty: give the data directories of a majority of the voters");
    }
    try {
      List<LegacyDirectory> directories = new ArrayList<>();
      for (Path path : oldDirectories) {
        progress.accept(path);
        directories.add(LegacyDirectory.read(path));
      }
      Migration migration = new Migration(directories);
      migration.requireMajority();
      return migration;
    } catch (IOException e) {
      throw StorageException.of("cannot read " + oldDirectories, e);
    }
  }

  /// Returns the old directory with the most up-to-date log, which is the log that gets migrated.
  public Path source() {
    return source.path();
  }

  /// Returns the last entry of the log that gets migrated.
  public EntryId lastEntry() {
    return source.log().last();
  }

  /// Writes the new directory and blocks until it is durable. After a failure or a crash, no node
  /// starts on a partial result, and the call can be repeated.
  ///
  /// @param disk holds the new directory
  /// @param target an empty or missing directory outside the old ones
  /// @param random draws the incarnation, which must be unique
  /// @param progress receives the last index written so far, on the calling thread
  /// @return the identity of the new directory
  /// @throws DirectoryRefusedException if the target is not empty or lies in an old directory
  /// @throws StorageException if reading or writing fails
  public Identity writeTo(Disk disk, Path target, RandomGenerator random, LongConsumer progress)
      throws DirectoryRefusedException, StorageException {
    Identity identity = newIdentity(random);
    DirectoryCreator creator = new DirectoryCreator(disk, target, "migrate");
    try {
      requireOutsideOldDirectories(target);
      return creator.create(() -> {
        creator.begin(identity);
        LogRecoveryHints hints =
            writeLog(disk, target.resolve(GroupStorageProvider.LOG), identity, random, progress);
        creator.finish(identity, lastEntry().term(), hints);
        return identity;
      });
    } catch (DirectoryRefusedException e) {
      throw e;
    } catch (IOException e) {
      throw StorageException.of("cannot migrate into " + target, e);
    }
  }

  private void requireMajority() throws IOException {
    Membership membership = source.lastMembership();
    boolean hasIncarnations = membership.members().stream().anyMatch(m -> m.incarnation() != null);
    Set<NodeId> counted = new TreeSet<>();
    for (LegacyDirectory directory : directories) {
      Member member = requireMember(directory, membership);
      // Apply the quorum rule of format version 1: a voter counts only after the leader has logged
      // the random ID (incarnation) of its directory. Until then, the directory could have been
      // wiped and recreated unnoticed.
      if (member.role().votes() && (!hasIncarnations || member.incarnation() != null)) {
        counted.add(member.id());
      }
    }
    List<NodeId> voters =
        membership.members().stream().filter(m -> m.role().votes()).map(Member::id).toList();
    if (counted.size() <= voters.size() / 2) {
      throw new StorageException(
          "the given directories provide the logs of "
              + counted
              + ", which is not a majority of the voters "
              + voters
              + ", so committed entries could be missing. Add the directories of more voters");
    }
  }

  private Member requireMember(LegacyDirectory directory, Membership membership)
      throws StorageException {
    Identity identity = directory.identity();
    Member member = membership.member(identity.node());
    if (member == null
        || !identity.cluster().equals(source.identity().cluster())
        || !identity.group().equals(source.identity().group())
        || (member.incarnation() != null && !identity.incarnation().equals(member.incarnation()))) {
      throw new StorageException(
          directory.path()
              + " is not a member of the group in "
              + source.path()
              + ": it belongs to another group, or was wiped and created again. Leave it out");
    }
    return member;
  }

  private void requireOutsideOldDirectories(Path target) throws IOException {
    for (Path path = target.toAbsolutePath().normalize(); path != null; path = path.getParent()) {
      for (LegacyDirectory old : directories) {
        if (Files.exists(path) && Files.isSameFile(path, old.path())) {
          throw new DirectoryRefusedException(
              DirectoryRefusedException.Reason.NOT_EMPTY,
              target + " is within the old directory " + old.path() + ": choose a path outside it");
        }
      }
    }
  }

  private Identity newIdentity(RandomGenerator random) {
    Identity old = directories.getFirst().identity();
    Incarnation incarnation = Incarnation.draw(random);
    String address = requireNonNull(old.list().member(old.node())).address();
    Member self = Member.voter(old.node(), address).withIncarnation(incarnation);
    Membership alone = new Membership(List.of(self), old.list().settings());
    return Identity.begun(
        old.cluster(),
        old.group(),
        old.node(),
        incarnation,
        alone,
        Founding.complete(alone),
        random.nextLong());
  }

  private LogRecoveryHints writeLog(
      Disk disk, Path directory, Identity identity, RandomGenerator random, LongConsumer progress)
      throws IOException {
    disk.createDirectories(directory);
    SegmentedLog log =
        new LogDirectory(disk, directory, StorageOptions.defaults(), Runnable::run)
            .create(identity, random, new FailureLatch());
    try (Closeable _ = log::close) {
      log.stopWaitingForSpace(); // fail on a full disk instead of waiting for free space
      LogCopier copier = new LogCopier(log, progress);
      source.log().forEach(copier);
      if (!copier.written.equals(lastEntry())) {
        throw new StorageException(
            source.path() + " changed during the migration: stop all members and run it again");
      }
      return LogRecoveryHints.forIntactLog(log.durableBlock(), 0);
    }
  }

  /// Converts entries and appends them to the new log in batches.
  private final class LogCopier implements LegacyLog.EntryVisitor {
    private final LegacyEntryConverter converter =
        new LegacyEntryConverter(source.identity().list().settings());
    private final List<EntryBatch> pending = new ArrayList<>();
    private final SegmentedLog log;
    private final LongConsumer progress;
    private long pendingBytes;
    private EntryId written = EntryId.ZERO;

    LogCopier(SegmentedLog log, LongConsumer progress) {
      this.log = log;
      this.progress = progress;
    }

    @Override
    public void visit(LegacyLog.Entry entry) throws IOException {
      try {
        copy(entry);
      } catch (IllegalArgumentException | BufferUnderflowException e) {
        throw LegacyDirectory.malformed(source.path(), "the log up to " + entry.id(), e);
      }
      if (pending.isEmpty()) {
        progress.accept(written.index());
      }
    }

    private void copy(LegacyLog.Entry entry) throws IOException {
      EntryBatch converted = converter.convert(entry);
      pending.add(converted);
      pendingBytes += converted.byteLength();
      if (pendingBytes >= WRITE_BATCH_BYTES || entry.id().index() >= lastEntry().index()) {
        Recovery.await(done -> log.append(List.of(EntryBatch.join(pending)), 0, done));
        pending.clear();
        pendingBytes = 0;
        written = entry.id();
      }
    }
  }
}
