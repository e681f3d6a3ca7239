package io.bowline.raft.storage.directory;

import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.Peer;
import io.bowline.raft.storage.Identity;
import io.bowline.raft.storage.snapshot.UnappliedMarker;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A stopped replica that a forced recovery starts from or compares with.
 *
 * @param path its own directory or its host directory
 * @param destroyBegun whether its host was asked to destroy the replica
 * @param setAside the group's old files from an unfinished rebuild of the directory
 * @param unapplied the marker of the entries that it has not applied, or null
 */
record Survivor(
    Path path,
    Identity identity,
    RecoverableState state,
    boolean destroyBegun,
    List<UnfinishedRebuild.OldFiles> setAside,
    @Nullable UnappliedMarker unapplied) {

  /** Reads a group's own directory. */
  static Survivor of(OfflineDirectory directory) throws IOException {
    Identity identity = directory.identity;
    RecoverableState state = RecoverableState.of(directory);
    UnfinishedRebuild rebuild = new UnfinishedRebuild(directory.disk, directory.path, false);
    return new Survivor(
        directory.path,
        identity,
        state,
        false,
        rebuild.oldFiles(identity, state),
        directory.snapshots().marks().unappliedMarker());
  }

  EntryId last() {
    return state.last();
  }

  /** Returns the index of the newest snapshot, even if it is corrupt, or 0. */
  long snapshotIndex() {
    return Math.max(state.base().index(), state.corruptSnapshotIndex());
  }

  Membership membership() {
    return state.latestMembership(identity);
  }

  /** Returns whether the replica could start and vote as this member. A fence is not considered. */
  boolean canVoteAs(Member member) {
    return member.is(new Peer(identity.node(), identity.incarnation()))
        && state.damage() == null
        && state.ballot() != null;
  }

  /** Explains why the group has probably continued on other hosts, or returns null. */
  @Nullable String departure() {
    if (destroyBegun) {
      return "was being destroyed";
    }
    if (membership().removedAt(identity.incarnation()).isPresent()) {
      return "was removed";
    }
    Member named = asMember();
    Member self = named == null ? membership().member(identity.node()) : named;
    if (self == null) {
      return "is not a member in its own log";
    }
    // A removed replica often never receives the entry that completes its removal.
    return self.role() == Member.Role.LEAVING ? "was being removed" : null;
  }

  /** Explains why the replica is not in step with its group, or returns null. */
  @Nullable String staleness() {
    if (identity.fenced()) {
      return "is fenced (" + identity.fence() + ")";
    }
    return asMember() == null ? "was renewed or replaced, and its log does not name it yet" : null;
  }

  private @Nullable Member asMember() {
    return membership().member(new Peer(identity.node(), identity.incarnation()));
  }

  /** Returns whether nothing speaks against recovering this replica. */
  boolean isOrdinary() {
    return departure() == null && staleness() == null && state.damage() == null;
  }
}
