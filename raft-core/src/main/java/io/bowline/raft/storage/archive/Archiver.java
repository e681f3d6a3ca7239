package io.bowline.raft.storage.archive;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.DiskFile;
import io.bowline.raft.disk.Fields;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.disk.WholeFile;
import io.bowline.raft.logging.GuardedLogger;
import io.bowline.raft.model.AppliedEntries;
import io.bowline.raft.model.EntryBatch;
import io.bowline.raft.model.EntryBatch.MembershipAt;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Outcome.Committed;
import io.bowline.raft.model.SnapshotMeta;
import java.io.Closeable;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Stores one group's applied entries and backups, and prunes old ones.
 *
 * <p>The archiver has no thread, clock or connection. Its driver repeats these steps, and passes
 * its own wall clock in milliseconds since 1970:
 *
 * <ol>
 *   <li>Ask a member for the entries from {@link #nextIndex}, and {@link #append} the reply. If no
 *       member has them, call {@link #skipGap}.
 *   <li>If {@link #isBackupDue}, write a backup to {@link #beginBackup}.
 *   <li>Call {@link #prune} about once a minute.
 * </ol>
 *
 * <p>Every step may be retried after an exception. Thread-safe: steps 2 and 3 read whole backups
 * without holding this object's lock, so that step 1 can continue on another thread.
 */
public final class Archiver implements Closeable {
  private static final GuardedLogger LOG = GuardedLogger.of(Archiver.class);
  private static final String TEMP = "backup.tmp";

  /** After a longer interval between two records, the entries' dates are estimated. */
  private static final long MAX_RECORD_INTERVAL_MILLIS = 1_000;

  private static final long MAX_DATING_SKEW_MILLIS = 2_000;
  private static final long MAX_PRUNING_SKEW_MILLIS = 60_000;
  private static final long MAX_BACKOFF_MILLIS = 600_000;

  /** A locked folder, and the archiver's position in it. Guarded by the archiver. */
  private static final class OpenFolder {
    final ArchiveFolder files;
    final Closeable lock;
    final SegmentWriter segments;
    @Nullable ArchivedBackup newestBackup;
    int featureLevel;
    int applicationLevel;
    boolean skipsGap;

    /**
     * Whether the last write succeeded, and reached the member's applied index. A backup must wait
     * for that, because it lets the member compact entries that the archive may still lack.
     */
    boolean caughtUp;

    OpenFolder(ArchiveFolder files, Closeable lock) throws IOException {
      this.files = files;
      this.lock = lock;
      WholeFile.deleteIfThere(files.disk(), files.path().resolve(TEMP));
      segments = new SegmentWriter(files);
      files.backups().forEach(backup -> newestBackup = backup);
      ArchiveRecord last = segments.readLastRecord();
      if (last != null) {
        featureLevel = last.featureLevel();
        applicationLevel = last.applicationLevel();
      }
    }
  }

  private final Disk disk;
  private final Path directory;
  private final GroupId group;
  private final Duration backupEvery;
  private final Duration keep;

  private @Nullable OpenFolder open;
  private boolean closed;

  /** The node's clock in the last reply. */
  private long nodeClock;

  /** How far that clock was ahead of the driver's, in the last record. */
  private long skew;

  /** Whether the driver's clock dates the entries, because the node's clock has jumped. */
  private boolean distrustsNodeClock;

  /** The amount to add to the driver's clock to get a date that is comparable with the records. */
  private long clockOffset;

  private boolean backupRunning;
  private long lastAttempt;
  private long backoffMillis;

  /**
   * Creates an archiver, which does no I/O before the first reply.
   *
   * @param directory holds one folder for each group and bootstrap ID
   * @param keep how far back a restore must be possible
   */
  public Archiver(Disk disk, Path directory, GroupId group, Duration backupEvery, Duration keep) {
    this.disk = disk;
    this.directory = directory;
    this.group = group;
    this.backupEvery = backupEvery;
    this.keep = keep;
  }

  /** Returns the bootstrap ID to send with a request, or null if no folder is open. */
  public synchronized @Nullable FoundingId bootstrapId() {
    return open == null ? null : open.files.bootstrapId();
  }

  /** Returns the first index to request, or {@link Long#MAX_VALUE} to begin at the present. */
  public synchronized long nextIndex() {
    ArchiveSegment tail = open == null || open.skipsGap ? null : open.segments.tail();
    return tail == null ? Long.MAX_VALUE : tail.last() + 1;
  }

  /** Gives up the entries from {@link #nextIndex}, and continues from the next reply's index. */
  public synchronized void skipGap() {
    if (open != null) {
      open.skipsGap = true;
    }
  }

  /**
   * Writes and fsyncs a member's reply. If it has another bootstrap ID than the last one, the
   * archiver first moves to that ID's folder.
   *
   * @return false if the reply does not continue the archive, and was therefore ignored
   * @throws IOException if the disk fails or is full, or another archiver has locked the folder
   */
  public synchronized boolean append(Committed<AppliedEntries> reply, long now) throws IOException {
    OpenFolder folder = openFolder(reply.founding());
    nodeClock = reply.reply().clockMillis();
    EntryBatch entries = reply.reply().entries();
    long after = entries.isEmpty() ? reply.index() : entries.firstIndex() - 1;
    ArchiveSegment tail = folder.segments.tail();
    boolean gap = tail != null && after > tail.last();
    if ((tail != null && after < tail.last()) || (gap && !folder.skipsGap)) {
      return false;
    }
    ArchiveRecord record = toRecord(folder, reply, after, now);
    folder.caughtUp = false;
    folder.segments.append(record);
    folder.caughtUp = record.last() >= reply.index();
    folder.skipsGap = false;
    folder.featureLevel = record.featureLevel();
    folder.applicationLevel = record.applicationLevel();
    if (tail != null && gap) {
      String missing = (tail.last() + 1) + ".." + after;
      LOG.warn(null, "archive has a gap", "group", group, "entries", missing);
    }
    return true;
  }

  private ArchiveRecord toRecord(
      OpenFolder folder, Committed<AppliedEntries> reply, long after, long now) {
    EntryBatch all = reply.reply().entries();
    EntryBatch entries = all.isEmpty() ? all : all.cut(after + 1, ArchiveFolder.SEGMENT_BYTES);
    long last = after + entries.count();
    ArchiveSegment tail = folder.segments.tail();
    long clock = Math.max(0, Math.min(chooseClock(tail, now), Fields.MOST));
    boolean clocksAgree = Math.abs(skew) <= MAX_DATING_SKEW_MILLIS;
    // A reply that was merely delayed must not make a backup seem older than it is.
    clockOffset = now - clock > MAX_PRUNING_SKEW_MILLIS ? clock - now : Math.max(0, clock - now);
    // Dates never decrease, unless both clocks were set back.
    boolean continues =
        tail != null && after == tail.last() && clock >= tail.until() - MAX_DATING_SKEW_MILLIS;
    long from = tail != null && continues ? tail.until() : clock;
    clock = Math.max(from, clock);
    boolean behind = last < reply.index();
    boolean late = !entries.isEmpty() && clock - from > MAX_RECORD_INTERVAL_MILLIS;
    DatedEntries dated =
        new DatedEntries(
            entries, from, clock, reply.reply().replicatedTime(), behind || late || !clocksAgree);
    int featureLevel = folder.featureLevel;
    int applicationLevel = folder.applicationLevel;
    for (MembershipAt change : entries.memberships()) {
      featureLevel = change.membership().settings().featureLevel();
      applicationLevel = change.membership().settings().applicationLevel();
    }
    long until = behind ? dated.millisOf(last) : clock;
    return new ArchiveRecord(reply.founding(), dated, last, until, featureLevel, applicationLevel);
  }

  /**
   * Returns the node's clock, unless a jump has made the driver's more plausible. The choice lasts
   * until the next jump. In doubt the later clock wins, because a date that is too early would let
   * a restore include later writes.
   */
  private long chooseClock(@Nullable ArchiveSegment tail, long now) {
    boolean jumped = Math.abs(nodeClock - now - skew) > MAX_DATING_SKEW_MILLIS;
    skew = nodeClock - now;
    if (tail == null || Math.abs(skew) <= MAX_DATING_SKEW_MILLIS) {
      distrustsNodeClock = false;
    } else if (jumped) {
      // The later clock has clearly jumped if the earlier one is far closer to the last date.
      long earlier = Math.min(nodeClock, now);
      long step = earlier - tail.until();
      boolean earlierContinues =
          step >= -MAX_DATING_SKEW_MILLIS && Math.abs(step) < Math.abs(skew) / 10;
      distrustsNodeClock = earlierContinues ? earlier == now : earlier == nodeClock;
    }
    return distrustsNodeClock ? now : nodeClock;
  }

  private OpenFolder openFolder(FoundingId id) throws IOException {
    if (closed) {
      throw new StorageException("the archiver of group '" + group + "' is closed");
    }
    if (open == null || !open.files.bootstrapId().equals(id)) {
      closeFolder();
      Path path = directory.resolve(group + "." + id);
      disk.createDirectories(path);
      Closeable lock = disk.lock(path.resolve("LOCK"), "the archiver of group '" + group + "'");
      try {
        open = new OpenFolder(new ArchiveFolder(disk, path, id), lock);
      } catch (IOException | RuntimeException e) {
        lock.close();
        throw e;
      }
      LOG.info("archiving", "group", group, "folder", path);
    }
    return open;
  }

  /** Returns whether to take a backup now. Attempts back off, because each compacts the log. */
  public synchronized boolean isBackupDue(long now) {
    if (open == null || !open.caughtUp || backupRunning) {
      return false;
    }
    ArchivedBackup newest = open.newestBackup;
    if (newest != null
        && newest.last().index() >= open.segments.continuousAfter()
        // After a raise, a restore must not need the handlers of the old level.
        && newest.featureLevel() >= open.featureLevel
        && newest.applicationLevel() >= open.applicationLevel
        && age(newest, now).abs().compareTo(backupEvery) < 0) {
      backoffMillis = 0;
      return false;
    }
    return Math.abs(now - lastAttempt) >= backoffMillis;
  }

  private Duration age(ArchivedBackup backup, long now) {
    return Duration.ofMillis(now + clockOffset - backup.date().toEpochMilli());
  }

  /** Creates the file for a backup. The caller must close the result before it begins another. */
  public synchronized PendingBackup beginBackup(long now) throws IOException {
    lastAttempt = now;
    backoffMillis = Math.min(MAX_BACKOFF_MILLIS, Math.max(1_000, 2 * backoffMillis));
    if (open == null || backupRunning) {
      throw new StorageException("no backup of group '" + group + "' is due");
    }
    PendingBackup backup = new PendingBackup(open);
    backupRunning = true;
    return backup;
  }

  /** A backup that is being written. Readers see it only after {@link #publish}. */
  public final class PendingBackup extends OutputStream {
    private final OpenFolder folder;
    private final Path temp;
    private final DiskFile file;
    private long position;
    private boolean ended;

    private PendingBackup(OpenFolder folder) throws IOException {
      this.folder = folder;
      this.temp = folder.files.path().resolve(TEMP);
      WholeFile.deleteIfThere(disk, temp);
      this.file = disk.create(temp);
    }

    @Override
    public void write(int value) throws IOException {
      write(new byte[] {(byte) value});
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
      file.write(ByteBuffer.wrap(bytes, offset, length), position);
      position += length;
    }

    /** Fsyncs and verifies the backup, and then adds it to the archive. */
    public ArchivedBackup publish(long now) throws IOException {
      file.force();
      SnapshotMeta meta = folder.files.verifyBackup(temp);
      synchronized (Archiver.this) {
        requireLocked(folder);
        // A date that is too early would let pruning delete the backups before this one.
        ArchiveSegment tail = folder.segments.tail();
        long date = Math.max(tail == null ? 0 : tail.until(), now + clockOffset);
        ArchivedBackup backup = folder.files.backup(meta, date);
        WholeFile.publish(disk, temp, backup.file());
        folder.newestBackup = backup;
        LOG.info("archived a backup", "group", group, "entry", meta.last(), "bytes", position);
        return backup;
      }
    }

    /** Deletes the backup unless it has been published. */
    @Override
    public void close() throws IOException {
      synchronized (Archiver.this) {
        if (!ended) {
          ended = true;
          backupRunning = false;
          file.close();
          WholeFile.deleteIfThere(disk, temp);
        }
      }
    }
  }

  /**
   * Deletes the files that precede the newest backup that is older than {@code keep}. Does nothing
   * unless a member has recently confirmed the driver's clock.
   *
   * @return the number of files deleted
   * @throws IOException if that backup is corrupt; nothing is deleted then
   */
  public int prune(long now) throws IOException {
    OpenFolder folder;
    synchronized (this) {
      folder = open;
      if (folder == null) {
        return 0;
      } else if (Math.abs(now - nodeClock) > MAX_PRUNING_SKEW_MILLIS) {
        LOG.warn(null, "not pruning, because no member confirms this clock", "group", group);
        return 0;
      }
    }
    List<ArchivedBackup> backups = folder.files.backups();
    int kept = backups.size() - 1;
    while (kept >= 0 && now - backups.get(kept).date().toEpochMilli() < keep.toMillis()) {
      kept--;
    }
    if (kept < 0) {
      return 0;
    }
    ArchivedBackup oldest = backups.get(kept);
    List<ArchiveSegment> sealed = folder.files.sealedSegments();
    List<Path> segments =
        sealed.stream()
            .limit(Math.max(0, sealed.size() - 1)) // the last one records the position
            .filter(segment -> segment.last() <= oldest.last().index())
            .filter(segment -> segment.until() < oldest.date().toEpochMilli())
            .map(folder.files::sealedFile)
            .toList();
    if (kept + segments.size() > 0) {
      // The backup was verified when it was written, but that may have been days ago.
      folder.files.verify(oldest);
      delete(folder, backups.subList(0, kept).stream().map(ArchivedBackup::file).toList());
      delete(folder, segments);
      LOG.info("pruned the archive", "group", group, "oldestBackup", oldest.date());
    }
    return kept + segments.size();
  }

  private void delete(OpenFolder folder, List<Path> files) throws IOException {
    for (Path file : files) {
      synchronized (this) {
        requireLocked(folder);
        disk.delete(file);
      }
    }
    disk.syncDirectory(folder.files.path());
  }

  private void requireLocked(OpenFolder folder) throws StorageException {
    if (folder != open) {
      throw new StorageException("the archiver has left the folder " + folder.files.path());
    }
  }

  private void closeFolder() throws IOException {
    OpenFolder folder = open;
    open = null;
    if (folder != null) {
      folder.lock.close();
    }
  }

  /** Releases the folder's lock. Everything that was appended is already durable. */
  @Override
  public synchronized void close() throws IOException {
    closed = true;
    closeFolder();
  }
}
