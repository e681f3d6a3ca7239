package io.bowline.raft.storage.directory.disaster.host;

import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.GroupSettings;
import io.bowline.raft.model.Membership;
import io.bowline.raft.storage.directory.disaster.Directory;
import io.bowline.raft.storage.directory.disaster.Entries;
import io.bowline.raft.storage.directory.disaster.ReportFormat;
import io.bowline.raft.storage.directory.disaster.Source;
import io.bowline.raft.storage.directory.disaster.Source.Flag;
import io.bowline.raft.storage.directory.disaster.Source.Kind;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.Writer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.spi.ToolProvider;
import org.jspecify.annotations.Nullable;

/// Calls the program that reads databases with the service's own libraries. `DatabaseProgram` is
/// the other side, and describes the protocol.
public final class DatabaseClient {
  private static final String RESULT = "bowline-database-1 ";

  /// Keeps a command line far below the operating system's limit.
  private static final int MAX_DATABASES_PER_CALL = 500;

  /// Longer than the result for the largest membership.
  private static final int MAX_LINE_LENGTH = 8 << 20;

  private final @Nullable ToolProvider program;
  private final Consumer<String> progress;

  /// Without a program, any call that must read a database is refused.
  public DatabaseClient(@Nullable ToolProvider program, Consumer<String> progress) {
    this.program = program;
    this.progress = progress;
  }

  /// The program's result for one database.
  record Description(String path, String result) {
    /// Returns why the database is corrupt, or null if it is not.
    @Nullable String problem() {
      return result.startsWith("unusable ") ? path + " is " + result : null;
    }

    /// `isMarked` says whether the database's log has a restore marker.
    Source toSource(Directory directory, GroupId group, Set<Flag> place, boolean isMarked) {
      Set<Flag> flags = EnumSet.noneOf(Flag.class);
      flags.addAll(place);
      String[] words = result.split(" ", -1);
      if (!words[0].equals("whole") && !words[0].equals("unproven")) {
        if (problem() != null) {
          flags.add(Flag.UNREADABLE);
        }
        return Source.blank(Kind.DATABASE, directory, group, path, flags);
      }
      if (isMarked && words[0].equals("unproven")) {
        flags.add(Flag.RESTORING);
      }
      Membership members = words[4].equals("-") ? null : ReportFormat.parseMembership(words[4]);
      return new Source(
          Kind.DATABASE,
          directory,
          group,
          path,
          FoundingId.parse(words[2]),
          Entries.upTo(ReportFormat.parseEntry(words[1])),
          flags,
          members,
          null,
          Long.parseLong(words[3]),
          null);
    }
  }

  /// Reads every row of the databases, and describes them in order.
  List<Description> describe(List<Path> databases) throws IOException {
    List<Description> all = new ArrayList<>();
    for (int start = 0; start < databases.size(); start += MAX_DATABASES_PER_CALL) {
      int end = Math.min(databases.size(), start + MAX_DATABASES_PER_CALL);
      List<String> paths = databases.subList(start, end).stream().map(Path::toString).toList();
      List<String> results = run("describe", paths, paths.size());
      for (int i = 0; i < paths.size(); i++) {
        all.add(new Description(paths.get(i), results.get(i)));
      }
    }
    return all;
  }

  /// `initial` is needed only if the database does not record its settings.
  void backUp(Path database, Path backup, @Nullable GroupSettings initial) throws IOException {
    List<String> arguments = new ArrayList<>(List.of(database.toString(), backup.toString()));
    if (initial != null) {
      arguments.add(Integer.toString(initial.featureLevel()));
      arguments.add(Integer.toString(initial.applicationLevel()));
    }
    run("back-up", arguments, 1);
  }

  private List<String> run(String command, List<String> operands, int expectedResults)
      throws IOException {
    if (program == null) {
      throw new IllegalArgumentException(
          operands.getFirst() + " needs the service's libraries: give them with --classpath");
    }
    List<String> arguments = new ArrayList<>(List.of(command));
    arguments.addAll(operands);
    Output output = new Output();
    int exitCode;
    try (PrintWriter out = new PrintWriter(output)) {
      exitCode = program.run(out, out, arguments.toArray(String[]::new));
    }
    if (exitCode != 0 || output.results.size() != expectedResults) {
      String remedy =
          output.lastMessage.matches(".*(NoClassDefFoundError|ClassNotFoundException).*")
              ? "--classpath lacks that class, and cannot reach into nested jars. Extract a Spring Boot jar with java -Djarmode=tools -jar JAR extract --destination service, and give --classpath 'service/*'"
              : "Check --classpath, --database and any --database-main";
      throw new IOException(
          "%s has failed with exit code %d, and its last line was: %s. %s"
              .formatted(program.name(), exitCode, output.lastMessage, remedy));
    }
    return output.results;
  }

  /// Separates the results from the program's progress and log, which the operator sees.
  private final class Output extends Writer {
    private final List<String> results = new ArrayList<>();
    private final StringBuilder line = new StringBuilder();
    private String lastMessage = "empty";

    @Override
    public void write(char[] text, int offset, int length) {
      for (int i = offset; i < offset + length; i++) {
        if (text[i] == '\n') {
          endLine(line.toString().strip());
          line.setLength(0);
        } else if (line.length() < MAX_LINE_LENGTH) {
          line.append(text[i]);
        }
      }
    }

    private void endLine(String text) {
      if (text.startsWith(RESULT)) {
        results.add(text.substring(RESULT.length()));
      } else if (!text.isEmpty()) {
        lastMessage = text;
        progress.accept(text);
      }
    }

    @Override
    public void flush() {}

    @Override
    public void close() {}
  }
}
