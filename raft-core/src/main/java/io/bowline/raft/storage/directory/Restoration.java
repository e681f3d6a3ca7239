package io.bowline.raft.storage.directory;

import static java.util.Objects.requireNonNull;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.Poison;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.disk.WholeFile;
import io.bowline.raft.model.Ballot;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.EntryBatch.MembershipAt;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.Founding;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.GroupSettings;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Problems;
import io.bowline.raft.model.SnapshotId;
import io.bowline.raft.model.SnapshotMeta;
import io.bowline.raft.storage.Identity;
import io.bowline.raft.storage.StorageOptions;
import io.bowline.raft.storage.directory.DirectoryRefusedException.Reason;
import io.bowline.raft.storage.log.LogFiles;
import io.bowline.raft.storage.log.SegmentedLog;
import io.bowline.raft.storage.snapshot.BackupFormat;
import io.bowline.raft.storage.snapshot.SnapshotFiles;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.random.RandomGenerator;

/**
 * Makes of a backup the directory of a new group, whose only member it is: a new incarnation and a
 * new founding, so that members and clients of the old group are refused (identity 7, 20). The
 * state and its index, term and replicated time go on; the sessions do not.
 *
 * <p>The identity is written first, fenced, and loses its fence last: nothing in between starts.
 */
public final class Restoration {
  private static final String FENCE = "a restore was begun and has not ended: run it again";

  private Restoration() {}

  /**
   * The group that is to be.
   *
   * @param address where the node will listen, {@code host:port}
   * @param settings the levels in them are not looked at: those of the backup go on
   */
  public record Wish(
      ClusterId cluster, GroupId group, NodeId node, String address, GroupSettings settings) {
    /** Throws a ConfigException that names all that is wrong. */
    public Wish {
      Problems problems = new Problems("the restore");
      problems.unless(
          address.matches("[^\\s/]{1,255}:\\d{1,5}"),
          "address='%s' is none: give host:port",
          address);
      settings.check(problems);
      problems.throwIfAny();
    }
  }

  /**
   * A directory that was restored.
   *
   * @param last the last entry whose effect it holds
   * @param from the founding of which the backup was made
   */
  public record Result(Identity identity, EntryId last, FoundingId from) {}

  /**
   * Restores; blocks, and reads the backup to its end. After an error the directory holds no
   * storage; after a crash it does not start, and this is called again.
   *
   * @param random draws the incarnation: nobody must be able to draw the same
   * @throws DirectoryRefusedException if the directory is not empty; nothing was changed
   * @throws StorageException if the backup is not whole or of a newer version, or the disk fails
   */
  @SuppressWarnings("try") // the lock is only to be held
  public static Result restore(
      InputStream backup, Disk disk, Path directory, Wish wish, RandomGenerator random)
      throws DirectoryRefusedException, StorageException {
    try {
      requireVacant(disk, directory); // before even a lock is put there
      disk.createDirectories(directory);
      try (Closeable lock = disk.lock(directory.resolve(SegmentedStorage.LOCK), "restore")) {
        requireVacant(disk, directory);
        return fillOrClear(backup, disk, directory, wish, random);
      }
    } catch (DirectoryRefusedException e) {
      throw e;
    } catch (IOException e) {
      throw StorageException.of(directory + " cannot be restored", e);
    }
  }

  /** Empty, but for what a restore has left that did not end. */
  private static void requireVacant(Disk disk, Path directory) throws IOException {
    Path identity = directory.resolve(IdentityFile.NAME);
    if (disk.exists(identity) && FENCE.equals(IdentityFile.read(disk, identity).fence())) {
      return;
    }
    for (String name : disk.list(directory)) {
      boolean isEmptyPart =
          parts(directory).contains(directory.resolve(name))
              && disk.list(directory.resolve(name)).isEmpty();
      if (!isEmptyPart && !name.equals(SegmentedStorage.LOCK) && !name.equals(IdentityFile.NEXT)) {
        throw new DirectoryRefusedException(
            Reason.NOT_EMPTY,
            directory
                + " holds '"
                + name
                + "': restore into an empty directory, and let the other members join");
      }
    }
  }

  private static List<Path> parts(Path directory) {
    return List.of(
        directory.resolve(SegmentedStorage.LOG), directory.resolve(SnapshotFiles.DIRECTORY));
  }

  private static Result fillOrClear(
      InputStream backup, Disk disk, Path directory, Wish wish, RandomGenerator random)
      throws IOException {
    try {
      clear(disk, directory);
      return fill(backup, disk, directory, wish, random);
    } catch (IOException | RuntimeException e) {
      try {
        clear(disk, directory);
      } catch (IOException again) {
        e.addSuppressed(again); // it is fenced, or whole
      }
      throw e;
    }
  }

  private static Result fill(
      InputStream backup, Disk disk, Path directory, Wish wish, RandomGenerator random)
      throws IOException {
    Member self = Member.voter(wish.node(), wish.address()).named(Incarnation.draw(random));
    StoppedDirectory.replace(
        disk,
        directory,
        identity(wish, new Membership(List.of(self), wish.settings()), random)
            .fencedBecause(FENCE));
    FoundingId[] from = new FoundingId[1];
    SnapshotMeta meta =
        BackupFormat.adopt(
            backup,
            disk,
            directory.resolve(SnapshotFiles.DIRECTORY),
            old -> {
              from[0] = FoundingId.of(old.founding());
              Membership record =
                  record(self, wish.settings(), old.membership().membership().settings());
              return new SnapshotMeta(
                  SnapshotId.draw(random),
                  old.last(),
                  old.replicatedTime(),
                  record,
                  new MembershipAt(EntryId.ZERO, record));
            });
    Identity identity = identity(wish, meta.founding(), random);
    BallotFile.create(disk, directory, identity, new Ballot(meta.last().term(), null), Hints.NONE);
    WholeFile.write(
        disk,
        directory.resolve(PeersFile.NAME),
        PeersFile.encode(identity.incarnation(), Map.of()));
    beginLog(disk, directory.resolve(SegmentedStorage.LOG), identity, meta, random);
    disk.syncDirectory(directory);
    StoppedDirectory.replace(disk, directory, identity);
    return new Result(identity, meta.last(), from[0]);
  }

  /**
   * Behind the snapshot at once: were that lost, a log that began at 0 would pass for a new
   * group's.
   */
  @SuppressWarnings("try") // what is opened there is only to be closed
  private static void beginLog(
      Disk disk, Path directory, Identity identity, SnapshotMeta meta, RandomGenerator random)
      throws IOException {
    disk.createDirectories(directory);
    SegmentedLog log =
        new LogFiles(disk, directory, StorageOptions.defaults(), Runnable::run)
            .begin(identity, random, new Poison());
    try (Closeable open = log::close) {
      log.waitNoLonger(); // nobody would seek room for it
      log.beginBehind(meta.last(), meta.replicatedTime());
    }
  }

  /** The state was made under the levels of its backup, and needs them. */
  private static Membership record(Member self, GroupSettings wished, GroupSettings old) {
    return new Membership(
        List.of(self.able(Membership.FEATURE_LEVEL, old.applicationLevel())),
        wished.withLevels(old.featureLevel(), old.applicationLevel()));
  }

  private static Identity identity(Wish wish, Membership record, RandomGenerator random) {
    Incarnation own = requireNonNull(record.members().get(0).incarnation());
    return Identity.begun(
        wish.cluster(),
        wish.group(),
        wish.node(),
        own,
        record,
        Founding.complete(record),
        random.nextLong());
  }

  /** The identity goes last, for it says whose all the rest is; and is fenced first. */
  private static void clear(Disk disk, Path directory) throws IOException {
    Path identity = directory.resolve(IdentityFile.NAME);
    Identity found = disk.exists(identity) ? IdentityFile.read(disk, identity) : null;
    if (found != null && !found.fenced()) {
      StoppedDirectory.replace(disk, directory, found.fencedBecause(FENCE));
    }
    for (Path part : parts(directory)) {
      for (String name : disk.list(part)) {
        disk.delete(part.resolve(name));
        disk.syncDirectory(part);
      }
    }
    for (String name :
        List.of(
            BallotFile.NAME,
            BallotFile.COPY,
            PeersFile.NAME,
            IdentityFile.NEXT,
            IdentityFile.NAME)) {
      WholeFile.deleteIfThere(disk, directory.resolve(name));
      disk.syncDirectory(directory);
    }
  }
}
