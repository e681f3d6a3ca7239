package io.bowline.raft.rocksdb;

import io.bowline.raft.DurableState;
import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.GroupSettings;
import io.bowline.raft.runtime.date.Activation;
import io.bowline.raft.storage.snapshot.BackupFormat;
import io.bowline.raft.storage.snapshot.SnapshotPace;
import java.io.BufferedWriter;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.OutputStreamWriter;
import java.io.PrintStream;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The command that prints a stopped database's last entry, turns the database into a backup, or
/// prints the tables and rows of either. Runbooks name this class. It is not in the `bowline` CLI,
/// because it must run with the service's own version of RocksDB.
final class DatabaseTool {
  private static final int PROGRESS_SHIFT = 28; // reports every 256 MiB
  private static final String USAGE =
      """
      Usage: DatabaseTool DATABASE [BACKUP [FEATURE_LEVEL APPLICATION_LEVEL]]
             DatabaseTool --tables SOURCE
             DatabaseTool --rows TABLE [--hex] SOURCE
      SOURCE is a backup file or a stopped database, and is not changed.\
      """;
  private static final String LEVELS =
      """
      Give the levels with which the group was bootstrapped:
        FEATURE_LEVEL      5, unless the service set another, or the group began on an earlier
                           release; see docs/operations/recover.md#find-the-levels
        APPLICATION_LEVEL  the highest level that the version which formed the group named in
                           applicationLevel, since, before or a limit; 1 if it named none
      A wrong application level silently changes how the restored group applies commands.\
      """;

  private DatabaseTool() {}

  public static void main(String[] args) {
    if (Stream.of(args).anyMatch(arg -> arg.startsWith("--"))) {
      // Unlike System.out, this stream reports a full disk or a closed pipe.
      System.exit(print(new FileOutputStream(FileDescriptor.out), System.err, args));
    }
    System.exit(run(System.out, args));
  }

  /// Prints tables or rows, in UTF-8 whatever the locale. Returns an exit code like [#run].
  static int print(OutputStream json, PrintStream messages, String... args) {
    List<String> words = new ArrayList<>(List.of(args));
    int rowsAt = words.indexOf("--rows");
    String table = rowsAt >= 0 && rowsAt + 1 < words.size() ? words.remove(rowsAt + 1) : null;
    boolean hexOnly = table != null && words.remove("--hex");
    if (!words.remove(table == null ? "--tables" : "--rows") || words.size() != 1) {
      messages.println(USAGE);
      return 2;
    }
    Path source = Path.of(words.getFirst());
    try (Writer out = new BufferedWriter(new OutputStreamWriter(json, StandardCharsets.UTF_8))) {
      TablePrinter printer = new TablePrinter(out, messages, table, hexOnly);
      if (Files.isRegularFile(source)) {
        printer.printBackup(source);
      } else {
        printer.printDatabase(requireDatabase(source));
      }
      return 0;
    } catch (Exception e) {
      messages.println(describe(e));
      return 1;
    }
  }

  /// The message of a [FileSystemException] may be only a path.
  private static String describe(Throwable e) {
    boolean isSentence = e instanceof IOException && !(e instanceof FileSystemException);
    return isSentence ? String.valueOf(e.getMessage()) : e.toString();
  }

  /// Checks the path, because opening would create a database.
  private static Path requireDatabase(Path directory) throws IOException {
    FileDisk disk = FileDisk.forReading();
    if (!disk.exists(directory.resolve("CURRENT"))) {
      Path inner = directory.resolve("database"); // where a RocksService keeps it
      String remedy = disk.exists(inner) ? "specify " + inner : "check the path";
      throw new IOException(directory + " holds no RocksDB database: " + remedy);
    }
    return directory;
  }

  /// Returns the exit code: 0 done, 1 refused or failed, 2 wrong usage.
  static int run(PrintStream out, String... args) {
    boolean hasLevels = args.length == 4 && (args[2] + " " + args[3]).matches("\\d{1,9} \\d{1,9}");
    if (args.length != 1 && args.length != 2 && !hasLevels) {
      out.println(USAGE);
      out.println(LEVELS);
      return 2;
    }
    Path directory = Path.of(args[0]);
    try (var state =
        RocksStateMachine.<Object, Object>open(
            requireDatabase(directory), (command, _) -> command)) {
      EntryId last = DurableState.lastApplied(state);
      out.println("The database has applied index " + last.index() + ", term " + last.term() + ".");
      if (args.length > 1) {
        GroupSettings initial =
            hasLevels
                ? GroupSettings.defaults()
                    .withLevels(
                        featureLevel(out, state, Integer.parseInt(args[2])),
                        Integer.parseInt(args[3]))
                : null;
        // The records alone reveal an incomplete restore, because the snapshots omit them.
        DurableState.backUp(state, null, initial, Path.of(args[1]), progress(out));
        reportLevels(out, Path.of(args[1]), initial);
        out.printf(
            "Wrote %s. Restoring it LOSES all writes after index %d, acknowledged or not.%n",
            args[1], last.index());
      }
      return 0;
    } catch (Exception e) {
      out.println(describe(e));
      if (String.valueOf(e.getMessage()).contains("application level")) {
        out.println(LEVELS);
      }
      return 1;
    }
  }

  /// Corrects a level that the state disproves, because the restored group would act at once.
  private static int featureLevel(PrintStream out, RocksStateMachine<?, ?> state, int given) {
    if (given >= Activation.FEATURE_LEVEL || !state.inspect(ActivationRules::holdsAnyId)) {
      return given;
    }
    out.printf(
        "The state shows feature level %d, which replaces the given %d.%n",
        Activation.FEATURE_LEVEL, given);
    return Activation.FEATURE_LEVEL;
  }

  private static void reportLevels(PrintStream out, Path backup, @Nullable GroupSettings given)
      throws IOException {
    out.println("Verifying " + backup);
    GroupSettings stored =
        BackupFormat.verify(FileDisk.forReading(), backup).membership().membership().settings();
    out.printf(
        "The backup has feature level %d and application level %d.%n",
        stored.featureLevel(), stored.applicationLevel());
    if (given == null) {
      return;
    } else if (given.featureLevel() == stored.featureLevel()
        && given.applicationLevel() == stored.applicationLevel()) {
      out.println(
          "The tool cannot confirm levels that never changed. Check them before you restore.");
      out.println(LEVELS);
    } else {
      out.println("The database records these levels, so the given ones were ignored.");
    }
  }

  private static SnapshotPace progress(PrintStream out) {
    long[] total = {0};
    return bytes -> {
      long before = total[0];
      total[0] += bytes;
      if (total[0] >> PROGRESS_SHIFT > before >> PROGRESS_SHIFT) {
        out.println((total[0] >> 20) + " MiB processed, in three passes over the state");
      }
    };
  }
}
