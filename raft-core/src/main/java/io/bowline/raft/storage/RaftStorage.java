package io.bowline.raft.storage;

import io.bowline.raft.disk.Completion;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.Ballot;
import io.bowline.raft.model.EntryBatch;
import io.bowline.raft.model.Founding;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.LogShape;
import io.bowline.raft.model.SnapshotMeta;
import io.bowline.raft.model.StartPair;
import io.bowline.raft.storage.snapshot.SnapshotFiles;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * One group's durable state, open. {@link #saveBallot}, {@link #append} and {@link #idle} are
 * called by the log stage, one at a time: the next only when the one before has completed. {@link
 * #read} may be called beside them from other threads. After a failed completion the storage is
 * poisoned: every later write fails (durability D-e).
 */
public interface RaftStorage extends AutoCloseable {
  /** So many starts are remembered: a membership names a quarter as many. */
  int MOST_REMEMBERED = 256;

  /** The owner of this directory, with this start, and how far its founding is now. */
  Identity identity();

  /**
   * Goes on in the founding (identity 2 to 4): a record in place of an earlier one, or that it is
   * complete. Durable on return; blocks, and may be called beside all other calls, as {@link
   * #remember} and {@link #fence} may.
   *
   * @throws StorageException if it is not durable now
   * @throws IllegalStateException if it is complete already: it never takes another record
   */
  void saveFounding(Founding next) throws StorageException;

  /** The newest start of each incarnation that was given to {@link #remember} (identity 11). */
  Map<Incarnation, StartPair> remembered();

  /**
   * Returns the newest boot ID of a peer's directory that any group sharing this storage has made
   * durable, even if this group has never met the peer. The handshake checks the peer against it
   * before calling {@link #remember}, so that a restored copy cannot overwrite the shared record.
   * Called from any thread; must not block. A storage that wraps another must forward this call.
   *
   * @param peer the incarnation of the peer's replica
   * @return {@code null} if none is known or, by default, if groups do not share boot IDs
   */
  default @Nullable StartPair sharedBootId(Incarnation peer) {
    return null;
  }

  /**
   * Keeps the newest start of an incarnation. Where {@link #MOST_REMEMBERED} others are kept, the
   * one whose start was given longest ago makes place, of those that are no members.
   *
   * @param isMember whether the membership in force names an incarnation
   * @return the incarnation that was forgotten; {@code null} if none was
   * @throws StorageException if it is not durable now
   */
  @Nullable Incarnation remember(Incarnation of, StartPair pair, Predicate<Incarnation> isMember)
      throws StorageException;

  /**
   * Writes down that this directory is a copy (identity 12): it takes no more writes, and is never
   * opened again by this incarnation. In a host directory, this fences every replica that was
   * copied together with this one.
   *
   * @param why for the operator, with the node that said so
   * @throws StorageException if it is not durable now
   */
  void fence(String why) throws StorageException;

  /** The ballot as recovered. */
  Ballot ballot();

  /** The log as recovered; all of it is durable (durability D-h). */
  LogShape log();

  /** What recovery found, for the operator. */
  RecoveryReport report();

  /**
   * Makes term and vote durable, in both copies (durability F5).
   *
   * @throws IllegalStateException before the founding is complete (durability O2)
   */
  void saveBallot(Ballot ballot, Completion done);

  /**
   * One group commit. Each batch follows the one before it, or overwrites from its first index on
   * (durability F6); terms are never above the durable ballot's (durability O2).
   *
   * @param commitIndex the commit index now: a hint for the block header
   * @throws IllegalArgumentException if indexes leave a gap, or a term or a time falls
   * @throws IllegalStateException before the founding is complete (durability O2)
   */
  void append(List<EntryBatch> batches, long commitIndex, Completion done);

  /** The group fell idle: time for the small sync block of durability D-c. */
  void idle(Completion done);

  /** Is told when the disk has no room to prepare for more entries, and when it has some again. */
  @FunctionalInterface
  interface RoomListener {
    /** {@code lack} is {@code null} if there is room; from any thread, must only hand over. */
    void room(@Nullable IOException lack);
  }

  /**
   * Is told when room for more entries cannot be prepared: no failed write (durability D-e), the
   * node refuses proposals and hands leadership over until there is room again. Set before the
   * first write.
   */
  void onRoom(RoomListener listener);

  /**
   * Is told, from any thread, when the storage is poisoned by something else than a call of this
   * group: one that shares its files with other groups (durability D-e). Must only hand over.
   */
  default void onFailure(Consumer<IOException> listener) {}

  /**
   * Tries again to prepare room: for the log stage to call now and then while there is none, also
   * while an append has not completed, for one that found no room waits for this call.
   */
  void seekRoom();

  /**
   * The log stage will close: an append that waits for room fails, and so does one that finds none
   * from now on. Otherwise a full disk would keep its directory locked until there is room.
   */
  void waitNoLonger();

  /**
   * Entries from {@code firstIndex} on, at most {@code maxBytes} of frames but at least one entry;
   * empty if the log ends before. May miss entries whose append has not completed.
   *
   * @throws StorageException if they cannot be read intact
   */
  EntryBatch read(long firstIndex, long maxBytes) throws StorageException;

  /** The group's snapshots in this place; null if it keeps none, so that its log never ends. */
  default @Nullable SnapshotFiles snapshots() {
    return null;
  }

  /**
   * Entries up to that index are no longer needed: removes what holds nothing else. Called by the
   * log stage between two writes; blocks. A failure is told, and made good at the next call.
   */
  default void compact(long upTo) {}

  /** What the log takes on the disk; any thread. */
  default long logBytes() {
    return 0;
  }

  /**
   * Whether {@link #saveBallot}, {@link #append}, {@link #beginBehind}, {@link #idle}, {@link
   * #compact} and {@link #seekRoom} leave all that takes time to another thread. They are then
   * called from the thread that has the work, still one at a time.
   *
   * @return the same at each call; false unless it is overridden
   */
  default boolean onlyHandsOver() {
    return false;
  }

  /** How many bytes more its disk takes; {@link Long#MAX_VALUE} if nobody knows. Any thread. */
  default long usableBytes() {
    return Long.MAX_VALUE;
  }

  /** What the entries from that index on take on the disk, roughly; any thread. */
  default long bytesFrom(long index) {
    return 0;
  }

  /** The index behind which the log begins now; log stage. */
  default long beginsBehind() {
    return 0;
  }

  /**
   * The whole log goes, and begins anew behind that snapshot, which is published. Called by the log
   * stage as {@link #append} is.
   */
  default void beginBehind(SnapshotMeta snapshot, Completion done) {
    throw new IllegalStateException("this storage keeps no snapshots");
  }

  /**
   * Ends a healthy storage: writes the hints of durability F5, closes the files, releases the lock.
   */
  @Override
  void close();
}
