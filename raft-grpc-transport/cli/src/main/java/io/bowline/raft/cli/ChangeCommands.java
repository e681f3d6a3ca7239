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
abstract class ChangeCommands {
  /** How a change is made. */
  static final class How {
    @Option(
        names = "--at",
        paramLabel = "INDEX",
        description = "Only if the membership is still that of this index.")
    @Nullable Long at;

    @Option(names = "--force", description = "Even if the group may serve nobody afterwards.")
    boolean force;

    @Option(
        names = "--within-bytes",
        paramLabel = "BYTES",
        description = "The most that a learner is sent.")
    long bytes;
  }

  @Mixin Remote remote = new Remote();

  @Option(
      names = "--within",
      scope = ScopeType.INHERIT,
      paramLabel = "SECONDS",
      description = "How long it may take. Default: 60.")
  long withinSeconds = 60;

  /** Of whoever leads. */
  final AdminOutcome ask(Function<GroupView, AdminRequest.Builder> request)
      throws InterruptedException {
    try (GrpcAdmin admin = remote.connect()) {
      return new Errand(remote, admin, Duration.ofSeconds(withinSeconds)).run(request, part -> {});
    }
  }

  private int change(How how, WishStep.Builder step) throws InterruptedException {
    return change(how, group -> step);
  }

  private int change(How how, Function<GroupView, WishStep.Builder> step)
      throws InterruptedException {
    Wish.Builder wish = Wish.newBuilder().setForce(how.force).setWithinBytes(how.bytes);
    if (how.at != null) {
      wish.setAt(how.at);
    }
    return remote.tell(
        ask(
            group ->
                AdminRequest.newBuilder().setChange(wish.clone().addSteps(step.apply(group)))));
  }

  private static WishStep.Builder step(WishStep.Kind kind, String id) {
    return WishStep.newBuilder().setKind(kind).setId(id);
  }

  @Command(name = "add", description = "Adds a node that joins: it catches up, and then votes.")
  public int add(
      @Parameters(paramLabel = "ID") String id,
      @Parameters(paramLabel = "HOST:PORT") String address,
      @Mixin How how)
      throws InterruptedException {
    return change(how, step(WishStep.Kind.ADD, id).setAddress(address));
  }

  @Command(name = "add-learner", description = "Adds a node that has all and never votes.")
  public int addLearner(
      @Parameters(paramLabel = "ID") String id,
      @Parameters(paramLabel = "HOST:PORT") String address,
      @Mixin How how)
      throws InterruptedException {
    return change(how, step(WishStep.Kind.ADD_LEARNER, id).setAddress(address));
  }

  @Command(name = "promote", description = "Makes a voter of a learner.")
  public int promote(@Parameters(paramLabel = "ID") String id, @Mixin How how)
      throws InterruptedException {
    return change(how, step(WishStep.Kind.PROMOTE, id));
  }

  @Command(name = "demote", description = "Makes a learner of a voter.")
  public int demote(@Parameters(paramLabel = "ID") String id, @Mixin How how)
      throws InterruptedException {
    return change(how, step(WishStep.Kind.DEMOTE, id));
  }

  @Command(name = "remove", description = "Removes a voter, for good.")
  public int remove(@Parameters(paramLabel = "ID") String id, @Mixin How how)
      throws InterruptedException {
    return change(how, step(WishStep.Kind.REMOVE, id));
  }

  @Command(name = "remove-learner", description = "Removes a learner.")
  public int removeLearner(@Parameters(paramLabel = "ID") String id, @Mixin How how)
      throws InterruptedException {
    return change(how, step(WishStep.Kind.REMOVE_LEARNER, id));
  }

  @Command(
      name = "replace",
      description = "Puts a node that joins in a member's place; ID may be OLD.")
  public int replace(
      @Parameters(paramLabel = "OLD") String old,
      @Parameters(paramLabel = "ID") String id,
      @Parameters(paramLabel = "HOST:PORT") String address,
      @Mixin How how)
      throws InterruptedException {
    return change(how, step(WishStep.Kind.REPLACE, id).setAddress(address).setOld(old));
  }

  @Command(name = "move", description = "Says where a member is found from now on.")
  public int move(
      @Parameters(paramLabel = "ID") String id,
      @Parameters(paramLabel = "HOST:PORT") String address,
      @Mixin How how)
      throws InterruptedException {
    return change(how, step(WishStep.Kind.MOVE, id).setAddress(address));
  }

  @Command(description = "Gives a member a priority as leader, and attributes.")
  public int describe(
      @Parameters(paramLabel = "ID") String id,
      @Parameters(paramLabel = "PRIORITY") int priority,
      @Parameters(paramLabel = "ATTRIBUTE", arity = "0..*") @Nullable List<String> attributes,
      @Mixin How how)
      throws InterruptedException {
    return change(
        how,
        step(WishStep.Kind.DESCRIBE, id)
            .setPriority(priority)
            .addAllAttributes(attributes == null ? List.of() : attributes));
  }

  @Command(
      description = "Changes the bounds of sessions and leases; those that are not named stay.")
  public int set(
      @Option(names = "--session-seconds", paramLabel = "N") Optional<Long> seconds,
      @Option(names = "--sessions", paramLabel = "N") Optional<Integer> sessions,
      @Option(names = "--replies-per-session", paramLabel = "N") Optional<Integer> replies,
      @Option(names = "--reply-bytes", paramLabel = "N") Optional<Long> bytes,
      @Option(names = "--lease-millis", paramLabel = "N") Optional<Long> lease,
      @Mixin How how)
      throws InterruptedException {
    return change(
        how,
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
      description = "Lets the library write a newer format; no way back.")
  public int raiseFeatureLevel(@Parameters(paramLabel = "LEVEL") int level, @Mixin How how)
      throws InterruptedException {
    return change(how, step(WishStep.Kind.RAISE_FEATURE_LEVEL, "").setLevel(level));
  }

  @Command(
      name = "raise-application-level",
      description = "The same for the application's commands.")
  public int raiseApplicationLevel(@Parameters(paramLabel = "LEVEL") int level, @Mixin How how)
      throws InterruptedException {
    return change(how, step(WishStep.Kind.RAISE_APPLICATION_LEVEL, "").setLevel(level));
  }

  @Command(description = "Ends the change that waits, whoever has asked it.")
  public int cancel() throws InterruptedException {
    return remote.tell(ask(group -> AdminRequest.newBuilder().setCancel(true)));
  }
}
