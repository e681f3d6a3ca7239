package io.bowline.raft.cli.remote;

import io.bowline.raft.grpc.GrpcAdmin;
import io.bowline.raft.grpc.Survey;
import io.bowline.raft.grpc.proto.ActivateRequest;
import io.bowline.raft.grpc.proto.AdminOutcome;
import io.bowline.raft.grpc.proto.AdminRequest;
import io.bowline.raft.grpc.proto.ClosedReplicaView;
import java.time.Duration;
import java.util.Set;
import java.util.TreeSet;
import picocli.CommandLine.Option;

/// The options and steps of `admin activate`.
final class ActivateCommand {
  /// A group below this level never waits, and its nodes may not know the request.
  private static final int FEATURE_LEVEL = 5;

  @Option(names = "--all", description = "Activate every group that waits.")
  boolean all;

  @Option(
      names = "--accept-clock",
      description =
          "Trust the leader's clock, even if it is over a minute from this machine's, or over a"
              + " minute behind the stored date.")
  boolean acceptsClock;

  int run(ConnectionOptions remote, Duration timeout) throws InterruptedException {
    if (all && !remote.group.isEmpty()) {
      throw remote.usageError("--all and --group exclude each other: give only one");
    }
    try (GrpcAdmin admin = remote.connect()) {
      return remote.printOutcome(
          all ? activateAll(remote, admin, timeout) : activate(remote, admin, timeout));
    }
  }

  private AdminOutcome activate(ConnectionOptions remote, GrpcAdmin admin, Duration timeout)
      throws InterruptedException {
    return new AdminRequestRunner(remote, admin, timeout)
        .run(
            _ ->
                AdminRequest.newBuilder()
                    .setActivate(
                        ActivateRequest.newBuilder()
                            .setClockMillis(System.currentTimeMillis())
                            .setAcceptClock(acceptsClock)),
            _ -> {});
  }

  /// Asks every group, and not only those that report that they wait. A group without a leader
  /// reports nothing, and neither does a leader that has just been elected.
  private AdminOutcome activateAll(ConnectionOptions remote, GrpcAdmin admin, Duration timeout)
      throws InterruptedException {
    long deadline = System.nanoTime() + timeout.toNanos();
    Survey survey = remote.surveyOneCluster(admin);
    if (survey.hosts().isEmpty()) {
      return AdminRequestRunner.noResponse(survey);
    }
    survey.answers().stream()
        .filter(answer -> answer.host() == null)
        .forEach(answer ->
            remote.printProgress(
                "warning: a group that runs only on %s is left out: %s"
                    .formatted(answer.address(), answer.failure())));
    int activated = 0;
    int failed = 0;
    for (String group : groupsThatMayWait(survey)) {
      remote.group = group;
      // After the deadline, each group still gets one attempt.
      AdminOutcome outcome =
          activate(remote, admin, Duration.ofNanos(deadline - System.nanoTime()));
      boolean isDone = outcome.getKind() == AdminOutcome.Kind.DONE;
      if (!isDone || outcome.getActivated()) {
        remote.printOutcome(
            outcome.toBuilder().setMessage(group + ": " + outcome.getMessage()).build());
      }
      activated += outcome.getActivated() ? 1 : 0;
      failed += isDone ? 0 : 1;
    }
    String summary = "groups activated: " + activated + "; groups that may still wait: " + failed;
    return failed > 0
        ? AdminRequestRunner.refused("STILL_WAITING", summary)
        : AdminOutcome.newBuilder().setKind(AdminOutcome.Kind.DONE).setMessage(summary).build();
  }

  /// Includes the groups that are stored but not open, because they cannot be shown to be active.
  private static Set<String> groupsThatMayWait(Survey survey) {
    Set<String> groups = new TreeSet<>();
    survey.hosts().stream()
        .flatMap(host -> host.getInventory().getClosedList().stream())
        .map(ClosedReplicaView::getGroup)
        .forEach(groups::add);
    survey
        .groups()
        .forEach((group, reports) -> {
          if (reports.getFirst().group().getSettings().getFeatureLevel() < FEATURE_LEVEL) {
            groups.remove(group);
          } else {
            groups.add(group);
          }
        });
    return groups;
  }
}
