package io.bowline.raft.cli.offline;

import io.bowline.raft.cli.output.EscapingPrinter;
import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.storage.directory.Confirmation;
import io.bowline.raft.storage.directory.DirectoryRefusedException;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/// The `confirm` command, with which an operator vouches for a stopped node's directory.
@Command(
    name = "confirm",
    mixinStandardHelpOptions = true,
    description = {
      "Confirms that a data directory is not a restored copy.",
      "Use it only if the node reports that a peer remembers a start that is older than its"
          + " records. Confirming a real copy can lose committed data. Stop the node first.",
      "Exit code: 0 confirmed, 1 refused (nothing changed), 2 read or write error."
    })
public final class ConfirmCommand implements Callable<Integer> {
  private static final int CONFIRMED = 0;
  private static final int REFUSED = 1;
  private static final int FAILED = 2;

  @Parameters(paramLabel = "DIR", description = "The group's data directory, or a host directory.")
  Path directory = Path.of("");

  @Spec CommandLine.Model.CommandSpec spec = CommandLine.Model.CommandSpec.create();

  @Override
  public Integer call() {
    try {
      Confirmation.confirm(new FileDisk(), directory);
      EscapingPrinter.println("confirmed " + directory + ": start the node");
      return CONFIRMED;
    } catch (DirectoryRefusedException e) {
      EscapingPrinter.printError(spec, e.reason() + ": " + e.getMessage());
      return REFUSED;
    } catch (StorageException e) {
      EscapingPrinter.printError(spec, e.getMessage());
      return FAILED;
    }
  }
}
