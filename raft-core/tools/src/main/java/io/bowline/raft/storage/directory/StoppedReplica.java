package io.bowline.raft.storage.directory;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.protocol.Ballot;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.EntryBatch.MembershipAt;
import io.bowline.raft.protocol.TermRun;
import io.bowline.raft.storage.Identity;
import io.bowline.raft.storage.common.StoredGroup;
import io.bowline.raft.storage.directory.disaster.Directory;
import io.bowline.raft.storage.directory.disaster.Entries;
import io.bowline.raft.storage.directory.disaster.Report.Replacement;
import io.bowline.raft.storage.directory.disaster.Source;
import io.bowline.raft.storage.directory.disaster.Source.Flag;
import io.bowline.raft.storage.directory.disaster.Source.Kind;
import io.bowline.raft.storage.shared.offline.SharedLogEditor;
import io.bowline.raft.storage.shared.offline.SharedLogEditor.EntrySource;
import io.bowline.raft.storage.shared.offline.SharedLogEditor.NewLog;
import io.bowline.raft.storage.shared.offline.SharedLogInspection;
import io.bowline.raft.storage.snapshot.ReplicaMarks;
import io.bowline.raft.storage.snapshot.SnapshotNames;
import io.bowline.raft.storage.snapshot.UnappliedMarker;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// One replica of [StoppedLogs], which it describes as the [Source] of a plan.
///
/// @param entries reads the log of a host directory; null for a group's own directory
/// @param flags the facts that depend on the directory's layout and damage
record StoppedReplica(
    Survivor survivor, Path snapshots, @Nullable EntrySource entries, Set<Flag> flags) {

  /// Describes a replica that needs no salvage. `hasMetadata` covers its vote and peers.
  static StoppedReplica of(
      Survivor survivor, Path snapshots, @Nullable EntrySource entries, boolean hasMetadata) {
    RecoverableState state = survivor.state();
    Set<Flag> flags = EnumSet.noneOf(Flag.class);
    Ballot ballot = state.ballot();
    if (ballot != null && ballot.term() < state.base().term()) {
      // A term is stored before its snapshots, so the log has lost its end. A node refuses it.
      flags.add(Flag.OPEN_ENDED);
    } else if (hasMetadata && state.damage() == null && state.corruptSnapshots().isEmpty()) {
      flags.add(Flag.VOTES);
      flags.add(Flag.OPENS);
    }
    return new StoppedReplica(survivor, snapshots, entries, flags);
  }

  /// Reads a group of an intact host directory.
  static StoppedReplica of(
      Disk disk, SharedLogInspection log, StoredGroup group, boolean destroyBegun)
      throws IOException {
    Identity identity = group.identity();
    return of(
        new Survivor(identity, RecoverableState.of(disk, log, group), destroyBegun),
        log.snapshotDirectory(identity.incarnation()),
        first -> log.read(identity.group(), first, ReplaySource.READ_BYTES),
        true);
  }

  StoppedReplica with(Flag flag) {
    Set<Flag> all = EnumSet.of(flag);
    all.addAll(flags);
    return new StoppedReplica(survivor, snapshots, entries, all);
  }

  /// Returns whether a snapshot shows that the log has lost its end, because no snapshot gets ahead
  /// of the log (durability.md rule O5). A crash just after a received snapshot looks the same.
  boolean endsBeforeItsSnapshot() {
    RecoverableState state = survivor.state();
    return state.log().end() < Math.max(state.base().index(), state.corruptSnapshotIndex())
        || (state.snapshot() != null && state.log().damage() == null && !state.leadsToSnapshot());
  }

  Identity identity() {
    return survivor.identity();
  }

  ReplicaMarks marks() {
    return survivor.state().marks();
  }

  String address() {
    Member self = survivor.membership().member(identity().node());
    return self == null ? identity().list().address(identity().node()) : self.address();
  }

  /// Describes the log. A group that has not run since its recovery or restore holds nothing of its
  /// own, and must not outdate the old one. It therefore counts as a log of the old bootstrap ID.
  ///
  /// @param replacements what earlier plans have done with this group in this directory
  Source describe(Directory directory, Path path, Set<Flag> place, List<Replacement> replacements) {
    Identity identity = identity();
    RecoverableState state = survivor.state();
    Set<Flag> all = flagsIn(place);
    Membership initial = identity.founding().record();
    if (initial == null || !identity.founding().mayHaveLog()) {
      return Source.blank(Kind.LOG, directory, identity.group(), path.toString(), all);
    }
    Ballot ballot = state.ballot();
    long highestTerm = Math.max(state.highestTerm(), ballot == null ? 0 : ballot.term());
    FoundingId id = FoundingId.of(initial);
    long last = state.last().index();
    // A group's first leader has a higher term than the entry that created the group.
    long term = highestTerm;
    List<Identity.Recovered> recoveries = new ArrayList<>(identity.past().recoveries());
    while (!recoveries.isEmpty() && term <= recoveries.getLast().entry().term()) {
      Identity.Recovered undone = recoveries.removeLast();
      id = undone.from();
      last = Math.min(last, undone.entry().index() - 1);
      term = entryAt(last).term();
    }
    for (Replacement one : recoveries.isEmpty() ? replacements : List.<Replacement>of()) {
      if (one.term() == term && !all.contains(Flag.RESTORED)) {
        id = one.from();
        last -= entryAt(last).term() == term ? 1 : 0;
        all.add(Flag.RESTORED);
      }
    }
    boolean hasRun = id.equals(identity.founding().id());
    if (!hasRun) {
      all.removeAll(Set.of(Flag.OPENS, Flag.VOTES, Flag.FENCED));
    }
    if (marks().outvotedIndex(id) > 0) {
      all.add(Flag.OUTVOTED);
    }
    return new Source(
        Kind.LOG,
        directory,
        identity.group(),
        path.toString(),
        id,
        entriesUpTo(last, hasRun),
        all,
        hasRun ? survivor.membership() : state.membershipAt(last, identity.list()),
        initial,
        0,
        new Source.Replica(
            identity.incarnation(),
            highestTerm,
            recoveries,
            evidence(initial, hasRun ? Long.MAX_VALUE : last)));
  }

  private Source.Evidence evidence(Membership initial, long lastIndex) {
    RecoverableState state = survivor.state();
    EntryId base = state.base();
    List<MembershipAt> memberships = new ArrayList<>();
    // The membership of a snapshot is no dropped change, so its index is not needed.
    memberships.add(new MembershipAt(EntryId.ZERO, state.membershipAt(base.index(), initial)));
    state.log().shape().memberships().stream()
        .filter(one -> one.id().index() > base.index() && one.id().index() <= lastIndex)
        .forEach(memberships::add);
    UnappliedMarker marker = marks().unappliedMarker();
    return new Source.Evidence(
        Math.max(base.index(), state.corruptSnapshotIndex()),
        state.usableFullSnapshot() != null,
        marker != null && marker.boot().equals(identity().current())
            ? marker.fromIndex()
            : Long.MAX_VALUE,
        ledTerm(),
        memberships);
  }

  /// A leader's vote for itself is durable before it leads (durability.md rule O4), and only a
  /// later term replaces that vote.
  private long ledTerm() {
    Ballot ballot = survivor.state().ballot();
    if (ballot == null || survivor.state().damage() != null) {
      return Long.MAX_VALUE;
    }
    return ballot.isFor(identity().node()) ? ballot.term() : ballot.term() - 1;
  }

  private Set<Flag> flagsIn(Set<Flag> place) {
    Set<Flag> all = EnumSet.noneOf(Flag.class);
    all.addAll(flags);
    all.addAll(place);
    if (survivor.state().log().hidesEnd()) {
      all.add(Flag.OPEN_ENDED);
    }
    if (marks().isRestoring()) {
      all.add(Flag.RESTORING);
    }
    if (survivor.state().needsDatabase()) {
      all.add(Flag.NEEDS_DATABASE);
    }
    if (survivor.hasDeparted()) {
      all.add(Flag.DEPARTED);
    }
    if (identity().fenced()) {
      all.add(Flag.FENCED);
      all.remove(Flag.OPENS);
    }
    return all;
  }

  private EntryId entryAt(long index) {
    EntryId base = survivor.state().base();
    return index <= base.index() ? base : new EntryId(index, survivor.state().termAt(index));
  }

  private Entries entriesUpTo(long index, boolean hasRun) {
    RecoverableState state = survivor.state();
    EntryId last = entryAt(index);
    List<EntryId> terms = new ArrayList<>(List.of(state.beforeKeptLog()));
    for (TermRun run : state.leadsToSnapshot() ? state.log().shape().runs() : List.<TermRun>of()) {
      if (run.first() <= last.index()) {
        terms.add(new EntryId(Math.min(run.last(), last.index()), run.term()));
      }
    }
    if (!hasRun) {
      // Its commit index may cover entries that the old group never committed.
      return new Entries(terms, state.base(), last.index(), last.term());
    }
    boolean isCut =
        flags.contains(Flag.OPEN_ENDED)
            || state.log().damage() != null
            || state.lastSeen() > last.index();
    // A later commit index may describe entries that replaced the intact ones in a lost block.
    long commit = isCut ? Math.min(state.log().commit(), last.index()) : state.commit();
    return new Entries(
        terms,
        entryAt(commit),
        Math.max(state.seenEnd(), last.index()),
        isCut ? state.highestTerm() : last.term());
  }

  /// Writes this replica's successor into a host directory, with the newest intact snapshots, the
  /// entries up to `lastIndex`, and then `appended`.
  void installIn(
      SharedLogEditor editor, Identity next, Ballot ballot, long lastIndex, EntryBatch appended)
      throws IOException {
    RecoverableState state = survivor.state();
    for (EntryId kept : state.keptSnapshots()) {
      editor.copySnapshot(snapshots.resolve(SnapshotNames.name(kept)), next.incarnation());
    }
    // The successor has the same state, so it must be distrusted for the same reason.
    FoundingId id = identity().founding().id();
    if (id != null && marks().outvotedIndex(id) > 0) {
      editor.marks(next.incarnation()).setOutvotedIndex(id, marks().outvotedIndex(id));
    }
    editor.install(
        next,
        ballot,
        new NewLog(state.beforeKeptLog(), state.baseTime(), lastIndex, appended),
        sharedEntries());
  }

  /// Returns the entries of a replica in a host directory.
  EntrySource sharedEntries() {
    return Objects.requireNonNull(entries);
  }
}
