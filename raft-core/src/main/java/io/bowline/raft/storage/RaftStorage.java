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

/**
 * The open durable state of one replica: identity, term and vote, log and snapshots.
 *
 * <p>The node's log stage, the serial task that performs its disk writes, calls {@link
 * #saveBallot}, {@link #append}, {@link #resetAfter}, {@link #idle} and {@link #saveLogEnd} one at
 * a time, each after the previous one has completed. Other threads may call {@link #read}
 * concurrently. A write may complete only when it would survive a power cut. After a write fails,
 * every later write must fail too (durability.md rule D-e).
 *
 * <p>A crash inside a write must leave a valid log: its indexes are contiguous, its terms and times
 * never decrease, and its recorded start is the entry just before its first one. The simplest way
 * is to make each call one transaction. {@link #append}, {@link #compact} and {@link #resetAfter}
 * each state which partial results are allowed.
 *
 * <p>To support snapshots, override {@link #snapshots} and {@link #resetAfter}, and follow the
 * rules of {@link StorageProvider#resume}. To free the log's space, also override {@link #compact}
 * and {@link #compactedIndex}. {@link StorageProvider} lists the limits of a custom storage.
 */
public interface RaftStorage extends AutoCloseable {
  /**
   * The maximum number of peers whose latest start (boot ID) is stored. It is four times the
   * maximum group size.
   */
  int MAX_REMEMBERED_PEERS = 256;

  /** Returns the replica's identity, including its current boot ID and bootstrap state. */
  Identity identity();

  /**
   * Saves the progress of bootstrap, in which the initial members agree to form the group. The new
   * state either replaces the proposed initial membership or marks it as agreed (identity.md rules
   * 2 to 4). Blocks until it is durable. Like {@link #remember} and {@link #fence}, it may be
   * called concurrently with any other method.
   *
   * @throws StorageException if the state could not be made durable
   * @throws IllegalStateException if bootstrap is already complete
   */
  void saveFounding(Founding next) throws StorageException;

  /**
   * Like {@link #saveFounding}, but may return early and call {@code done} from another thread, so
   * that many groups can share an fsync. The default blocks. The node repeats the call after a
   * {@linkplain StorageException#isRetryable retryable} failure.
   */
  default void saveFoundingAsync(Founding next, Completion done) {
    done.after(() -> saveFounding(next));
  }

  /**
   * Returns the latest boot ID (start counter and nonce) of each peer passed to {@link #remember}.
   * The handshake uses them to detect a peer restored from an old copy (identity.md rule 11).
   */
  Map<Incarnation, BootId> remembered();

  /**
   * Returns the newest boot ID (start counter and nonce) that any group sharing this storage has
   * durably recorded for a peer's data directory, even if this group has never met the peer. When
   * the peer connects, the node checks it against this value before calling {@link #remember}.
   * Otherwise a peer restored from an old backup could overwrite the record that exposes it. Called
   * from any thread; must not block. A storage that wraps another must forward this call.
   *
   * @param peer the unique ID of the peer's replica
   * @return {@code null} if none is known or, by default, if groups do not share boot IDs
   */
  default @Nullable BootId sharedBootId(Incarnation peer) {
    return null;
  }

  /**
   * Durably stores a peer's latest boot ID (start counter and nonce), so that the node can later
   * detect if that peer was restored from an old copy. If {@link #MAX_REMEMBERED_PEERS} other peers
   * are stored, evicts the least recently updated one that is not a member.
   *
   * @param isMember tests whether a peer is in the current membership
   * @return the ID of the evicted peer, or {@code null}
   * @throws StorageException if the boot ID could not be made durable
   */
  @Nullable Incarnation remember(Incarnation of, BootId pair, Predicate<Incarnation> isMember)
      throws StorageException;

  /**
   * Like {@link #remember}, with the threading and retries of {@link #saveFoundingAsync}.
   *
   * @param done receives the evicted peer and the failure; each is {@code null} if there is none
   */
  default void rememberAsync(
      Incarnation of,
      BootId pair,
      Predicate<Incarnation> isMember,
      BiConsumer<@Nullable Incarnation, @Nullable IOException> done) {
    Incarnation evicted;
    try {
      evicted = remember(of, pair, isMember);
    } catch (StorageException e) {
      done.accept(null, e);
      return;
    }
    done.accept(evicted, null);
  }

  /**
   * Returns the archive of this replica's own boot IDs. Without one, the node refuses a peer that
   * remembers a start older than the history in {@link #identity}. Called from any thread; must not
   * block. A storage that wraps another must forward this call.
   *
   * @return {@code null} by default
   */
  default @Nullable BootArchive bootArchive() {
    return null;
  }

  /**
   * Durably bars this replica from running, because it was restored from an old copy and may have
   * forgotten votes or entries (identity.md rule 12). The storage then rejects writes and cannot be
   * reopened as the same replica. If several groups share the directory, every replica that was
   * copied together with this one is barred too.
   *
   * @param why the reason for the operator, including the peer that detected the copy
   * @throws StorageException if the fence could not be made durable
   */
  void fence(String why) throws StorageException;

  /** Returns the term and vote as they were when the storage was opened. */
  Ballot ballot();

  /**
   * Returns a summary of the log as it was when opened. All its entries are durable (durability.md
   * rule D-h).
   */
  LogShape log();

  /**
   * Returns an index up to which {@link #log} is committed, such as one that {@link #append} was
   * given. A restarted replica applies that far without a leader. A wrapper should forward this.
   *
   * @return at most the last index of the log; by default 0
   */
  default long storedCommitIndex() {
    return 0;
  }

  /**
   * Returns the findings of crash recovery, for the operator. A storage with nothing to report
   * returns {@link RecoveryReport#FRESH}.
   */
  RecoveryReport report();

  /**
   * Makes the term and vote durable. A crash must leave either the old pair or the new one, never
   * the term of one with the vote of the other. The built-in storage also keeps a second copy, to
   * survive corruption (durability.md rule F5).
   *
   * @throws IllegalStateException if bootstrap is not complete (durability.md rule O2)
   */
  void saveBallot(Ballot ballot, Completion done);

  /**
   * Makes the batches durable, in order. Each batch either extends the log or replaces the whole
   * suffix from its first index, even if that suffix is longer than the batch or belongs to an
   * earlier batch of this call. A batch may span several terms. No entry's term may exceed the
   * durable term (durability.md rule O2).
   *
   * <p>A crash may leave the old log, or the result of appending any prefix of the new entries. It
   * must never leave an old entry after a new one, so delete the old suffix in the same transaction
   * that writes the first entry that replaces it.
   *
   * @param commitIndex the current commit index, which the storage may keep for {@link
   *     #storedCommitIndex}
   * @throws IllegalArgumentException if the indexes leave a gap, or a term or time decreases
   * @throws IllegalStateException if bootstrap is not complete (durability.md rule O2)
   */
  void append(List<EntryBatch> batches, long commitIndex, Completion done);

  /**
   * Signals that the group is idle. The storage only has to complete the call. The built-in storage
   * also records that its last write was durable, so that recovery can distinguish later corruption
   * from a torn write (durability.md rule D-c).
   */
  void idle(Completion done);

  /**
   * Like {@link #idle(Completion)}, and may also store the commit index for {@link
   * #storedCommitIndex}. A wrapper should forward this.
   */
  default void idle(long commitIndex, Completion done) {
    idle(done);
  }

  /**
   * Returns whether the log is durable beyond the point that {@link #saveLogEnd} has recorded. The
   * node asks at its start and after each completed write. Must not block. A wrapper should forward
   * this method and {@link #saveLogEnd}.
   *
   * @return false by default, so that {@link #saveLogEnd} is never called
   */
  default boolean hasUnsavedLogEnd() {
    return false;
  }

  /**
   * Records, apart from the log, how far the log is durable. A start after a crash can then detect
   * that the end of the log is missing (durability.md rule D-c). While {@link #hasUnsavedLogEnd} is
   * true, the node calls this once every five seconds. A storage that lacks space should complete
   * the call without saving, because a failure halts the node.
   */
  default void saveLogEnd(Completion done) {
    done.completed(null);
  }

  /** Notified when the storage runs out of disk space and when space is available again. */
  @FunctionalInterface
  interface DiskSpaceListener {
    /**
     * Reports that disk space has run out, or that it is available again if {@code lack} is {@code
     * null}. Called on any thread; must not block.
     */
    void diskSpaceChanged(@Nullable IOException lack);
  }

  /**
   * Sets the listener for a full disk; called before the first write. Failing to reserve space for
   * future entries damages no data, so it is reported to this listener and is not fatal
   * (durability.md rule D-e). The node then transfers leadership and refuses proposals until space
   * is available.
   *
   * <p>A storage that cannot wait for space may ignore the listener and fail the write, which halts
   * the node. {@link #retryAllocation} and {@link #stopWaitingForSpace} then have nothing to do.
   */
  void onDiskSpace(DiskSpaceListener listener);

  /**
   * Sets a listener for fatal errors that did not arise from this group's own calls, as can happen
   * in a shared log (durability.md rule D-e). The listener is called on any thread and must not
   * block. An error that occurred before this call must be reported too; reporting it twice is
   * harmless.
   */
  default void onFailure(Consumer<IOException> listener) {}

  /**
   * Sets a listener for the attempts to free the space of compacted entries, which the node's
   * status shows. It receives the error of a failed attempt that will be retried, and null after a
   * success. The listener is called on any thread. A wrapper should forward this method.
   */
  default void onCleanup(Consumer<@Nullable String> listener) {}

  /**
   * Retries allocating disk space. The node calls this periodically while the disk is full, even
   * during an append, because an append that lacks space stays pending until this call finds some.
   */
  void retryAllocation();

  /**
   * Makes pending and future appends fail instead of waiting for disk space. Called before closing.
   * Otherwise an append on a full disk could delay the close, and the release of the directory
   * lock, forever.
   */
  void stopWaitingForSpace();

  /**
   * Reads entries from {@code firstIndex}: at most {@code maxBytes} of encoded entries, but at
   * least one. The result is empty if the log ends earlier, and may omit entries whose append has
   * not completed.
   *
   * <p>The result must also be empty if {@link #compact} or {@link #resetAfter} has discarded the
   * entry at {@code firstIndex}. Such reads are normal, because they race with both methods. If
   * either overtakes a read in progress, the read returns the old entries or an empty batch. An
   * exception would halt the node, and a batch must never start at another index.
   *
   * <p>The node keeps the result and passes it to other threads, so a later read must not reuse its
   * bytes.
   *
   * @throws StorageException if the entries are unreadable or corrupt
   */
  EntryBatch read(long firstIndex, long maxBytes) throws StorageException;

  /**
   * Returns the snapshot store, or null if snapshots are unsupported and the log is never
   * compacted. Always return the same instance, and close it in {@link #close}.
   */
  default @Nullable SnapshotFiles snapshots() {
    return null;
  }

  /**
   * Allows the storage to discard entries up to {@code upTo}, inclusive. It may discard fewer, or
   * none, and the index may already be compacted. It must keep the index, term and time of the last
   * discarded entry for {@link #log}.
   *
   * <p>A crash may undo all or part of a compaction, even after this call has returned, but the
   * log's recorded start must match its first entry. Delete entries and record the new start in one
   * transaction. A large compaction may take several such transactions, oldest entries first.
   *
   * <p>The node calls this between log writes, or during one while the storage {@linkplain
   * #onDiskSpace lacks space}. It may block. An exception halts the node, so log a failure instead,
   * and retry on the next call.
   */
  default void compact(long upTo) {}

  /**
   * Lists the files, other than snapshots, that the host's scrubber should verify and repair.
   * Called from any thread; must not block. A storage that wraps another should forward this call.
   *
   * @return no files by default
   */
  default List<StoredFile> storedFiles() {
    return List.of();
  }

  /** Returns the log's size on disk in bytes. Callable from any thread. */
  default long logBytes() {
    return 0;
  }

  /**
   * Returns whether {@link #saveBallot}, {@link #append}, {@link #resetAfter}, {@link #idle},
   * {@link #compact} and {@link #retryAllocation} are non-blocking. If so, they are called directly
   * on the thread that produces the work, still one at a time.
   *
   * @return a constant value; false by default
   */
  default boolean isNonBlocking() {
    return false;
  }

  /**
   * Returns the free disk space in bytes, or {@link Long#MAX_VALUE} if unknown. Callable from any
   * thread.
   */
  default long usableBytes() {
    return Long.MAX_VALUE;
  }

  /** Estimates the bytes on disk of the entries from {@code index} on. Callable from any thread. */
  default long bytesFrom(long index) {
    return 0;
  }

  /**
   * Returns the index just before the first entry that compaction has retained. The node calls this
   * on the log stage after {@link #compact}, and expects {@link #read} to find every later entry.
   */
  default long compactedIndex() {
    return 0;
  }

  /**
   * Discards the entire log and restarts it after the given snapshot, which is already durable.
   * Entries after the snapshot's index go too, because they may conflict with it. The snapshot's
   * last entry and time become {@link LogShape#before} and {@link LogShape#lastTime}. Called by the
   * log stage under the same rules as {@link #append}.
   *
   * <p>A crash must leave either the old log, which {@link StorageProvider#resume} then discards,
   * or the empty new one. It must never leave an old entry after the new start.
   */
  default void resetAfter(SnapshotMeta snapshot, Completion done) {
    throw new IllegalStateException("this storage does not support snapshots");
  }

  /**
   * Releases the storage's files and its lock, so that it can be opened again. Completed writes are
   * already durable, so nothing has to be written. The built-in storage also records how far the
   * log is durable, so that the next start can detect lost data (durability.md rule F5).
   */
  @Override
  void close();
}
