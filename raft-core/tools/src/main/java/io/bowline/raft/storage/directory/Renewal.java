package io.bowline.raft.storage.directory;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.Founding;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.Membership;
import io.bowline.raft.protocol.Ballot;
import io.bowline.raft.storage.Identity;
import io.bowline.raft.storage.common.DirectoryOwner;
import io.bowline.raft.storage.directory.DirectoryRefusedException.Reason;
import io.bowline.raft.storage.group.ExpectedLogBounds;
import java.io.IOException;
import java.nio.file.Path;
import java.util.random.RandomGenerator;

/// Turns a stopped node's directory into a new replica, with a new random ID (incarnation), while
/// keeping its log (identity.md rule 16). Use it for a replica that was removed or excluded from
/// its group, is barred from running, or lost its term and vote. The new replica has no vote and
/// counts toward no quorum until a leader adds it. If it has a log, it can join only the group that
/// wrote that log.
public final class Renewal {
  private Renewal() {}

  /// The result of turning a directory into a new replica.
  ///
  /// @param was the replica's previous ID
  /// @param identity the new identity, which waits to be added to a group
  /// @param last the last retained entry, or [EntryId#ZERO] if there is none
  public record Renewed(Incarnation was, Identity identity, EntryId last) {}

  /// Gives the directory a new replica ID (incarnation) and keeps its log. Blocks while it reads
  /// the entire log. After a crash or error, the directory is unchanged, renewed, or unusable until
  /// this is called again.
  ///
  /// @param random generates the incarnation, which must be unique
  /// @throws DirectoryRefusedException if the storage is missing, in use or corrupt, is its group's
  ///   only voter, or has an unfinished recovery
  /// @throws StorageException if I/O fails or a file belongs to another directory
  public static Renewed renew(Disk disk, Path directory, RandomGenerator random)
      throws DirectoryRefusedException, StorageException {
    try (OfflineDirectory stopped = OfflineDirectory.open(disk, directory, "renew");
        var _ = DirectoryOwner.keep(disk, directory)) {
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
    if (old.fenced()
        && old.founding().isComplete()
        && old.startCounter() == 1
        && !old.past().recoveries().isEmpty()) {
      throw new DirectoryRefusedException(
          Reason.RECOVERY_BEGUN,
          directory.path + " has an unfinished recovery: finish it with bowline disaster");
    }
    RecoverableState recoverable = RecoverableState.of(directory);
    Identity next =
        identity(directory.path.toString(), old, recoverable, Incarnation.draw(random), random);
    directory.begin(
        next, "renew", new Ballot(recoverable.highestTerm(), null), recoverable.commit());
    directory.end(next);
    return new Renewed(old.incarnation(), next, recoverable.last());
  }

  /// Returns the renewed identity, or refuses. `name` names the replica in a refusal.
  static Identity identity(
      String name,
      Identity old,
      RecoverableState recoverable,
      Incarnation next,
      RandomGenerator random)
      throws DirectoryRefusedException {
    return old.reborn(
        next,
        joining(name, old, recoverable),
        new Identity.Past(true, old.past().recoveries()),
        random.nextLong());
  }

  private static Founding joining(String name, Identity old, RecoverableState recoverable)
      throws DirectoryRefusedException {
    String remedy =
        ": once the other members serve, move it and any database aside, and let the node join"
            + " with an empty directory. In a host directory, destroy only this group's replica";
    Founding founding = old.founding();
    Membership record = founding.record();
    if (recoverable.damage() != null) {
      throw new DirectoryRefusedException(
          Reason.DAMAGED, name + " has a corrupt log (" + recoverable.damage() + ")" + remedy);
    }
    if (record == null || !founding.mayHaveLog()) {
      if (recoverable.highestTerm() > 0) {
        throw new DirectoryRefusedException(
            Reason.NOT_FOUNDED, name + " has log entries but no bootstrap ID" + remedy);
      }
      return Founding.JOINING;
    }
    // Refuse a group's only voter. If this directory is a copy, it may have elected itself and
    // written entries with the same index and term as the original's but different content, which
    // Raft's log matching cannot detect.
    if (ExpectedLogBounds.isOnlyVoter(old, recoverable.latestMembership(old))
        || GroupSalvage.SOLE_VOTER_FENCE.equals(old.fence())) {
      throw new DirectoryRefusedException(
          Reason.ONLY_VOTER,
          name
              + " is the only voter in its log, so no leader could add it back. Use"
              + " `bowline disaster` to recover the group. If the group still "
              + "runs elsewhere"
              + remedy);
    }
    return Founding.rejoining(record);
  }
}
