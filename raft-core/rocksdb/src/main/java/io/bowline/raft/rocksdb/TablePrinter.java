package io.bowline.raft.rocksdb;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bowline.raft.DurableState;
import io.bowline.raft.disk.DiskFile;
import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.logging.ControlCharacters;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.SnapshotCompression;
import io.bowline.raft.rocksdb.engine.Engine.EntrySource;
import io.bowline.raft.rocksdb.engine.ReadOnlyDatabase;
import io.bowline.raft.storage.snapshot.BackupFormat;
import io.bowline.raft.storage.snapshot.SnapshotReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.io.Writer;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// Prints the tables of a backup or a stopped database, or the rows of one table, as one JSON
/// object a line. Equal states give equal output. It holds one row at a time, and needs none of the
/// service's classes.
final class TablePrinter {
  private static final int PROGRESS_SHIFT = 28; // reports every 256 MiB

  @SuppressWarnings("ArrayRecordComponent") // Rows are never compared.
  private record Row(String table, byte[] key, byte[] value) {}

  private final Writer out;
  private final PrintStream messages;

  /// The table whose rows are printed, or null to summarize all tables.
  private final @Nullable String selected;

  private final boolean hexOnly;
  private long bytesRead;

  TablePrinter(Writer out, PrintStream messages, @Nullable String selected, boolean hexOnly) {
    this.out = out;
    this.messages = messages;
    this.selected = selected;
    this.hexOnly = hexOnly;
  }

  void printDatabase(Path directory) throws Exception {
    ReadOnlyDatabase.read(
        directory,
        selected == null ? new byte[0] : selected.getBytes(UTF_8),
        (records, rows) -> {
          // lastApplied refuses an incomplete restore, and needs only the records.
          var state = RocksStateMachine.<Object, Object>inMemory((command, _) -> command);
          state.store(records);
          print(DurableState.lastApplied(state), rows);
        });
  }

  void printBackup(Path backup) throws Exception {
    FileDisk disk = FileDisk.forReading();
    messages.println("Verifying " + backup);
    EntryId last = BackupFormat.verify(disk, backup).last();
    try (DiskFile file = disk.open(backup);
        InputStream state = decompressedState(BackupFormat.snapshotIn(file))) {
      print(last, SnapshotFormat.read(state));
    }
  }

  private static InputStream decompressedState(SnapshotReader snapshot) throws IOException {
    int code = snapshot.compression();
    for (SnapshotCompression method :
        List.of(SnapshotCompression.NONE, SnapshotCompression.deflate(1))) {
      if (method.code() == code) {
        return method.decompress(snapshot.state());
      }
    }
    throw new IOException(
        "the backup uses the service's own compression, code "
            + code
            + ": restore a copy, and read its database");
  }

  private void print(EntryId last, EntrySource rows) throws Exception {
    messages.println("The state is at index " + last.index() + ", term " + last.term() + ".");
    if (selected == null) {
      printSummaries(rows);
    } else {
      printRows(rows, selected);
    }
  }

  private void printSummaries(EntrySource rows) throws IOException, NoSuchAlgorithmException {
    MessageDigest hash = MessageDigest.getInstance("SHA-256");
    ByteBuffer lengths = ByteBuffer.allocate(2 * Integer.BYTES);
    Row row = next(rows);
    while (row != null) {
      String table = row.table();
      long count = 0;
      long bytes = 0;
      for (; row != null && row.table().equals(table); row = next(rows)) {
        count++;
        bytes += (long) row.key().length + row.value().length;
        hash.update(lengths.clear().putInt(row.key().length).putInt(row.value().length).flip());
        hash.update(row.key());
        hash.update(row.value());
      }
      String shortHash = HexFormat.of().formatHex(hash.digest(), 0, Long.BYTES);
      printObject(
          text("table", table), "\"rows\":" + count, "\"bytes\":" + bytes, text("hash", shortHash));
    }
  }

  private void printRows(EntrySource rows, String table) throws IOException {
    Row row = next(rows);
    while (row != null && row.table().compareTo(table) < 0) {
      row = next(rows);
    }
    if (row == null || !row.table().equals(table)) {
      throw new IOException("table '" + table + "' has no rows: list the names with --tables");
    }
    for (; row != null && row.table().equals(table); row = next(rows)) {
      printObject(
          text("table", table), textOrHex("key", row.key()), textOrHex("value", row.value()));
    }
  }

  /// Splits the next stored key at its first zero byte, which ends the table's name.
  private @Nullable Row next(EntrySource rows) throws IOException {
    Map.Entry<byte[], byte[]> entry = rows.next();
    if (entry == null) {
      return null;
    }
    byte[] key = entry.getKey();
    long before = bytesRead;
    bytesRead += (long) key.length + entry.getValue().length;
    if (bytesRead >> PROGRESS_SHIFT > before >> PROGRESS_SHIFT) {
      messages.println((bytesRead >> 20) + " MiB read");
    }
    for (int end = 0; end < key.length; end++) {
      if (key[end] == 0) {
        return new Row(
            new String(key, 0, end, UTF_8),
            Arrays.copyOfRange(key, end + 1, key.length),
            entry.getValue());
      }
    }
    throw new IOException("a stored key belongs to no table, so Bowline did not write it");
  }

  private void printObject(String... fields) throws IOException {
    out.write("{" + String.join(",", fields) + "}\n");
  }

  /// Hexadecimal gets another field name, so that it cannot be mistaken for text.
  private String textOrHex(String name, byte[] bytes) {
    try {
      return hexOnly
          ? hex(name, bytes)
          : text(name, UTF_8.newDecoder().decode(ByteBuffer.wrap(bytes)).toString());
    } catch (CharacterCodingException _) {
      // The bytes are not text.
      return hex(name, bytes);
    }
  }

  private static String hex(String name, byte[] bytes) {
    return text(name + "Hex", HexFormat.of().formatHex(bytes));
  }

  private static String text(String name, String value) {
    String escaped = ControlCharacters.escape(value.replace("\\", "\\\\").replace("\"", "\\\""));
    return "\"" + name + "\":\"" + escaped + "\"";
  }
}
