package io.bowline.raft.cli.offline;

import io.bowline.raft.cli.output.EscapingPrinter;
import io.bowline.raft.cli.output.ResultFields;
import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.storage.directory.DirectoryRefusedException;
import io.bowline.raft.storage.directory.HostRenewal;
import io.bowline.raft.storage.directory.Renewal;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.concurrent.Callable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/// The `renew` command, which gives a stopped node's data directory a new incarnation (its unique
/// ID), so that it can join its group as a new replica.
@Command(
    name = "renew",
    mixinStandardHelpOptions = true,
    description = {
      "Gives a data directory a new incarnation (unique ID), so that it can join "
          + "its group as a new replica. The log is kept.",
      "Use it for a replica that was removed, fenced or excluded from its group, or"
          + " that lost its term and vote. Stop the node, renew it, start it, then add it"
          + " to the group.",
      "Exit code: 0 renewed, 1 refused (nothing changed), 2 read or write error."
    })
public final class RenewIncarnationCommand implements Callable<Integer> {
  private static final int RENEWED = 0;
  private static final int REFUSED = 1;
  private static final int FAILED = 2;

  @Parameters(paramLabel = "DIR", description = "The group's data directory, or a host directory.")
  Path directory = Path.of("");

  @CommandLine.Mixin HostGroupSelection hostGroups = new HostGroupSelection();

  @Spec CommandLine.Model.CommandSpec spec = CommandLine.Model.CommandSpec.create();

  @Override
  public Integer call() {
    if (hostGroups.appliesTo(directory)) {
      return hostGroups.run(
          spec,
          (groups, progress) ->
              HostRenewal.renew(new FileDisk(), directory, groups, new SecureRandom(), progress),
          "Start the host. Without autopilot, then run bowline admin replace-host.");
    }
    try {
      Renewal.Renewed renewed = Renewal.renew(new FileDisk(), directory, new SecureRandom());
      FoundingId founding = renewed.identity().founding().id();
      ResultFields.of(renewed.identity())
          .add("was", renewed.was())
          .add("founding", founding == null ? "none" : founding)
          .add("last", renewed.last())
          .add(
              "next",
              "start the node. Without autopilot, then run bowline admin add (or replace, if its ID is"
                  + " still a member)")
          .print(false);
      return RENEWED;
    } catch (DirectoryRefusedException e) {
      EscapingPrinter.printError(spec, e.reason() + ": " + e.getMessage());
      return REFUSED;
    } catch (StorageException e) {
      EscapingPrinter.printError(spec, e.getMessage());
      return FAILED;
    }
  }
}
