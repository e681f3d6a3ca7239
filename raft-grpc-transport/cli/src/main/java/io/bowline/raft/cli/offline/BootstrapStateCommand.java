package io.bowline.raft.cli.offline;

import io.bowline.raft.cli.output.EscapingPrinter;
import io.bowline.raft.cli.output.ResultFields;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.storage.Identity;
import io.bowline.raft.storage.directory.DirectoryInspector;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/// The `founding` command, which prints whether a stopped node has completed bootstrap, the initial
/// creation of its group.
@Command(
    name = "founding",
    mixinStandardHelpOptions = true,
    description = {
      "Prints the identity and bootstrap state of a data directory.",
      "Stop the node first. The directory is not changed.",
      "Exit code: 0 bootstrap never completed; 3 the node may have acknowledged "
          + "writes, because bootstrap completed or the directory is fenced (barred from "
          + "its group); 2 unreadable (treat as 3)."
    })
public final class BootstrapStateCommand implements Callable<Integer> {
  private static final int NOT_COMPLETE = 0;
  private static final int UNREADABLE = 2;
  private static final int MAY_HAVE_ACKNOWLEDGED = 3;

  @Parameters(paramLabel = "DIR", description = "The node's data directory for the group.")
  Path directory = Path.of("");

  @Spec CommandLine.Model.CommandSpec spec = CommandLine.Model.CommandSpec.create();

  @Override
  public Integer call() {
    Identity identity;
    try {
      identity = DirectoryInspector.identityOf(directory);
    } catch (StorageException e) {
      EscapingPrinter.printError(spec, e.getMessage());
      return UNREADABLE;
    }
    print(identity);
    return identity.founding().mayHaveLog() || identity.fenced()
        ? MAY_HAVE_ACKNOWLEDGED
        : NOT_COMPLETE;
  }

  private static void print(Identity identity) {
    FoundingId founding = identity.founding().id();
    String fence = identity.fence();
    ResultFields.of(identity)
        .add("founding", founding == null ? "none" : founding)
        .add("starts", identity.startCounter())
        .add("fence", fence == null ? "none" : fence)
        .print(false);
  }
}
