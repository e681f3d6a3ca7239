package io.bowline.raft.cli.offline;

import io.bowline.raft.cli.output.EscapingPrinter;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.storage.directory.DirectoryRefusedException;
import io.bowline.raft.storage.directory.HostRenewal.GroupResult;
import io.bowline.raft.storage.directory.inspect.HostLogInspector;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import picocli.CommandLine;
import picocli.CommandLine.Option;

/// Selects the groups of a host directory for an offline command, and prints their results.
final class HostGroupSelection {
  private static final int DONE = 0;
  private static final int REFUSED = 1;
  private static final int FAILED = 2;

  @Option(
      names = "--group",
      paramLabel = "ID",
      split = ",",
      description = "In a host directory: the groups to change.")
  List<String> groups = new ArrayList<>();

  @Option(names = "--all", description = "In a host directory: change every group.")
  boolean all;

  /// A call to `HostRenewal`.
  interface Operation {
    List<GroupResult> run(List<GroupId> groups, Consumer<GroupResult> progress) throws IOException;
  }

  /// Returns whether the command must treat the path as a host directory.
  boolean appliesTo(Path directory) {
    return all || !groups.isEmpty() || HostLogInspector.isHostDirectory(directory);
  }

  /// Runs the operation and returns the exit code.
  ///
  /// @param nextSteps printed if at least one group was not refused
  int run(CommandLine.Model.CommandSpec spec, Operation operation, String nextSteps) {
    if (all != groups.isEmpty()) {
      throw new CommandLine.ParameterException(
          spec.commandLine(),
          "a host directory stores several groups: give either --all or --group ID,ID");
    }
    try {
      List<GroupId> selected =
          groups.stream().map(id -> GroupId.of(id.strip())).distinct().toList();
      List<GroupResult> results = operation.run(selected, result -> print(spec, result));
      long refused = results.stream().filter(result -> result.refusal() != null).count();
      System.out.println(results.size() + " groups, " + refused + " refused and left unchanged.");
      if (refused < results.size()) {
        System.out.println(nextSteps);
      }
      return refused == 0 ? DONE : REFUSED;
    } catch (IllegalArgumentException e) {
      throw new CommandLine.ParameterException(spec.commandLine(), e.getMessage(), e);
    } catch (DirectoryRefusedException e) {
      EscapingPrinter.printError(spec, e.reason() + ": " + e.getMessage());
      return REFUSED;
    } catch (IOException e) {
      EscapingPrinter.printError(spec, e.getMessage());
      if (e instanceof StorageException failure && failure.isCorrupt()) {
        EscapingPrinter.printError(spec, "Use bowline disaster.");
      }
      return FAILED;
    }
  }

  private void print(CommandLine.Model.CommandSpec spec, GroupResult result) {
    if (result.refusal() == null) {
      System.out.println(result.text());
    } else {
      EscapingPrinter.printError(spec, result.refusal() + ": " + result.text());
    }
  }
}
