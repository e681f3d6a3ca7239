package io.bowline.raft.storage.directory;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.Ballot;
import io.bowline.raft.model.EntryBatch;
import io.bowline.raft.storage.Identity;
import io.bowline.raft.storage.RecoveryReport;
import io.bowline.raft.storage.StorageOptions;
import io.bowline.raft.storage.log.LogDirectory;
import io.bowline.raft.storage.log.ReadOnlyLog;
import io.bowline.raft.storage.snapshot.SnapshotFiles;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;

/**
 * Looks at ballot and log of a directory that nobody has open, and changes nothing: for tools. One
 * thread at a time; blocks in the disk.
 */
public final class LogInspector {
  private final Disk disk = new FileDisk();
  private final Path directory;
  private final Identity identity;
  private final TermVoteFile.Found slots;

  /**
   * Reads identity and ballot.
   *
   * @param directory that a node was given for a group
   * @throws StorageException if there is none, it cannot be read, or a living process holds it
   */
  public LogInspector(Path directory) throws StorageException {
    this.directory = directory;
    this.identity = DirectoryInspector.identityOf(directory);
    try {
      this.slots = TermVoteFile.find(disk, directory, identity);
    } catch (IOException e) {
      throw StorageException.of(directory + ": the ballot cannot be read", e);
    }
  }

  /** Whose directory it is. */
  public Identity identity() {
    return identity;
  }

  /** The newest term, and the vote in it. */
  public Ballot ballot() {
    return slots.newest().ballot();
  }

  /** The commit index when the ballot was written last: it may be higher by now. */
  public long commitIndex() {
    return slots.newest().hints().commit();
  }

  /**
   * Reads the whole log as the next start of its node does, with every checksum.
   *
   * @throws StorageException with what is damaged and the ways out, if that start would refuse
   */
  public Log read() throws StorageException {

    LogDirectory files =
        new LogDirectory(
            disk,
            directory.resolve(SegmentedStorage.LOG),
            StorageOptions.defaults(),
            Runnable::run);
    try {
      SnapshotFiles snapshots =
          new SnapshotFiles(disk, directory.resolve(SnapshotFiles.DIRECTORY), 0);
      new ExpectedLogBounds(slots.newest(), snapshots).read(files, identity, directory);
      return new Log(files.report(), files.view());
    } catch (IOException e) {
      throw StorageException.of(directory + ": the log cannot be read", e);
    }
  }

  /** The entries of a log that is whole. */
  public static final class Log implements Closeable {
    private final RecoveryReport report;
    private final ReadOnlyLog view;

    private Log(RecoveryReport report, ReadOnlyLog view) {
      this.report = report;
      this.view = view;
    }

    /** What the next start will say of it. */
    public RecoveryReport report() {
      return report;
    }

    /** The first index that is here, or would be: a snapshot stands for those before it. */
    public long firstIndex() {
      return view.firstIndex();
    }

    /** The last index; one less than the first if there is no entry. */
    public long lastIndex() {
      return view.lastIndex();
    }

    /**
     * Entries from that index on.
     *
     * @param maxBytes about as many of them, and one entry at least
     * @return none behind the last
     * @throws StorageException if the files changed meanwhile
     */
    public EntryBatch read(long firstIndex, long maxBytes) throws StorageException {
      return view.read(firstIndex, maxBytes);
    }

    @Override
    public void close() throws IOException {
      view.close();
    }
  }
}
