package io.bowline.raft.runtime.database;

import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.logging.CauseChain;
import io.bowline.raft.logging.ControlCharacters;
import io.bowline.raft.model.GroupSettings;
import io.bowline.raft.model.NewerFormatException;
import io.bowline.raft.model.StateRecord;
import io.bowline.raft.runtime.state.Applier;
import io.bowline.raft.storage.snapshot.SnapshotPace;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;

/// Reads stopped databases for `bowline disaster`, in a process that has the service's own
/// libraries. The two sides may be of different releases, so the protocol must stay as it is.
///
/// A line of the output that begins with `bowline-database-1` is a result. Any other line is for
/// the operator. The commands are:
///
/// - `describe DATABASE...` reads every row, and prints one result for each database: `empty`,
///   `unusable REASON`, or `whole INDEX@TERM BOOTSTRAP_ID BYTES MEMBERSHIP`. The word is `unproven`
///   instead of `whole` if an interrupted restore could have left such records.
/// - `back-up DATABASE FILE [FEATURE_LEVEL APPLICATION_LEVEL]` prints `written`.
public final class DatabaseProgram {
  private static final String RESULT = "bowline-database-1 ";
  private static final int PROGRESS_SHIFT = 28; // reports every 256 MiB

  /// Opens one kind of database.
  public interface Opener {
    /// Passes the database to the reader, and changes none of its files.
    void read(Path database, Reader reader) throws Exception;

    /// Returns whether snapshots omit the library's records, which then prove a whole state.
    boolean omitsRecords();
  }

  /// Receives an open database. It may take one snapshot.
  public interface Reader {
    void read(List<StateRecord> records, Callable<Applier.Captured> snapshot) throws Exception;
  }

  private final Opener opener;
  private final PrintWriter out;

  /// The bytes of the current database that have been processed.
  private long bytes;

  private DatabaseProgram(Opener opener, PrintWriter out) {
    this.opener = opener;
    this.out = out;
  }

  /// Returns the exit code: 0 done, 1 failed, 2 wrong usage.
  public static int run(Opener opener, PrintWriter out, String... args) {
    DatabaseProgram program = new DatabaseProgram(opener, out);
    try {
      if (args.length > 1 && args[0].equals("describe")) {
        for (int i = 1; i < args.length; i++) {
          program.print("reading " + args[i]);
          program.print(RESULT + program.describe(Path.of(args[i])));
        }
      } else if ((args.length == 3 || args.length == 5) && args[0].equals("back-up")) {
        program.print("backing up " + args[1]);
        program.backUp(Path.of(args[1]), Path.of(args[2]), initialSettings(args));
        program.print(RESULT + "written");
      } else {
        program.print("only bowline disaster runs this program");
        return 2;
      }
      return 0;
    } catch (Exception | LinkageError e) {
      program.print(e instanceof IOException ? String.valueOf(e.getMessage()) : e.toString());
      return 1;
    }
  }

  private static @Nullable GroupSettings initialSettings(String[] args) {
    return args.length == 3
        ? null
        : GroupSettings.defaults().withLevels(Integer.parseInt(args[3]), Integer.parseInt(args[4]));
  }

  private void print(String line) {
    out.println(ControlCharacters.escape(line));
    out.flush();
  }

  private String describe(Path database) throws Exception {
    bytes = 0;
    String[] result = new String[1];
    try {
      opener.read(database, (records, snapshot) -> result[0] = describe(records, snapshot));
      return result[0];
    } catch (IllegalArgumentException wrongPathOrProgram) {
      throw new IOException(wrongPathOrProgram.getMessage(), wrongPathOrProgram);
    } catch (Exception e) {
      // Any other error, such as a missing permission, would hide an intact database.
      StorageException cause = CauseChain.find(e, StorageException.class);
      if (cause != null && (cause.isCorrupt() || cause.isUnreadable())) {
        return "unusable because " + cause.getMessage();
      }
      throw new IOException(
          "%s cannot be read (%s). If its disk is failing, copy that with ddrescue. If the database is beyond repair, move its files away"
              .formatted(database, e),
          e);
    }
  }

  private String describe(List<StateRecord> records, Callable<Applier.Captured> snapshot)
      throws Exception {
    if (records.isEmpty()) {
      return "empty";
    }
    StoppedDatabase database;
    try {
      database = new StoppedDatabase(records);
    } catch (StorageException e) {
      if (NewerFormatException.caused(e)) {
        throw e;
      }
      return "unusable because " + e.getMessage();
    }
    try (Applier.Captured state = snapshot.call()) {
      state.writeTo(new CountingStream());
    }
    return (opener.omitsRecords() ? "whole " : "unproven ") + database.describe(bytes);
  }

  private void backUp(Path database, Path backup, @Nullable GroupSettings initial)
      throws Exception {
    SnapshotPace pace = this::count;
    opener.read(
        database,
        (records, snapshot) ->
            new StoppedDatabase(records).write(snapshot, initial, new FileDisk(), backup, pace));
  }

  private void count(long processed) {
    long before = bytes;
    bytes += processed;
    if (bytes >> PROGRESS_SHIFT > before >> PROGRESS_SHIFT) {
      print((bytes >> 20) + " MiB processed");
    }
  }

  private final class CountingStream extends OutputStream {
    @Override
    public void write(int value) {
      count(1);
    }

    @Override
    public void write(byte[] values, int offset, int length) {
      count(length);
    }
  }
}
