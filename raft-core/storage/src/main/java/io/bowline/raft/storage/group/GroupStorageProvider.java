package io.bowline.raft.storage.group;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.disk.internal.DiskReserve;
import io.bowline.raft.disk.internal.ErrorClassifyingDisk;
import io.bowline.raft.disk.internal.FailureLatch;
import io.bowline.raft.disk.internal.WholeFile;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.Founding;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NewerFormatException;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.protocol.Ballot;
import io.bowline.raft.protocol.BootId;
import io.bowline.raft.protocol.LogShape;
import io.bowline.raft.protocol.SnapshotMeta;
import io.bowline.raft.storage.Identity;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.storage.RecoveryReport;
import io.bowline.raft.storage.StorageOptions;
import io.bowline.raft.storage.StorageProvider;
import io.bowline.raft.storage.common.BootFile;
import io.bowline.raft.storage.common.BootRecords;
import io.bowline.raft.storage.common.DirectoryLock;
import io.bowline.raft.storage.common.EmptyDirectoryCheck;
import io.bowline.raft.storage.common.LevelCheck;
import io.bowline.raft.storage.log.LogDirectory;
import io.bowline.raft.storage.log.SegmentedLog;
import io.bowline.raft.storage.snapshot.SnapshotFiles;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.random.RandomGenerator;

/// Stores one group in its own directory: lock, identity, term and vote, segmented log and
/// snapshots (durability.md rule F0). Opening runs crash recovery and makes all recovered data
/// durable before the node sends anything (durability.md rule D-h).
public final class GroupStorageProvider implements StorageProvider {

  public static final String LOG = "log";

  private final Disk disk;
  private final Path directory;
  private final StorageOptions options;
  private final Executor background;
  private final int applicationLevel;

  public GroupStorageProvider(
      Disk disk, Path directory, StorageOptions options, Executor background) {
    this.disk = new ErrorClassifyingDisk(disk);
    this.directory = directory;
    this.options = options;
    this.background = background;
    this.applicationLevel = Integer.MAX_VALUE;
  }

  private GroupStorageProvider(GroupStorageProvider other, int applicationLevel) {
    this.disk = other.disk;
    this.directory = other.directory;
    this.options = other.options;
    this.background = other.background;
    this.applicationLevel = applicationLevel;
  }

  /// Opens a directory whose lock is held.
  private interface Opener {
    RaftStorage open(DirectoryLock lock) throws IOException;
  }

  @Override
  public GroupStorageProvider withApplicationLevel(int level) {
    return new GroupStorageProvider(this, level);
  }

  @Override
  public Path location() {
    return directory;
  }

  @Override
  public boolean exists() throws StorageException {
    try {
      return disk.exists(directory.resolve(IdentityFile.NAME));
    } catch (IOException e) {
      throw failed("cannot be checked for existing storage", e);
    }
  }

  @Override
  public RaftStorage bootstrap(
      ClusterId cluster, GroupId group, NodeId node, Membership list, RandomGenerator random)
      throws StorageException {
    return create(cluster, group, node, list, Founding.FRESH, random);
  }

  @Override
  public RaftStorage join(
      ClusterId cluster, GroupId group, NodeId node, Membership self, RandomGenerator random)
      throws StorageException {
    return create(cluster, group, node, self, Founding.JOINING, random);
  }

  private RaftStorage create(
      ClusterId cluster,
      GroupId group,
      NodeId node,
      Membership list,
      Founding initialState,
      RandomGenerator random)
      throws StorageException {
    try {
      disk.createDirectories(directory.resolve(LOG));
    } catch (IOException e) {
      throw failed(
          "cannot be created or written: choose another directory or fix its permissions", e);
    }
    Incarnation incarnation = Incarnation.draw(random);
    Identity identity =
        Identity.begun(cluster, group, node, incarnation, list, initialState, random.nextLong());
    return openLocked(identity, lock -> bootstrap(lock, identity, random));
  }

  @Override
  public RaftStorage resume(ClusterId cluster, GroupId group, NodeId node, RandomGenerator random)
      throws StorageException {
    if (!exists()) {
      throw new StorageException(
          directory + " holds no storage: use bootstrap or join to create it");
    }
    Identity owner = owner();
    owner.requireOwner(directory.toString(), cluster, group, node);
    return openLocked(
        owner,
        lock ->
            new DiskReserve(disk, directory)
                .call(() -> resume(lock, cluster, group, node, random)));
  }

  @Override
  public Identity owner() throws StorageException {
    try {
      return IdentityFile.read(disk, directory.resolve(IdentityFile.NAME));
    } catch (IOException e) {
      throw failed("has an unreadable identity file", e);
    }
  }

  public Incarnation incarnation() throws IOException {
    try {
      return owner().incarnation();
    } catch (StorageException e) {
      if (!e.isCorrupt()) {
        throw e;
      }
      Incarnation found = TermVoteFile.findIncarnation(disk, directory);
      if (found == null) {
        throw new StorageException("no intact file identifies the replica", e);
      }
      return found;
    }
  }

  private RaftStorage openLocked(Identity owner, Opener opener) throws StorageException {
    String holder = "node " + owner.node() + ", group " + owner.group();
    DirectoryLock lock;
    try {
      lock = DirectoryLock.acquire(disk, directory, holder);
    } catch (IOException e) {
      throw failed(
          e instanceof FileSystemException
              ? "cannot be locked"
              : "cannot be locked. If it is in use: stop its holder, or choose another directory",
          e);
    }
    boolean opened = false;
    try {
      RaftStorage storage = opener.open(lock);
      opened = true;
      return storage;
    } catch (IOException e) {
      throw failed("cannot be opened", e);
    } finally {
      if (!opened) {
        closeQuietly(lock);
      }
    }
  }

  private static void closeQuietly(Closeable open) {
    try {
      open.close();
    } catch (IOException _) {
      // Ignored: the caller receives the original failure.
    }
  }

  private StorageException failed(String what, IOException cause) {
    return StorageException.of(directory + " " + what, cause);
  }

  /// Creates the files of a new replica. The identity file is renamed into place last, so that a
  /// crash leaves either a complete directory or one that can be bootstrapped again.
  private RaftStorage bootstrap(DirectoryLock lock, Identity identity, RandomGenerator random)
      throws IOException {
    requireVacant();
    Path unfinished = directory.resolve(IdentityFile.BOOTSTRAP_NAME);
    if (disk.exists(unfinished)) {
      removeIncompleteBootstrap();
    }
    WholeFile.write(disk, unfinished, IdentityFile.encode(identity));
    disk.syncDirectory(directory);
    TermVoteFile.create(disk, directory, identity, Ballot.NONE, LogRecoveryHints.NONE);
    Map<Incarnation, BootId> peers = Map.of();
    WholeFile.write(
        disk, directory.resolve(PeersFile.NAME), PeersFile.encode(identity.incarnation(), peers));
    SnapshotFiles snapshots = snapshots();
    FailureLatch failureLatch = new FailureLatch();
    SegmentedLog log = logFiles().create(identity, random, failureLatch);
    try {
      log.reserve().createIfPossible();
      // The ballot and peers files must be durable before the identity appears.
      disk.syncDirectory(directory);
      WholeFile.publish(disk, unfinished, directory.resolve(IdentityFile.NAME));
      TermVoteFile ballot =
          TermVoteFile.open(disk, directory, TermVoteFile.readSlots(disk, directory, identity));
      BootRecords boots = new BootRecords(identity.incarnation().high());
      DirectoryMetadata metadata =
          new DirectoryMetadata(
              disk, directory, failureLatch, log.reserve(), identity, peers, boots);
      return new DirectoryStorage(
          lock, metadata, ballot, log, snapshots, failureLatch, RecoveryReport.FRESH);
    } catch (IOException | RuntimeException | Error e) {
      closeQuietly(log::close);
      throw e;
    }
  }

  /// Deletes the files left by an interrupted bootstrap. This must happen before replacing the
  /// marker file that identifies them as leftovers. On a full disk the marker could be deleted but
  /// not recreated, and the next attempt would then take the leftovers for real data and refuse the
  /// directory.
  private void removeIncompleteBootstrap() throws IOException {
    Path log = directory.resolve(LOG);
    for (String name : disk.list(log)) {
      disk.delete(log.resolve(name));
    }
    disk.syncDirectory(log);
    for (String name : List.of(TermVoteFile.NAME, TermVoteFile.COPY, PeersFile.NAME)) {
      WholeFile.deleteIfThere(disk, directory.resolve(name));
    }
    disk.syncDirectory(directory);
  }

  private void requireVacant() throws IOException {
    if (exists()) {
      Identity owner = owner();
      throw new StorageException(
          directory
              + " holds node "
              + owner.node()
              + " of group "
              + owner.group()
              + " and cluster "
              + owner.cluster()
              + " already: resume it, or choose an empty directory");
    }
    boolean unfinished = disk.exists(directory.resolve(IdentityFile.BOOTSTRAP_NAME));
    boolean empty = EmptyDirectoryCheck.findData(disk, directory).isEmpty();
    if (!unfinished && !empty) {
      throw new StorageException(
          directory
              + " has data but no identity file. Bootstrapping would discard this node's "
              + "votes"
              + " and acknowledged entries. "
              + StorageException.WAYS_OUT);
    }
  }

  private RaftStorage resume(
      DirectoryLock lock, ClusterId cluster, GroupId group, NodeId node, RandomGenerator random)
      throws IOException {
    Identity found = owner();
    found.requireOwner(directory.toString(), cluster, group, node);
    found.requireNotFenced(directory.toString());
    SnapshotFiles snapshots = snapshots();
    Map<Incarnation, BootId> peers = peers(found, snapshots);
    TermVoteFile.Slots slots = TermVoteFile.readSlots(disk, directory, found);
    LogDirectory log = logFiles();
    new ExpectedLogBounds(slots.newest(), snapshots).read(log, found, directory);
    requireNoDataBeforeBootstrap(found, slots.newest().ballot().term(), log.hasEntries());
    LevelCheck levels = new LevelCheck(directory.toString(), applicationLevel);
    levels.requireSupported(found, snapshots.newest());
    levels.requireSupported(log.lastCommittedMembership(slots.newest().hints().commit()));
    Identity next = found.nextStart(random.nextLong());
    BootRecords boots =
        BootFile.prepareStart(
            disk, directory, found.incarnation().high(), found.starts(), next.current());
    return reopen(lock, next, peers, boots, slots, log, snapshots, random);
  }

  /// Reads the peers file, which is needed to detect peers restored from an old copy. A missing or
  /// corrupt file is tolerated only if this node is the group's sole voter, because then no peer
  /// affects its quorum.
  private Map<Incarnation, BootId> peers(Identity owner, SnapshotFiles snapshots)
      throws IOException {
    try {
      return PeersFile.read(disk, directory.resolve(PeersFile.NAME), owner);
    } catch (StorageException e) {
      if (e.retryable()
          || NewerFormatException.caused(e)
          || !ExpectedLogBounds.isOnlyVoter(owner, currentMembership(owner, snapshots))) {
        throw e;
      }
      return Map.of();
    }
  }

  private Membership currentMembership(Identity owner, SnapshotFiles snapshots) throws IOException {
    Membership record = owner.founding().record();
    SnapshotMeta newest = snapshots.newest();
    LogShape log =
        logFiles()
            .findIntactPrefix(owner, 0, newest == null ? EntryId.ZERO : newest.last())
            .shape();
    return ExpectedLogBounds.membershipAt(
        Long.MAX_VALUE, record == null ? owner.list() : record, newest, log);
  }

  private LogDirectory logFiles() {
    return new LogDirectory(disk, directory.resolve(LOG), options, background);
  }

  private SnapshotFiles snapshots() throws IOException {
    return new SnapshotFiles(
        disk, directory.resolve(SnapshotFiles.DIRECTORY), 2 * options.segmentBytes());
  }

  /// Throws if the directory holds a term or entries although its identity file says that the group
  /// has not been formed yet. The identity file must then be older than the other files
  /// (identity.md rule 6).
  private void requireNoDataBeforeBootstrap(Identity found, long term, boolean hasEntries)
      throws StorageException {
    if (!found.founding().mayHaveLog() && (term > 0 || hasEntries)) {
      throw new StorageException(
          directory
              + " is fenced: it holds term "
              + term
              + (hasEntries ? " and entries" : "")
              + ", but its bootstrap state is "
              + found.founding().state()
              + ", so the identity file is older than the other files. "
              + StorageException.COPIES);
    }
  }

  /// Opens a verified directory for use, updating the identity file, the term and vote, and the
  /// log, in that order. Each step can safely be repeated after a crash (durability.md rule D-h).
  private RaftStorage reopen(
      DirectoryLock lock,
      Identity identity,
      Map<Incarnation, BootId> peers,
      BootRecords boots,
      TermVoteFile.Slots slots,
      LogDirectory files,
      SnapshotFiles snapshots,
      RandomGenerator random)
      throws IOException {
    // Opening also locks the term and vote files against other processes.
    TermVoteFile ballot = TermVoteFile.open(disk, directory, slots);
    boolean opened = false;
    try {
      // A killed bootstrap may have left its rename unsynced. If its marker came back after a power
      // cut, a later bootstrap could take the replica's files for leftovers.
      disk.syncDirectory(directory);
      Path next = directory.resolve(IdentityFile.TEMP_NAME);
      WholeFile.write(disk, next, IdentityFile.encode(identity));
      WholeFile.publish(disk, next, directory.resolve(IdentityFile.NAME));
      LogRecoveryHints before = slots.newest().hints();
      ballot.saveBlocking(
          slots.newest().ballot(),
          LogRecoveryHints.forIntactLog(files.lastBlock(), before.commit()));
      // Make the snapshots durable before reopening the log deletes the segments that they cover.
      snapshots.settle();
      FailureLatch failureLatch = new FailureLatch();
      SegmentedLog log = files.reopen(identity, random, failureLatch);
      DirectoryMetadata metadata =
          new DirectoryMetadata(
              disk, directory, failureLatch, log.reserve(), identity, peers, boots);
      RaftStorage storage =
          open(lock, metadata, ballot, log, snapshots, failureLatch, files.report());
      opened = true;
      return storage;
    } finally {
      if (!opened) {
        ballot.close();
      }
    }
  }

  private static RaftStorage open(
      DirectoryLock lock,
      DirectoryMetadata metadata,
      TermVoteFile ballot,
      SegmentedLog log,
      SnapshotFiles snapshots,
      FailureLatch failureLatch,
      RecoveryReport report)
      throws IOException {
    boolean succeeded = false;
    try {
      SnapshotMeta newest = snapshots.newest();
      // If the log lacks the snapshot's last entry, discard the log and continue from the snapshot
      // (durability.md rule D-i).
      if (newest != null && !log.contains(newest.last())) {
        log.resetAfter(newest.last(), newest.replicatedTime());
      }
      log.reserve().createIfPossible();
      succeeded = true;
    } finally {
      if (!succeeded) {
        log.close();
      }
    }
    return new DirectoryStorage(lock, metadata, ballot, log, snapshots, failureLatch, report);
  }
}
