package io.bowline.raft.rocksdb;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.rocksdb.engine.Engine;
import io.bowline.raft.rocksdb.engine.ReadOnlyDatabase;
import io.bowline.raft.runtime.database.DatabaseProgram;
import io.bowline.raft.runtime.state.Applier;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.spi.ToolProvider;

/// The [DatabaseProgram] for RocksDB, which opens databases read-only. The CLI brings this class,
/// and runs it in a child JVM with the service's own version of RocksDB.
final class DisasterTool implements ToolProvider, DatabaseProgram.Opener {
  private static final String OWN_FILE = "CURRENT|IDENTITY|LOG|MANIFEST-.*|.*\\.sst|set-aside";

  public static void main(String[] args) {
    PrintWriter out = new PrintWriter(System.out, true, UTF_8);
    System.exit(new DisasterTool().run(out, out, args));
  }

  @Override
  public String name() {
    return "the RocksDB reader";
  }

  @Override
  public int run(PrintWriter out, PrintWriter err, String... args) {
    return DatabaseProgram.run(this, out, args);
  }

  @Override
  public void read(Path database, DatabaseProgram.Reader reader) throws Exception {
    requireRocksDb(database);
    ReadOnlyDatabase.read(
        database, new byte[0], (records, rows) -> reader.read(records, () -> snapshotOf(rows)));
  }

  /// A wrong path must not pass for a corrupt database, because the right one would be ignored.
  private static void requireRocksDb(Path database) throws IOException {
    Disk disk = FileDisk.forReading();
    if (disk.exists(database.resolve("CURRENT"))) {
      return;
    }
    Path inner = database.resolve("database"); // where a RocksService keeps it
    if (disk.exists(inner)) {
      throw new IllegalArgumentException(database + " holds no database, but " + inner + " does");
    }
    if (disk.list(database.toRealPath()).stream().noneMatch(name -> name.matches(OWN_FILE))) {
      throw new IllegalArgumentException(database + " holds no RocksDB database");
    }
    throw StorageException.corrupt("its file CURRENT is missing");
  }

  private static Applier.Captured snapshotOf(Engine.EntrySource rows) {
    return new Applier.Captured() {
      @Override
      public void writeTo(OutputStream out) throws IOException {
        SnapshotFormat.write(rows, out, _ -> {});
      }

      @Override
      public void close() {}
    };
  }

  @Override
  public boolean omitsRecords() {
    return true;
  }
}
