package io.bowline.raft.examples.plugins.sqlite;

import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.protocol.CorruptFrameException;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.LogShape;
import io.bowline.raft.protocol.TermRun;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// The Raft log, with one row per entry. A row's frame is the entry as Bowline encodes it, with a
/// checksum.
///
/// The first row has no frame. It stands for the entry just before the log, whose term and time are
/// still needed after compaction. The caller provides the transaction and the locking.
final class LogTable {
  private static final int MAX_READ_BYTES = 4 << 20;

  /// An entry without its content.
  private record Position(EntryId id, long time) {}

  private final Database database;

  LogTable(Database database) {
    this.database = database;
  }

  void create() throws StorageException {
    database.execute(
        "CREATE TABLE log(idx INTEGER PRIMARY KEY, term INTEGER, time INTEGER, frame BLOB)");
    restartAfter(EntryId.ZERO, 0);
  }

  /// Stores the batch, which replaces all entries from its first index on.
  void append(EntryBatch batch) throws StorageException {
    if (batch.isEmpty()) {
      return;
    }
    long first = batch.firstIndex();
    Position previous = find(first - 1).orElse(null);
    if (previous == null
        || !batch.isOrdered()
        || batch.termAt(first) < previous.id().term()
        || batch.timeAt(first) < previous.time()) {
      throw new IllegalArgumentException(batch + " leaves a gap, or its term or time decreases");
    }
    database.execute("DELETE FROM log WHERE idx >= ?", first);
    for (long index = first; index <= batch.lastIndex(); index++) {
      ByteArrayOutputStream frame = new ByteArrayOutputStream();
      batch.range(index, index).writeTo(frame::write);
      database.execute(
          "INSERT INTO log VALUES(?, ?, ?, ?)",
          index,
          batch.termAt(index),
          batch.timeAt(index),
          frame.toByteArray());
    }
  }

  /// Discards the entries up to `index`. Does nothing if the log lacks that entry.
  void compact(long index) throws StorageException {
    if (find(index).isPresent()) {
      database.execute("DELETE FROM log WHERE idx < ?", index);
      database.execute("UPDATE log SET frame = NULL WHERE idx = ?", index);
    }
  }

  /// Discards all entries, so that the next one follows `last`.
  void restartAfter(EntryId last, long time) throws StorageException {
    database.execute("DELETE FROM log");
    database.execute("INSERT INTO log VALUES(?, ?, ?, NULL)", last.index(), last.term(), time);
  }

  /// Returns whether the log contains the entry, or starts after it.
  boolean reaches(EntryId entry) throws StorageException {
    return entry.index() < indexBefore()
        || find(entry.index()).filter(found -> found.id().equals(entry)).isPresent();
  }

  /// Returns the index just before the first entry.
  long indexBefore() throws StorageException {
    return database.query("SELECT MIN(idx) FROM log", rows -> rows.getLong(1));
  }

  private Optional<Position> find(long index) throws StorageException {
    return database.query(
        "SELECT term, time FROM log WHERE idx = ?",
        rows ->
            rows.next()
                ? Optional.of(new Position(new EntryId(index, rows.getLong(1)), rows.getLong(2)))
                : Optional.empty(),
        index);
  }

  EntryBatch read(long first, long maxBytes) throws StorageException {
    // A reader can lose a race with compaction. That is no error, and an exception would halt it.
    if (first <= indexBefore()) {
      return EntryBatch.EMPTY;
    }
    return database.query(
        "SELECT frame FROM log WHERE idx >= ? ORDER BY idx",
        rows -> readFrames(rows, first, Math.min(maxBytes, MAX_READ_BYTES)),
        first);
  }

  private static EntryBatch readFrames(ResultSet rows, long first, long maxBytes)
      throws SQLException, IOException {
    ByteArrayOutputStream frames = new ByteArrayOutputStream();
    while (rows.next()) {
      byte[] frame = rows.getBytes(1);
      if (frames.size() > 0 && frames.size() + frame.length > maxBytes) {
        break;
      }
      frames.writeBytes(frame);
    }
    try {
      EntryBatch batch = EntryBatch.decode(frames.toByteArray(), 0, frames.size());
      if (!batch.isEmpty() && batch.firstIndex() != first) {
        throw StorageException.corrupt("entry " + first + " is missing");
      }
      return batch;
    } catch (CorruptFrameException e) {
      throw StorageException.corrupt("the log is corrupt: " + e.getMessage());
    }
  }

  /// Reads and verifies the whole log, and summarizes it for the node.
  LogShape scan() throws StorageException {
    Position before = find(indexBefore()).orElseThrow();
    List<TermRun> runs = new ArrayList<>();
    List<EntryBatch.MembershipAt> memberships = new ArrayList<>();
    long lastTime = before.time();
    EntryBatch batch = read(before.id().index() + 1, MAX_READ_BYTES);
    while (!batch.isEmpty()) {
      for (TermRun run : batch.termRuns()) {
        boolean continues = !runs.isEmpty() && runs.getLast().term() == run.term();
        long first = continues ? runs.removeLast().first() : run.first();
        runs.add(new TermRun(run.term(), first, run.last()));
      }
      memberships.addAll(batch.memberships());
      lastTime = batch.lastTime();
      batch = read(batch.lastIndex() + 1, MAX_READ_BYTES);
    }
    return new LogShape(before.id(), runs, memberships, lastTime);
  }
}
