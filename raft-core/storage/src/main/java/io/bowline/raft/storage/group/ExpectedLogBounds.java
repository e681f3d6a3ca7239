package io.bowline.raft.storage.group;

import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NewerFormatException;
import io.bowline.raft.protocol.EntryBatch.MembershipAt;
import io.bowline.raft.protocol.LogShape;
import io.bowline.raft.protocol.SnapshotMeta;
import io.bowline.raft.storage.Identity;
import io.bowline.raft.storage.log.LogDirectory;
import io.bowline.raft.storage.snapshot.SnapshotFiles;
import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/// The data outside the log that shows what the log must contain. The snapshots determine where it
/// may start. The stored term and vote record (`slot`) limits its terms and says how far it was
/// durable. Startup and offline inspection both verify the log against this data.
public record ExpectedLogBounds(TermVoteSlot slot, SnapshotFiles snapshots) {
  /// Reads and verifies the log without changing it.
  ///
  /// @throws StorageException if the log is corrupt or incomplete
  public void read(LogDirectory log, Identity owner, Path directory) throws IOException {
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

  /// Throws if the stored hints say that a repair of the log is in progress. This release cannot
  /// repair logs, so a newer release must have written them (durability.md rule P1).
  public static void requireNoRepair(LogRecoveryHints hints, Path directory)
      throws StorageException {
    if (hints.intactUpTo() != 0 || !hints.votePosition().equals(EntryId.ZERO)) {
      throw new StorageException(
          new NewerFormatException(
              directory
                  + ": the ballot file marks the log as intact only up to index "
                  + hints.intactUpTo()
                  + "; its repair"));
    }
  }

  /// Returns the membership in effect at `index`, which must not precede the snapshot.
  public static Membership membershipAt(
      long index, Membership initial, @Nullable SnapshotMeta snapshot, LogShape log) {
    Membership found = snapshot == null ? initial : snapshot.membership().membership();
    long snapshotIndex = snapshot == null ? 0 : snapshot.last().index();
    for (MembershipAt entry : log.memberships()) {
      if (entry.id().index() > snapshotIndex && entry.id().index() <= index) {
        found = entry.membership();
      }
    }
    return found;
  }

  /// Returns whether the membership has no voter other than this replica.
  public static boolean isOnlyVoter(Identity owner, Membership membership) {
    return membership.members().stream()
        .filter(member -> member.role() != Member.Role.LEARNER)
        .allMatch(member ->
            member.id().equals(owner.node())
                && (member.incarnation() == null
                    || owner.incarnation().equals(member.incarnation())));
  }
}
