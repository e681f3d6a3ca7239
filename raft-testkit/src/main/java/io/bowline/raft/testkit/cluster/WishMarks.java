package io.bowline.raft.testkit.cluster;

import io.bowline.raft.model.Member;
import io.bowline.raft.model.Member.Role;
import io.bowline.raft.model.MemberChange;
import io.bowline.raft.model.MembershipOutcome;
import io.bowline.raft.model.MembershipOutcome.Conflict;
import io.bowline.raft.model.MembershipOutcome.Done;
import io.bowline.raft.model.MembershipOutcome.Reason;
import io.bowline.raft.model.MembershipOutcome.Refused;
import io.bowline.raft.testkit.checks.MemberMark;
import io.bowline.raft.testkit.checks.Wish;
import io.bowline.raft.testkit.simulation.Marks;
import java.util.Map;

/** The rare events that the outcomes of wishes show. */
final class WishMarks {
  private static final Map<Reason, MemberMark> REFUSALS =
      Map.of(
          Reason.RUNNING,
          MemberMark.WISH_MET_ANOTHER,
          Reason.CANCELLED,
          MemberMark.WISH_CANCELLED,
          Reason.NOT_REACHED,
          MemberMark.NEWCOMER_NOT_REACHED,
          Reason.NOT_CAUGHT_UP,
          MemberMark.LEARNER_NOT_CAUGHT_UP,
          Reason.NO_QUORUM,
          MemberMark.NO_QUORUM_OF_NEW_VOTERS,
          Reason.REMOVED,
          MemberMark.REMOVED_DIRECTORY_REFUSED);

  private WishMarks() {}

  static void told(
      Cluster cluster, Wish wish, int leader, MembershipOutcome told, boolean wasUncertain) {
    Marks marks = cluster.simulation().marks();
    marks.hitIf(told instanceof Conflict, MemberMark.WISH_IN_CONFLICT);
    MemberMark refusal = told instanceof Refused no ? REFUSALS.get(no.reason()) : null;
    if (refusal != null) {
      marks.hit(refusal);
    }
    if (told instanceof Done done) {
      Member self = done.membership().member(cluster.id(leader));
      marks.hitIf(self == null, MemberMark.LEADER_REMOVED);
      marks.hitIf(self != null && self.role() == Role.LEARNER, MemberMark.LEADER_DEMOTED);
      marks.hitIf(wasUncertain, MemberMark.DONE_WHEN_ASKED_AGAIN);
      marks.hitIf(wish.changes().size() > 1, MemberMark.SEVERAL_AT_ONCE);
      wish.changes().forEach(change -> done(marks, wish, change));
    }
  }

  private static void done(Marks marks, Wish wish, MemberChange change) {
    marks.hitIf(change instanceof MemberChange.AddVoter, MemberMark.VOTER_ADDED);
    marks.hitIf(change instanceof MemberChange.AddLearner, MemberMark.LEARNER_ADDED);
    marks.hitIf(change instanceof MemberChange.Promote, MemberMark.PROMOTED);
    marks.hitIf(change instanceof MemberChange.Demote, MemberMark.DEMOTED);
    marks.hitIf(change instanceof MemberChange.Remove, MemberMark.VOTER_REMOVED);
    marks.hitIf(change instanceof MemberChange.RemoveLearner, MemberMark.LEARNER_REMOVED);
    marks.hitIf(change instanceof MemberChange.Move, MemberMark.MOVED);
    marks.hitIf(change instanceof MemberChange.Describe, MemberMark.DESCRIBED);
    marks.hitIf(
        change instanceof MemberChange.Settings set
            && set.settings().maxSessions() < wish.base().settings().maxSessions(),
        MemberMark.BOUNDS_FELL);
    if (change instanceof MemberChange.Replace replace) {
      marks.hit(
          replace.old().equals(replace.id())
              ? MemberMark.REPLACED_BY_ITS_NEW_DIRECTORY
              : MemberMark.REPLACED);
    }
  }
}
