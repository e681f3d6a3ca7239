package io.bowline.raft.storage.archive;

import io.bowline.raft.disk.StorageException;
import io.bowline.raft.storage.archive.ArchiveFolder.Content;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.DoubleConsumer;

/** Finds the damaged and missing files of one folder. The archiver may be running. */
public final class ArchiveVerifier {
  private final Archive archive;
  private final ArchiveFolder folder;

  public ArchiveVerifier(Archive archive) {
    this.archive = archive;
    this.folder = archive.files();
  }

  /**
   * Reads every file, and returns a description of each one that is corrupt, foreign or missing.
   *
   * @param progress receives the fraction of the files that have been read
   */
  public List<String> verify(DoubleConsumer progress) throws IOException {
    List<ArchivedBackup> backups = archive.backups();
    List<ArchiveSegment> segments = archive.segments();
    double files = backups.size() + segments.size();
    int done = 0;
    List<String> problems = new ArrayList<>();
    for (ArchivedBackup backup : backups) {
      check(backup.file(), () -> folder.verify(backup), problems);
      progress.accept(++done / files);
    }
    ArchiveSegment previous = null;
    for (ArchiveSegment segment : segments) {
      if (!archive.isOpen(segment)) {
        check(folder.sealedFile(segment), () -> requireIntact(segment), problems);
      }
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
    if (archive.corruptOpenFile() != null) {
      problems.add(archive.corruptOpenFile() + " is corrupt: restart the archiver to repair it");
    }
    return problems;
  }

  /**
   * The archiver numbers its segments consecutively, even across a gap. Pruning deletes only those
   * that precede every remaining backup.
   */
  private boolean isFileMissingBetween(ArchiveSegment previous, ArchiveSegment next)
      throws IOException {
    return next.number() > previous.number() + 1
        && next.after() > previous.last()
        && folder.backups().stream().anyMatch(backup -> backup.last().index() < next.after());
  }

  private void requireIntact(ArchiveSegment segment) throws IOException {
    Content content = archive.content(segment);
    if (content.corrupt()) {
      throw archive.corrupt(segment, content);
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
