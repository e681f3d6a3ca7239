package io.bowline.raft.runtime.database;

import static java.util.Objects.requireNonNull;

import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NewerFormatException;
import io.bowline.raft.model.StateRecord;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.EntryBatch.MembershipAt;
import io.bowline.raft.protocol.LogShape;
import io.bowline.raft.protocol.SnapshotId;
import io.bowline.raft.protocol.SnapshotMeta;
import io.bowline.raft.protocol.TermRun;
import io.bowline.raft.runtime.exec.UserCodeGuard;
import io.bowline.raft.runtime.session.SessionRecords;
import io.bowline.raft.runtime.session.SessionTable;
import io.bowline.raft.runtime.snapshot.SnapshotRestorer;
import io.bowline.raft.runtime.state.Applier;
import io.bowline.raft.storage.RaftStorage;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Reads and writes the records that a durable state machine stores for the library: the last
/// applied entry, and the membership and sessions at that entry. After a restart, applying resumes
/// with the next entry.
///
/// Only the writes of locally durable entries reach the database (durability.md rule O5), so a
/// state that is ahead of the log belongs to a different log and is rejected.
///
/// A restore may overwrite these records, and its writes need not be durable when it returns. It
/// therefore has these steps:
///
/// 1. Create the marker file beside the snapshots. While it exists, the records are ignored.
/// 2. [#markIncomplete], and call the state machine's `restore`.
/// 3. [#markIncomplete] again, which deletes any records that the snapshot brought.
/// 4. Delete the marker.
/// 5. Hand the new records to the next `apply` (see [#onRestored]).
///
/// A crash loses only the newest writes of `restore` and `apply`, so a valid position proves that
/// the whole restore survived. Without one, the next start repeats the restore.
///
/// A state machine that can sync does so after `restore`. Step 3 then stores the new records at
/// once (see [#storeRestored]), and step 5 is unnecessary.
///
/// Owned by the apply stage.
public final class DurableStateRecords {
  private static final byte[] POSITION = {0};
  private static final byte[] MEMBERSHIP = {1};
  private static final byte VERSION = 1;

  /// The oldest record format version that a node can read. Never raise it, because data written by
  /// released versions must stay readable.
  private static final byte MIN_VERSION = 1;

  private static final int POSITION_BYTES = 1 + 1 + 7 * Long.BYTES;

  private final Applier.Durable machine;
  private final RaftStorage storage;
  private final SessionRecords changes = new SessionRecords();
  private final SessionTable sessions;

  /// Describes the last entry that the state machine had applied and persisted when the node
  /// started, or null if there was none.
  private final @Nullable SnapshotMeta persistedPrefix;

  /// Whether no `apply` confirmed the last restore, so that the state may be partial.
  private final boolean restoreIncomplete;

  private MembershipAt membership;

  /// Whether [#membership] has changed since it was last handed to the state machine.
  private boolean membershipUnsaved;

  private @Nullable FoundingId bootstrapId;

  /// Loads and validates the state machine's records, without modifying them.
  ///
  /// @param initial the membership that precedes the first entry
  /// @param isUnreadable whether to start without records, because the database is corrupt
  /// @throws StorageException if the records are unreadable or do not match the log
  DurableStateRecords(
      Applier.Durable machine, RaftStorage storage, Membership initial, boolean isUnreadable)
      throws StorageException {
    this.machine = machine;
    this.storage = storage;
    List<StateRecord> stored = isUnreadable ? List.of() : load();
    this.membership = new MembershipAt(EntryId.ZERO, initial);
    boolean marked = storage.snapshots().marks().isRestoring();
    try {
      this.persistedPrefix = marked ? null : position(stored);
      this.restoreIncomplete = marked || (persistedPrefix == null && !stored.isEmpty());
      this.sessions =
          SessionTable.load(
              membership.membership().settings(), restoreIncomplete ? List.of() : stored, changes);
    } catch (IllegalArgumentException e) {
      throw new StorageException(
          "the state machine's records cannot be read (" + e.getMessage() + "): " + REMEDY, e);
    }
    if (persistedPrefix != null) {
      requireMatchesLog(persistedPrefix.last(), storage.log());
    }
  }

  private static final String REMEDY =
      "provide the state that belongs to this data directory. Do not delete this one, because it "
          + "may be the only copy: see docs/operations/members.md#replace-a-database. If no majority "
          + "has intact data, see docs/operations/recover.md#recover-from-a-lost-majority";

  private List<StateRecord> load() throws StorageException {
    try {
      return machine.stored();
    } catch (Exception e) {
      throw new StorageException("the state machine failed to return its stored records: " + e, e);
    } finally {
      UserCodeGuard.clearInterrupt("the state machine's stored()");
    }
  }

  /// The decoded position record.
  ///
  /// @param incomplete whether the state may be partly restored, which voids all but the ID
  /// @param changed the entry of the newest membership, or zero for the initial one
  record Position(
      boolean incomplete, EntryId last, long time, EntryId changed, FoundingId bootstrapId) {}

  /// Decodes the position record, or returns null if there are no records.
  ///
  /// @throws IllegalArgumentException if the records are malformed
  static @Nullable Position readPosition(List<StateRecord> stored) throws StorageException {
    ByteBuffer in = find(POSITION, stored);
    if (in == null) {
      if (!stored.isEmpty()) {
        throw new IllegalArgumentException(
            "found "
                + stored.size()
                + " records but no position record, which holds the last applied index");
      }
      return null;
    }
    if (in.hasRemaining() && in.get(in.position()) > VERSION) {
      throw new StorageException(
          new NewerFormatException("version " + in.get() + " of the state machine's records"));
    }
    if (in.remaining() != POSITION_BYTES || in.get() < MIN_VERSION) {
      throw new IllegalArgumentException(
          "the position record, which holds the last applied index, has an unknown "
              + "version or length");
    }
    boolean incomplete = in.get() != 0;
    EntryId last = new EntryId(in.getLong(), in.getLong());
    long time = in.getLong();
    EntryId changed = new EntryId(in.getLong(), in.getLong());
    return new Position(
        incomplete, last, time, changed, new FoundingId(in.getLong(), in.getLong()));
  }

  /// Decodes the membership record, which is absent until the initial membership changes.
  static @Nullable Membership readMembership(List<StateRecord> stored) {
    ByteBuffer newest = find(MEMBERSHIP, stored);
    return newest == null ? null : Membership.decode(newest);
  }

  private @Nullable SnapshotMeta position(List<StateRecord> stored) throws StorageException {
    Position at = readPosition(stored);
    if (at == null) {
      return null;
    }
    // A rebuilt replica learns its bootstrap ID only when it has joined, and then overwrites the
    // state.
    if (!at.incomplete() || storage.identity().founding().id() != null) {
      requireBootstrapId(at.bootstrapId(), at.last());
    }
    Membership first = storage.identity().founding().record();
    if (at.incomplete() || first == null) {
      return null;
    }
    Membership newest = readMembership(stored);
    membership = new MembershipAt(at.changed(), newest == null ? first : newest);
    return new SnapshotMeta(new SnapshotId(0, 0), at.last(), at.time(), first, membership);
  }

  private static @Nullable ByteBuffer find(byte[] key, List<StateRecord> stored) {
    for (StateRecord record : stored) {
      if (Arrays.equals(record.key(), key)) {
        return SessionRecords.value(record);
      }
    }
    return null;
  }

  private void requireBootstrapId(FoundingId id, EntryId last) throws StorageException {
    FoundingId own = storage.identity().founding().id();
    // The stored state must belong to this group, which its bootstrap ID identifies. Disaster
    // recovery assigns a new ID, so state with the previous ID is also accepted, up to the last
    // log index that the recovery kept (identity.md rule 19).
    if (!id.equals(own) && !storage.identity().past().inherits(id, last.index())) {
      throw new StorageException(
          "the state machine holds state with bootstrap ID "
              + id
              + " up to "
              + last
              + ", but this data directory has "
              + (own == null
                  ? "no log. Check its path and its mount. If the log is lost, see "
                      + "docs/operations/autopilot.md#a-lost-disk. Otherwise "
                  : "bootstrap ID " + own + ": ")
              + REMEDY);
    }
  }

  private static void requireMatchesLog(EntryId last, LogShape log) throws StorageException {
    boolean isAbove = last.index() > log.last().index();
    boolean conflicts = last.index() == log.before().index() && !last.equals(log.before());
    for (TermRun run : log.runs()) {
      conflicts |=
          run.first() <= last.index() && last.index() <= run.last() && run.term() != last.term();
    }
    if (isAbove || conflicts) {
      throw new StorageException(
          "the state machine has applied entries up to "
              + last
              + ", but the log "
              + (isAbove ? "ends at " + log.last() : "has another entry at that index")
              + ": "
              + REMEDY);
    }
  }

  /// Loads the records again, after the database has lost its newest writes.
  SnapshotRestorer.Restored reload() throws Exception {
    List<StateRecord> stored = machine.stored();
    Membership first = requireNonNull(storage.identity().founding().record());
    membership = new MembershipAt(EntryId.ZERO, first);
    membershipUnsaved = false;
    changes.drain();
    SnapshotMeta meta = position(stored);
    if (meta == null && !stored.isEmpty()) {
      throw new StorageException("the reopened database has lost a restore: restart the node");
    }
    return new SnapshotRestorer.Restored(
        meta != null
            ? meta
            : new SnapshotMeta(new SnapshotId(0, 0), EntryId.ZERO, 0, first, membership),
        SessionTable.load(membership.membership().settings(), stored, changes));
  }

  /// The session table loaded from the records.
  SessionTable sessions() {
    return sessions;
  }

  /// Describes the last entry that the state machine had applied and persisted when the node
  /// started, or returns null if there was none.
  @Nullable SnapshotMeta persistedPrefix() {
    return persistedPrefix;
  }

  /// Whether the previous process exited in the middle of a restore.
  boolean isRestoreIncomplete() {
    return restoreIncomplete;
  }

  // ---- updates

  /// Returns the bookkeeping records that the state machine must store in the same transaction as
  /// the batch that it has just applied.
  List<StateRecord> recordsFor(EntryBatch batch) {
    List<StateRecord> all = changes.drain();
    for (MembershipAt entry : batch.memberships()) {
      membership = entry;
      membershipUnsaved = true;
    }
    if (membershipUnsaved) {
      membershipUnsaved = false;
      all.add(StateRecord.put(MEMBERSHIP, membership.membership().encode()));
    }
    all.add(position(batch.last(), batch.lastTime(), false));
    return all;
  }

  private StateRecord position(EntryId last, long time, boolean incomplete) {
    FoundingId id = bootstrapId;
    if (id == null) {
      id = storage.identity().founding().id();
      bootstrapId = id;
    }
    if (id == null) {
      throw new IllegalStateException("entries were applied before bootstrap completed");
    }
    ByteBuffer out = ByteBuffer.allocate(POSITION_BYTES).order(ByteOrder.LITTLE_ENDIAN);
    out.put(VERSION).put((byte) (incomplete ? 1 : 0));
    out.putLong(last.index()).putLong(last.term()).putLong(time);
    out.putLong(membership.id().index()).putLong(membership.id().term());
    out.putLong(id.high()).putLong(id.low());
    return StateRecord.put(POSITION, out.array());
  }

  /// Like [#markIncomplete], but keeps the stored bootstrap ID and leaves an empty state alone.
  static void invalidate(Applier.Durable machine) throws Exception {
    List<StateRecord> stored = machine.stored();
    ByteBuffer old = find(POSITION, stored);
    if (old == null || old.remaining() != POSITION_BYTES || old.get(old.position()) > VERSION) {
      return;
    }
    List<StateRecord> updates = new ArrayList<>();
    stored.forEach(record -> updates.add(StateRecord.delete(record.key())));
    int idBytes = 2 * Long.BYTES;
    byte[] position = new byte[POSITION_BYTES];
    ByteBuffer.wrap(position)
        .put(VERSION)
        .put((byte) 1)
        .put(POSITION_BYTES - idBytes, old, old.limit() - idBytes, idBytes);
    updates.add(StateRecord.put(POSITION, position));
    machine.store(updates);
  }

  /// Durably replaces all records by a position that marks the state as invalid.
  void markIncomplete() throws Exception {
    replaceAll(List.of(position(EntryId.ZERO, 0, true)));
  }

  /// Durably replaces all records by those of a restored snapshot, whose state must be synced.
  void storeRestored(SnapshotMeta meta, SessionTable restored) throws Exception {
    onRestored(meta, restored);
    membershipUnsaved = false;
    List<StateRecord> all = changes.drain();
    all.add(StateRecord.put(MEMBERSHIP, membership.membership().encode()));
    all.add(position(meta.last(), meta.replicatedTime(), false));
    replaceAll(all);
  }

  private void replaceAll(List<StateRecord> records) throws Exception {
    List<StateRecord> updates = new ArrayList<>();
    for (StateRecord old : machine.stored()) {
      updates.add(StateRecord.delete(old.key()));
    }
    updates.addAll(records);
    machine.store(updates);
  }

  /// Adds the restored snapshot's membership and sessions to the next [#recordsFor].
  void onRestored(SnapshotMeta meta, SessionTable restored) {
    membershipUnsaved = true;
    membership = meta.membership();
    changes.drain();
    restored.persistTo(changes);
  }
}
