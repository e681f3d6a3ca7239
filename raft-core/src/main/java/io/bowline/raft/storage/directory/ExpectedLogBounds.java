package io.bowline.raft.storage.directory;

import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.EntryBatch.MembershipAt;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.LogShape;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NewerFormatException;
import io.bowline.raft.model.SnapshotMeta;
import io.bowline.raft.storage.Identity;
import io.bowline.raft.storage.log.LogDirectory;
import io.bowline.raft.storage.snapshot.SnapshotFiles;
import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * The files beside a log that say what it must hold: the newest ballot slot and the snapshots. A
 * start and an inspection read the log against them in the same way.
 */
record ExpectedLogBounds(TermVoteSlot slot, SnapshotFiles snapshots) {
  /**
   * Reads the log, which changes nothing.
   *
   * @throws StorageException if not all of it can be believed
   */
  void read(LogDirectory log, Identity owner, Path directory) throws IOException {
    LogRecoveryHints hints = slot.hints();
    requireNoRepair(hints, directory);
    SnapshotMeta newest = snapshots.newest();
    log.read(
        owner,
        hints.durableBlock(),
        Math.max(hints.durableBlock(), hints.atBlock()),
        slot.ballot().term(),
        newest == null ? EntryId.ZERO : newest.last(),
        snapshots.namedIndex());
  }

  /** durability P1. */
  static void requireNoRepair(LogRecoveryHints hints, Path directory) throws StorageException {
    if (hints.wholeUpTo() != 0 || !hints.votePosition().equals(EntryId.ZERO)) {
      throw new StorageException(
          new NewerFormatException(
              directory
                  + ": the ballot says that the log is whole up to "
                  + hints.wholeUpTo()
                  + " only: its repair"));
    }
  }

  /** The membership that is in force at an index at or behind the snapshot's. */
  static Membership membershipAt(
      long index, Membership founding, @Nullable SnapshotMeta snapshot, LogShape log) {
    Membership found = snapshot == null ? founding : snapshot.membership().membership();
    long behind = snapshot == null ? 0 : snapshot.last().index();
    for (MembershipAt entry : log.memberships()) {
      if (entry.id().index() > behind && entry.id().index() <= index) {
        found = entry.membership();
      }
    }
    return found;
  }

  /** Whether no other directory than this one has a vote by that membership. */
  static boolean isOnlyVoter(Identity owner, Membership membership) {
    return membership.members().stream()
        .filter(member -> member.role() != Member.Role.LEARNER)
        .allMatch(
            member ->
                member.id().equals(owner.node())
                    && (member.incarnation() == null
                        || owner.incarnation().equals(member.incarnation())));
  }
}
