package io.bowline.raft.cli.offline;

import io.bowline.raft.cli.output.EscapingPrinter;
import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.storage.directory.DirectoryRefusedException;
import io.bowline.raft.storage.directory.HostSalvage;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** The {@code salvage} command, which runs a {@link HostSalvage}. */
@Command(
    name = "salvage",
    mixinStandardHelpOptions = true,
    description = {
      "Copies the intact data of a corrupt host directory into a new one.",
      "Without --confirm, it only prints what each group may lose. See"
          + " docs/operations/damaged-log.md.",
      "Exit code: 0 salvaged, 1 refused or not confirmed, 2 read or write error."
    })
public final class SalvageCommand implements Callable<Integer> {
  private static final int DONE = 0;
  private static final int REFUSED = 1;
  private static final int FAILED = 2;
  private static final String NEXT_STEPS =
      """
      SALVAGED. Keep every database. If a group has no majority on other hosts, recover it with
      bowline disaster before you start this host: see
      docs/operations/recover.md#recover-from-a-lost-majority. Without autopilot, run bowline
      admin replace-host for the other renewed groups once the host runs.\
      """;

  @Parameters(
      index = "0",
      paramLabel = "CORRUPT",
      description = "The stopped host's directory. It is not changed.")
  Path source = Path.of("");

  @Parameters(index = "1", paramLabel = "NEW", description = "An empty or missing directory.")
  Path target = Path.of("");

  @Option(
      names = "--confirm",
      paramLabel = "CODE",
      description = "Accept the plan that was printed with this code.")
  @Nullable String confirmation;

  @Option(
      names = "--cluster",
      paramLabel = "ID",
      description = "The host's cluster. Needed only if its identity file is corrupt.")
  @Nullable String cluster;

  @Option(
      names = "--node",
      paramLabel = "ID",
      description = "The host's node. Needed only if its identity file is corrupt.")
  @Nullable String node;

  @Spec CommandLine.Model.CommandSpec spec = CommandLine.Model.CommandSpec.create();

  @Override
  public Integer call() {
    try {
      HostSalvage salvage =
          HostSalvage.plan(
              new FileDisk(),
              source,
              cluster == null ? null : ClusterId.of(cluster),
              node == null ? null : NodeId.of(node),
              segment -> EscapingPrinter.printError(spec, "reading " + segment));
      System.out.print(salvage.text());
      if (!salvage.confirmation().equals(confirmation)) {
        System.out.println(
            (confirmation == null ? "" : "The given code belongs to another plan. ")
                + "Nothing was written. To accept this plan, add --confirm "
                + salvage.confirmation());
        return REFUSED;
      }
      salvage.writeTo(
          target,
          salvage.confirmation(),
          new SecureRandom(),
          group -> EscapingPrinter.printError(spec, "writing group " + group));
      System.out.println(NEXT_STEPS);
      return DONE;
    } catch (IllegalArgumentException e) {
      throw new CommandLine.ParameterException(spec.commandLine(), e.getMessage(), e);
    } catch (DirectoryRefusedException e) {
      EscapingPrinter.printError(spec, e.reason() + ": " + e.getMessage());
      return REFUSED;
    } catch (IOException e) {
      EscapingPrinter.printError(spec, e.getMessage());
      return FAILED;
    }
  }
}
