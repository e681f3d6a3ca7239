package io.bowline.raft.storage.directory.archive;

import io.bowline.raft.disk.StorageException;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.storage.directory.archive.ArchiveFolder.Content;
import io.bowline.raft.storage.snapshot.BackupFormat;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.function.DoubleConsumer;

/// Finds the damaged and missing files of one folder. The archiver may be running.
public final class ArchiveVerifier {
  private final Archive archive;
  private final ArchiveFolder folder;

  private final Instant since;

  public ArchiveVerifier(Archive archive) {
    this(archive, Instant.MIN);
  }

  /// Creates a verifier that does not report the loss of segments that ended by `since`.
  public ArchiveVerifier(Archive archive, Instant since) {
    this.archive = archive;
    this.folder = archive.files();
    this.since = since;
  }

  /// Reads every file, and returns a description of each one that is corrupt, foreign or missing,
  /// or that continues another history.
  ///
  /// @param progress receives the fraction of the files that have been read
  public List<String> verify(DoubleConsumer progress) throws IOException {
    List<ArchivedBackup> backups = archive.backups();
    List<ArchiveSegment> segments = archive.segments();
    double files = backups.size() + segments.size();
    int done = 0;
    List<String> problems = new ArrayList<>();
    Queue<EntryStamp> stamps =
        new PriorityQueue<>(Comparator.comparingLong(stamp -> stamp.id().index()));
    for (ArchivedBackup backup : backups) {
      check(backup.file(), () -> stamps.add(folder.verify(backup)), problems);
      progress.accept(++done / files);
    }
    ArchiveSegment previous = null;
    for (ArchiveSegment segment : segments) {
      check(archive.fileOf(segment), () -> requireIntact(segment, stamps), problems);
      if (previous != null && isFileMissingBetween(previous, segment)) {
        problems.add(
            "%s lacks a segment's file, and so the entries %d..%d%s"
                .formatted(
                    archive,
                    previous.last() + 1,
                    segment.after(),
                    archive.nextBackup(segment.after() - 1)));
      }
      previous = segment;
      progress.accept(++done / files);
    }
    checkRepairableFiles(problems);
    return problems;
  }

  /// Returns the damage that shows without reading the backups and the sealed segments.
  List<String> findEvidentDamage() throws IOException {
    List<String> problems = new ArrayList<>();
    for (ArchivedBackup backup : archive.backups()) {
      check(backup.file(), () -> BackupFormat.verifyLength(folder.disk(), backup.file()), problems);
    }
    for (ArchiveSegment segment : archive.segments()) {
      Path file = archive.fileOf(segment);
      check(
          file,
          () -> {
            if (folder.size(file) < segment.bytes()) {
              throw archive.corrupt(segment, archive.content(segment));
            }
          },
          problems);
    }
    checkRepairableFiles(problems);
    return problems;
  }

  private void checkRepairableFiles(List<String> problems) throws IOException {
    Path manifest = folder.path().resolve(FolderManifest.NAME);
    if (folder.disk().exists(manifest)
        && FolderManifest.read(folder.disk(), folder.path()) == null) {
      problems.add(manifest + " is corrupt: delete it, and restart the archiver with --keep");
    }
    if (archive.mergeProblem() != null) {
      problems.add(archive.mergeProblem());
    }
    if (archive.corruptOpenFile() != null) {
      problems.add(archive.corruptOpenFile() + " is corrupt: restart the archiver to repair it");
    }
  }

  /// The archiver numbers its segments consecutively, even across a gap. Pruning deletes only those
  /// that precede every remaining backup.
  private boolean isFileMissingBetween(ArchiveSegment previous, ArchiveSegment next)
      throws IOException {
    return next.number() > previous.number() + 1
        && next.after() > previous.last()
        && Instant.ofEpochMilli(next.from()).isAfter(since)
        && folder.backups().stream().anyMatch(backup -> backup.last().index() < next.after());
  }

  /// Checks a segment's checksums and its history.
  ///
  /// @param stamps the previous entry and the ends of the later backups, which the entries must
  ///   match
  private void requireIntact(ArchiveSegment segment, Queue<EntryStamp> stamps) throws IOException {
    Content content = archive.content(segment);
    if (content.corrupt() && !archive.isOpen(segment)) {
      throw archive.corrupt(segment, content);
    }
    for (ArchiveRecord record : content.records()) {
      EntryBatch entries = record.dated().entries();
      if (entries.isEmpty()) {
        continue;
      }
      while (!stamps.isEmpty() && stamps.element().id().index() <= entries.lastIndex()) {
        EntryStamp stamp = stamps.remove();
        // A restore never crosses a gap, so the entries on its two sides need not match.
        if (stamp.id().index() >= record.after() && stamp.conflictsWith(entries)) {
          throw new StorageException(
              archive
                  + " mixes two histories at entry "
                  + stamp.id()
                  + ": move it out of the archive");
        }
      }
      stamps.add(EntryStamp.ofLast(entries));
    }
  }

  private interface FileCheck {
    void run() throws IOException;
  }

  private void check(Path file, FileCheck check, List<String> problems) throws IOException {
    try {
      check.run();
    } catch (IOException e) {
      if (folder.disk().exists(file)) { // otherwise the archiver has just pruned it
        problems.add(e instanceof StorageException ? e.getMessage() : file + ": " + e);
      }
    }
  }
}
