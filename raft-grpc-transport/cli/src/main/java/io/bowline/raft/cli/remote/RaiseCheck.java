package io.bowline.raft.cli.remote;

import static io.bowline.raft.cli.remote.AdminRequestRunner.refused;

import io.bowline.raft.cli.diagnosis.Finding;
import io.bowline.raft.cli.diagnosis.GroupCondition;
import io.bowline.raft.cli.diagnosis.StatusCodes;
import io.bowline.raft.grpc.GrpcAdmin;
import io.bowline.raft.grpc.Survey;
import io.bowline.raft.grpc.proto.AdminOutcome;
import io.bowline.raft.grpc.proto.FailureView;
import io.bowline.raft.grpc.proto.MemberView;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// Compares a group's replicas before its application level is raised, because the raise rules out
/// the rollback that a divergence or a table mismatch needs.
///
/// Every member must be compared, unless the state machine is not comparable. The check waits for
/// an election, a restarting member and another caller's comparison.
final class RaiseCheck {
  private static final long RETRY_DELAY_MILLIS = 1_000;
  private static final String NOT_RAISED =
      ". The level was not raised; --skip-comparison overrides this check";

  /// Short, because a firewall may keep a running member from this command for good.
  private static final Duration MAX_MEMBER_WAIT = Duration.ofSeconds(10);

  private final ConnectionOptions remote;
  private final GrpcAdmin admin;

  RaiseCheck(ConnectionOptions remote, GrpcAdmin admin) {
    this.remote = remote;
    this.admin = admin;
  }

  /// Returns why the raise must not be sent. The timeout limits the waits, but not the hashing.
  Optional<AdminOutcome> refusal(int level, Duration timeout) throws InterruptedException {
    long start = System.nanoTime();
    Duration memberWait = timeout.compareTo(MAX_MEMBER_WAIT) < 0 ? timeout : MAX_MEMBER_WAIT;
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
      Optional<AdminOutcome> mismatch = tableMismatch(survey);
      if (mismatch.isPresent()) {
        return mismatch;
      }
      List<MemberView> missing = missingMembers(group);
      AdminOutcome obstacle;
      if (!remote.only && !group.hasLeader()) {
        obstacle = refused("NOT_LEADER", group.describeNoLeader().text());
      } else if (!remote.only && !missing.isEmpty() && !hasPassed(memberWait, start)) {
        pause("waiting for " + missing.getFirst().getId() + ", to compare the replicas");
        continue;
      } else {
        for (MemberView member : missing) {
          // The leader would refuse too, unless the member returned during the comparison.
          if (group.hasLeader() && !member.getReplication().getAlive()) {
            return Optional.of(
                refused(
                    "TOO_OLD",
                    "'"
                        + member.getId()
                        + "' does not answer and may run an older version: start it, or remove it"));
          }
        }
        StateComparison.Result result =
            new StateComparison(admin, group, remote::printProgress).run();
        Optional<AdminOutcome> diverged = report(result);
        if (diverged.isPresent()) {
          return diverged;
        } else if (result.wasBusy()) {
          obstacle = refused("NOT_HASHED", "another comparison is running: try again after it");
        } else if (result.findings().isEmpty() || remote.only || keptItsLeader(group)) {
          // The replicas decode their rows while they hash them.
          Survey after = remote.survey(admin);
          mismatch = tableMismatch(after);
          Optional<AdminOutcome> lost = lostMember(group, after);
          if (mismatch.isPresent() || lost.isEmpty()) {
            return mismatch.or(() -> omission(group, result, missing));
          }
          obstacle = lost.get();
        } else {
          obstacle = refused("NOT_LEADER", "the leader changed during the comparison: try again");
        }
      }
      if (hasPassed(timeout, start)) {
        return Optional.of(obstacle);
      }
      pause("waiting to compare the replicas (" + obstacle.getReason() + ")");
    }
  }

  /// Returns a refusal if a member was not compared, although a comparison is possible.
  private static Optional<AdminOutcome> omission(
      GroupCondition group, StateComparison.Result result, List<MemberView> missing) {
    if (!result.isComparable() || group.best().getMembersCount() == 1) {
      return Optional.empty();
    }
    return Stream.concat(
            missing.stream()
                .map(member ->
                    member.getId() + " was not compared, because this command did not reach it"),
            result.findings().stream().map(Finding::text))
        .findFirst()
        .map(why -> refused("NOT_COMPARED", why + NOT_RAISED));
  }

  /// Equal hashes do not rule this out: replicas can hold equal bytes that none decodes.
  private static Optional<AdminOutcome> tableMismatch(Survey survey) {
    return survey.groups().values().stream()
        .flatMap(reports -> tableMismatch(new GroupCondition(survey, reports)).stream())
        .findFirst();
  }

  private static Optional<AdminOutcome> tableMismatch(GroupCondition group) {
    for (Survey.Seen seen : group.reports()) {
      for (FailureView failure : seen.group().getFailuresList()) {
        if (group.isMember(seen) && StatusCodes.isTableMismatch(failure)) {
          String problem = seen.host().getNode() + ": " + failure.getLastError();
          return Optional.of(
              refused(
                  "TABLE_MISMATCH",
                  problem + ". See docs/guide/releases.md#table-checks" + NOT_RAISED));
        }
      }
    }
    return Optional.empty();
  }

  /// A member that stopped answering may have failed a table check during the comparison.
  private static Optional<AdminOutcome> lostMember(GroupCondition before, Survey after) {
    List<String> answering =
        after.groups().values().stream()
            .flatMap(List::stream)
            .map(seen -> seen.host().getNode())
            .toList();
    return before.reports().stream()
        .filter(before::isMember)
        .map(seen -> seen.host().getNode())
        .filter(node -> !answering.contains(node))
        .findFirst()
        .map(node ->
            refused(
                AdminRequestRunner.NO_ANSWER,
                node + " did not answer after the comparison: try again"));
  }

  private static boolean hasPassed(Duration wait, long startNanos) {
    return wait.minusNanos(System.nanoTime() - startNanos).isNegative();
  }

  private void pause(String progress) throws InterruptedException {
    remote.printProgress(progress);
    Thread.sleep(RETRY_DELAY_MILLIS);
  }

  private static List<MemberView> missingMembers(GroupCondition group) {
    return group.best().getMembersList().stream()
        .filter(member -> group.reportOf(member.getId()).filter(group::isMember).isEmpty())
        .toList();
  }

  private boolean keptItsLeader(GroupCondition before) {
    return remote.survey(admin).groups().values().stream()
        .map(reports -> reports.getFirst().group())
        .anyMatch(now -> GroupCondition.isLeading(now) && now.getTerm() == before.best().getTerm());
  }

  /// Prints what was and was not compared, and returns a refusal if the replicas differ.
  private Optional<AdminOutcome> report(StateComparison.Result result) {
    result.notes().forEach(note -> remote.printProgress(note.text()));
    Optional<AdminOutcome> refusal = Optional.empty();
    for (Finding finding : result.findings()) {
      if (finding.kind() == Finding.Kind.DIVERGED) {
        refusal = Optional.of(refused("DIVERGED", finding.text() + NOT_RAISED));
      } else {
        remote.printProgress("warning: " + finding.text());
      }
    }
    return refusal;
  }
}
