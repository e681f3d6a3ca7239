package io.bowline.raft.cli.offline;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bowline.raft.cli.output.EscapingPrinter;
import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.storage.directory.DirectoryRefusedException;
import io.bowline.raft.storage.directory.DisasterRecovery;
import io.bowline.raft.storage.directory.disaster.Choices;
import io.bowline.raft.storage.directory.disaster.DisasterPlanner;
import io.bowline.raft.storage.directory.disaster.Plan;
import io.bowline.raft.storage.directory.disaster.PlanFormat;
import io.bowline.raft.storage.directory.disaster.PlanText;
import io.bowline.raft.storage.directory.disaster.Report;
import io.bowline.raft.storage.directory.disaster.ReportFormat;
import io.bowline.raft.storage.directory.disaster.SealedText;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/// The `disaster` command, which chooses how a group is recovered.
@Command(
    name = "disaster",
    mixinStandardHelpOptions = true,
    subcommands = {
      DisasterCommand.ReportStep.class,
      DisasterCommand.PlanStep.class,
      DisasterCommand.ApplyStep.class
    },
    description = {
      "Recovers groups that have lost their majority, have diverged, or that a command halts.",
      "Stop the hosts first; see docs/operations/recover.md.",
      DisasterCommand.EXIT_CODES
    })
public final class DisasterCommand {
  static final String EXIT_CODES =
      "Exit code: 0 done, 1 refused (nothing changed), 2 read or write error.";

  private static final int DONE = 0;
  private static final int REFUSED = 1;
  private static final int FAILED = 2;

  /// A plan takes about 1 KiB for each replica.
  private static final long MAX_FILE_BYTES = 256 << 20;

  /// Turns the errors of a step into messages and exit codes.
  abstract static class Step implements Callable<Integer> {
    @Spec CommandSpec spec = CommandSpec.create();

    abstract int run() throws IOException;

    @Override
    public Integer call() {
      try {
        return run();
      } catch (IllegalArgumentException | DirectoryRefusedException e) {
        EscapingPrinter.printError(spec, e.getMessage());
        return REFUSED;
      } catch (IOException e) {
        // The message of such an exception may be only a path.
        EscapingPrinter.printError(
            spec, e instanceof FileSystemException ? e.toString() : e.getMessage());
        return FAILED;
      }
    }
  }

  /// The options that say how databases are read.
  static final class DatabaseOptions {
    @Option(
        names = "--classpath",
        paramLabel = "PATH",
        description = "The service's class path, such as 'service/lib/*'. Needed for a database.")
    @Nullable String classPath;

    @Option(
        names = "--database-main",
        paramLabel = "CLASS",
        description = "For a custom DurableState: a class whose main calls runDatabaseTool.")
    @Nullable String mainClass;

    DisasterRecovery recovery(CommandSpec spec) {
      if (mainClass != null && !mainClass.matches("\\p{javaJavaIdentifierStart}[^\\s/]*")) {
        throw new IllegalArgumentException(
            "--database-main '"
                + mainClass
                + "' is invalid: give a class, such as com.example.Tool");
      }
      return new DisasterRecovery(
          new FileDisk(),
          new SecureRandom(),
          classPath == null ? null : new ChildJvm(classPath, mainClass),
          line -> EscapingPrinter.printError(spec, line));
    }
  }

  @Command(
      name = "report",
      mixinStandardHelpOptions = true,
      description = {
        "Verifies one directory of a stopped host, and prints its report. Changes no data.",
        EXIT_CODES
      })
  static final class ReportStep extends Step {
    @Parameters(
        paramLabel = "DIR",
        description = "A group's data directory, or a host directory. It may be empty.")
    Path directory = Path.of("");

    @Mixin DatabaseOptions databases = new DatabaseOptions();

    @Option(
        names = "--database",
        paramLabel = "PATH|none",
        description =
            "The database, or none if the state is in memory. For a host directory, write {group}"
                + " in place of the group's ID. Default: a RocksService's, beside the log.")
    @Nullable String database;

    @Option(
        names = "--backup",
        paramLabel = "[GROUP=]FILE",
        description = "A backup on this host. A host directory needs its group.")
    List<String> backups = new ArrayList<>();

    @Option(names = "--archive", paramLabel = "DIR", description = "An archive on this host.")
    List<Path> archives = new ArrayList<>();

    @Option(names = "--cluster", paramLabel = "ID", description = "If no file names the cluster.")
    @Nullable String cluster;

    @Option(names = "--node", paramLabel = "ID", description = "If no file names this node.")
    @Nullable String node;

    @Option(
        names = "--group",
        paramLabel = "ID",
        description = "If no file names the group. Omit it for a host directory.")
    @Nullable String group;

    @Option(
        names = "--address",
        paramLabel = "HOST:PORT",
        description = "If no file names this node's address, or it has changed.")
    @Nullable String address;

    @Override
    int run() throws IOException {
      if (address != null && !address.matches("[^\\s/]{1,255}:\\d{1,5}")) {
        throw new IllegalArgumentException(
            "--address '" + address + "' is invalid: give host:port");
      }
      System.out.print(
          databases
              .recovery(spec)
              .report(
                  directory,
                  database,
                  backups,
                  archives,
                  cluster == null ? null : ClusterId.of(cluster),
                  node == null ? null : NodeId.of(node),
                  group == null ? null : GroupId.of(group),
                  address));
      if (System.out.checkError()) {
        throw new IOException("the report cannot be written: redirect it to a volume with space");
      }
      return DONE;
    }
  }

  @Command(
      name = "plan",
      mixinStandardHelpOptions = true,
      description = {"Prints the plan for all reports. Reads no other file.", EXIT_CODES})
  static final class PlanStep extends Step {
    @Parameters(paramLabel = "REPORT", arity = "1..*", description = "Every directory's report.")
    List<Path> files = new ArrayList<>();

    @Option(
        names = "--lost",
        split = ",",
        paramLabel = "ID",
        description = "The nodes whose files are gone for good.")
    List<String> lost = new ArrayList<>();

    @Option(names = "--write", paramLabel = "FILE", description = "Save the plan for apply.")
    @Nullable Path target;

    @Option(
        names = "--group",
        split = ",",
        paramLabel = "ID",
        description = "Plan only for these groups, so that only their hosts need to report.")
    List<String> groups = new ArrayList<>();

    @Option(
        names = "--accept-loss",
        split = ",",
        paramLabel = "GROUP",
        description = "Continue without the writes that a refusal has named.")
    List<String> acceptedLosses = new ArrayList<>();

    @Option(
        names = "--bootstrap-id",
        split = ",",
        paramLabel = "ID",
        description = "The history to use, if a group has several.")
    List<String> bootstrapIds = new ArrayList<>();

    @Option(
        names = "--levels",
        paramLabel = "[GROUP=]FEATURE,APPLICATION",
        description = "The levels of the bootstrap, if no file records them.")
    List<String> levels = new ArrayList<>();

    @Option(
        names = "--from",
        paramLabel = "ID",
        description = "Keep this node's history and state, even if the group has a quorum.")
    @Nullable String from;

    @Option(
        names = "--stop-before",
        paramLabel = "INDEX@TERM",
        description =
            "Drop this entry and all later ones, because it halts every member; see docs/operations/failing-command.md.")
    @Nullable String stopBefore;

    @Mixin MinTermOption minTerm = new MinTermOption();

    @Override
    int run() throws IOException {
      Choices choices =
          new Choices(
              parse(groups, GroupId::of),
              parse(lost, NodeId::of),
              parse(acceptedLosses, GroupId::of),
              parse(bootstrapIds, FoundingId::parse),
              minTerm.value(),
              levels.stream().map(Choices.Levels::parse).toList(),
              from == null ? null : NodeId.of(from),
              stopBefore == null ? null : RestoreTarget.parseEntry("--stop-before", stopBefore));
      List<Report> reports = new ArrayList<>();
      for (Path file : files) {
        reports.add(ReportFormat.decode(file.toString(), read(file)));
      }
      Plan plan = DisasterPlanner.plan(reports, choices);
      System.out.print(PlanText.of(plan));
      if (!plan.refusals().isEmpty()) {
        System.out.println("No plan was written.");
        return REFUSED;
      }
      if (target == null) {
        System.out.println("To save this plan, add --write FILE.");
        return DONE;
      }
      String text = PlanFormat.encode(plan);
      write(target, text);
      EscapingPrinter.println(
          "Wrote plan %s to %s. Apply it on every host that has a report."
              .formatted(SealedText.checksumOf(text), target));
      return DONE;
    }

    /// Replaces only an earlier plan, because a mistyped name may be a report's or a backup's.
    private static void write(Path file, String plan) throws IOException {
      if (Files.exists(file) && Files.size(file) > 0 && !PlanFormat.isPlan(read(file))) {
        throw new IllegalArgumentException(file + " exists, and is no plan: choose another name");
      }
      Files.writeString(file, plan);
    }

    private static <T> Set<T> parse(List<String> words, Function<String, T> parser) {
      return words.stream().map(String::strip).map(parser).collect(Collectors.toSet());
    }
  }

  @Command(
      name = "apply",
      mixinStandardHelpOptions = true,
      description = {
        "Carries out this node's part of a plan. Moves old files aside, and deletes none.",
        "If it is interrupted, run it again.",
        EXIT_CODES
      })
  static final class ApplyStep extends Step {
    @Parameters(paramLabel = "PLAN", description = "The file of bowline disaster plan --write.")
    Path file = Path.of("");

    @Option(names = "--node", required = true, paramLabel = "ID", description = "This node.")
    String node = "";

    @Mixin DatabaseOptions databases = new DatabaseOptions();

    @Option(names = "--dry-run", description = "Run the checks without changing anything.")
    boolean isDryRun;

    @Override
    int run() throws IOException {
      String plan = read(file);
      databases
          .recovery(spec)
          .apply(plan, NodeId.of(node), isDryRun)
          .forEach(EscapingPrinter::println);
      if (!isDryRun) {
        System.out.println(RestoreCommand.ACTIVATION + " --all.");
      }
      System.out.println(
          isDryRun
              ? "The checks have passed. Nothing was changed."
              : "APPLIED plan %s. Start the hosts only after each of them has printed this code."
                  .formatted(SealedText.checksumOf(plan)));
      return DONE;
    }
  }

  /// Decodes leniently, so that a binary file is refused as foreign.
  private static String read(Path file) throws IOException {
    if (!Files.isRegularFile(file) || Files.size(file) > MAX_FILE_BYTES) {
      throw new IllegalArgumentException(file + " is no report or plan: check the path");
    }
    return new String(Files.readAllBytes(file), UTF_8);
  }
}
