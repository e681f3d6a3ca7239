package io.bowline.raft.testkit.cluster;

import io.bowline.raft.model.Member;
import io.bowline.raft.model.Member.Role;
import io.bowline.raft.model.MemberChange;
import io.bowline.raft.model.MembershipOutcome;
import io.bowline.raft.model.MembershipOutcome.Conflict;
import io.bowline.raft.model.MembershipOutcome.Done;
import io.bowline.raft.model.MembershipOutcome.Reason;
import io.bowline.raft.model.MembershipOutcome.Refused;
import io.bowline.raft.testkit.checks.coverage.MembershipCoverage;
import io.bowline.raft.testkit.checks.model.RequestedMembershipChange;
import io.bowline.raft.testkit.engine.Marks;
import java.util.Map;

/// Counts the outcomes of membership changes for the simulator's coverage report.
final class MembershipCoverageRecorder {
  private static final Map<Reason, MembershipCoverage> REFUSALS =
      Map.of(
          Reason.RUNNING,
          MembershipCoverage.WISH_MET_ANOTHER,
          Reason.CANCELLED,
          MembershipCoverage.WISH_CANCELLED,
          Reason.NOT_REACHED,
          MembershipCoverage.NEWCOMER_NOT_REACHED,
          Reason.NOT_CAUGHT_UP,
          MembershipCoverage.LEARNER_NOT_CAUGHT_UP,
          Reason.NO_QUORUM,
          MembershipCoverage.NO_QUORUM_OF_NEW_VOTERS,
          Reason.REMOVED,
          MembershipCoverage.REMOVED_DIRECTORY_REFUSED);

  private MembershipCoverageRecorder() {}

  static void recordOutcome(
      Cluster cluster,
      RequestedMembershipChange request,
      int leader,
      MembershipOutcome outcome,
      boolean wasUncertain) {
    Marks marks = cluster.simulation().marks();
    marks.hitIf(outcome instanceof Conflict, MembershipCoverage.WISH_IN_CONFLICT);
    MembershipCoverage refusal = outcome instanceof Refused no ? REFUSALS.get(no.reason()) : null;
    if (refusal != null) {
      marks.hit(refusal);
    }
    if (outcome instanceof Done done) {
      Member self = done.membership().member(cluster.id(leader));
      marks.hitIf(self == null, MembershipCoverage.LEADER_REMOVED);
      marks.hitIf(self != null && self.role() == Role.LEARNER, MembershipCoverage.LEADER_DEMOTED);
      marks.hitIf(wasUncertain, MembershipCoverage.DONE_WHEN_ASKED_AGAIN);
      marks.hitIf(request.changes().size() > 1, MembershipCoverage.SEVERAL_AT_ONCE);
      request.changes().forEach(change -> recordCompleted(marks, request, change));
    }
  }

  private static void recordCompleted(
      Marks marks, RequestedMembershipChange request, MemberChange change) {
    marks.hitIf(change instanceof MemberChange.AddVoter, MembershipCoverage.VOTER_ADDED);
    marks.hitIf(change instanceof MemberChange.AddLearner, MembershipCoverage.LEARNER_ADDED);
    marks.hitIf(change instanceof MemberChange.Promote, MembershipCoverage.PROMOTED);
    marks.hitIf(change instanceof MemberChange.Demote, MembershipCoverage.DEMOTED);
    marks.hitIf(change instanceof MemberChange.Remove, MembershipCoverage.VOTER_REMOVED);
    marks.hitIf(change instanceof MemberChange.RemoveLearner, MembershipCoverage.LEARNER_REMOVED);
    marks.hitIf(change instanceof MemberChange.Move, MembershipCoverage.MOVED);
    marks.hitIf(change instanceof MemberChange.Describe, MembershipCoverage.DESCRIBED);
    marks.hitIf(
        change instanceof MemberChange.RaiseFeatureLevel, MembershipCoverage.FEATURE_LEVEL_RAISED);
    marks.hitIf(
        change instanceof MemberChange.Settings set
            && set.settings().maxSessions() < request.base().settings().maxSessions(),
        MembershipCoverage.BOUNDS_FELL);
    if (change instanceof MemberChange.Replace replace) {
      marks.hit(
          replace.old().equals(replace.id())
              ? MembershipCoverage.REPLACED_BY_ITS_NEW_DIRECTORY
              : MembershipCoverage.REPLACED);
    }
  }
}
