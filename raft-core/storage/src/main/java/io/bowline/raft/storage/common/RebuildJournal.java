package io.bowline.raft.storage.common;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.disk.internal.WholeFile;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Incarnation;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/// Sets the files of a corrupt directory aside, and remembers across crashes how far its rebuild
/// has got. It serves both storage layouts.
///
/// Rebuild number N keeps the old files in `set-aside/N/`, in their original layout, so that the
/// offline tools can read them. They stay inside the data directory, which may be a mount point.
/// The file `set-aside/N.PHASE` lists the lost replicas, and is renamed once the work of a [Phase]
/// is durable. The work of every phase can be repeated.
///
/// Only the newest rebuild is active. If it interrupted an earlier one, it lists the replicas that
/// the earlier one had not replaced yet. Not thread-safe; calls block on the disk.
public final class RebuildJournal {
  private static final Pattern JOURNAL_NAME =
      Pattern.compile("([1-9][0-9]{0,8})\\.(moving|creating|replacing|done)");
  private static final String FORMAT = "bowline rebuild 1\n";
  private static final Pattern END_TIME = Pattern.compile("bowline rebuilt (-?[0-9]{1,18})\n");
  private static final int CHECKSUM_LENGTH = 8;
  private static final int MAX_BYTES = 32 << 20;

  /// The steps of a rebuild, in order.
  public enum Phase {
    /// The leaders have agreed, and the old files are being moved.
    MOVING,
    /// Empty replicas are being created. None of them has started.
    CREATING,
    /// The new replicas run and wait to become members.
    REPLACING,
    /// No group needs the old files. Also the phase of a directory that was never rebuilt.
    DONE
  }

  private final Disk disk;
  private final Path directory;
  private final Path root;
  private final NavigableMap<Integer, Phase> rebuilds = new TreeMap<>();

  /// Reads the journal of a data directory, which need not exist.
  public RebuildJournal(Disk disk, Path directory) throws IOException {
    this.disk = disk;
    this.directory = directory;
    this.root = directory.resolve(DirectoryFiles.SET_ASIDE);
    for (String name : disk.list(root)) {
      Matcher matcher = JOURNAL_NAME.matcher(name);
      if (matcher.matches()) {
        rebuilds.put(
            Integer.parseInt(matcher.group(1)),
            Phase.valueOf(matcher.group(2).toUpperCase(Locale.ROOT)));
      }
    }
    if (!rebuilds.isEmpty()) {
      // The previous process may have died between a rename and its fsync.
      disk.syncDirectory(root);
    }
  }

  public Path root() {
    return root;
  }

  public Phase phase() {
    return rebuilds.isEmpty() ? Phase.DONE : rebuilds.lastEntry().getValue();
  }

  /// Counts the rebuilds of this directory, except those known to have ended before the time.
  public int countSince(long epochMillis) throws IOException {
    int count = 0;
    for (int number : rebuilds.keySet()) {
      count += endTime(number).orElse(epochMillis) < epochMillis ? 0 : 1;
    }
    return count;
  }

  /// Returns the time in a finished journal. Older releases write none.
  private OptionalLong endTime(int number) throws IOException {
    if (rebuilds.get(number) != Phase.DONE) {
      return OptionalLong.empty();
    }
    Matcher time = END_TIME.matcher(Objects.toString(read(journal(number, Phase.DONE))));
    return time.matches() ? OptionalLong.of(Long.parseLong(time.group(1))) : OptionalLong.empty();
  }

  /// Returns a journal's text without its checksum, or null if the checksum is wrong.
  private @Nullable String read(Path file) throws IOException {
    String text = new String(WholeFile.read(disk, file, MAX_BYTES), StandardCharsets.US_ASCII);
    String body = text.substring(0, Math.max(0, text.length() - CHECKSUM_LENGTH));
    return text.endsWith(checksum(body)) ? body : null;
  }

  private void write(Path file, String body) throws IOException {
    Path temp = root.resolve("journal.tmp");
    WholeFile.write(disk, temp, (body + checksum(body)).getBytes(StandardCharsets.US_ASCII));
    WholeFile.publish(disk, temp, file);
  }

  /// Returns the replicas of the unfinished rebuild, or an empty list if there is none.
  public List<LostReplica> replicas() throws IOException {
    if (phase() == Phase.DONE) {
      return List.of();
    }
    Path file = journal(rebuilds.lastKey(), phase());
    String body = read(file);
    if (body == null || !body.startsWith(FORMAT)) {
      throw new StorageException(
          file + " is corrupt or has a newer format. " + StorageException.WAYS_OUT);
    }
    try {
      return body.lines().skip(1).map(RebuildJournal::parseReplica).toList();
    } catch (IllegalArgumentException e) {
      throw new StorageException(
          file + " has a line that is not a group and an incarnation. " + StorageException.WAYS_OUT,
          e);
    }
  }

  private static LostReplica parseReplica(String line) {
    int space = line.indexOf(' ');
    return new LostReplica(
        GroupId.of(line.substring(0, Math.max(0, space))),
        Incarnation.parse(line.substring(space + 1)));
  }

  /// Durably exempts the old files of the next rebuild from deletion, and returns the directory to
  /// which they move when it ends.
  public Path keepNextOldFiles() throws IOException {
    Path kept = keptFiles(nextNumber());
    disk.createDirectories(kept);
    return kept;
  }

  private int nextNumber() throws IOException {
    int number = rebuilds.isEmpty() ? 1 : rebuilds.lastKey() + 1;
    while (disk.exists(oldFiles(number))) {
      number++;
    }
    return number;
  }

  /// Durably records the decision to rebuild. The caller must hold the directory's lock.
  public void begin(List<LostReplica> replicas) throws IOException {
    int number = nextNumber();
    String body =
        replicas.stream()
            .map(replica -> replica.group() + " " + replica.incarnation() + "\n")
            .collect(Collectors.joining("", FORMAT, ""));
    disk.createDirectories(root);
    write(journal(number, Phase.MOVING), body);
    rebuilds.put(number, Phase.MOVING);
  }

  private static String checksum(String body) {
    CRC32C crc = new CRC32C();
    crc.update(body.getBytes(StandardCharsets.US_ASCII));
    return HexFormat.of().toHexDigits((int) crc.getValue());
  }

  /// Moves the library's files aside, unless that is done already. The application's files stay.
  /// The caller must hold the directory's lock.
  public void moveFiles() throws IOException {
    if (phase() != Phase.MOVING) {
      return;
    }
    moveAll(directory, oldFiles(rebuilds.lastKey()));
    advance(rebuilds.lastKey(), Phase.CREATING);
  }

  private void moveAll(Path source, Path target) throws IOException {
    // Move the identity durably before anything else. Otherwise a release that ignores the journal
    // could start the old incarnation with only a part of its log.
    move(source, target, List.of(DirectoryFiles.IDENTITY));
    move(source, target, DirectoryFiles.METADATA);
    for (String name : DirectoryFiles.SUBDIRECTORIES) {
      Path from = source.resolve(name);
      if (disk.exists(from)) {
        move(from, target.resolve(name), disk.list(from));
      }
    }
  }

  private void move(Path from, Path to, List<String> names) throws IOException {
    disk.createDirectories(to);
    // A killed process may have left a rename unsynced. If a power cut undid it, but not the move,
    // a file of that name would exist in both places.
    disk.syncDirectory(from);
    for (String name : names) {
      Path source = from.resolve(name);
      Path target = to.resolve(name);
      if (isReplicaDirectory(name)) {
        move(source, target, disk.list(source));
        disk.delete(source);
      } else if (disk.exists(source)) {
        if (disk.exists(target)) {
          throw new StorageException(
              "cannot set "
                  + source
                  + " aside: "
                  + target
                  + " exists. "
                  + StorageException.WAYS_OUT);
        }
        disk.rename(source, target);
      }
    }
    disk.syncDirectory(to);
    disk.syncDirectory(from);
  }

  /// A host directory keeps each replica's snapshots in a directory named by its incarnation.
  private static boolean isReplicaDirectory(String name) {
    return name.matches("[0-9a-f]{32}");
  }

  /// Records that every new replica exists durably.
  public void markCreated() throws IOException {
    advance(rebuilds.lastKey(), Phase.REPLACING);
  }

  /// Records that every lost replica has been replaced.
  public void markReplaced() throws IOException {
    for (int number : List.copyOf(rebuilds.keySet())) {
      advance(number, Phase.DONE);
    }
  }

  /// Deletes the old files of finished rebuilds, except those to be kept. The journals stay, so
  /// that they are counted.
  public void deleteReplacedFiles() throws IOException {
    for (Map.Entry<Integer, Phase> rebuild : rebuilds.entrySet()) {
      if (rebuild.getValue() == Phase.DONE && disk.exists(oldFiles(rebuild.getKey()))) {
        if (disk.exists(keptFiles(rebuild.getKey()))) {
          moveAll(oldFiles(rebuild.getKey()), keptFiles(rebuild.getKey()));
        }
        FileTrees.delete(disk, oldFiles(rebuild.getKey()));
      }
    }
  }

  /// Writes the time into each finished journal that has none, in place of its list of replicas.
  public void recordEndTimes(long epochMillis) throws IOException {
    for (Map.Entry<Integer, Phase> rebuild : rebuilds.entrySet()) {
      if (rebuild.getValue() == Phase.DONE && endTime(rebuild.getKey()).isEmpty()) {
        write(journal(rebuild.getKey(), Phase.DONE), "bowline rebuilt " + epochMillis + "\n");
      }
    }
  }

  private void advance(int number, Phase next) throws IOException {
    Phase current = Objects.requireNonNull(rebuilds.get(number));
    if (current != next) {
      WholeFile.publish(disk, journal(number, current), journal(number, next));
      rebuilds.put(number, next);
    }
  }

  private Path oldFiles(int number) {
    return root.resolve(Integer.toString(number));
  }

  private Path keptFiles(int number) {
    return root.resolve(number + ".kept");
  }

  private Path journal(int number, Phase phase) {
    return root.resolve(number + "." + phase.name().toLowerCase(Locale.ROOT));
  }
}
