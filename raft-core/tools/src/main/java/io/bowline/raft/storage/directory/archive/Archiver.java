package io.bowline.raft.storage.directory.archive;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.DiskFile;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.disk.internal.FieldCodec;
import io.bowline.raft.disk.internal.PeriodicSyncFile;
import io.bowline.raft.disk.internal.WholeFile;
import io.bowline.raft.logging.GuardedLogger;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Outcome.Committed;
import io.bowline.raft.protocol.AppliedEntries;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.EntryBatch.MembershipAt;
import io.bowline.raft.protocol.SnapshotMeta;
import java.io.Closeable;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Stores one group's applied entries and backups, and prunes old ones.
///
/// The archiver has no thread, clock or connection. Its driver repeats these steps, and passes its
/// own wall clock in milliseconds since 1970:
///
/// 1. Ask a member for the entries from [#nextIndex], and [#append] the reply. If no member has
///    them, call [#skipGap]. After a start, an error or a change of member, first pass the entry at
///    [#comparisonIndex] to [#compareHistory].
/// 2. If [#isBackupDue], write a backup to [#beginBackup].
/// 3. Call [#checkFiles] and [#prune] about once a minute.
///
/// Every step may be retried after an exception. Thread-safe: steps 2 and 3 read whole backups
/// without holding this object's lock, so that step 1 can continue on another thread.
public final class Archiver implements Closeable {
  private static final GuardedLogger LOG = GuardedLogger.of(Archiver.class);
  private static final String TEMP = "backup.tmp";

  /// After a longer interval between two replies, the entries' dates are estimated.
  private static final long MAX_RECORD_INTERVAL_MILLIS = 1_000;

  private static final long MAX_DATING_SKEW_MILLIS = 2_000;
  private static final long MAX_PRUNING_SKEW_MILLIS = 60_000;
  private static final long MAX_BACKOFF_MILLIS = 600_000;

  private final Disk disk;
  private final Path directory;
  private final GroupId group;
  private final String cluster;
  private final ArchivePolicy policy;

  private @Nullable LockedFolder open;
  private boolean closed;
  private long idleRecordMillis;
  private boolean hasWarnedOfClock;

  /// The folder that was open last, which may have been moved away or lost since.
  private @Nullable LockedFolder previousFolder;

  /// The node's clock in the last reply.
  private long nodeClock;

  /// How far that clock was ahead of the driver's, in the last record.
  private long skew;

  /// Whether the driver's clock dates the entries, because the node's clock has jumped.
  private boolean distrustsNodeClock;

  /// The amount to add to the driver's clock to get a date that is comparable with the records.
  private long clockOffset;

  private boolean backupRunning;
  private long lastAttempt;
  private long backoffMillis;

  /// Creates an archiver, which does no I/O before the first reply.
  ///
  /// @param directory holds one folder for each group and bootstrap ID
  public Archiver(Disk disk, Path directory, String cluster, GroupId group, ArchivePolicy policy) {
    this.disk = disk;
    this.directory = directory;
    this.cluster = cluster;
    this.group = group;
    this.policy = policy;
  }

  /// Records that a folder's group is destroyed. Fails if an archiver has the folder open.
  public static void recordDestruction(Archive folder) throws IOException {
    Disk disk = folder.files().disk();
    try (var _ = lock(disk, folder.folder(), folder.group())) {
      FolderManifest manifest = FolderManifest.read(disk, folder.folder());
      // A diverged folder lacks the group's last state, so its check must keep failing.
      if (manifest != null && manifest.state() == FolderManifest.State.FOLLOWING) {
        manifest.withState(FolderManifest.State.DESTROYED).write(disk, folder.folder());
      }
    }
  }

  private static Closeable lock(Disk disk, Path folder, GroupId group) throws IOException {
    return disk.lock(folder.resolve("LOCK"), "the archiver of group '" + group + "'");
  }

  /// Stores only one reply without entries per interval, because each costs an fsync.
  public synchronized void setIdleRecordInterval(Duration interval) {
    idleRecordMillis = interval.toMillis();
  }

  /// Describes the open folder's retention and schedule, or returns "" if none is open.
  public synchronized String describePolicy() {
    return open == null
        ? ""
        : "folder " + open.files.path() + ": " + policy.describe(open.manifest.keep());
  }

  /// Returns the date of the last fsynced record, or 0 if it cannot be restored.
  public synchronized long restorableUntil() {
    ArchiveSegment tail = open == null || !open.isEndRestorable() ? null : open.segments.tail();
    return tail == null ? 0 : tail.until();
  }

  /// Returns the index of the entry that identifies the archived history, or 0 if there is none.
  public synchronized long comparisonIndex() throws IOException {
    closeFolderIfMoved();
    return open == null || open.lastEntry == null ? 0 : open.lastEntry.id().index();
  }

  /// Compares a member's entries with the archive. After a difference, the archiver changes nothing
  /// in the folder, even after a restart, until a member has the archived entry again.
  ///
  /// @throws StorageException if the group has another history
  public synchronized void compareHistory(EntryBatch entries) throws IOException {
    if (open == null) {
      return;
    }
    EntryStamp last = open.lastEntry;
    if (last != null && last.conflictsWith(entries)) {
      open.manifest = open.manifest.withState(FolderManifest.State.DIVERGED);
    } else if (last != null && !entries.isEmpty() && entries.firstIndex() == last.id().index()) {
      open.manifest = open.manifest.withState(FolderManifest.State.FOLLOWING);
    }
    if (open.hasDiverged()) {
      open.caughtUp = false;
      open.storeManifest();
      throw new StorageException(
          "the group has another history than "
              + open.files.path()
              + ", as after a rollback of its volumes. Move that folder out of the archive, and the archiver begins a new one");
    }
  }

  /// Returns the bootstrap ID to send with a request, or null if no folder is open.
  public synchronized @Nullable FoundingId bootstrapId() {
    return open == null ? null : open.files.bootstrapId();
  }

  /// Returns the first index to request, or [Long#MAX_VALUE] to begin at the present.
  public synchronized long nextIndex() {
    ArchiveSegment tail = open == null || open.skipsGap ? null : open.segments.tail();
    return tail == null ? Long.MAX_VALUE : tail.last() + 1;
  }

  /// Gives up the entries from [#nextIndex], and continues from the next reply's index.
  public synchronized void skipGap() {
    if (open != null) {
      open.skipsGap = true;
    }
  }

  /// Writes and fsyncs a member's reply. If it has another bootstrap ID than the last one, the
  /// archiver first moves to that ID's folder.
  ///
  /// @return false if the reply does not continue the archive, and was therefore ignored
  /// @throws IOException if the disk fails or is full, another archiver has locked the folder, or
  ///   the group has another history
  public synchronized boolean append(Committed<AppliedEntries> reply, long now) throws IOException {
    nodeClock = reply.reply().clockMillis();
    LockedFolder folder = openFolder(reply.founding(), now);
    EntryBatch entries = reply.reply().entries();
    long after = entries.isEmpty() ? reply.index() : entries.firstIndex() - 1;
    ArchiveSegment tail = folder.segments.tail();
    boolean gap = tail != null && after > tail.last();
    if ((tail != null && after < tail.last()) || (gap && !folder.skipsGap)) {
      return false;
    }
    compareHistory(entries);
    ArchiveRecord record = toRecord(folder, reply, after, now);
    boolean isIdle = folder.caughtUp && entries.isEmpty();
    folder.caughtUp = false;
    if (!isIdle || tail == null || isIdleRecordDue(tail, record)) {
      write(folder, record);
    }
    folder.completeUntil = record.until();
    folder.skipsGap = false;
    folder.featureLevel = record.featureLevel();
    folder.applicationLevel = record.applicationLevel();
    if (tail != null && gap) {
      String missing = (tail.last() + 1) + ".." + after;
      LOG.warn(null, "archive has a gap", "group", group, "entries", missing);
    }
    folder.storeManifest();
    folder.caughtUp = record.last() >= reply.index();
    return true;
  }

  private boolean isIdleRecordDue(ArchiveSegment tail, ArchiveRecord record) {
    // Each group has its own phase, so that the groups do not all fsync at once.
    long phase = record.bootstrapId().low() >>> Integer.SIZE;
    return idleRecordMillis == 0
        || !tail.isContinuedBy(record)
        || (record.until() + phase) / idleRecordMillis > (tail.until() + phase) / idleRecordMillis;
  }

  private void write(LockedFolder folder, ArchiveRecord record) throws IOException {
    try {
      long number = folder.segments.append(record);
      folder.manifest =
          folder.manifest.withLastSegment(number).withState(FolderManifest.State.FOLLOWING);
    } catch (NoSuchFileException lost) {
      closeFolder(); // the next reply continues from the files that are left
      throw lost;
    }
    EntryBatch entries = record.dated().entries();
    if (!entries.isEmpty()) {
      folder.advanceLastEntry(EntryStamp.ofLast(entries));
      folder.bytesSinceBackup += entries.byteLength();
    }
  }

  private ArchiveRecord toRecord(
      LockedFolder folder, Committed<AppliedEntries> reply, long after, long now) {
    EntryBatch all = reply.reply().entries();
    EntryBatch entries = all.isEmpty() ? all : all.cut(after + 1, ArchiveFolder.SEGMENT_BYTES);
    long last = after + entries.count();
    ArchiveSegment tail = folder.segments.tail();
    long clock = Math.clamp(chooseClock(folder, now), 0, FieldCodec.MAX_NUMBER);
    boolean clocksAgree = Math.abs(skew) <= MAX_DATING_SKEW_MILLIS;
    // A reply that was merely delayed must not make a backup seem older than it is.
    clockOffset = now - clock > MAX_PRUNING_SKEW_MILLIS ? clock - now : Math.max(0, clock - now);
    // Dates never decrease, unless both clocks were set back.
    boolean continues =
        tail != null && after == tail.last() && clock >= tail.until() - MAX_DATING_SKEW_MILLIS;
    long from = tail != null && continues ? tail.until() : clock;
    clock = Math.max(from, clock);
    boolean behind = last < reply.index();
    long previous = continues ? Math.max(from, folder.completeUntil) : from;
    boolean late = !entries.isEmpty() && clock - previous > MAX_RECORD_INTERVAL_MILLIS;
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

  /// Returns the node's clock, unless a jump has made the driver's more plausible. The choice lasts
  /// until the next jump. In doubt the later clock wins, because a date that is too early would let
  /// a restore include later writes.
  private long chooseClock(LockedFolder folder, long now) {
    boolean jumped = Math.abs(nodeClock - now - skew) > MAX_DATING_SKEW_MILLIS;
    skew = nodeClock - now;
    if (folder.segments.tail() == null || Math.abs(skew) <= MAX_DATING_SKEW_MILLIS) {
      distrustsNodeClock = false;
    } else if (jumped) {
      // The later clock has clearly jumped if the earlier one is far closer to the last date.
      long earlier = Math.min(nodeClock, now);
      long step = earlier - folder.completeUntil;
      boolean earlierContinues =
          step >= -MAX_DATING_SKEW_MILLIS && Math.abs(step) < Math.abs(skew) / 10;
      distrustsNodeClock = earlierContinues ? earlier == now : earlier == nodeClock;
    }
    return distrustsNodeClock ? now : nodeClock;
  }

  private LockedFolder openFolder(FoundingId id, long now) throws IOException {
    if (closed) {
      throw new StorageException("the archiver of group '" + group + "' is closed");
    }
    if (open == null || !open.files.bootstrapId().equals(id)) {
      closeFolder();
      Path path = directory.resolve(group + "." + id);
      disk.createDirectories(path);
      Closeable lock = lock(disk, path, group);
      try {
        WholeFile.deleteIfThere(disk, path.resolve(TEMP));
        ArchiveFolder files = new ArchiveFolder(disk, path, id);
        open = new LockedFolder(files, lock, group, chooseManifest(files, now));
      } catch (IOException | RuntimeException e) {
        lock.close();
        throw e;
      }
      LOG.info("archiving", "group", group, "folder", path);
    }
    return open;
  }

  private FolderManifest chooseManifest(ArchiveFolder files, long now) throws IOException {
    FolderManifest stored = FolderManifest.read(disk, files.path());
    if (stored == null
        && previousFolder != null
        && previousFolder.files.equals(files)
        && !previousFolder.hasDiverged()) {
      // A new manifest would promise a new window, and so hide the loss of the folder's files.
      stored = previousFolder.manifest;
    }
    Archive archive = new Archive(files, group);
    List<ArchivedBackup> backups = archive.backups();
    // A folder with backups inherits nothing, because it may have been kept for longer.
    Duration before = stored != null ? stored.keep() : backups.isEmpty() ? inheritedKeep() : null;
    Duration keep = policy.chooseKeep(before, archive, Instant.ofEpochMilli(now));
    long created = backups.isEmpty() ? now : backups.getFirst().date().toEpochMilli();
    FolderManifest manifest =
        stored != null
            ? stored.withPolicy(keep, policy.backupEvery(), now)
            : new FolderManifest(
                cluster,
                keep,
                policy.backupEvery(),
                created,
                0,
                0,
                0,
                List.of(),
                FolderManifest.State.FOLLOWING);
    for (ArchivedBackup backup : backups) {
      manifest = manifest.withBackup(backup);
    }
    return manifest;
  }

  /// Returns the retention of this cluster's and group's latest folder, or null if there is none.
  private @Nullable Duration inheritedKeep() throws IOException {
    FolderManifest latest = previousFolder == null ? null : previousFolder.manifest;
    for (ArchiveFolder other : Archive.folders(disk, directory, group)) {
      FolderManifest found = FolderManifest.read(disk, other.path());
      if (found != null
          && found.cluster().equals(cluster)
          && (latest == null || found.created() > latest.created())) {
        latest = found;
      }
    }
    return latest == null ? null : latest.keep();
  }

  /// Checks that the newest backup and the sealed segments after it exist, with their full lengths.
  /// After a loss, a backup is due, and [#restorableUntil] is 0 until one is published.
  ///
  /// @return false if this call has found a loss
  public synchronized boolean checkFiles() throws IOException {
    ArchivedBackup backup = open == null ? null : open.newestBackup;
    if (open == null || backup == null || !open.isEndRestorable() || open.hasFilesFrom(backup)) {
      return true;
    }
    open.newestBackup = null;
    return false;
  }

  /// Returns whether to take a backup now. Attempts back off, because each compacts the log.
  public synchronized boolean isBackupDue(long now) throws IOException {
    if (open == null || !open.caughtUp || backupRunning) {
      return false;
    }
    ArchivedBackup newest = open.newestBackup;
    if (newest != null
        && open.hasSufficientBackup()
        && open.bytesSinceBackup < policy.backupAfterBytes()
        && !open.request.isPending()
        && age(newest, now).abs().compareTo(policy.backupEvery()) < 0) {
      backoffMillis = 0;
      return false;
    }
    return Math.abs(now - lastAttempt) >= backoffMillis;
  }

  private Duration age(ArchivedBackup backup, long now) {
    return Duration.ofMillis(now + clockOffset - backup.date().toEpochMilli());
  }

  /// Creates the file for a backup. The caller must close the result before it begins another.
  public synchronized PendingBackup beginBackup(long now) throws IOException {
    lastAttempt = now;
    backoffMillis = Math.clamp(2 * backoffMillis, 1_000, MAX_BACKOFF_MILLIS);
    if (open == null || backupRunning) {
      throw new StorageException("no backup of group '" + group + "' is due");
    }
    open.request.start();
    PendingBackup backup = new PendingBackup(open);
    backupRunning = true;
    return backup;
  }

  /// A backup that is being written. Readers see it only after [#publish].
  public final class PendingBackup extends OutputStream {
    private final LockedFolder folder;
    private final Path temp;
    private final DiskFile file;
    private final long coveredBytes;
    private long position;
    private boolean ended;

    private PendingBackup(LockedFolder folder) throws IOException {
      this.folder = folder;
      this.coveredBytes = folder.bytesSinceBackup;
      this.temp = folder.files.path().resolve(TEMP);
      WholeFile.deleteIfThere(disk, temp);
      this.file = new PeriodicSyncFile(disk.create(temp));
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

    /// Fsyncs and verifies the backup, and then adds it to the archive.
    public ArchivedBackup publish(long now) throws IOException {
      file.force();
      SnapshotMeta meta = folder.files.verifyBackup(temp);
      synchronized (Archiver.this) {
        requireLocked(folder);
        if (folder.hasDiverged()) {
          throw new StorageException("the backup may have another history than the archive");
        }
        // A date that is too early would let pruning delete the backups before this one.
        ArchiveSegment tail = folder.segments.tail();
        long date = Math.max(tail == null ? 0 : tail.until(), now + clockOffset);
        ArchivedBackup backup = folder.files.backup(meta, date);
        WholeFile.publish(disk, temp, backup.file());
        folder.newestBackup = backup;
        folder.bytesSinceBackup -= coveredBytes;
        folder.advanceLastEntry(EntryStamp.of(meta));
        backoffMillis = folder.hasSufficientBackup() ? 0 : backoffMillis;
        folder.manifest = folder.manifest.withBackup(backup);
        folder.storeManifest();
        folder.request.complete();
        LOG.info("archived a backup", "group", group, "entry", meta.last(), "bytes", position);
        return backup;
      }
    }

    /// Deletes the backup unless it has been published.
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

  /// Deletes the files that precede the newest backup that is older than the retention. Does
  /// nothing unless a member has recently confirmed the driver's clock.
  ///
  /// @return the number of files deleted
  /// @throws IOException if that backup is corrupt; nothing is deleted then
  public int prune(long now) throws IOException {
    LockedFolder folder;
    Duration keep;
    synchronized (this) {
      folder = open;
      if (folder == null || folder.hasDiverged()) {
        return 0;
      }
      boolean isConfirmed = Math.abs(now - nodeClock) <= MAX_PRUNING_SKEW_MILLIS;
      if (!isConfirmed && !hasWarnedOfClock) {
        LOG.warn(null, "not pruning, because no member confirms this clock", "group", group);
      }
      hasWarnedOfClock = !isConfirmed;
      if (!isConfirmed) {
        return 0;
      }
      keep = folder.manifest.keep();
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
    // The last segment records the position, and the one before a gap tells it from a lost file.
    long beforeBackup =
        sealed.stream().filter(segment -> segment.after() <= oldest.last().index()).count();
    List<Path> segments =
        sealed.stream()
            .limit(Math.max(0, beforeBackup - 1))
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

  private void delete(LockedFolder folder, List<Path> files) throws IOException {
    for (Path file : files) {
      synchronized (this) {
        requireLocked(folder);
        disk.delete(file);
      }
    }
    disk.syncDirectory(folder.files.path());
  }

  private void requireLocked(LockedFolder folder) throws StorageException {
    if (folder != open) {
      throw new StorageException("the archiver has left the folder " + folder.files.path());
    }
  }

  private void closeFolderIfMoved() throws IOException {
    if (open != null && !disk.exists(open.files.path())) {
      closeFolder();
    }
  }

  private void closeFolder() throws IOException {
    LockedFolder folder = open;
    open = null;
    if (folder != null) {
      previousFolder = folder;
      folder.lock.close();
    }
  }

  /// Releases the folder's lock. Everything that was appended is already durable.
  @Override
  public synchronized void close() throws IOException {
    closed = true;
    closeFolder();
  }
}
