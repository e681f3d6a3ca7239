package io.bowline.raft.cli;

import io.bowline.raft.grpc.GrpcAdmin;
import io.bowline.raft.grpc.proto.AdminOutcome;
import io.bowline.raft.grpc.proto.AdminRequest;
import io.bowline.raft.grpc.proto.GroupView;
import io.bowline.raft.grpc.proto.SettingsView;
import io.bowline.raft.grpc.proto.Wish;
import io.bowline.raft.grpc.proto.WishStep;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ScopeType;

/** The commands that change a group's members or settings. */
abstract class MembershipChangeCommands {
  /** Options shared by all membership and settings changes. */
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
        paramLabel = "BYTES",
        description = "Maximum bytes to send to a learner while it catches up.")
    long bytes;
  }

  @Mixin ConnectionOptions remote = new ConnectionOptions();

  @Option(
      names = "--within",
      scope = ScopeType.INHERIT,
      paramLabel = "SECONDS",
      description = "Timeout of the operation. Default: 60.")
  long withinSeconds = 60;

  /** Sends the request to the group's leader and waits for the outcome. */
  final AdminOutcome sendToLeader(Function<GroupView, AdminRequest.Builder> request)
      throws InterruptedException {
    try (GrpcAdmin admin = remote.connect()) {
      return new AdminRequestRunner(remote, admin, Duration.ofSeconds(withinSeconds))
          .run(request, part -> {});
    }
  }

  private int change(ChangeOptions options, WishStep.Builder step) throws InterruptedException {
    return change(options, group -> step);
  }

  private int change(ChangeOptions options, Function<GroupView, WishStep.Builder> step)
      throws InterruptedException {
    Wish.Builder change = Wish.newBuilder().setForce(options.force).setWithinBytes(options.bytes);
    if (options.expectedIndex != null) {
      change.setAt(options.expectedIndex);
    }
    return remote.printOutcome(
        sendToLeader(
            group ->
                AdminRequest.newBuilder().setChange(change.clone().addSteps(step.apply(group)))));
  }

  private static WishStep.Builder step(WishStep.Kind kind, String id) {
    return WishStep.newBuilder().setKind(kind).setId(id);
  }

  @Command(
      name = "add",
      description = "Adds a joining node, which becomes a voter after it catches up.")
  public int add(
      @Parameters(paramLabel = "ID") String id,
      @Parameters(paramLabel = "HOST:PORT") String address,
      @Mixin ChangeOptions options)
      throws InterruptedException {
    return change(options, step(WishStep.Kind.ADD, id).setAddress(address));
  }

  @Command(
      name = "add-learner",
      description = "Adds a learner, which replicates the log but does not vote.")
  public int addLearner(
      @Parameters(paramLabel = "ID") String id,
      @Parameters(paramLabel = "HOST:PORT") String address,
      @Mixin ChangeOptions options)
      throws InterruptedException {
    return change(options, step(WishStep.Kind.ADD_LEARNER, id).setAddress(address));
  }

  @Command(name = "promote", description = "Promotes a learner to voter.")
  public int promote(@Parameters(paramLabel = "ID") String id, @Mixin ChangeOptions options)
      throws InterruptedException {
    return change(options, step(WishStep.Kind.PROMOTE, id));
  }

  @Command(name = "demote", description = "Demotes a voter to learner.")
  public int demote(@Parameters(paramLabel = "ID") String id, @Mixin ChangeOptions options)
      throws InterruptedException {
    return change(options, step(WishStep.Kind.DEMOTE, id));
  }

  @Command(name = "remove", description = "Removes a voter permanently.")
  public int remove(@Parameters(paramLabel = "ID") String id, @Mixin ChangeOptions options)
      throws InterruptedException {
    return change(options, step(WishStep.Kind.REMOVE, id));
  }

  @Command(name = "remove-learner", description = "Removes a learner.")
  public int removeLearner(@Parameters(paramLabel = "ID") String id, @Mixin ChangeOptions options)
      throws InterruptedException {
    return change(options, step(WishStep.Kind.REMOVE_LEARNER, id));
  }

  @Command(
      name = "replace",
      description = "Replaces member OLD with a joining node, which may have the same ID.")
  public int replace(
      @Parameters(paramLabel = "OLD") String old,
      @Parameters(paramLabel = "ID") String id,
      @Parameters(paramLabel = "HOST:PORT") String address,
      @Mixin ChangeOptions options)
      throws InterruptedException {
    return change(options, step(WishStep.Kind.REPLACE, id).setAddress(address).setOld(old));
  }

  @Command(name = "move", description = "Changes a member's address.")
  public int move(
      @Parameters(paramLabel = "ID") String id,
      @Parameters(paramLabel = "HOST:PORT") String address,
      @Mixin ChangeOptions options)
      throws InterruptedException {
    return change(options, step(WishStep.Kind.MOVE, id).setAddress(address));
  }

  @Command(description = "Sets a member's leader priority and attributes.")
  public int describe(
      @Parameters(paramLabel = "ID") String id,
      @Parameters(paramLabel = "PRIORITY") int priority,
      @Parameters(paramLabel = "ATTRIBUTE", arity = "0..*") @Nullable List<String> attributes,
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
      @Option(names = "--session-seconds", paramLabel = "N") Optional<Long> seconds,
      @Option(names = "--sessions", paramLabel = "N") Optional<Integer> sessions,
      @Option(names = "--replies-per-session", paramLabel = "N") Optional<Integer> replies,
      @Option(names = "--reply-bytes", paramLabel = "N") Optional<Long> bytes,
      @Option(names = "--lease-millis", paramLabel = "N") Optional<Long> lease,
      @Mixin ChangeOptions options)
      throws InterruptedException {
    return change(
        options,
        group -> {
          SettingsView.Builder settings = group.getSettings().toBuilder();
          seconds.map(TimeUnit.SECONDS::toNanos).ifPresent(settings::setSessionLifetimeNanos);
          sessions.ifPresent(settings::setMaxSessions);
          replies.ifPresent(settings::setMaxRepliesPerSession);
          bytes.ifPresent(settings::setMaxReplyBytes);
          lease.map(TimeUnit.MILLISECONDS::toNanos).ifPresent(settings::setLeaseBoundNanos);
          return step(WishStep.Kind.SET, "").setSettings(settings);
        });
  }

  @Command(
      name = "raise-feature-level",
      description =
          "Raises the group's feature level, which allows Bowline to write newer data "
              + "formats. Cannot be undone.")
  public int raiseFeatureLevel(
      @Parameters(paramLabel = "LEVEL") int level, @Mixin ChangeOptions options)
      throws InterruptedException {
    return change(options, step(WishStep.Kind.RAISE_FEATURE_LEVEL, "").setLevel(level));
  }

  @Command(
      name = "raise-application-level",
      description =
          "Raises the group's application level, which allows the application to use "
              + "newer commands. Cannot be undone.")
  public int raiseApplicationLevel(
      @Parameters(paramLabel = "LEVEL") int level, @Mixin ChangeOptions options)
      throws InterruptedException {
    return change(options, step(WishStep.Kind.RAISE_APPLICATION_LEVEL, "").setLevel(level));
  }

  @Command(description = "Cancels the pending membership change, regardless of who requested it.")
  public int cancel() throws InterruptedException {
    return remote.printOutcome(sendToLeader(group -> AdminRequest.newBuilder().setCancel(true)));
  }
}
