package io.bowline.raft.cli.offline;

import io.bowline.raft.cli.output.EscapingPrinter;
import io.bowline.raft.cli.output.ResultFields;
import io.bowline.raft.disk.CorruptFileException;
import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.logging.CauseChain;
import io.bowline.raft.model.CommandType;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NewerFormatException;
import io.bowline.raft.protocol.Ballot;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.EntryType;
import io.bowline.raft.protocol.SessionHeader;
import io.bowline.raft.storage.RecoveryReport;
import io.bowline.raft.storage.common.StoredGroup;
import io.bowline.raft.storage.directory.archive.Archive;
import io.bowline.raft.storage.directory.archive.DatedEntries;
import io.bowline.raft.storage.directory.inspect.HostLogInspector;
import io.bowline.raft.storage.directory.inspect.LogInspector;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ScopeType;
import picocli.CommandLine.Spec;

/// The `log` command, which inspects the log in a stopped node's data directory.
@Command(
    name = "log",
    mixinStandardHelpOptions = true,
    synopsisSubcommandLabel = "COMMAND",
    description = {
      "Inspects a stopped node's term, vote and log without changing them.",
      "Exit code: 0 the data that was read is intact, 1 corrupt, 2 unreadable."
    })
public final class LogCommand {
  private static final int INTACT = 0;
  private static final int CORRUPT = 1;
  private static final int UNREADABLE = 2;
  private static final long READ_BATCH_BYTES = 1 << 20;

  @Option(
      names = "--json",
      scope = ScopeType.INHERIT,
      description = "Print one JSON object per line.")
  boolean json;

  @Option(
      names = "--group",
      scope = ScopeType.INHERIT,
      paramLabel = "ID",
      description = "In a host directory or an archive: the group to inspect. Required for dump.")
  @Nullable String selectedGroup;

  @Spec CommandLine.Model.CommandSpec spec = CommandLine.Model.CommandSpec.create();

  @Command(
      mixinStandardHelpOptions = true,
      description = "Prints the identity, term and vote without reading entries.")
  int info(
      @Parameters(paramLabel = "DIR", description = "The node's data directory.") Path directory) {
    if (HostLogInspector.isHostDirectory(directory)) {
      return groups(directory);
    }
    LogInspector inspector = open(directory);
    if (inspector == null) {
      return UNREADABLE;
    }
    Ballot ballot = inspector.ballot();
    ResultFields.of(inspector.identity())
        .add("term", ballot.term())
        .add("vote", ballot.votedFor() == null ? "none" : ballot.votedFor())
        .add("commit", inspector.commitIndex())
        .print(json);
    return INTACT;
  }

  @Command(
      mixinStandardHelpOptions = true,
      description = {
        "Verifies the entire log as node startup would.",
        "Prints the log's range, or any corruption and how to repair it."
      })
  int verify(
      @Parameters(paramLabel = "DIR", description = "The node's data directory.") Path directory) {
    if (selectedGroup == null && HostLogInspector.isHostDirectory(directory)) {
      return groups(directory);
    }
    return read(
        directory,
        false,
        log -> {
          RecoveryReport report = log.report();
          new ResultFields()
              .add("first", log.firstIndex())
              .add("last", log.lastIndex())
              .add("segments", report.segments())
              .add("bytes", report.bytes())
              .add(
                  "findings",
                  report.findings().isEmpty() ? "none" : String.join("; ", report.findings()))
              .add("state", "whole")
              .print(json);
        });
  }

  @Command(
      mixinStandardHelpOptions = true,
      description =
          "Prints the index, term, type, time and size of each entry, its command name, and in"
              + " an archive its date.")
  int dump(
      @Parameters(paramLabel = "DIR", description = "The node's data directory, or an archive.")
          Path directory,
      @Option(
              names = "--from",
              description = "First index to print. Default: the start of the log.")
          long from,
      @Option(
              names = "--to",
              defaultValue = "9223372036854775807",
              description = "Last index to print. Default: the end of the log.")
          long to,
      @CommandLine.Mixin PeriodOptions period,
      @Option(
              names = "--payload",
              description =
                  "Include each payload in Base64, and a command's request as text if it is valid UTF-8.")
          boolean payload) {
    period.validate(spec.commandLine(), isArchive(directory));
    if (isArchive(directory)) {
      return dumpArchive(directory, from, to, period, payload);
    }
    return read(
        directory,
        true,
        log -> {
          long next = Math.max(from, log.firstIndex());
          long last = Math.min(to, log.lastIndex());
          while (next <= last) {
            EntryBatch batch = log.read(next, READ_BATCH_BYTES);
            EntryBatch.Cursor entry = batch.cursor();
            while (entry.next() && entry.index() <= last) {
              describe(entry, payload).printLine(json);
            }
            next = batch.lastIndex() + 1;
          }
        });
  }

  private static boolean isArchive(Path directory) {
    try {
      return Archive.isArchive(FileDisk.forReading(), directory);
    } catch (IOException _) {
      return false; // reading it as a log reports the error
    }
  }

  private int dumpArchive(
      Path directory, long from, long to, PeriodOptions period, boolean withPayload) {
    List<Archive> folders;
    try {
      folders = RestoreTarget.folders(directory, selectedGroup);
    } catch (IOException e) {
      printError(e);
      return UNREADABLE;
    }
    try {
      for (Archive folder : folders) {
        Archive.Cursor cursor = folder.read(from, to, period.since, period.until);
        for (DatedEntries dated = cursor.next(); dated != null; dated = cursor.next()) {
          for (EntryBatch.Cursor entry = dated.entries().cursor(); entry.next(); ) {
            if (!period.contains(dated.dateOf(entry.index()))) {
              continue;
            }
            ResultFields facts =
                describe(entry, withPayload).add("date", dated.dateOf(entry.index()));
            if (dated.estimated()) {
              facts.add("estimated", true);
            }
            if (folders.size() > 1) { // their indexes overlap
              facts.add("founding", folder.bootstrapId());
            }
            facts.printLine(json);
          }
        }
      }
      return INTACT;
    } catch (IOException e) {
      return reportFailure(e);
    }
  }

  @Command(
      mixinStandardHelpOptions = true,
      description = {
        "Verifies the log that the groups in a host directory share, and lists " + "those groups.",
        "Reports any corruption and how to repair it."
      })
  int groups(
      @Parameters(
              paramLabel = "DIR",
              description = "A host directory, which stores the data of several groups.")
          Path directory) {
    return readHost(
        directory,
        host -> {
          List<StoredGroup> selected =
              host.read().stream()
                  .filter(group ->
                      selectedGroup == null
                          || group.identity().group().value().equals(selectedGroup))
                  .toList();
          if (selectedGroup != null && selected.isEmpty()) {
            throw new IllegalArgumentException(
                "the directory does not store group '"
                    + selectedGroup
                    + "': omit --group to list all");
          }
          selected.forEach(this::print);
        });
  }

  /// An action on a stopped host's directory.
  private interface HostAction {
    void accept(HostLogInspector host) throws IOException;
  }

  private int readHost(Path directory, HostAction action) {
    HostLogInspector inspector;
    try {
      inspector = new HostLogInspector(directory);
    } catch (StorageException e) {
      printError(e);
      return UNREADABLE;
    }
    try {
      action.accept(inspector);
      return INTACT;
    } catch (IllegalArgumentException e) {
      EscapingPrinter.printError(spec, e.getMessage());
      return UNREADABLE;
    } catch (IOException e) {
      return reportFailure(e);
    }
  }

  private void print(StoredGroup group) {
    ResultFields.of(group.identity())
        .add("founding", String.valueOf(group.identity().founding().id()))
        .add("fenced", group.identity().fence() != null)
        .add("term", group.ballot().term())
        .add("first", group.log().before().index() + 1)
        .add("last", group.log().last().index())
        .add("bytes", group.bytes())
        .printLine(json);
  }

  private static ResultFields describe(EntryBatch.Cursor entry, boolean withPayload) {
    ByteBuffer payload = entry.payload();
    ResultFields facts =
        new ResultFields()
            .add("index", entry.index())
            .add("term", entry.term())
            .add("type", entry.type())
            .add("time", entry.time())
            .add("bytes", payload.remaining());
    ByteBuffer command = null;
    if (entry.type() == EntryType.MEMBERSHIP) {
      facts.add("members", Membership.decode(payload.slice()).members());
    } else if (entry.type() == EntryType.COMMAND || entry.type() == EntryType.SESSION_COMMAND) {
      int header = entry.type() == EntryType.COMMAND ? 0 : SessionHeader.BYTES;
      command = payload.slice().position(header);
      CommandType.nameOf(command)
          .ifPresent(name -> facts.add("command", name.isEmpty() ? "(timers)" : name));
    }
    if (withPayload) {
      byte[] bytes = new byte[payload.remaining()];
      payload.slice().get(bytes);
      facts.add("payload", Base64.getEncoder().encodeToString(bytes));
      Optional.ofNullable(command)
          .flatMap(LogCommand::requestText)
          .ifPresent(text -> facts.add("text", text));
    }
    return facts;
  }

  private static Optional<String> requestText(ByteBuffer command) {
    // A typed command starts with a magic number, the length of its name, and the name.
    int header =
        CommandType.nameOf(command).map(name -> Integer.BYTES + 1 + name.length()).orElse(0);
    try {
      return Optional.of(
          StandardCharsets.UTF_8.newDecoder().decode(command.slice().position(header)).toString());
    } catch (CharacterCodingException _) {
      // The bytes are not text.
      return Optional.empty();
    }
  }

  /// An action on a log that has passed verification.
  private interface LogAction {
    void accept(LogInspector.Log log) throws IOException;
  }

  /// Verifies the log and runs the action on it.
  ///
  /// @param acceptsPrefix whether to run the action on the intact entries of a corrupt log too
  private int read(Path directory, boolean acceptsPrefix, LogAction action) {
    if (HostLogInspector.isHostDirectory(directory)) {
      return readHost(
          directory,
          host -> {
            if (selectedGroup == null) {
              throw new IllegalArgumentException(
                  directory
                      + " is a host directory: select a group with --group. List them with bowline log groups");
            }
            try (LogInspector.Log log = host.read(GroupId.of(selectedGroup))) {
              action.accept(log);
            }
          });
    }
    LogInspector inspector = open(directory);
    if (inspector == null) {
      return UNREADABLE;
    }
    try (LogInspector.Log log = inspector.read()) {
      action.accept(log);
      return INTACT;
    } catch (IOException e) {
      if (acceptsPrefix && isCorruption(e)) {
        try (LogInspector.Log prefix = inspector.readIntactPrefix()) {
          action.accept(prefix);
        } catch (IOException unreadablePrefix) {
          printError(unreadablePrefix);
        }
      }
      return reportFailure(e);
    }
  }

  private int reportFailure(IOException e) {
    printError(e);
    return isCorruption(e) ? CORRUPT : UNREADABLE;
  }

  static boolean isCorruption(IOException e) {
    return CorruptFileException.caused(e) || !(NewerFormatException.caused(e) || isSystemError(e));
  }

  /// Returns whether the failure is an I/O error from the operating system, as opposed to corrupt
  /// content. After such an error the log file may still be intact.
  private static boolean isSystemError(IOException error) {
    for (Throwable at : CauseChain.of(error)) {
      if (at instanceof StorageException storage && storage.isCorrupt()) {
        return false;
      }
      if (at instanceof IOException && !(at instanceof StorageException)) {
        return true;
      }
    }
    return false;
  }

  private @Nullable LogInspector open(Path directory) {
    try {
      return new LogInspector(directory);
    } catch (StorageException e) {
      printError(e);
      return null;
    }
  }

  private void printError(IOException e) {
    EscapingPrinter.printError(spec, e.getMessage());
  }
}
