package io.bowline.raft.storage.directory;

import static java.util.Objects.requireNonNull;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.Poison;
import io.bowline.raft.disk.StorageException;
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
import io.bowline.raft.storage.log.LogDirectory;
import io.bowline.raft.storage.log.SegmentedLog;
import io.bowline.raft.storage.snapshot.BackupFormat;
import io.bowline.raft.storage.snapshot.SnapshotFiles;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.List;
import java.util.random.RandomGenerator;

/**
 * Makes of a backup the directory of a new group, whose only member it is: a new incarnation and a
 * new founding, so that members and clients of the old group are refused (identity 7, 20). The
 * state and its index, term and replicated time go on; the sessions do not.
 *
 * <p>The identity is written first, fenced, and loses its fence last: nothing in between starts.
 */
public final class Restoration {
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
  public static Result restore(
      InputStream backup, Disk disk, Path directory, Wish wish, RandomGenerator random)
      throws DirectoryRefusedException, StorageException {
    try {
      DirectoryCreator creator = new DirectoryCreator(disk, directory, "restore");
      return creator.create(() -> fill(creator, backup, disk, directory, wish, random));
    } catch (DirectoryRefusedException e) {
      throw e;
    } catch (IOException e) {
      throw StorageException.of(directory + " cannot be restored", e);
    }
  }

  private static Result fill(
      DirectoryCreator creator,
      InputStream backup,
      Disk disk,
      Path directory,
      Wish wish,
      RandomGenerator random)
      throws IOException {
    Member self = Member.voter(wish.node(), wish.address()).named(Incarnation.draw(random));
    creator.begin(identity(wish, new Membership(List.of(self), wish.settings()), random));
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
    beginLog(disk, directory.resolve(SegmentedStorage.LOG), identity, meta, random);
    creator.finish(identity, meta.last().term(), LogRecoveryHints.NONE);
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
        new LogDirectory(disk, directory, StorageOptions.defaults(), Runnable::run)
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
}
