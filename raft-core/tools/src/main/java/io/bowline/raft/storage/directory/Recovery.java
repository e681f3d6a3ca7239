package io.bowline.raft.storage.directory;

import static java.util.Objects.requireNonNull;

import io.bowline.raft.disk.Completion;
import io.bowline.raft.disk.internal.FailureLatch;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.Founding;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.Peer;
import io.bowline.raft.protocol.Ballot;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.EntryType;
import io.bowline.raft.storage.Identity;
import io.bowline.raft.storage.directory.disaster.Decision.Replace;
import io.bowline.raft.storage.log.LogDirectory;
import io.bowline.raft.storage.log.RecoverableLog;
import io.bowline.raft.storage.log.SegmentedLog;
import io.bowline.raft.storage.shared.offline.SharedLogEditor;
import io.bowline.raft.storage.snapshot.SnapshotFiles;
import io.bowline.raft.storage.snapshot.SnapshotNames;
import java.io.Closeable;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/// Turns one stopped replica into the only member of a new group (identity.md rule 19). The replica
/// and the group both get new IDs (incarnation and bootstrap ID), so that they cannot be confused
/// with the old ones. A membership with only this node is appended to the kept entries.
///
/// It writes only into the new directory of a plan, which is built again after a crash.
final class Recovery {
  private final StoppedReplica replica;
  private final RecoverableState state;
  private final String address;

  /// The appended membership entry.
  private final EntryId entry;

  Recovery(StoppedReplica replica, Replace decision) {
    this.replica = replica;
    this.state = replica.survivor().state();
    this.address = decision.recipe().end().directory().address();
    this.entry = new EntryId(decision.kept().index() + 1, decision.term());
  }

  /// Adds the new replica to a host directory.
  void writeTo(SharedLogEditor editor, RandomGenerator random) throws IOException {
    Identity next = identity(editor.newIncarnation(), random);
    EntryBatch own = soleMemberEntry(next, state.log().shape().lastTime());
    replica.installIn(editor, next, ballot(next), entry.index() - 1, own);
  }

  /// Changes a copy of the replica's own directory.
  void writeTo(OfflineDirectory copy, RandomGenerator random) throws IOException {
    // The plan has chosen a whole database or none, so the old restore marker says nothing.
    if (state.marks().isRestoring()) {
      copy.snapshots().marks().setRestoring(false);
    }
    RecoverableLog log = RecoverableState.of(copy).log(); // ours names the original's files
    Identity next = identity(Incarnation.draw(random), random);
    copy.begin(next, "disaster apply", ballot(next), Math.min(state.commit(), entry.index() - 1));
    // Delete corrupt snapshots, because they may cover entries that are being discarded.
    for (EntryId corrupt : state.corruptSnapshots()) {
      copy.disk.delete(
          copy.path.resolve(SnapshotFiles.DIRECTORY).resolve(SnapshotNames.name(corrupt)));
    }
    copy.snapshots().settle();
    if (log.damage() != null) {
      copy.log().truncateAtCorruption(log, next, random);
    }
    append(copy.log(), next, random);
    copy.end(next);
  }

  private void append(LogDirectory files, Identity next, RandomGenerator random)
      throws IOException {
    files.read(next, 0, 0, entry.term(), state.base(), state.base().index());
    SegmentedLog log = files.reopen(next, random, new FailureLatch());
    try (Closeable _ = log::close) {
      log.stopWaitingForSpace(); // fail on a full disk instead of waiting
      // If the log lacks the snapshot's last entry, discard the log and continue from the snapshot
      // (durability.md rule D-i).
      if (!log.contains(state.base())) {
        log.resetAfter(state.base(), state.baseTime());
      }
      EntryBatch own = soleMemberEntry(next, log.shape().lastTime());
      await(done -> log.append(List.of(own), 0, done));
      // Record the new entry as durable, so that later corruption is not mistaken for an
      // interrupted write (durability.md rule D-c).
      await(done -> log.idle(0, done));
    }
  }

  /// The new group gets the old group's initial settings, not its latest ones, because replicas
  /// that replay the kept log must start from the settings that applied at index 0.
  private Identity identity(Incarnation drawn, RandomGenerator random) {
    Identity old = replica.identity();
    Membership record = requireNonNull(old.founding().record());
    Member known = replica.survivor().asMember();
    Member self = known == null ? requireNonNull(old.list().member(old.node())) : known;
    Membership alone =
        new Membership(
            List.of(self.at(address).as(Member.Role.VOTER).withIncarnation(drawn)),
            record.settings());
    Identity.Past past = old.past().and(new Identity.Recovered(FoundingId.of(record), entry));
    return old.reborn(drawn, Founding.complete(alone), past, random.nextLong());
  }

  /// The new replica has voted for itself.
  private Ballot ballot(Identity next) {
    return new Ballot(entry.term(), new Peer(next.node(), next.incarnation()));
  }

  private EntryBatch soleMemberEntry(Identity next, long lastLogTime) {
    Membership record = requireNonNull(next.founding().record());
    byte[] alone =
        new Membership(record.members(), state.membershipAt(entry.index() - 1, record).settings())
            .encode();
    return EntryBatch.builder(entry, 1, alone.length, Math.max(lastLogTime, state.baseTime()))
        .add(EntryType.MEMBERSHIP, alone)
        .build();
  }

  static void await(Consumer<Completion> write) throws IOException {
    CompletableFuture<@Nullable IOException> done = new CompletableFuture<>();
    write.accept(done::complete);
    IOException failure = done.join();
    if (failure != null) {
      throw failure;
    }
  }
}
