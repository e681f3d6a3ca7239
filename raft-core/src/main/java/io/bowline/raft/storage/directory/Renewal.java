package io.bowline.raft.storage.directory;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.Ballot;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.Founding;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.Membership;
import io.bowline.raft.storage.Identity;
import io.bowline.raft.storage.directory.DirectoryRefusedException.Reason;
import java.io.IOException;
import java.nio.file.Path;
import java.util.random.RandomGenerator;

/**
 * Gives a stopped directory a new incarnation and keeps its log (identity 16): for one that was
 * removed, is fenced, stays out or has lost its ballot. The new incarnation has promised nothing
 * and counts for nothing until a leader adds it; with a log it enters the founding of that log
 * only.
 */
public final class Renewal {
  private Renewal() {}

  /**
   * A directory that was renewed.
   *
   * @param was its incarnation before
   * @param identity what it is now: joining
   * @param last the last entry that it brings; {@link EntryId#ZERO} if none
   */
  public record Renewed(Incarnation was, Identity identity, EntryId last) {}

  /**
   * Renews it; blocks, and reads all of its log. After a crash or an error the directory is as it
   * was, is renewed, or does not start until this is called again.
   *
   * @param random draws the incarnation: nobody must be able to draw the same
   * @throws DirectoryRefusedException if there is none, it runs, its log is not whole, it is the
   *     only voter of its group, or its recovery has not ended
   * @throws StorageException if its files cannot be read or written, or are not all its own
   */
  public static Renewed renew(Disk disk, Path directory, RandomGenerator random)
      throws DirectoryRefusedException, StorageException {
    try (OfflineDirectory stopped = OfflineDirectory.open(disk, directory, "renew")) {
      return renew(stopped, random);
    } catch (DirectoryRefusedException e) {
      throw e;
    } catch (IOException e) {
      throw StorageException.of(directory + " cannot be renewed", e);
    }
  }

  private static Renewed renew(OfflineDirectory directory, RandomGenerator random)
      throws IOException {
    Identity old = directory.identity;
    if (directory.isJustRecovered() && old.fenced()) {
      throw new DirectoryRefusedException(
          Reason.RECOVERY_BEGUN, directory.path + " is fenced: " + old.fence());
    }
    RecoverableState remains = RecoverableState.of(directory);
    Identity next =
        old.reborn(
            Incarnation.draw(random),
            joining(directory, remains),
            new Identity.Past(true, old.past().recoveries()),
            random.nextLong());
    directory.begin(next, "renew", new Ballot(remains.highestTerm(), null), remains.commit());
    directory.end(next);
    return new Renewed(old.incarnation(), next, remains.last());
  }

  private static Founding joining(OfflineDirectory directory, RecoverableState remains)
      throws DirectoryRefusedException {
    String empty = ": move it aside, and let the node join with an empty directory";
    Founding founding = directory.identity.founding();
    Membership record = founding.record();
    if (remains.damage() != null) {
      throw new DirectoryRefusedException(
          Reason.DAMAGED,
          directory.path + " has no whole log to keep (" + remains.damage() + ")" + empty);
    }
    if (record == null || !founding.mayHaveLog()) {
      if (remains.highestTerm() > 0) {
        throw new DirectoryRefusedException(
            Reason.NOT_FOUNDED,
            directory.path + " has entries, and does not know of which founding" + empty);
      }
      return Founding.JOINING;
    }
    // As a copy it may have led alone, and written other entries under its original's terms.
    if (ExpectedLogBounds.isOnlyVoter(
        directory.identity, remains.membershipAt(remains.last().index(), record))) {
      throw new DirectoryRefusedException(
          Reason.ONLY_VOTER,
          directory.path
              + " is the only voter that its log knows, so nobody could add it again: `tools"
              + " recover` lets it go on alone. If the group lives on elsewhere"
              + empty);
    }
    return Founding.rejoining(record);
  }
}
