package io.bowline.raft.storage.directory.inspect;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.protocol.Ballot;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.SnapshotMeta;
import io.bowline.raft.storage.Identity;
import io.bowline.raft.storage.RecoveryReport;
import io.bowline.raft.storage.StorageOptions;
import io.bowline.raft.storage.directory.DirectoryInspector;
import io.bowline.raft.storage.group.ExpectedLogBounds;
import io.bowline.raft.storage.group.GroupStorageProvider;
import io.bowline.raft.storage.group.TermVoteFile;
import io.bowline.raft.storage.log.LogDirectory;
import io.bowline.raft.storage.log.ReadOnlyLog;
import io.bowline.raft.storage.snapshot.SnapshotFiles;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;

/// Read-only access to the term, vote and log of a stopped node, for tools. Not thread-safe; calls
/// block on disk I/O.
public final class LogInspector {
  private final Disk disk = FileDisk.forReading();
  private final Path directory;
  private final Identity identity;
  private final TermVoteFile.Slots slots;

  /// Reads the identity, term and vote.
  ///
  /// @param directory the data directory of one group
  /// @throws StorageException if the storage is missing, unreadable or in use
  public LogInspector(Path directory) throws StorageException {
    this.directory = directory;
    this.identity = DirectoryInspector.identityOf(directory);
    try {
      this.slots = TermVoteFile.readSlots(disk, directory, identity);
    } catch (IOException e) {
      throw StorageException.of(directory + ": cannot read the term and vote", e);
    }
  }

  /// Returns the identity of the replica that owns the directory.
  public Identity identity() {
    return identity;
  }

  /// Returns the latest term and vote.
  public Ballot ballot() {
    return slots.newest().ballot();
  }

  /// Returns the commit index last saved with the term and vote. The actual one may be higher.
  public long commitIndex() {
    return slots.newest().hints().commit();
  }

  /// Reads the entire log and verifies every checksum, as a starting node does.
  ///
  /// @throws StorageException if a node could not start on this log; the message describes the
  ///   corruption and the remedy
  public Log read() throws StorageException {
    LogDirectory files = logFiles();
    try {
      new ExpectedLogBounds(slots.newest(), snapshots()).read(files, identity, directory);
      ReadOnlyLog view = files.view();
      return new Log(files.report(), view.firstIndex(), view.lastIndex(), view::read, view);
    } catch (IOException e) {
      throw StorageException.of(directory + ": the log cannot be read", e);
    }
  }

  /// Returns the entries before the first corruption, for a log that [#read] rejects.
  ///
  /// @throws StorageException if the files cannot be read
  public Log readIntactPrefix() throws StorageException {
    LogDirectory files = logFiles();
    try {
      SnapshotMeta newest = snapshots().newest();
      long intactUpTo =
          files
              .findIntactPrefix(
                  identity,
                  slots.newest().hints().durableBlock(),
                  newest == null ? EntryId.ZERO : newest.last())
              .intactUpTo();
      ReadOnlyLog view = files.view();
      return new Log(
          files.report(),
          view.firstIndex(),
          Math.min(intactUpTo, view.lastIndex()),
          view::read,
          view);
    } catch (IOException e) {
      throw StorageException.of(directory + ": the log cannot be read", e);
    }
  }

  private LogDirectory logFiles() {
    return new LogDirectory(
        disk,
        directory.resolve(GroupStorageProvider.LOG),
        StorageOptions.defaults(),
        Runnable::run);
  }

  private SnapshotFiles snapshots() throws IOException {
    SnapshotFiles snapshots =
        new SnapshotFiles(disk, directory.resolve(SnapshotFiles.DIRECTORY), 0);
    snapshots.close(); // A closed store can be read, but deletes no old file.
    return snapshots;
  }

  /// Reads entries from either kind of log.
  interface EntrySource {
    EntryBatch read(long firstIndex, long maxBytes) throws StorageException;
  }

  /// A read-only view of a verified log.
  public static final class Log implements Closeable {
    private final RecoveryReport report;
    private final long first;
    private final long last;
    private final EntrySource entries;
    private final Closeable files;

    Log(RecoveryReport report, long first, long last, EntrySource entries, Closeable files) {
      this.report = report;
      this.first = first;
      this.last = last;
      this.entries = entries;
      this.files = files;
    }

    /// Returns the recovery report that the next start would produce.
    public RecoveryReport report() {
      return report;
    }

    /// Returns the index at which the log starts. A snapshot covers all earlier entries.
    public long firstIndex() {
      return first;
    }

    /// Returns the last index, or `firstIndex() - 1` if the log is empty.
    public long lastIndex() {
      return last;
    }

    /// Reads entries starting at `firstIndex`.
    ///
    /// @param maxBytes approximate size limit; at least one entry is returned
    /// @return the entries; empty past the end of the log
    /// @throws StorageException if the files have changed since they were verified
    public EntryBatch read(long firstIndex, long maxBytes) throws StorageException {
      return entries.read(firstIndex, maxBytes);
    }

    @Override
    public void close() throws IOException {
      files.close();
    }
  }
}
