package io.bowline.raft.storage.directory.disaster;

import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.protocol.EntryBatch.MembershipAt;
import io.bowline.raft.storage.Identity;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// The verified part of one group's log, database, backup or archive.
///
/// @param directory identifies the report that lists the source
/// @param path the directory of a log or a database, or the file of a backup. For an archive, the
///   file of the backup that its entries continue
/// @param bootstrapId null if the source is empty or unreadable
/// @param members the membership at the last entry, or null if the source does not record it
/// @param initial the group's bootstrap record, or null if the source does not record it
/// @param bytes the size of a state as a snapshot, with an archive's entries; 0 for a log
/// @param replica null unless the source is a log with a bootstrap ID
public record Source(
    Kind kind,
    Directory directory,
    GroupId group,
    String path,
    @Nullable FoundingId bootstrapId,
    Entries entries,
    Set<Flag> flags,
    @Nullable Membership members,
    @Nullable Membership initial,
    long bytes,
    @Nullable Replica replica) {

  /// In the order of preference, if several hold the same entries. The last three are states.
  public enum Kind {
    LOG,
    ARCHIVE,
    BACKUP,
    DATABASE
  }

  /// The facts about a source that the rules of the planner ask for.
  public enum Flag {
    /// An unfinished rebuild has set the source aside.
    SET_ASIDE,
    /// An earlier plan has moved the source aside.
    MOVED_ASIDE,
    /// Nothing of the source can be used, and its extent is unknown.
    UNREADABLE,
    /// Damage may hide entries after [Entries#seenIndex].
    OPEN_ENDED,
    /// A node can open the log, if necessary after a salvage.
    OPENS,
    /// The log's term and vote can be trusted.
    VOTES,
    /// The log has no full snapshot of its compacted entries.
    NEEDS_DATABASE,
    /// A restore marker makes the log's node ignore its database, or discredits this database.
    RESTORING,
    /// The log is a restored copy of its bootstrap ID's entries, and accepts no database of it.
    RESTORED,
    /// The replica had left its group, or the group was destroyed.
    DEPARTED,
    /// The replica is fenced, so it may be an old copy of another directory.
    FENCED,
    /// The replica's identity comes from a corrupt block.
    UNVERIFIED,
    /// A majority had another state than this database, or than this log's snapshots.
    OUTVOTED
  }

  /// The facts that only a log has.
  ///
  /// @param term the highest term that the replica has seen
  /// @param recoveries those after which the group has run, oldest first
  /// @param evidence null in a report of version 1
  public record Replica(
      Incarnation incarnation,
      long term,
      List<Identity.Recovered> recoveries,
      @Nullable Evidence evidence) {
    /// Returns whether a recovery took over the entries of that bootstrap ID up to the index.
    boolean inherits(FoundingId from, long index) {
      // A later recovery may have kept fewer entries than the one that replaced that ID.
      return new Identity.Past(false, recoveries).inherits(from, index)
          && recoveries.stream()
              .dropWhile(one -> !one.from().equals(from))
              .allMatch(one -> index < one.entry().index());
    }
  }

  /// What a log shows about the entries that its replica has applied.
  ///
  /// @param snapshotIndex the index of the newest snapshot, even if it is corrupt, or 0
  /// @param hasFullSnapshot whether a recovery from this log would keep a full snapshot
  /// @param unappliedFrom the first index that the replica's latest start marked as unapplied, or
  ///   [Long#MAX_VALUE]
  /// @param ledTerm the highest term that the replica may have led. It is [Long#MAX_VALUE] if the
  ///   vote is lost or the log is damaged
  /// @param memberships the membership at the newest intact snapshot, and each later one
  public record Evidence(
      long snapshotIndex,
      boolean hasFullSnapshot,
      long unappliedFrom,
      long ledTerm,
      List<MembershipAt> memberships) {}

  /// Describes files that hold no usable entry.
  public static Source blank(
      Kind kind, Directory directory, GroupId group, String path, Set<Flag> flags) {
    return new Source(kind, directory, group, path, null, Entries.NONE, flags, null, null, 0, null);
  }

  /// Keeps only the facts that every release reports alike. Earlier ones lack the marks, and judge
  /// the end of a damaged log differently.
  public Source comparable() {
    Entries intact = new Entries(entries.terms(), entries.committed(), 0, entries.seenTerm());
    Set<Flag> rest =
        Set.copyOf(
            flags.stream().filter(one -> one != Flag.OPEN_ENDED && one != Flag.OUTVOTED).toList());
    Replica common =
        replica == null
            ? null
            : new Replica(replica.incarnation, replica.term, replica.recoveries, null);
    return new Source(
        kind, directory, group, path, bootstrapId, intact, rest, members, initial, bytes, common);
  }

  /// Returns a copy with one more flag.
  public Source with(Flag flag) {
    Set<Flag> all = EnumSet.of(flag);
    all.addAll(flags);
    return new Source(
        kind, directory, group, path, bootstrapId, entries, all, members, initial, bytes, replica);
  }

  @Nullable Evidence evidence() {
    return replica == null ? null : replica.evidence();
  }

  public boolean is(Flag flag) {
    return flags.contains(flag);
  }

  /// Returns whether this is a log or a database, in the place where its node would open it.
  public boolean isInPlace() {
    return (kind == Kind.LOG || kind == Kind.DATABASE)
        && !is(Flag.SET_ASIDE)
        && !is(Flag.MOVED_ASIDE);
  }

  public NodeId node() {
    return directory.node();
  }

  public EntryId last() {
    return entries.last();
  }

  /// Returns the highest term that the source has seen.
  long term() {
    return replica == null ? entries.seenTerm() : replica.term();
  }

  /// Returns whether this log took over the other source's entries in a recovery.
  boolean inherits(Source other) {
    FoundingId from = other.bootstrapId;
    return replica != null && from != null && replica.inherits(from, other.last().index());
  }

  /// Returns whether a node with this log could continue from the database.
  boolean accepts(Source database) {
    return (Objects.equals(bootstrapId, database.bootstrapId) || inherits(database))
        && !is(Flag.RESTORED)
        && !database.is(Flag.RESTORING)
        && entries.continues(database.last());
  }

  List<NodeId> memberIds() {
    return members == null ? List.of() : members.members().stream().map(one -> one.id()).toList();
  }

  /// Names the source among the files of its node.
  String file() {
    return kind.name().toLowerCase(Locale.ROOT) + (isInPlace() ? "" : " " + path);
  }

  String name() {
    return node() + "'s " + file();
  }

  /// Part of a plan's decision lines, which later releases compare, so it must not change.
  @Override
  public String toString() {
    return name() + (last().index() == 0 ? "" : " at " + last());
  }
}
