package io.bowline.raft.storage.directory.archive;

import io.bowline.raft.storage.directory.archive.Archive.Range;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// Checks that the promised window of one group can be restored, without reading its files in full.
///
/// The window reaches back by the folder's retention, but not before its first backup. After a
/// rewind it spans several folders. Each must be complete, but only the latest must be current.
public final class ArchiveCheck {
  /// A reason to fail the check.
  ///
  /// @param isGap whether the archiver missed entries, as opposed to a fault that needs a repair
  public record Problem(boolean isGap, String text) {}

  private final Instant now;
  private final Instant since;
  private final List<Problem> problems = new ArrayList<>();

  private ArchiveCheck(Instant now, Instant since) {
    this.now = now;
    this.since = since;
  }

  /// Returns the problems of a group.
  ///
  /// @param folders the group's folders, oldest first
  /// @param maxAge the age at which an archive is stale; null checks only that it has a backup
  /// @param since losses that ended by this time are acknowledged
  public static List<Problem> run(
      List<Archive> folders, @Nullable Duration maxAge, Instant since, Instant now)
      throws IOException {
    ArchiveCheck check = new ArchiveCheck(now, since);
    Duration latestKeep = latestKeep(folders);
    for (Archive folder : folders) {
      boolean isCurrent = folder.successorIn(folders) == null && !folder.isDestroyed();
      if (isCurrent && folder.ranges().isEmpty()) {
        check.fail(folder, "has no backup yet: check the archiver's output");
      } else if (maxAge != null) {
        if (isCurrent) {
          check.checkCurrent(folder, maxAge);
        }
        check.checkWindow(folder, keepOf(folder, latestKeep), check.endOf(folder, folders));
      }
    }
    return check.problems;
  }

  /// Reports each folder that has lost its last segment, even before the window.
  public static List<Problem> findLostEnds(List<Archive> folders, Instant since, Instant now) {
    ArchiveCheck check = new ArchiveCheck(now, since);
    folders.forEach(folder -> check.checkLastSegment(folder, check.endOf(folder, folders)));
    return check.problems;
  }

  /// Returns a note if the archive is younger than its retention. That is no problem in itself, but
  /// it is the only sign of an archive that began again on an empty volume.
  public static Optional<String> noteShortHistory(List<Archive> folders, Instant now) {
    Duration keep = latestKeep(folders);
    return folders.stream()
        .flatMap(folder -> folder.ranges().stream().map(Range::from))
        .min(Comparator.naturalOrder())
        .filter(now.minus(keep)::isBefore)
        .map(from ->
            "the archive of group %s begins at %s, and so is younger than its retention of %s. If it should be older, check that the right volume is mounted"
                .formatted(folders.getFirst().group(), from, ArchivePolicy.withRemedy(keep)));
  }

  /// Returns the time until which a folder was in use.
  private Instant endOf(Archive folder, List<Archive> folders) {
    Archive successor = folder.successorIn(folders);
    if (successor != null) {
      // The successor began earlier if a rewind was undone by putting the old data back.
      return later(successor.firstDate(), folder.lastDate());
    }
    return folder.isDestroyed() ? folder.lastDate() : now;
  }

  private static Duration latestKeep(List<Archive> folders) {
    Duration keep = ArchivePolicy.DEFAULT_KEEP;
    for (Archive folder : folders) {
      keep = keepOf(folder, keep);
    }
    return keep;
  }

  private static Duration keepOf(Archive folder, Duration fallback) {
    FolderManifest manifest = folder.manifest();
    return manifest == null ? fallback : manifest.keep();
  }

  private void checkCurrent(Archive folder, Duration maxAge) {
    Instant until = folder.ranges().getLast().until();
    // A date in the future would hide a stopped archiver.
    Duration age = Duration.between(until, now).abs();
    if (folder.hasDiverged()) {
      fail(folder, "now has another history than its archive: move the folder out of the archive");
    } else if (age.compareTo(maxAge) > 0) {
      fail(
          folder,
          "is stale: its archive ends at %s, %d s %s. Check the archiver's output"
              .formatted(until, age.toSeconds(), until.isAfter(now) ? "in the future" : "ago"));
    }
    FolderManifest manifest = folder.manifest();
    Instant backup = folder.backups().getLast().date();
    if (manifest != null && backup.plus(manifest.backupEvery().multipliedBy(2)).isBefore(now)) {
      fail(
          folder,
          "has had no backup since %s, although one is due every %s. Check the archiver's output"
              .formatted(backup, ArchivePolicy.withRemedy(manifest.backupEvery())));
    }
  }

  /// Checks the part of the window that belongs to a folder, which was in use until `end`.
  private void checkWindow(Archive folder, Duration keep, Instant end) throws IOException {
    FolderManifest manifest = folder.manifest();
    Instant start = later(since, now.minus(keep));
    if (end.isBefore(start)) {
      return;
    }
    if (manifest != null) {
      checkBackups(folder, manifest, start);
    }
    checkLastSegment(folder, end);
    List<Range> ranges = folder.ranges();
    for (int i = 0; i < ranges.size(); i++) {
      Instant next = i + 1 < ranges.size() ? ranges.get(i + 1).from() : end;
      if (next.isAfter(start)) {
        checkGap(folder, ranges.get(i), next);
      }
    }
    new ArchiveVerifier(folder)
        .findEvidentDamage()
        .forEach(text -> problems.add(new Problem(false, text)));
  }

  private void checkBackups(Archive folder, FolderManifest manifest, Instant start) {
    Instant promised = later(start, Instant.ofEpochMilli(manifest.windowStart()));
    if (manifest.firstTerm() > 0
        && folder.backups().stream().allMatch(backup -> backup.date().isAfter(promised))) {
      fail(
          folder,
          "has lost the backup that restores "
              + promised
              + ": put the file back, or acknowledge the loss with --since");
    } else {
      folder.missingBackups().forEach(index -> checkMissingBackup(folder, index, promised));
    }
  }

  private void checkLastSegment(Archive folder, Instant end) {
    if (folder.hasLostItsEnd() && !end.isBefore(since)) {
      String remedy =
          end.equals(now)
              ? "restart the archiver. If this is a copy, copy the archive again"
              : "acknowledge the loss with --since " + end.plusMillis(1);
      fail(folder, "has lost its last segment: put the file back, or " + remedy);
    }
  }

  /// Fails unless the next backup precedes the window. An older backup is no substitute, because
  /// its replay may cross a release of the service.
  private void checkMissingBackup(Archive folder, long index, Instant start) {
    if (folder.backups().stream()
        .noneMatch(next -> next.last().index() > index && !next.date().isAfter(start))) {
      fail(
          folder,
          "has lost the backup of entry "
              + index
              + ": put the file back, or request a backup and then acknowledge the loss with --since");
    }
  }

  /// A range that no segment follows has no gap, even if a backup is ahead of the entries.
  private void checkGap(Archive folder, Range before, Instant end) {
    ArchiveSegment previous = null;
    for (ArchiveSegment segment : folder.segments()) {
      if (segment.after() > before.lastIndex()) {
        boolean isGap = previous != null && previous.number() + 1 == segment.number();
        String remedy =
            end.equals(now) ? "It needs a new backup" : "Acknowledge that with --since " + end;
        report(
            folder,
            isGap,
            "%s, and cannot be restored between %s and %s. %s"
                .formatted(
                    isGap ? "has a gap" : "has lost a segment", before.until(), end, remedy));
        return;
      }
      previous = segment;
    }
  }

  private static Instant later(Instant a, Instant b) {
    return a.isAfter(b) ? a : b;
  }

  private void fail(Archive folder, String text) {
    report(folder, false, text);
  }

  private void report(Archive folder, boolean isGap, String text) {
    problems.add(new Problem(isGap, "group " + folder.group() + " " + text + " (" + folder + ")"));
  }
}
