package io.bowline.raft.cli.remote;

import io.bowline.raft.cli.diagnosis.Finding;
import io.bowline.raft.cli.diagnosis.GroupCondition;
import io.bowline.raft.grpc.GrpcAdmin;
import io.bowline.raft.grpc.Survey;
import io.bowline.raft.grpc.proto.AdminOutcome;
import java.time.Duration;
import java.util.Optional;

/**
 * Compares a group's replicas before its application level is raised, because the raise rules out
 * the rollback that a divergence needs.
 *
 * <p>Only a proven difference counts. A replica that cannot be compared is named, and the raise
 * goes on. An election is waited for, because the raise itself would outlast it and run unchecked.
 */
final class RaiseCheck {
  private static final long RETRY_DELAY_MILLIS = 1_000;

  private final ConnectionOptions remote;
  private final GrpcAdmin admin;

  RaiseCheck(ConnectionOptions remote, GrpcAdmin admin) {
    this.remote = remote;
    this.admin = admin;
  }

  /** Returns why the raise must not be sent. The timeout limits only the wait for a leader. */
  Optional<AdminOutcome> refusal(int level, Duration timeout) throws InterruptedException {
    long start = System.nanoTime();
    while (true) {
      Survey survey = remote.surveyOneCluster(admin);
      if (survey.hosts().isEmpty()) {
        return Optional.of(AdminRequestRunner.noResponse(survey));
      } else if (survey.groups().size() != 1) {
        return Optional.empty(); // The request reports the missing or ambiguous group.
      }
      GroupCondition group = new GroupCondition(survey, survey.groups().values().iterator().next());
      if (group.best().getSettings().getApplicationLevel() >= level) {
        return Optional.empty();
      }
      if (group.hasLeader() || remote.only) {
        StateComparison.Result result =
            new StateComparison(admin, group, remote::printProgress).run();
        Optional<AdminOutcome> refusal = report(group, result);
        if (refusal.isPresent()
            || result.findings().isEmpty()
            || remote.only
            || keptItsLeader(group)) {
          return refusal;
        }
      }
      if (timeout.minusNanos(System.nanoTime() - start).isNegative()) {
        String why =
            group.hasLeader()
                ? "the leader changed during the comparison: try again"
                : group.describeNoLeader().text();
        return Optional.of(AdminRequestRunner.refused("NOT_LEADER", why));
      }
      remote.printProgress("waiting for a leader, to compare the replicas");
      Thread.sleep(RETRY_DELAY_MILLIS);
    }
  }

  private boolean keptItsLeader(GroupCondition before) {
    return remote.survey(admin).groups().values().stream()
        .map(reports -> reports.get(0).group())
        .anyMatch(now -> GroupCondition.isLeading(now) && now.getTerm() == before.best().getTerm());
  }

  private Optional<AdminOutcome> report(GroupCondition group, StateComparison.Result result) {
    result.notes().forEach(note -> remote.printProgress(note.text()));
    for (Finding finding : result.findings()) {
      if (finding.kind() == Finding.Kind.DIVERGED) {
        return Optional.of(
            AdminRequestRunner.refused(
                "DIVERGED",
                finding.text()
                    + ". The level was not raised; --skip-comparison overrides this check"));
      }
      remote.printProgress("warning: " + finding.text());
    }
    group.best().getMembersList().stream()
        .filter(member -> group.reportOf(member.getId()).filter(group::isMember).isEmpty())
        .forEach(
            member ->
                remote.printProgress(
                    "warning: "
                        + member.getId()
                        + " was not compared, because this command did not reach it"));
    return Optional.empty();
  }
}
