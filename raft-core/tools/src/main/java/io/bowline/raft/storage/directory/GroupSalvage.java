package io.bowline.raft.storage.directory;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.Founding;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.protocol.Ballot;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.SnapshotMeta;
import io.bowline.raft.storage.Identity;
import io.bowline.raft.storage.directory.disaster.Source.Flag;
import io.bowline.raft.storage.group.ExpectedLogBounds;
import io.bowline.raft.storage.shared.DestroyJournal;
import io.bowline.raft.storage.shared.offline.SalvagedLog;
import io.bowline.raft.storage.shared.offline.SalvagedReplica;
import io.bowline.raft.storage.shared.offline.SharedLogEditor;
import java.io.IOException;
import java.util.EnumSet;
import java.util.Objects;
import java.util.Set;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/// Decides what a [HostSalvage] does with one replica, and writes its successor.
final class GroupSalvage {
  /// Stored by earlier releases, so the text must not change.
  static final String SOLE_VOTER_FENCE =
      "it is the salvaged copy of a fenced sole voter, which only bowline recover can revive";

  private final SalvagedReplica replica;
  private final Survivor survivor;
  private final Identity old;
  private final RecoverableState state;

  private GroupSalvage(SalvagedReplica replica, Survivor survivor) {
    this.replica = replica;
    this.survivor = survivor;
    this.old = survivor.identity();
    this.state = survivor.state();
  }

  /// Returns null if too little is known about the replica to give it an identity.
  static @Nullable GroupSalvage of(
      Disk disk, SalvagedLog log, SalvagedReplica replica, DestroyJournal destroys)
      throws IOException {
    RecoverableState state = RecoverableState.of(disk, replica);
    Identity identity = identity(log, replica, state);
    if (identity == null) {
      return null;
    }
    if (identity.list().member(log.node()) == null) {
      throw new IllegalArgumentException(
          "group '"
              + identity.group()
              + "' was not stored by node "
              + log.node()
              + ": check --node");
    }
    boolean destroyBegun = destroys.contains(identity.group());
    return new GroupSalvage(replica, new Survivor(identity, state, destroyBegun));
  }

  /// Returns the replica's identity. A replica stores a term only after bootstrap has completed, so
  /// an identity that says otherwise was superseded in a lost block.
  private static @Nullable Identity identity(
      SalvagedLog log, SalvagedReplica replica, RecoverableState state) {
    Identity found = replica.identity();
    SnapshotMeta snapshot = state.snapshot();
    GroupId group = replica.group();
    Identity unverified = replica.unverifiedIdentity();
    if (found == null && unverified != null) {
      group = unverified.group();
      // Until its next snapshot, a recovered group has one with the old bootstrap record.
      if (snapshot == null
          || snapshot.founding().equals(unverified.founding().record())
          || !unverified.past().recoveries().isEmpty()) {
        found = unverified;
      }
    }
    if (found == null && group != null && snapshot != null) {
      Member self =
          state.membershipAt(state.last().index(), snapshot.founding()).member(log.node());
      if (self != null) {
        Membership list = Membership.of(self.as(Member.Role.VOTER));
        found =
            Identity.begun(
                log.cluster(), group, log.node(), replica.incarnation(), list, Founding.JOINING, 0);
      }
    }
    if (found == null || found.founding().mayHaveLog() || state.highestTerm() == 0) {
      return found;
    }
    Membership record = snapshot == null ? found.founding().record() : snapshot.founding();
    if (record == null
        && found.founding().equals(Founding.FRESH)
        && found.list().members().size() == 1) {
      record = found.list().naming(found.node(), found.incarnation());
    }
    return record == null ? found : found.movedTo(Founding.complete(record));
  }

  /// A sole voter cannot rejoin, for the reason given in [Renewal].
  private boolean canRejoin() {
    if (SOLE_VOTER_FENCE.equals(old.fence())) {
      return false;
    }
    if (!old.founding().isComplete() || !isOnlyVoter()) {
      return true;
    }
    // The lost entries may have added other voters, which would still be running.
    boolean mayHaveGrown =
        (losesEntries() || replica.mayHaveHeldMore()) && replica.hasPeers(survivor.membership());
    return !old.fenced() && (mayHaveGrown || survivor.hasDeparted());
  }

  private boolean isOnlyVoter() {
    return ExpectedLogBounds.isOnlyVoter(old, survivor.membership());
  }

  /// A log is useless without the bootstrap record of the group that wrote it.
  private EntryId last() {
    return old.founding().mayHaveLog() ? state.last() : EntryId.ZERO;
  }

  private boolean losesEntries() {
    return state.lastSeen() > last().index();
  }

  GroupId id() {
    return old.group();
  }

  /// Describes the old replica for a disaster's plan, which alone may recover a sole voter.
  StoppedReplica asStoppedReplica() {
    Set<Flag> flags = EnumSet.noneOf(Flag.class);
    if (canRejoin()) {
      flags.add(Flag.OPENS);
    }
    if (replica.mayHaveHeldMore()) {
      flags.add(Flag.OPEN_ENDED);
    }
    if (replica.identity() == null && replica.unverifiedIdentity() != null) {
      flags.add(Flag.UNVERIFIED);
    }
    return new StoppedReplica(survivor, replica.snapshotDirectory(), replica::read, flags);
  }

  /// Says what the group keeps, and what it may lose. [SalvageRecords] reads this text.
  String describe() {
    String loss;
    if (losesEntries()) {
      loss =
          "LOSES "
              + (last().index() + 1)
              + "-"
              + state.lastSeen()
              + (replica.mayHaveHeldMore() ? " and any later ones" : "");
    } else {
      loss = replica.mayHaveHeldMore() ? "MAY LOSE later ones" : "loses none";
    }
    return "keeps entries up to " + last() + " and " + loss;
  }

  /// Writes the renewed replica.
  void install(SharedLogEditor editor, RandomGenerator random) throws IOException {
    Founding joining = Founding.JOINING;
    long term = 0;
    if (old.founding().mayHaveLog()) {
      joining = Founding.rejoining(Objects.requireNonNull(old.founding().record()));
      term = state.highestTerm();
    }
    Identity.Past past = new Identity.Past(true, old.past().recoveries());
    Identity next = old.reborn(editor.newIncarnation(), joining, past, random.nextLong());
    editor.copyRestoreMarker(replica.snapshotDirectory(), next.incarnation());
    asStoppedReplica()
        .installIn(editor, next, new Ballot(term, null), last().index(), EntryBatch.EMPTY);
  }
}
