package io.bowline.raft.storage.directory.archive;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.DiskFile;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.disk.internal.WholeFile;
import io.bowline.raft.model.NewerFormatException;
import java.io.IOException;
import java.io.StringReader;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.format.DateTimeParseException;
import java.util.List;
import java.util.Properties;
import java.util.TreeSet;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/// The facts about a folder that its backups and segments do not show, or would no longer show
/// after the loss of a file. Dates are in milliseconds since 1970.
///
/// @param keep how far back a restore must be possible
/// @param backupEvery the schedule of the latest archiver. Only the check reads it
/// @param created the date at which the folder began
/// @param windowStart no earlier date is promised, whatever `keep` is; 0 before the first backup
/// @param firstTerm the term of the first backup, even if that is pruned; 0 before the first backup
/// @param lastSegment the number of the last segment that has a record
/// @param backups the last index of each recent backup, in ascending order, even if it is pruned
record FolderManifest(
    String cluster,
    Duration keep,
    Duration backupEvery,
    long created,
    long windowStart,
    long firstTerm,
    long lastSegment,
    List<Long> backups,
    State state) {
  static final String NAME = "MANIFEST";
  private static final String VERSION = "1";
  private static final String CHECKSUM = "checksum=";
  private static final int MAX_BYTES = 4096;

  /// Keeps the file below [#MAX_BYTES].
  private static final int MAX_BACKUPS = 150;

  /// How the folder relates to the live group. Each state ends if the archived history returns.
  enum State {
    FOLLOWING,
    /// The group has the folder's bootstrap ID, but other entries.
    DIVERGED,
    DESTROYED
  }

  FolderManifest withState(State next) {
    return new FolderManifest(
        cluster, keep, backupEvery, created, windowStart, firstTerm, lastSegment, backups, next);
  }

  FolderManifest withLastSegment(long number) {
    return new FolderManifest(
        cluster, keep, backupEvery, created, windowStart, firstTerm, number, backups, state);
  }

  /// Records a backup, which starts the window unless an earlier one has started it.
  FolderManifest withBackup(ArchivedBackup backup) {
    TreeSet<Long> indexes = new TreeSet<>(backups);
    indexes.add(backup.last().index());
    if (indexes.size() > MAX_BACKUPS) {
      indexes.pollFirst();
    }
    long start = firstTerm > 0 ? windowStart : backup.date().toEpochMilli();
    long term = firstTerm > 0 ? firstTerm : backup.last().term();
    return new FolderManifest(
        cluster, keep, backupEvery, created, start, term, lastSegment, List.copyOf(indexes), state);
  }

  FolderManifest withPolicy(Duration newKeep, Duration newBackupEvery, long now) {
    // A longer retention cannot promise the files that the shorter one has pruned.
    boolean grows = firstTerm > 0 && newKeep.compareTo(keep) > 0;
    long start = grows ? Math.max(windowStart, now - keep.toMillis()) : windowStart;
    return new FolderManifest(
        cluster, newKeep, newBackupEvery, created, start, firstTerm, lastSegment, backups, state);
  }

  /// Replaces the folder's manifest atomically. The caller holds the folder's lock.
  void write(Disk disk, Path folder) throws IOException {
    String body =
        String.join(
            "\n",
            "version=" + VERSION,
            "cluster=" + cluster,
            "keep=" + keep,
            "backup-every=" + backupEvery,
            "created=" + created,
            "window-start=" + windowStart,
            "first-term=" + firstTerm,
            "last-segment=" + lastSegment,
            "backups=" + String.join(",", backups.stream().map(String::valueOf).toList()),
            "state=" + state,
            "");
    Path temp = folder.resolve(NAME + ".tmp");
    WholeFile.write(disk, temp, withChecksum(body).getBytes(StandardCharsets.UTF_8));
    WholeFile.publish(disk, temp, folder.resolve(NAME));
  }

  private static String withChecksum(String body) {
    CRC32C crc = new CRC32C();
    crc.update(body.getBytes(StandardCharsets.UTF_8));
    return body + CHECKSUM + crc.getValue() + "\n";
  }

  /// Returns null if the file is missing or corrupt, because a restore can do without it.
  static @Nullable FolderManifest read(Disk disk, Path folder) throws IOException {
    Path file = folder.resolve(NAME);
    if (!disk.exists(file)) {
      return null;
    }
    ByteBuffer bytes = ByteBuffer.allocate(MAX_BYTES);
    try (DiskFile open = disk.open(file)) {
      open.read(bytes, 0);
    }
    String text = StandardCharsets.UTF_8.decode(bytes.flip()).toString();
    if (!text.equals(withChecksum(text.substring(0, Math.max(0, text.lastIndexOf(CHECKSUM)))))) {
      return null;
    }
    try {
      Properties fields = new Properties();
      fields.load(new StringReader(text));
      UnaryOperator<String> field = name -> fields.getProperty(name, "");
      if (!field.apply("version").equals(VERSION)) {
        throw new StorageException(new NewerFormatException(file.toString()));
      }
      return new FolderManifest(
          field.apply("cluster"),
          Duration.parse(field.apply("keep")),
          Duration.parse(field.apply("backup-every")),
          Long.parseLong(field.apply("created")),
          Long.parseLong(field.apply("window-start")),
          Long.parseLong(field.apply("first-term")),
          Long.parseLong(field.apply("last-segment")),
          Stream.of(field.apply("backups").split(",", -1))
              .filter(index -> !index.isEmpty())
              .map(Long::valueOf)
              .toList(),
          State.valueOf(field.apply("state")));
    } catch (IllegalArgumentException | DateTimeParseException _) {
      return null;
    }
  }
}
