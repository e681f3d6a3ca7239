package io.bowline.raft.cli;

import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.storage.directory.DirectoryRefusedException;
import io.bowline.raft.storage.directory.Recovery;
import io.bowline.raft.storage.directory.RecoveryWish;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** Lets a group that has lost its majority go on from one stopped node's directory. */
@Command(
    name = "recover",
    mixinStandardHelpOptions = true,
    description = {
      "For a group that has lost its majority for good: founds it anew with this member alone and",
      "what its directory holds. Writes that only the others had are lost. Stop all members and",
      "copy the directory first: docs/operations/recover.md.",
      "Exit code: 0 it is done, 1 refused and unchanged, 2 it cannot be read or written."
    })
final class RecoverCommand implements Callable<Integer> {
  private static final int DONE = 0;
  private static final int REFUSED = 1;
  private static final int FAILED = 2;

  @Parameters(paramLabel = "DIR", description = "The directory that a node was given for a group.")
  Path directory = Path.of("");

  @Option(names = "--dry-run", description = "Says what it would do, and changes nothing.")
  boolean dryRun;

  @Option(
      names = "--other",
      paramLabel = "DIR",
      description = "The directory of another survivor, or a copy: refuses if that one has more.")
  List<Path> others = new ArrayList<>();

  @Option(
      names = "--drop-tail",
      description = "Drops the entries above the last known commit; some may be acknowledged.")
  boolean dropsTail;

  @Option(
      names = "--applied",
      paramLabel = "INDEX",
      description = "The last index in a state machine's own store: nothing up to it is dropped.")
  long applied;

  @Option(
      names = "--give-up",
      paramLabel = "FIRST-LAST",
      description = "Of a damaged directory: the range that the call without it has named.")
  @Nullable String givenUp;

  @Option(
      names = "--address",
      paramLabel = "HOST:PORT",
      description = "Where the node will listen, if not where its membership says.")
  @Nullable String address;

  @Spec CommandLine.Model.CommandSpec spec = CommandLine.Model.CommandSpec.create();

  @Override
  public Integer call() {
    RecoveryWish wish = wish();
    try {
      if (dryRun) {
        System.out.print(Recovery.plan(new FileDisk(), directory, wish));
        System.out.println("Nothing was changed.");
      } else {
        say(
            Recovery.recover(
                new FileDisk(), directory, wish, new SecureRandom(), System.out::print));
      }
      return DONE;
    } catch (DirectoryRefusedException e) {
      Terminal.printError(spec, e.reason() + ": " + e.getMessage());
      return REFUSED;
    } catch (StorageException e) {
      Terminal.printError(spec, e.getMessage());
      return FAILED;
    }
  }

  private RecoveryWish wish() {
    String note =
        "by "
            + System.getProperty("user.name")
            + " at "
            + Instant.now().truncatedTo(ChronoUnit.SECONDS);
    try {
      RecoveryWish.Range range = givenUp == null ? null : RecoveryWish.Range.parse(givenUp);
      return new RecoveryWish(dropsTail, range, applied, address, others, note);
    } catch (IllegalArgumentException e) {
      throw new CommandLine.ParameterException(spec.commandLine(), e.getMessage(), e);
    }
  }

  private static void say(Recovery.Result done) {
    new Facts()
        .add("incarnation", done.identity().incarnation())
        .add("founding", String.valueOf(done.identity().founding().id()))
        .add("audit", done.audit())
        .print(false);
    System.out.println(
        """
        RECOVERED. Writes that only the other members had are LOST, acknowledged or not.
        Old members and old clients are refused from now on. Never start a majority of the old
        members again: they would serve as a second group. Start this node, restart its clients,
        and add others with empty directories.""");
  }
}
