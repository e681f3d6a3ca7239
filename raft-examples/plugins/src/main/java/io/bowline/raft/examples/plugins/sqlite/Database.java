package io.bowline.raft.examples.plugins.sqlite;

import io.bowline.raft.disk.StorageException;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.sqlite.SQLiteConfig;

/// A connection to SQLite whose transactions are durable when they commit. Not thread-safe.
///
/// In WAL mode, `synchronous=FULL` fsyncs the write-ahead log at every commit. The popular setting
/// `NORMAL` would be wrong here: a power cut could undo a commit, and with it a vote or an
/// acknowledged entry. On macOS, only `fullfsync` flushes the drive's cache. See [SQLite's
/// documentation](https://www.sqlite.org/pragma.html#pragma_synchronous).
final class Database implements Closeable {
  /// The statements of one transaction.
  interface Transaction {
    void run() throws StorageException;
  }

  /// Converts the rows of a query.
  interface RowReader<T> {
    T read(ResultSet rows) throws SQLException, IOException;
  }

  private final Path file;
  private final Connection connection;

  /// Why all further writes fail, or null while they are allowed.
  private @Nullable StorageException failure;

  private Database(Path file, Connection connection) {
    this.file = file;
    this.connection = connection;
  }

  /// Opens the database, and creates an empty one if the file is missing.
  static Database open(Path file) throws StorageException {
    SQLiteConfig config = new SQLiteConfig();
    config.setJournalMode(SQLiteConfig.JournalMode.WAL);
    config.setSynchronous(SQLiteConfig.SynchronousMode.FULL);
    try {
      Connection connection = config.createConnection("jdbc:sqlite:" + file.toUri());
      Database database = new Database(file, connection);
      // SQLiteConfig.enableFullSync has no effect, because it misspells this pragma.
      database.execute("PRAGMA fullfsync = ON");
      connection.setAutoCommit(false);
      return database;
    } catch (SQLException e) {
      throw new StorageException("cannot open " + file + ": " + e.getMessage(), e);
    }
  }

  boolean hasTables() throws StorageException {
    return query("SELECT 1 FROM sqlite_schema", ResultSet::next);
  }

  /// Runs a transaction and makes it durable. After a failure, all later writes fail too, because a
  /// failed fsync may have lost data that a later, successful one would not restore.
  void write(Transaction transaction) throws StorageException {
    if (failure != null) {
      throw failure;
    }
    try {
      transaction.run();
      connection.commit();
    } catch (SQLException | StorageException e) {
      failure = new StorageException("cannot write " + file + ": " + e.getMessage(), e);
      rollBack(failure);
      throw failure;
    } catch (RuntimeException e) {
      rollBack(e);
      throw e;
    }
  }

  private void rollBack(Exception cause) {
    try {
      connection.rollback();
    } catch (SQLException e) {
      // After an I/O error, SQLite may already have rolled back.
      cause.addSuppressed(e);
      refuseWrites("a rollback failed after " + cause);
    }
  }

  void refuseWrites(String reason) {
    failure = Objects.requireNonNullElse(failure, new StorageException(file + ": " + reason));
  }

  void execute(String sql, @Nullable Object... values) throws StorageException {
    try (PreparedStatement statement = connection.prepareStatement(sql)) {
      bind(statement, values).execute();
    } catch (SQLException e) {
      throw new StorageException(e.getMessage() + " in " + sql, e);
    }
  }

  <T> T query(String sql, RowReader<T> reader, @Nullable Object... values) throws StorageException {
    try (PreparedStatement statement = connection.prepareStatement(sql);
        ResultSet rows = bind(statement, values).executeQuery()) {
      return reader.read(rows);
    } catch (SQLException | IOException e) {
      throw new StorageException("cannot read " + file + ": " + e.getMessage(), e);
    }
  }

  private static PreparedStatement bind(PreparedStatement statement, @Nullable Object... values)
      throws SQLException {
    for (int i = 0; i < values.length; i++) {
      statement.setObject(i + 1, values[i]);
    }
    return statement;
  }

  @Override
  public void close() throws StorageException {
    try {
      connection.close();
    } catch (SQLException e) {
      throw new StorageException("cannot close " + file + ": " + e.getMessage(), e);
    }
  }
}
