package io.bowline.raft.testkit.checks.coverage;

import io.bowline.raft.testkit.engine.Mark;
import io.bowline.raft.testkit.simulation.FaultArea;
import java.util.List;
import java.util.stream.Stream;

/// Membership change events that simulations must produce. The simulator counts each one to show
/// that it was tested.
public enum MembershipCoverage implements Mark {
  /// A node was added, caught up and became a voter.
  VOTER_ADDED,
  /// A node was added as a learner.
  LEARNER_ADDED,
  /// A learner became a voter.
  PROMOTED,
  /// A voter became a learner.
  DEMOTED,
  /// A voter was removed.
  VOTER_REMOVED,
  /// A learner was removed.
  LEARNER_REMOVED,
  /// A member was replaced by a node with a different ID.
  REPLACED,
  /// A member was replaced by a node with the same ID and a new data directory.
  REPLACED_BY_ITS_NEW_DIRECTORY,
  /// A member's address changed.
  MOVED,
  /// A member's priority and attributes changed.
  DESCRIBED,
  /// The group's session limit was lowered.
  BOUNDS_FELL,
  /// One request combined several changes.
  SEVERAL_AT_ONCE,
  /// The feature level was raised during the run.
  FEATURE_LEVEL_RAISED,
  /// A leader committed its own removal.
  LEADER_REMOVED,
  /// A leader committed its own demotion.
  LEADER_DEMOTED,
  /// The leader of a later term completed a joint configuration.
  JOINT_ENDED_BY_NEXT_LEADER,
  /// A leader died between the append and the commit of a joint configuration.
  LEADER_DIED_BEFORE_COMMIT_OF_JOINT,
  /// A leader crashed before committing the entry that ends a joint configuration.
  LEADER_DIED_BEFORE_COMMIT_OF_FINAL,
  /// A leader crashed before committing a change that keeps the same voters.
  LEADER_DIED_BEFORE_COMMIT_OF_OTHER,
  /// A change with an unknown outcome succeeded on retry.
  DONE_WHEN_ASKED_AGAIN,
  /// A change was based on an outdated membership.
  WISH_IN_CONFLICT,
  /// A change was rejected because another was in progress.
  WISH_MET_ANOTHER,
  /// A change was cancelled.
  WISH_CANCELLED,
  /// A node that was to be added did not answer.
  NEWCOMER_NOT_REACHED,
  /// A learner did not catch up in time.
  LEARNER_NOT_CAUGHT_UP,
  /// A change was rejected because a majority of the new voters was unreachable.
  NO_QUORUM_OF_NEW_VOTERS,
  /// An attempt to add a removed replica again was rejected.
  REMOVED_DIRECTORY_REFUSED,
  /// A node reported its own removal.
  TOLD_OF_REMOVAL,
  /// A node reported its own removal after a restart.
  TOLD_OF_REMOVAL_AFTER_START,
  /// A removed node started from a disk copy taken while it was a member.
  REMOVED_BACK_AS_COPY,
  /// A data directory got a new ID (incarnation), so that its node could rejoin with its existing
  /// log.
  RENEWED_WITH_ITS_LOG,
  /// While one voter was unreachable, all other voters were replaced.
  ALL_OTHERS_REPLACED,
  /// All initial replicas have left the group.
  NO_FOUNDER_LEFT,
  /// A change succeeded during a fault-free phase.
  WISH_DONE_IN_CALM(FaultArea.CALM);

  @SuppressWarnings("ImmutableEnumChecker") // the list is unmodifiable
  private final List<FaultArea> needs;

  MembershipCoverage(FaultArea... more) {
    this.needs = Stream.concat(Stream.of(FaultArea.OPERATOR), Stream.of(more)).toList();
  }

  @Override
  public List<FaultArea> needs() {
    return needs;
  }
}
