package io.bowline.raft.rocksdb.engine;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.StateRecord;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.rocksdb.ColumnFamilyDescriptor;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.ColumnFamilyOptions;
import org.rocksdb.DBOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;

/// Reads the database of a stopped node without changing any of its files.
public final class ReadOnlyDatabase {
  private static final int MAX_OPEN_FILES = 256;
  private static final Pattern TABLE_FILE = Pattern.compile("\\d+\\.sst(?=:)");

  /// Receives Bowline's records and the rows, which are valid only during the call.
  public interface Visitor {
    void visit(List<StateRecord> records, Engine.EntrySource rows) throws Exception;
  }

  private ReadOnlyDatabase() {}

  /// Visits the rows from `start` on. Do not call it in a process that has the database open.
  public static void read(Path directory, byte[] start, Visitor visitor) throws Exception {
    requireStopped(directory);
    ManifestVerifier.verifyBeforeOpen(FileDisk.forReading(), directory.toRealPath());
    NativeLibrary.load();
    List<ColumnFamilyHandle> families = new ArrayList<>();
    try (DBOptions options = new DBOptions();
        ColumnFamilyOptions familyOptions = new ColumnFamilyOptions();
        RocksDB database =
            RocksDB.openReadOnly(
                options.setMaxOpenFiles(MAX_OPEN_FILES),
                directory.toString(),
                Stream.of(
                        RocksDB.DEFAULT_COLUMN_FAMILY,
                        GuardedDatabase.RECORDS,
                        GuardedDatabase.TABLES)
                    .map(name -> new ColumnFamilyDescriptor(name, familyOptions))
                    .toList(),
                families);
        RocksIterator records = database.newIterator(families.get(1));
        RocksIterator rows = database.newIterator(families.get(2))) {
      List<StateRecord> stored = new ArrayList<>();
      for (records.seekToFirst(); records.isValid(); records.next()) {
        stored.add(StateRecord.put(records.key(), records.value()));
      }
      records.status();
      rows.seek(start);
      visitor.visit(stored, entriesOf(rows, directory));
    } catch (RocksDBException e) {
      throw failure(directory, e);
    }
  }

  /// A read-only open ignores RocksDB's lock, and would miss a running node's unflushed writes.
  private static void requireStopped(Path directory) throws IOException {
    Path lock = directory.resolve("LOCK");
    if (!FileDisk.forReading().exists(lock)) {
      return;
    }
    try (FileChannel file = FileChannel.open(lock)) {
      if (file.tryLock(0, Long.MAX_VALUE, /* shared= */ true) == null) {
        throw new IOException(
            directory + " is in use: stop its node, or read a file from bowline admin backup");
      }
    }
  }

  private static Engine.EntrySource entriesOf(RocksIterator rows, Path directory) {
    return () -> {
      if (rows.isValid()) {
        Map.Entry<byte[], byte[]> row = Map.entry(rows.key(), rows.value());
        rows.next();
        return row;
      }
      try {
        rows.status();
        return null;
      } catch (RocksDBException e) {
        throw failure(directory, e);
      }
    };
  }

  private static IOException failure(Path directory, RocksDBException e) throws IOException {
    String what = "cannot read the database in " + directory + ": ";
    String text = String.valueOf(e.getMessage());
    // RocksDB may report a lost table file as an I/O error, in the operating system's language.
    Matcher table = TABLE_FILE.matcher(text);
    if (table.find() && !FileDisk.forReading().exists(directory.resolve(table.group()))) {
      return StorageException.corrupt(what + table.group() + " is missing");
    }
    // RocksDB names the first missing family, so another program's database does not match.
    if (text.endsWith("not found: " + new String(GuardedDatabase.TABLES, US_ASCII))) {
      return StorageException.corrupt(what + "an interrupted restore has dropped its tables");
    }
    return RocksErrors.translate(what + text, e);
  }
}
