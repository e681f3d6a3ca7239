package io.bowline.raft.storage.directory;

import static java.util.Objects.requireNonNull;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.DiskFile;
import io.bowline.raft.disk.ForwardingDiskFile;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.disk.internal.FailureLatch;
import io.bowline.raft.logging.GuardedLogger;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.Founding;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.GroupSettings;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.internal.Problems;
import io.bowline.raft.protocol.Ballot;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.EntryBatch.MembershipAt;
import io.bowline.raft.protocol.SnapshotId;
import io.bowline.raft.protocol.SnapshotMeta;
import io.bowline.raft.storage.Identity;
import io.bowline.raft.storage.StorageOptions;
import io.bowline.raft.storage.common.DirectoryOwner;
import io.bowline.raft.storage.common.EmptyDirectoryCheck;
import io.bowline.raft.storage.common.MinTerm;
import io.bowline.raft.storage.directory.archive.RestoreSpace;
import io.bowline.raft.storage.group.GroupStorageProvider;
import io.bowline.raft.storage.group.LogRecoveryHints;
import io.bowline.raft.storage.log.LogDirectory;
import io.bowline.raft.storage.log.SegmentedLog;
import io.bowline.raft.storage.shared.DestroyJournal;
import io.bowline.raft.storage.shared.offline.SharedLogEditor;
import io.bowline.raft.storage.shared.offline.SharedLogInspection;
import io.bowline.raft.storage.snapshot.BackupFormat;
import io.bowline.raft.storage.snapshot.SnapshotFiles;
import io.bowline.raft.storage.snapshot.SnapshotPace;
import io.bowline.raft.storage.snapshot.SnapshotWriter;
import io.bowline.raft.storage.snapshot.StateSource;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.function.ObjDoubleConsumer;
import java.util.function.UnaryOperator;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/// Restores a backup into the directory of a new single-member group. The group and its replica get
/// new IDs (bootstrap ID and incarnation), so they reject members and clients of the old group
/// (identity.md rules 7, 20). The state, index, term and replicated time are preserved; client
/// sessions are not. [#importState] creates such a group from data that Bowline did not write.
///
/// An instance also restores the entries after a backup, up to a chosen entry. The node applies
/// them when it starts, so the backup's sessions and group settings are kept until then.
///
/// ```java
/// try (Restoration plan = Restoration.fromLog(disk, backup, stoppedMember, wrongCommand, 0)) {
///   plan.writeTo(disk, directory, options, new SecureRandom(), (step, fraction) -> {});
/// }
/// ```
///
/// The identity file is written first, with a fence that prevents startup and is removed last, so a
/// node never starts on a partial restore. Instances are not thread-safe.
public final class Restoration implements Closeable {
  private static final GuardedLogger LOG = GuardedLogger.of(Restoration.class);

  /// Leaves half of the indexes that the formats allow for later entries.
  private static final long MAX_IMPORTED_INDEX = 1L << 61;

  private final ReplaySource source;
  private @Nullable UnaryOperator<GroupSettings> settingsChange;

  Restoration(ReplaySource source) {
    this.source = source;
  }

  /// Options that describe the new group.
  ///
  /// @param address the `host:port` at which the node will listen
  /// @param settings the group settings; a restore takes the feature and application levels from
  ///   the backup instead
  /// @param minTerm the new group leads only in higher terms than this; from 0 to 2^31. A restore
  ///   also skips a million terms
  public record Wish(
      ClusterId cluster,
      GroupId group,
      NodeId node,
      String address,
      GroupSettings settings,
      long minTerm) {
    /// Validates the options and reports all invalid values in one ConfigException.
    public Wish {
      Problems problems = new Problems("the restore");
      problems.unless(
          address.matches("[^\\s/]{1,255}:\\d{1,5}"),
          "address='%s' is invalid: give host:port",
          address);
      problems.unless(MinTerm.isValid(minTerm), "%s", MinTerm.describeInvalid(minTerm));
      problems.check(settings);
      problems.throwIfAny();
    }

    /// Creates options whose [#minTerm] is the number of seconds since 2026, so that a second
    /// restore of the same files repeats no fencing token. Create new options for each restore.
    ///
    /// @throws IllegalArgumentException if the system clock is decades ahead
    public Wish(
        ClusterId cluster, GroupId group, NodeId node, String address, GroupSettings settings) {
      this(cluster, group, node, address, settings, MinTerm.at(Instant.now()));
    }

    /// Returns a copy with the given [#minTerm].
    public Wish withMinTerm(long term) {
      return new Wish(cluster, group, node, address, settings, term);
    }
  }

  /// The result of a restore.
  ///
  /// @param last the last entry that the restored state includes
  /// @param from the bootstrap ID of the group that made the backup
  public record Result(Identity identity, EntryId last, FoundingId from) {}

  /// Restores a backup, blocking until it has been read completely. After an error the directory
  /// holds no storage. After a crash no node can start on it; call this again.
  ///
  /// @param random generates the incarnation, which must be unique
  /// @throws DirectoryRefusedException if the directory is not empty; nothing was changed
  /// @throws StorageException if the backup is corrupt or has a newer format, or I/O fails
  public static Result restore(
      InputStream backup, Disk disk, Path directory, Wish options, RandomGenerator random)
      throws DirectoryRefusedException, StorageException {
    return create(
        "restore", disk, directory, options, random, backupOnly(backup, disk, options, random));
  }

  /// Like [#restore], but adds the group to a stopped host's directory, which is created if
  /// necessary. Other groups are unaffected. After a crash or an error, call this again.
  ///
  /// @throws DirectoryRefusedException if the directory already stores the group
  /// @throws StorageException if the backup is corrupt or has a newer format, the directory is in
  ///   use or belongs to another node, or I/O fails
  public static Result restoreIntoHost(
      InputStream backup, Disk disk, Path directory, Wish options, RandomGenerator random)
      throws DirectoryRefusedException, StorageException {
    return addToHost(
        "restore", disk, directory, options, random, backupOnly(backup, disk, options, random));
  }

  /// Creates a single-member group from an existing state, such as another library's snapshot.
  /// Start its node with `resume()` or under autopilot, and then add the other members, which
  /// receive the state as a snapshot. See docs/guide/import.md.
  ///
  /// ```java
  /// var options =
  ///     new Restoration.Wish(
  ///         cluster, GroupId.of("files"), NodeId.of("n1"), "host1:7101", GroupSettings.defaults());
  /// var state = DirectorySnapshot.of(Path.of("old", "checkpoint"));
  /// Restoration.importState(state, 81_250, new FileDisk(), directory, options, new SecureRandom());
  /// ```
  ///
  /// **Run it once, on one host, as a separate step.** Never call it because a directory is empty:
  /// each host would form its own group, and a lost disk would bring back the old data.
  ///
  /// The state machine must be `Snapshottable`. A `DurableState` needs a new, empty database on
  /// every member, because its `restore` replaces what it finds. A `RocksService` reads only its
  /// own snapshots, so send it the rows as commands instead.
  ///
  /// The group has no sessions, and its replicated time starts at 0. The call blocks, and streams
  /// the state to disk without interpreting it. After an error or a crash, no node starts on a
  /// partial import; call this again with a new `state`.
  ///
  /// @param state a `StateSnapshot` that writes the bytes that `restore` reads. It is written on
  ///   the calling thread, and always closed
  /// @param lastIndex the last log index that the state includes, from 1 to 2^61, or 1 if it has
  ///   none. New entries get higher indexes
  /// @param disk the disk that the host uses; by default that is a `FileDisk`
  /// @param directory the group's directory, or its subdirectory `raft` if the group has a
  ///   `StateMachineFactory`. It is created if necessary
  /// @param options the group leads in terms above [Wish#minTerm], and takes all its settings and
  ///   levels from [Wish#settings]
  /// @param random generates the incarnation, which must be unique
  /// @return the identity of the new replica
  /// @throws io.bowline.raft.model.ConfigException if `lastIndex` is out of range
  /// @throws DirectoryRefusedException if the directory is not empty; nothing was changed
  /// @throws StorageException if `state` throws, or I/O fails
  public static Identity importState(
      StateSource state,
      long lastIndex,
      Disk disk,
      Path directory,
      Wish options,
      RandomGenerator random)
      throws DirectoryRefusedException, StorageException {
    requireNonNull(state, "state");
    try {
      Importer importer = stateOnly(state, lastIndex, disk, options, random);
      return create("import", disk, directory, options, random, importer).identity();
    } finally {
      release(state);
    }
  }

  /// Like [#importState], but adds the group to a stopped host's directory, which is created if
  /// necessary. Other groups are unaffected.
  ///
  /// @throws DirectoryRefusedException if the directory already stores the group
  /// @throws StorageException if `state` throws, the directory is in use or belongs to another
  ///   node, or I/O fails
  public static Identity importStateIntoHost(
      StateSource state,
      long lastIndex,
      Disk disk,
      Path directory,
      Wish options,
      RandomGenerator random)
      throws DirectoryRefusedException, StorageException {
    requireNonNull(state, "state");
    try {
      Importer importer = stateOnly(state, lastIndex, disk, options, random);
      return addToHostOrCleanUp("import", disk, directory, options, random, importer).identity();
    } finally {
      release(state);
    }
  }

  /// Plans the restore of a backup and the entries after it in a stopped member's log. Blocks while
  /// it verifies both, and holds the member's directory lock until [#close].
  ///
  /// @param member the data directory or host directory of a member of the backup's group
  /// @param before the first entry to leave out, or null to restore all. If the log does not show
  ///   that all are committed, null needs `applied`
  /// @param applied an index that this member has applied, which proves it committed; or 0. If the
  ///   group is lost and this is its best log, the last intact index keeps every write before any
  ///   damage
  /// @throws IOException if a file is unreadable or in use, the log does not continue the backup,
  ///   or it does not show that the entries before `before` are committed
  public static Restoration fromLog(
      Disk disk, Path backup, Path member, @Nullable EntryId before, long applied)
      throws IOException {
    return new Restoration(ReplaySource.ofLog(disk, backup, member, before, applied));
  }

  /// Plans the restore of an archived backup and the archived entries after it. The archiver may be
  /// running. The files are verified while they are copied.
  ///
  /// @param archive the directory of `bowline admin archive`, or one of its folders
  /// @param backup a backup file in that archive
  /// @param lastIndex the last entry to restore; at least the backup's
  /// @throws IOException if the archive is unreadable, or lacks the backup or that entry
  public static Restoration fromArchive(Disk disk, Path archive, Path backup, long lastIndex)
      throws IOException {
    return new Restoration(ReplaySource.ofArchive(disk, archive, backup, lastIndex));
  }

  /// Makes the new group keep the settings that the old one had at the last restored entry, instead
  /// of taking [Wish#settings].
  ///
  /// @param change adjusts those settings, except for the levels. The restore fails with a
  ///   `ConfigException` if the result is out of range
  /// @return this plan
  public Restoration keepSettings(UnaryOperator<GroupSettings> change) {
    requireNonNull(change, "change");
    settingsChange =
        reached -> {
          GroupSettings changed = change.apply(reached);
          Problems problems = new Problems("the restore");
          problems.check(changed);
          problems.throwIfAny();
          return changed;
        };
    return this;
  }

  /// Like [#restore], for the planned backup and entries.
  ///
  /// @param progress receives the current step and its completed fraction, on the calling thread
  public Result writeTo(
      Disk disk,
      Path directory,
      Wish options,
      RandomGenerator random,
      ObjDoubleConsumer<String> progress)
      throws DirectoryRefusedException, StorageException {
    return create(
        "restore", disk, directory, options, random, withEntries(disk, options, random, progress));
  }

  /// Like [#restoreIntoHost], with the arguments of [#writeTo].
  public Result writeToHost(
      Disk disk,
      Path directory,
      Wish options,
      RandomGenerator random,
      ObjDoubleConsumer<String> progress)
      throws DirectoryRefusedException, StorageException {
    return addToHostOrCleanUp(
        "restore", disk, directory, options, random, withEntries(disk, options, random, progress));
  }

  /// Like [#writeToHost], for an open directory that does not store the group.
  void writeTo(
      SharedLogEditor editor,
      Disk disk,
      Wish options,
      RandomGenerator random,
      ObjDoubleConsumer<String> progress)
      throws IOException {
    install(editor, options, random, withEntries(disk, options, random, progress));
  }

  /// Returns the term above which the group leads, if it is written with these options.
  public long term(Wish options) {
    return MinTerm.safelyAbove(source.highestTerm(), options.minTerm());
  }

  /// Tells the operator which entries the plan keeps, and which ones of a member's log it drops.
  @Override
  public String toString() {
    String dropped = source.dropped();
    return "keeps the entries up to "
        + source.lastIndex()
        + (dropped == null ? "" : ", and drops " + dropped + ", which may have been acknowledged");
  }

  @Override
  public void close() throws IOException {
    source.files().close();
  }

  /// Writes the new replica's snapshot into a directory.
  private interface Importer {
    Imported importInto(Path snapshots, Member self) throws IOException;
  }

  /// A new replica whose snapshot has been written.
  ///
  /// @param log the entries after the snapshot, up to `lastIndex`; null if there are none
  private record Imported(
      SnapshotMeta meta, FoundingId from, long term, long lastIndex, @Nullable ReplayedLog log) {
    EntryBatch read(long first) throws StorageException {
      return requireNonNull(log).read(first);
    }

    Result result(Identity identity) {
      return new Result(identity, log == null ? meta.last() : log.last(), from);
    }
  }

  private static Result addToHostOrCleanUp(
      String command,
      Disk disk,
      Path directory,
      Wish options,
      RandomGenerator random,
      Importer importer)
      throws DirectoryRefusedException, StorageException {
    try {
      return addToHost(command, disk, directory, options, random, importer);
    } catch (StorageException e) {
      // Opening the directory deletes the partial copy, which a host would report as a group.
      try {
        if (SharedLogInspection.isHostDirectory(disk, directory)) {
          try (var _ = DirectoryOwner.keep(disk, directory)) {
            openHost(disk, directory, options, random).close();
          }
        }
      } catch (IOException cleanupFailure) {
        e.addSuppressed(cleanupFailure);
      }
      throw e;
    }
  }

  private static Result addToHost(
      String command,
      Disk disk,
      Path directory,
      Wish options,
      RandomGenerator random,
      Importer importer)
      throws DirectoryRefusedException, StorageException {
    try (var _ = keepHostOwner(disk, directory);
        SharedLogEditor editor = openHost(disk, directory, options, random)) {
      if (editor.view().contains(options.group())) {
        throw new DirectoryRefusedException(
            DirectoryRefusedException.Reason.NOT_EMPTY,
            directory
                + " already stores group '"
                + options.group()
                + "': destroy that group first, or "
                + command
                + " under another group ID");
      }
      if (new DestroyJournal(disk, directory).contains(options.group())) {
        throw new DirectoryRefusedException(
            DirectoryRefusedException.Reason.NOT_EMPTY,
            "the application may still store data of the destroyed group '"
                + options.group()
                + "': start the host once, so that it deletes that data");
      }
      return install(editor, options, random, importer);
    } catch (DirectoryRefusedException e) {
      throw e;
    } catch (IOException e) {
      throw StorageException.of("cannot " + command + " into " + directory, e);
    }
  }

  private static Result install(
      SharedLogEditor editor, Wish options, RandomGenerator random, Importer importer)
      throws IOException {
    Incarnation incarnation = editor.newIncarnation();
    Member self = Member.voter(options.node(), options.address()).withIncarnation(incarnation);
    Path snapshots = editor.view().snapshotDirectory(incarnation);
    Imported imported = importer.importInto(snapshots, self);
    SnapshotMeta meta = imported.meta();
    editor.install(
        identity(options, meta.founding(), random),
        new Ballot(imported.term(), null),
        new SharedLogEditor.NewLog(
            meta.last(), meta.replicatedTime(), imported.lastIndex(), EntryBatch.EMPTY),
        imported::read);
    return imported.result(editor.view().group(options.group()).identity());
  }

  /// A mistaken path, which the restore refuses, must stay as it is.
  private static Closeable keepHostOwner(Disk disk, Path directory) throws IOException {
    return SharedLogInspection.isHostDirectory(disk, directory)
            || EmptyDirectoryCheck.findDataOrUnrelatedFiles(disk, directory).isEmpty()
        ? DirectoryOwner.keep(disk, directory)
        : () -> {};
  }

  private static SharedLogEditor openHost(
      Disk disk, Path directory, Wish options, RandomGenerator random) throws IOException {
    OfflineDirectory.requireNoRebuild(disk, directory);
    return SharedLogEditor.open(disk, directory, options.cluster(), options.node(), random);
  }

  private static Result create(
      String command,
      Disk disk,
      Path directory,
      Wish options,
      RandomGenerator random,
      Importer importer)
      throws DirectoryRefusedException, StorageException {
    DirectoryCreator creator = new DirectoryCreator(disk, directory, command);
    try {
      return creator.create(() -> {
        try (var _ = DirectoryOwner.keep(disk, directory)) {
          Member self =
              Member.voter(options.node(), options.address())
                  .withIncarnation(Incarnation.draw(random));
          creator.begin(
              identity(options, new Membership(List.of(self), options.settings()), random));
          Imported imported = importer.importInto(directory.resolve(SnapshotFiles.DIRECTORY), self);
          Identity identity = identity(options, imported.meta().founding(), random);
          Path log = directory.resolve(GroupStorageProvider.LOG);
          creator.finish(
              identity, imported.term(), writeLog(disk, log, identity, imported, random));
          return imported.result(identity);
        }
      });
    } catch (DirectoryRefusedException e) {
      throw e;
    } catch (IOException e) {
      throw StorageException.of("cannot " + command + " into " + directory, e);
    }
  }

  private static Importer backupOnly(
      InputStream backup, Disk disk, Wish options, RandomGenerator random) {
    return (snapshots, self) -> {
      FoundingId[] from = new FoundingId[1];
      SnapshotMeta meta =
          BackupFormat.adopt(
              backup,
              disk,
              snapshots,
              old -> {
                from[0] = FoundingId.of(old.founding());
                // The restored state depends on the backup's levels.
                GroupSettings had = old.membership().membership().settings();
                GroupSettings settings =
                    options.settings().withLevels(had.featureLevel(), had.applicationLevel());
                return newMetadata(old, ReplayedLog.alone(self, settings), random);
              });
      long term = MinTerm.safelyAbove(meta.last().term(), options.minTerm());
      return new Imported(meta, from[0], term, meta.last().index(), null);
    };
  }

  private static Importer stateOnly(
      StateSource state, long lastIndex, Disk disk, Wish options, RandomGenerator random) {
    Problems problems = new Problems("the import");
    // At index 0 the log would look complete, so learners would replay it without the state.
    problems.unless(
        lastIndex >= 1 && lastIndex <= MAX_IMPORTED_INDEX,
        "lastIndex=%d is invalid: give the last index that the state includes, from 1 to 2^61, or 1"
            + " if it has none",
        lastIndex);
    problems.throwIfAny();
    EntryId last = new EntryId(lastIndex, Math.max(1, options.minTerm()));
    return (snapshots, self) -> {
      Membership members = ReplayedLog.alone(self, options.settings());
      SnapshotMeta meta =
          new SnapshotMeta(
              SnapshotId.draw(random), last, 0, members, new MembershipAt(EntryId.ZERO, members));
      try (SnapshotWriter writer =
          new SnapshotFiles(disk, snapshots, 0).create(meta, SnapshotPace.FREE)) {
        state.writeTo(writer.state(0));
        writer.publish();
      } catch (IOException e) {
        throw e;
      } catch (Exception e) {
        if (e instanceof InterruptedException) {
          Thread.currentThread().interrupt();
        }
        throw new IOException("the state failed to write itself: " + e, e);
      }
      return new Imported(meta, FoundingId.of(members), last.term(), lastIndex, null);
    };
  }

  /// Only logs a failure, because the caller would take an exception for a failed import.
  private static void release(StateSource state) {
    try {
      state.close();
    } catch (IOException | RuntimeException e) {
      LOG.warn(e, "cannot close the state of an import");
    }
  }

  private Importer withEntries(
      Disk disk, Wish options, RandomGenerator random, ObjDoubleConsumer<String> progress) {
    return (snapshots, self) -> {
      FoundingId[] from = new FoundingId[1];
      RestoreSpace space = source.space();
      if (space != null) {
        space.requireMinimum(disk, snapshots);
      }
      SnapshotMeta meta;
      try (DiskFile backup = openBackup(progress)) {
        meta =
            BackupFormat.adoptWithSessions(
                backup,
                disk,
                snapshots,
                old -> {
                  from[0] = FoundingId.of(old.founding());
                  GroupSettings had = old.membership().membership().settings();
                  return newMetadata(old, ReplayedLog.alone(self, had), random);
                });
      }
      if (!source.bootstrapId().equals(from[0]) || meta.last().index() > source.lastIndex()) {
        throw new StorageException(
            source.backup() + " does not belong to the entries after it: use another backup");
      }
      long term = term(options);
      ReplayedLog log =
          new ReplayedLog(
              source,
              meta,
              self,
              settingsChange == null ? _ -> options.settings() : settingsChange,
              term,
              fraction -> progress.accept("copy entries", fraction));
      return new Imported(meta, source.bootstrapId(), term, source.lastIndex() + 1, log);
    };
  }

  private DiskFile openBackup(ObjDoubleConsumer<String> progress) throws IOException {
    return new ForwardingDiskFile(source.disk().open(source.backup())) {
      @Override
      public int read(ByteBuffer target, long position) throws IOException {
        progress.accept("copy backup", (double) position / size());
        return super.read(target, position);
      }
    };
  }

  private static SnapshotMeta newMetadata(
      SnapshotMeta old, Membership record, RandomGenerator random) {
    return new SnapshotMeta(
        SnapshotId.draw(random),
        old.last(),
        old.replicatedTime(),
        record,
        new MembershipAt(EntryId.ZERO, record));
  }

  /// Creates a log that begins after the restored snapshot's last index. If the log began at index
  /// 0 and the snapshot file were later lost, the node would mistake the directory for that of a
  /// new, empty group.
  private static LogRecoveryHints writeLog(
      Disk disk, Path directory, Identity identity, Imported imported, RandomGenerator random)
      throws IOException {
    disk.createDirectories(directory);
    SegmentedLog log =
        new LogDirectory(disk, directory, StorageOptions.defaults(), Runnable::run)
            .create(identity, random, new FailureLatch());
    try (Closeable _ = log::close) {
      log.stopWaitingForSpace(); // fail on a full disk instead of waiting
      SnapshotMeta meta = imported.meta();
      log.resetAfter(meta.last(), meta.replicatedTime());
      if (imported.log() == null) {
        return LogRecoveryHints.NONE;
      }
      for (long next = meta.last().index() + 1; next <= imported.lastIndex(); ) {
        EntryBatch batch = imported.read(next);
        Recovery.await(done -> log.append(List.of(batch), 0, done));
        next = batch.lastIndex() + 1;
      }
      // With these hints, a corrupt last block is not mistaken for an interrupted write.
      return LogRecoveryHints.forIntactLog(log.durableBlock(), imported.lastIndex());
    }
  }

  private static Identity identity(Wish options, Membership record, RandomGenerator random) {
    Incarnation own = requireNonNull(record.members().getFirst().incarnation());
    return Identity.begun(
        options.cluster(),
        options.group(),
        options.node(),
        own,
        record,
        Founding.complete(record),
        random.nextLong());
  }
}
