package io.bowline.raft.cli.remote;

import io.bowline.raft.cli.output.UnitConverters;
import io.bowline.raft.grpc.GrpcAdmin;
import io.bowline.raft.grpc.proto.AdminOutcome;
import io.bowline.raft.grpc.proto.AdminRequest;
import io.bowline.raft.grpc.proto.GroupView;
import io.bowline.raft.grpc.proto.SettingsView;
import io.bowline.raft.grpc.proto.Wish;
import io.bowline.raft.grpc.proto.WishStep;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParseResult;
import picocli.CommandLine.ScopeType;

/// The commands that change a group's members or settings.
// Public, or the compiler copies each command into the subclass and picocli finds it twice.
public abstract class MembershipChangeCommands {
  private static final String ADDRESS_HELP =
      "The node's address. Required unless the ID is given as ID=HOST:PORT.";

  private static final Set<WishStep.Kind> UNDONE_BY_AUTOPILOT =
      EnumSet.range(WishStep.Kind.ADD, WishStep.Kind.REMOVE_LEARNER);

  /// Options shared by all membership and settings changes.
  static final class ChangeOptions {
    @Option(
        names = "--at",
        paramLabel = "INDEX",
        description = "Apply the change only if the current membership has this log index.")
    @Nullable Long expectedIndex;

    @Option(
        names = "--force",
        description = "Apply the change even if the group may become unavailable.")
    boolean force;

    @Option(
        names = "--within-bytes",
        paramLabel = "SIZE",
        converter = UnitConverters.Bytes.class,
        description = "Maximum bytes to send to a learner while it catches up. Default: 64GiB.")
    long bytes;
  }

  @Mixin ConnectionOptions remote = new ConnectionOptions();

  @Option(
      names = "--within",
      scope = ScopeType.INHERIT,
      paramLabel = "TIME",
      converter = UnitConverters.Seconds.class,
      description =
          "Timeout of the operation, such as 90 (seconds) or 10m. Default: 60s, which for a backup counts from its last progress.")
  Duration timeout = Duration.ofSeconds(60);

  private boolean hasWarned;

  /// Returns whether the command line has `--within`, before or after the subcommand.
  final boolean isTimeoutGiven() {
    return Stream.iterate(
            remote.spec.commandLine().getParseResult(), Objects::nonNull, ParseResult::subcommand)
        .anyMatch(command -> command.hasMatchedOption("--within"));
  }

  /// Sends the request to the group's leader and waits for the outcome.
  final AdminOutcome sendToLeader(Function<GroupView, AdminRequest.Builder> request)
      throws InterruptedException {
    try (GrpcAdmin admin = remote.connect()) {
      return new AdminRequestRunner(remote, admin, timeout).run(request, _ -> {});
    }
  }

  private int change(ChangeOptions options, WishStep.Builder step) throws InterruptedException {
    return change(options, _ -> step);
  }

  private int change(ChangeOptions options, Function<GroupView, WishStep.Builder> step)
      throws InterruptedException {
    return changeAtOnce(options, group -> List.of(step.apply(group).build()));
  }

  private int changeAtOnce(ChangeOptions options, Function<GroupView, List<WishStep>> steps)
      throws InterruptedException {
    Wish.Builder change = Wish.newBuilder().setForce(options.force).setWithinBytes(options.bytes);
    if (options.expectedIndex != null) {
      change.setAt(options.expectedIndex);
    }
    return remote.printOutcome(
        sendToLeader(group -> {
          List<WishStep> all = steps.apply(group);
          warnOfAutopilot(group, all);
          return AdminRequest.newBuilder().setChange(change.clone().addAllSteps(all));
        }));
  }

  private void warnOfAutopilot(GroupView group, List<WishStep> steps) {
    boolean isUndone =
        steps.stream().map(WishStep::getKind).anyMatch(UNDONE_BY_AUTOPILOT::contains);
    if (group.hasAutopilot() && isUndone && !hasWarned) {
      hasWarned = true;
      remote.printProgress(
          "warning: unless it is paused, autopilot will undo a change that departs from the voters "
              + group.getAutopilot().getVotersList()
              + ". Edit the list of hosts instead");
    }
  }

  private static WishStep.Builder step(WishStep.Kind kind, String id) {
    return WishStep.newBuilder().setKind(kind).setId(id);
  }

  /// Accepts the node as two arguments, or as `ID=HOST:PORT` with an empty address.
  private WishStep.Builder step(WishStep.Kind kind, String id, String address) {
    String[] node = address.isEmpty() ? id.split("=", 2) : new String[] {id, address};
    if (node.length < 2) {
      throw remote.usageError("the address of " + id + " is missing: write " + id + " HOST:PORT");
    }
    return step(kind, node[0].strip()).setAddress(node[1].strip());
  }

  @Command(
      name = "add",
      description = "Adds a joining node, which becomes a voter after it catches up.")
  public int add(
      @Parameters(paramLabel = "ID", description = "Node ID.") String id,
      @Parameters(
              paramLabel = "HOST:PORT",
              arity = "0..1",
              defaultValue = "",
              description = ADDRESS_HELP)
          String address,
      @Mixin ChangeOptions options)
      throws InterruptedException {
    return change(options, step(WishStep.Kind.ADD, id, address));
  }

  @Command(
      name = "add-learner",
      description = "Adds a learner, which replicates the log but does not vote.")
  public int addLearner(
      @Parameters(paramLabel = "ID", description = "Node ID.") String id,
      @Parameters(
              paramLabel = "HOST:PORT",
              arity = "0..1",
              defaultValue = "",
              description = ADDRESS_HELP)
          String address,
      @Mixin ChangeOptions options)
      throws InterruptedException {
    return change(options, step(WishStep.Kind.ADD_LEARNER, id, address));
  }

  @Command(name = "promote", description = "Promotes learners to voters, in one change.")
  public int promote(
      @Parameters(
              paramLabel = "ID",
              index = "0",
              arity = "1",
              split = ",",
              description = "Node IDs.")
          List<String> ids,
      @Mixin ChangeOptions options)
      throws InterruptedException {
    return changeAtOnce(
        options,
        _ -> ids.stream().map(id -> step(WishStep.Kind.PROMOTE, id.strip()).build()).toList());
  }

  @Command(name = "demote", description = "Demotes a voter to learner.")
  public int demote(
      @Parameters(paramLabel = "ID", description = "Node ID.") String id,
      @Mixin ChangeOptions options)
      throws InterruptedException {
    return change(options, step(WishStep.Kind.DEMOTE, id));
  }

  @Command(name = "remove", description = "Removes a voter permanently.")
  public int remove(
      @Parameters(paramLabel = "ID", description = "Node ID.") String id,
      @Mixin ChangeOptions options)
      throws InterruptedException {
    return change(options, step(WishStep.Kind.REMOVE, id));
  }

  @Command(name = "remove-learner", description = "Removes a learner.")
  public int removeLearner(
      @Parameters(paramLabel = "ID", description = "Node ID.") String id,
      @Mixin ChangeOptions options)
      throws InterruptedException {
    return change(options, step(WishStep.Kind.REMOVE_LEARNER, id));
  }

  @Command(
      name = "replace",
      description = "Replaces member OLD with a joining node, which may have the same ID.")
  public int replace(
      @Parameters(paramLabel = "OLD", description = "Node ID of the member to replace.") String old,
      @Parameters(paramLabel = "ID", description = "Node ID.") String id,
      @Parameters(
              paramLabel = "HOST:PORT",
              arity = "0..1",
              defaultValue = "",
              description = ADDRESS_HELP)
          String address,
      @Mixin ChangeOptions options)
      throws InterruptedException {
    return change(options, step(WishStep.Kind.REPLACE, id, address).setOld(old));
  }

  @Command(name = "move", description = "Changes a member's address.")
  public int move(
      @Parameters(paramLabel = "ID", description = "Node ID.") String id,
      @Parameters(
              paramLabel = "HOST:PORT",
              arity = "0..1",
              defaultValue = "",
              description = ADDRESS_HELP)
          String address,
      @Mixin ChangeOptions options)
      throws InterruptedException {
    return change(options, step(WishStep.Kind.MOVE, id, address));
  }

  @Command(description = "Sets a member's leader priority and attributes.")
  public int describe(
      @Parameters(paramLabel = "ID", description = "Node ID.") String id,
      @Parameters(
              paramLabel = "PRIORITY",
              description = "Voters with a higher priority are preferred as leader.")
          int priority,
      @Parameters(
              paramLabel = "ATTRIBUTE",
              arity = "0..*",
              description = "A label, such as zone=west.")
          @Nullable List<String> attributes,
      @Mixin ChangeOptions options)
      throws InterruptedException {
    return change(
        options,
        step(WishStep.Kind.DESCRIBE, id)
            .setPriority(priority)
            .addAllAttributes(attributes == null ? List.of() : attributes));
  }

  @Command(description = "Changes the given session and lease limits, and keeps the others.")
  public int set(
      @Option(
              names = "--session-seconds",
              paramLabel = "TIME",
              converter = UnitConverters.Seconds.class,
              description = "Time after which an idle session expires, such as 600 or 10m.")
          Optional<Duration> lifetime,
      @Option(names = "--sessions", paramLabel = "N", description = "Maximum number of sessions.")
          Optional<Integer> sessions,
      @Option(
              names = "--replies-per-session",
              paramLabel = "N",
              description = "Maximum number of replies that a session keeps for retries.")
          Optional<Integer> replies,
      @Option(
              names = "--reply-bytes",
              paramLabel = "SIZE",
              converter = UnitConverters.Bytes.class,
              description = "Maximum size of the replies kept for retries, such as 64MiB.")
          Optional<Long> bytes,
      @Option(
              names = "--lease-millis",
              paramLabel = "TIME",
              converter = UnitConverters.Millis.class,
              description = "Maximum lease duration, such as 500 or 2s; 0 disables leases.")
          Optional<Duration> lease,
      @Mixin ChangeOptions options)
      throws InterruptedException {
    return change(
        options,
        group -> {
          SettingsView.Builder settings = group.getSettings().toBuilder();
          lifetime.map(Duration::toNanos).ifPresent(settings::setSessionLifetimeNanos);
          sessions.ifPresent(settings::setMaxSessions);
          replies.ifPresent(settings::setMaxRepliesPerSession);
          bytes.ifPresent(settings::setMaxReplyBytes);
          lease.map(Duration::toNanos).ifPresent(settings::setLeaseBoundNanos);
          return step(WishStep.Kind.SET, "").setSettings(settings);
        });
  }

  @Command(
      name = "raise-feature-level",
      description =
          "Raises the group's feature level, which allows Bowline to write newer data "
              + "formats. Cannot be undone.")
  public int raiseFeatureLevel(
      @Parameters(
              paramLabel = "LEVEL",
              description = "The new level, which every member must support.")
          int level,
      @Mixin ChangeOptions options)
      throws InterruptedException {
    return change(options, step(WishStep.Kind.RAISE_FEATURE_LEVEL, "").setLevel(level));
  }

  @Command(
      name = "raise-application-level",
      description =
          "Raises the group's application level, which allows the application to use "
              + "newer commands. Cannot be undone, so it first compares the replicas' states,"
              + " however long that takes, and refuses if they differ or report a table mismatch.")
  public int raiseApplicationLevel(
      @Parameters(
              paramLabel = "LEVEL",
              description = "The new level, which every member must support.")
          int level,
      @Option(
              names = "--skip-comparison",
              description = "Do not compare the replicas or check their tables first.")
          boolean skipsComparison,
      @Mixin ChangeOptions options)
      throws InterruptedException {
    if (skipsComparison) {
      options.force = true; // Otherwise the leader refuses a difference that it knows.
    } else {
      try (GrpcAdmin admin = remote.connect()) {
        Optional<AdminOutcome> refusal = new RaiseCheck(remote, admin).refusal(level, timeout);
        if (refusal.isPresent()) {
          return remote.printOutcome(refusal.get());
        }
      }
    }
    return change(options, step(WishStep.Kind.RAISE_APPLICATION_LEVEL, "").setLevel(level));
  }

  @Command(description = "Cancels the pending membership change, regardless of who requested it.")
  public int cancel() throws InterruptedException {
    return remote.printOutcome(sendToLeader(_ -> AdminRequest.newBuilder().setCancel(true)));
  }
}
