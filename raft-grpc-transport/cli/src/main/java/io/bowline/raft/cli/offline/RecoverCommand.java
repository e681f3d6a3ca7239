package io.bowline.raft.cli.offline;

import io.bowline.raft.cli.output.EscapingPrinter;
import io.bowline.raft.cli.output.ResultFields;
import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.storage.directory.DirectoryRefusedException;
import io.bowline.raft.storage.directory.HostRecovery;
import io.bowline.raft.storage.directory.Recovery;
import io.bowline.raft.storage.directory.RecoveryWish;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** The {@code recover} command, which rebuilds a group from one stopped node after quorum loss. */
@Command(
    name = "recover",
    mixinStandardHelpOptions = true,
    description = {
      "Recovers a group that has permanently lost its majority, or that one command halts.",
      "After a lost majority, prefer bowline disaster, which compares all members' files.",
      "This node becomes the only member. Writes that only other members stored are" + " lost.",
      "Stop the surviving members and copy the directory and any database first; see docs/operations/recover.md.",
      "Exit code: 0 recovered, 1 refused (nothing changed), 2 read or write error."
    })
public final class RecoverCommand implements Callable<Integer> {
  private static final int DONE = 0;
  private static final int REFUSED = 1;
  private static final int FAILED = 2;
  private static final String WARNING =
      """
      RECOVERED. Writes that only the other members had are LOST, acknowledged or not.
      Old members and old clients are refused from now on. Never start a majority of the old
      members again: they would serve as a second group. Keep this node's database. Remove the
      old replicas of the recovered groups from the other hosts, but keep a host directory that
      holds other groups. Then start the hosts, and restart the clients: see
      docs/operations/recover.md#start-the-new-group.\
      """;
  private static final String AFTER_STOP_BEFORE =
      """
      RECOVERED. The plan above lists the dropped entries and whether any may have been acknowledged.
      Never start the old members again: a majority of them could serve as a second group. Keep
      this node's database. Start the node, stop the client from repeating the command, restart
      the clients, and add other members: see docs/operations/failing-command.md.\
      """;

  @Parameters(paramLabel = "DIR", description = "The group's data directory, or a host directory.")
  Path directory = Path.of("");

  @Option(names = "--dry-run", description = "Print the recovery plan without changing anything.")
  boolean dryRun;

  @Option(
      names = "--other",
      paramLabel = "DIR",
      description =
          "Another survivor's directory, or a copy of it. Recovery is refused if its "
              + "log is more up to date.")
  List<Path> others = new ArrayList<>();

  @Option(
      names = "--lost",
      paramLabel = "ID",
      split = ",",
      description =
          "The nodes that will never run again. Only groups that have no majority without them"
              + " are recovered.")
  List<String> lost = new ArrayList<>();

  @Option(
      names = "--drop-tail",
      description =
          "Drop the entries after the last known commit index, which may include "
              + "acknowledged writes.")
  boolean dropsTail;

  @Option(
      names = "--stop-before",
      paramLabel = "INDEX@TERM",
      description =
          "Drop this entry and all later ones, because it halts every member. Give all other"
              + " members with --other; see docs/operations/failing-command.md.")
  @Nullable String stopBefore;

  @Option(
      names = "--applied",
      paramLabel = "INDEX",
      description =
          "For a state machine that persists its own state: the last log index that"
              + " it has stored. Entries up to this index are never dropped.")
  long applied;

  @Option(
      names = "--with-databases",
      description =
          "Confirm that every selected group still has its database. With --drop-tail or"
              + " --give-up, give --applied instead.")
  boolean keepsDatabases;

  @Option(
      names = "--give-up",
      paramLabel = "FIRST-LAST",
      description =
          "Index range to discard from a corrupt log, or after --stop-before, as reported by a run without this"
              + " option.")
  @Nullable String discardRange;

  @Option(
      names = "--address",
      paramLabel = "HOST:PORT",
      description = "The node's new address. Default: its address in the membership.")
  @Nullable String address;

  @Option(
      names = "--min-term",
      paramLabel = "TERM",
      description =
          "Lead only in higher terms than this. The group skips a million terms anyway, so give it"
              + " only if a copy of these files was recovered before.")
  long minTerm;

  @CommandLine.Mixin HostGroupSelection hostGroups = new HostGroupSelection();

  @Spec CommandLine.Model.CommandSpec spec = CommandLine.Model.CommandSpec.create();

  @Override
  public Integer call() {
    RecoveryWish options = options();
    if (hostGroups.appliesTo(directory)) {
      return hostGroups.run(
          spec,
          !dryRun && lost.isEmpty(),
          (groups, progress) ->
              dryRun
                  ? HostRecovery.plan(new FileDisk(), directory, groups, options, progress)
                  : HostRecovery.recover(
                      new FileDisk(), directory, groups, options, new SecureRandom(), progress),
          dryRun ? "Nothing was changed." : nextSteps());
    }
    try {
      if (dryRun) {
        System.out.print(Recovery.plan(new FileDisk(), directory, options));
        System.out.println("Nothing was changed.");
      } else {
        printResult(
            Recovery.recover(
                new FileDisk(), directory, options, new SecureRandom(), System.out::print));
      }
      return DONE;
    } catch (DirectoryRefusedException e) {
      EscapingPrinter.printError(spec, e.reason() + ": " + e.getMessage());
      return REFUSED;
    } catch (StorageException e) {
      EscapingPrinter.printError(spec, e.getMessage());
      return FAILED;
    }
  }

  private RecoveryWish options() {
    String note =
        "by "
            + System.getProperty("user.name")
            + " at "
            + Instant.now().truncatedTo(ChronoUnit.SECONDS);
    try {
      RecoveryWish.Range range =
          discardRange == null ? null : RecoveryWish.Range.parse(discardRange);
      Set<NodeId> lostIds =
          lost.stream().map(id -> NodeId.of(id.strip())).collect(Collectors.toSet());
      return new RecoveryWish(
          dropsTail,
          range,
          applied,
          address,
          others,
          note,
          lostIds,
          minTerm,
          stopBefore == null ? null : parseEntry("--stop-before", stopBefore),
          keepsDatabases);
    } catch (IllegalArgumentException e) {
      throw new CommandLine.ParameterException(spec.commandLine(), e.getMessage(), e);
    }
  }

  static EntryId parseEntry(String option, String text) {
    if (!text.matches("[1-8]?\\d{1,18}@[1-8]?\\d{1,18}")) {
      throw new IllegalArgumentException(
          option
              + " '"
              + text
              + "' is invalid: copy INDEX@TERM from the halt message or from bowline log dump");
    }
    int at = text.indexOf('@');
    return new EntryId(
        Long.parseLong(text.substring(0, at)), Long.parseLong(text.substring(at + 1)));
  }

  private String nextSteps() {
    return stopBefore == null ? WARNING : AFTER_STOP_BEFORE;
  }

  private void printResult(Recovery.Result done) {
    new ResultFields()
        .add("incarnation", done.identity().incarnation())
        .add("founding", String.valueOf(done.identity().founding().id()))
        .add("audit", done.audit())
        .print(false);
    System.out.println(nextSteps());
  }
}
