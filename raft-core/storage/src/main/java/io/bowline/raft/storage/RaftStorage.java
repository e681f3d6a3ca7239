package io.bowline.raft.storage;

import io.bowline.raft.disk.Completion;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.Founding;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.protocol.Ballot;
import io.bowline.raft.protocol.BootId;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.LogShape;
import io.bowline.raft.protocol.SnapshotMeta;
import io.bowline.raft.storage.snapshot.SnapshotFiles;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// The open durable state of one replica: identity, term and vote, log and snapshots.
///
/// The node's log stage, the serial task that performs its disk writes, calls [#saveBallot],
/// [#append], [#resetAfter], [#idle] and [#saveLogEnd] one at a time, each after the previous one
/// has completed. Other threads may call [#read] concurrently. A write may complete only when it
/// would survive a power cut. After a write fails, every later write must fail too (durability.md
/// rule D-e).
///
/// A crash inside a write must leave a valid log: its indexes are contiguous, its terms and times
/// never decrease, and its recorded start is the entry just before its first one. The simplest way
/// is to make each call one transaction. [#append], [#compact] and [#resetAfter] each state which
/// partial results are allowed.
///
/// No method has a default, so that the compiler finds what a wrapper fails to forward. An optional
/// method says what a storage without that feature does. To free the log's space, implement
/// [#compact] and [#compactedIndex]. [StorageProvider] lists the limits of a custom storage.
public interface RaftStorage extends AutoCloseable {
  /// The maximum number of peers whose latest boot ID is stored. It is four times the maximum group
  /// size.
  int MAX_REMEMBERED_PEERS = 256;

  /// Returns the replica's identity, including its current boot ID and bootstrap state.
  Identity identity();

  /// Saves the progress of bootstrap, in which the initial members agree to form the group. The new
  /// state either replaces the proposed initial membership or marks it as agreed (identity.md rules
  /// 2 to 4). Blocks until it is durable. Like [#remember] and [#fence], it may be called
  /// concurrently with any other method.
  ///
  /// @throws StorageException if the state could not be made durable
  /// @throws IllegalStateException if bootstrap is already complete
  void saveFounding(Founding next) throws StorageException;

  /// Like [#saveFounding], but may return early and call `done` from another thread, so that many
  /// groups can share an fsync. A simple storage calls `done.after(() -> saveFounding(next))`. The
  /// node repeats the call after a [retryable][StorageException#isRetryable] failure.
  void saveFoundingAsync(Founding next, Completion done);

  /// Returns the latest boot ID of each peer passed to [#remember]. The handshake uses them to
  /// detect a peer restored from an old copy (identity.md rule 11).
  Map<Incarnation, BootId> remembered();

  /// Returns the newest boot ID that any group sharing this storage has durably recorded for a
  /// peer's data directory, even if this group has never met the peer. When the peer connects, the
  /// node checks it against this value before calling [#remember]. Otherwise a peer restored from
  /// an old backup could overwrite the record that exposes it. Called from any thread; must not
  /// block.
  ///
  /// @param peer the unique ID of the peer's replica
  /// @return `null` if none is known, or if groups do not share boot IDs
  @Nullable BootId sharedBootId(Incarnation peer);

  /// Durably stores a peer's latest boot ID, so that the node can later detect if that peer was
  /// restored from an old copy. If [#MAX_REMEMBERED_PEERS] other peers are stored, evicts the least
  /// recently updated one that is not a member.
  ///
  /// @param isMember tests whether a peer is in the current membership
  /// @return the ID of the evicted peer, or `null`
  /// @throws StorageException if the boot ID could not be made durable
  @Nullable Incarnation remember(Incarnation of, BootId bootId, Predicate<Incarnation> isMember)
      throws StorageException;

  /// Like [#remember], with the threading and retries of [#saveFoundingAsync]. A simple storage
  /// calls [#rememberAndReport].
  ///
  /// @param done receives the evicted peer and the failure; each is `null` if there is none
  void rememberAsync(
      Incarnation of,
      BootId bootId,
      Predicate<Incarnation> isMember,
      BiConsumer<@Nullable Incarnation, @Nullable IOException> done);

  /// Implements [#rememberAsync] with a blocking call of [#remember].
  static void rememberAndReport(
      RaftStorage storage,
      Incarnation of,
      BootId bootId,
      Predicate<Incarnation> isMember,
      BiConsumer<@Nullable Incarnation, @Nullable IOException> done) {
    Incarnation evicted;
    try {
      evicted = storage.remember(of, bootId, isMember);
    } catch (StorageException e) {
      done.accept(null, e);
      return;
    }
    done.accept(evicted, null);
  }

  /// Returns the archive of this replica's own boot IDs. Without one, the node refuses a peer that
  /// remembers a start older than the history in [#identity]. Called from any thread; must not
  /// block.
  ///
  /// @return `null` if the storage has no archive
  @Nullable BootArchive bootArchive();

  /// Durably bars this replica from running, because it was restored from an old copy and may have
  /// forgotten votes or entries (identity.md rule 12). The storage then rejects writes and cannot
  /// be reopened as the same replica. If several groups share the directory, every replica that was
  /// copied together with this one is barred too.
  ///
  /// @param why the reason for the operator, including the peer that detected the copy
  /// @throws StorageException if the fence could not be made durable
  void fence(String why) throws StorageException;

  /// Returns the term and vote as they were when the storage was opened.
  Ballot ballot();

  /// Returns a summary of the log as it was when opened. All its entries are durable (durability.md
  /// rule D-h).
  LogShape log();

  /// Returns an index up to which [#log] is committed, such as one that [#append] was given. A
  /// restarted replica applies that far without a leader.
  ///
  /// @return at most the last index of the log, or 0 if the storage keeps none
  long storedCommitIndex();

  /// Returns the findings of crash recovery, for the operator. A storage with nothing to report
  /// returns [RecoveryReport#FRESH].
  RecoveryReport report();

  /// Makes the term and vote durable. A crash must leave either the old pair or the new one, never
  /// the term of one with the vote of the other. The built-in storage also keeps a second copy, to
  /// survive corruption (durability.md rule F5).
  ///
  /// @throws IllegalStateException if bootstrap is not complete (durability.md rule O2)
  void saveBallot(Ballot ballot, Completion done);

  /// Makes the batches durable, in order. Each batch either extends the log or replaces the whole
  /// suffix from its first index, even if that suffix is longer than the batch or belongs to an
  /// earlier batch of this call. A batch may span several terms. No entry's term may exceed the
  /// durable term (durability.md rule O2).
  ///
  /// A crash may leave the old log, or the result of appending any prefix of the new entries. It
  /// must never leave an old entry after a new one, so delete the old suffix in the same
  /// transaction that writes the first entry that replaces it.
  ///
  /// @param commitIndex the current commit index, which the storage may keep for
  ///   [#storedCommitIndex]
  /// @throws IllegalArgumentException if the indexes leave a gap, or a term or time decreases
  /// @throws IllegalStateException if bootstrap is not complete (durability.md rule O2)
  void append(List<EntryBatch> batches, long commitIndex, Completion done);

  /// Signals that the group is idle. The storage only has to complete the call. The built-in
  /// storage also records that its last write was durable, so that recovery can distinguish later
  /// corruption from a torn write (durability.md rule D-c).
  ///
  /// @param commitIndex the current commit index, which the storage may keep for
  ///   [#storedCommitIndex]
  void idle(long commitIndex, Completion done);

  /// Returns whether the log is durable beyond the point that [#saveLogEnd] has recorded. The node
  /// asks at its start and after each completed write. Must not block.
  ///
  /// @return false if the storage records no such point; [#saveLogEnd] is then never called
  boolean hasUnsavedLogEnd();

  /// Records, apart from the log, how far the log is durable. A start after a crash can then detect
  /// that the end of the log is missing (durability.md rule D-c). While [#hasUnsavedLogEnd] is
  /// true, the node calls this once every five seconds. A storage that lacks space should complete
  /// the call without saving, because a failure halts the node.
  void saveLogEnd(Completion done);

  /// Notified when the storage runs out of disk space and when space is available again.
  @FunctionalInterface
  interface DiskSpaceListener {
    /// Reports that disk space has run out, or that it is available again if `shortage` is `null`.
    /// Called on any thread; must not block.
    void diskSpaceChanged(@Nullable IOException shortage);
  }

  /// Sets the listener for a full disk; called before the first write. Failing to reserve space for
  /// future entries damages no data, so it is reported to this listener and is not fatal
  /// (durability.md rule D-e). The node then transfers leadership and refuses proposals until space
  /// is available.
  ///
  /// A storage that cannot wait for space may ignore the listener and fail the write, which halts
  /// the node. [#retryAllocation] and [#stopWaitingForSpace] then have nothing to do.
  void onDiskSpace(DiskSpaceListener listener);

  /// Sets a listener for fatal errors that did not arise from this group's own calls, as can happen
  /// in a shared log (durability.md rule D-e). The listener is called on any thread and must not
  /// block. An error that occurred before this call must be reported too; reporting it twice is
  /// harmless. A storage of one group may ignore the listener.
  void onFailure(Consumer<IOException> listener);

  /// Sets a listener for the attempts to free the space of compacted entries, which the node's
  /// status shows. It receives the error of a failed attempt that will be retried, and null after a
  /// success. The listener is called on any thread, and a storage may ignore it.
  void onCleanup(Consumer<@Nullable String> listener);

  /// Retries allocating disk space. The node calls this periodically while the disk is full, even
  /// during an append, because an append that lacks space stays pending until this call finds some.
  void retryAllocation();

  /// Makes pending and future appends fail instead of waiting for disk space. Called before
  /// closing. Otherwise an append on a full disk could delay the close, and the release of the
  /// directory lock, forever.
  void stopWaitingForSpace();

  /// Reads entries from `firstIndex`: at most `maxBytes` of encoded entries, but at least one. The
  /// result is empty if the log ends earlier, and may omit entries whose append has not completed.
  ///
  /// The result must also be empty if [#compact] or [#resetAfter] has discarded the entry at
  /// `firstIndex`. Such reads are normal, because they race with both methods. If either overtakes
  /// a read in progress, the read returns the old entries or an empty batch. An exception would
  /// halt the node, and a batch must never start at another index.
  ///
  /// The node keeps the result and passes it to other threads, so a later read must not reuse its
  /// bytes.
  ///
  /// @throws StorageException if the entries are unreadable or corrupt
  EntryBatch read(long firstIndex, long maxBytes) throws StorageException;

  /// Returns the snapshot store, which also keeps the replica's marks, such as that it is outvoted.
  /// Always return the same instance, and close it in [#close].
  SnapshotFiles snapshots();

  /// Allows the storage to discard entries up to `upTo`, inclusive. It may discard fewer, or none,
  /// and the index may already be compacted. It must keep the index, term and time of the last
  /// discarded entry for [#log].
  ///
  /// A crash may undo all or part of a compaction, even after this call has returned, but the log's
  /// recorded start must match its first entry. Delete entries and record the new start in one
  /// transaction. A large compaction may take several such transactions, oldest entries first.
  ///
  /// The node calls this between log writes, or during one while the storage [lacks
  /// space][#onDiskSpace]. It may block. An exception halts the node, so log a failure instead, and
  /// retry on the next call.
  void compact(long upTo);

  /// Lists the files, other than snapshots, that the host's scrubber should verify and repair.
  /// Called from any thread; must not block.
  ///
  /// @return an empty list if the storage has no such files
  List<StoredFile> storedFiles();

  /// Returns the log's size on disk in bytes, or 0 if unknown. Callable from any thread.
  long logBytes();

  /// Returns whether [#saveBallot], [#append], [#resetAfter], [#idle], [#compact] and
  /// [#retryAllocation] are non-blocking. If so, they are called directly on the thread that
  /// produces the work, still one at a time.
  ///
  /// @return a constant value. False is always safe
  boolean isNonBlocking();

  /// Returns the free disk space in bytes, or [Long#MAX_VALUE] if unknown. Callable from any
  /// thread.
  long usableBytes();

  /// Estimates the bytes on disk of the entries from `index` on, or returns 0 if unknown. Callable
  /// from any thread.
  long bytesFrom(long index);

  /// Returns the index just before the first entry that compaction has retained. The node calls
  /// this on the log stage after [#compact], and expects [#read] to find every later entry. A
  /// storage that never compacts returns 0.
  long compactedIndex();

  /// Discards the entire log and restarts it after the given snapshot, which is already durable.
  /// Entries after the snapshot's index go too, because they may conflict with it. The snapshot's
  /// last entry and time become [LogShape#before] and [LogShape#lastTime]. Called by the log stage
  /// under the same rules as [#append].
  ///
  /// A crash must leave either the old log, which [StorageProvider#resume] then discards, or the
  /// empty new one. It must never leave an old entry after the new start.
  void resetAfter(SnapshotMeta snapshot, Completion done);

  /// Releases the storage's files and its lock, so that it can be opened again. Completed writes
  /// are already durable, so nothing has to be written. The built-in storage also records how far
  /// the log is durable, so that the next start can detect lost data (durability.md rule F5).
  @Override
  void close();
}
