package io.bowline.raft.testkit.checks.coverage;

import io.bowline.raft.testkit.simulation.FaultArea;
import io.bowline.raft.testkit.simulation.Mark;
import java.util.List;
import java.util.stream.Stream;

/** The rare events of changes of the membership. */
public enum MembershipCoverage implements Mark {
  /** A node was added, caught up and became a voter. */
  VOTER_ADDED,
  /** One was added as a learner. */
  LEARNER_ADDED,
  /** A learner became a voter. */
  PROMOTED,
  /** A voter became a learner. */
  DEMOTED,
  /** A voter was removed. */
  VOTER_REMOVED,
  /** A learner was. */
  LEARNER_REMOVED,
  /** A member was replaced by another id. */
  REPLACED,
  /** Or by the same one. */
  REPLACED_BY_ITS_NEW_DIRECTORY,
  /** A member got another address. */
  MOVED,
  /** Or another priority and attributes. */
  DESCRIBED,
  /** The group keeps fewer sessions than before. */
  BOUNDS_FELL,
  /** Several changes were one. */
  SEVERAL_AT_ONCE,
  /** A leader committed its own removal. */
  LEADER_REMOVED,
  /** Or that it is a learner. */
  LEADER_DEMOTED,
  /** A joint configuration was ended in a later term. */
  JOINT_ENDED_BY_NEXT_LEADER,
  /** A leader died between the append and the commit of a joint configuration. */
  LEADER_DIED_BEFORE_COMMIT_OF_JOINT,
  /** Or of what ends one. */
  LEADER_DIED_BEFORE_COMMIT_OF_FINAL,
  /** Or of a membership with the same voters. */
  LEADER_DIED_BEFORE_COMMIT_OF_OTHER,
  /** A wish whose outcome was not known was asked again, and done. */
  DONE_WHEN_ASKED_AGAIN,
  /** A wish had read a membership that is in force no more. */
  WISH_IN_CONFLICT,
  /** A wish was refused because another one ran. */
  WISH_MET_ANOTHER,
  /** One was cancelled. */
  WISH_CANCELLED,
  /** A node that was to be added did not answer. */
  NEWCOMER_NOT_REACHED,
  /** Or did not catch up in time. */
  LEARNER_NOT_CAUGHT_UP,
  /** A change was refused after which no majority would be alive. */
  NO_QUORUM_OF_NEW_VOTERS,
  /** A directory that was removed was not added again. */
  REMOVED_DIRECTORY_REFUSED,
  /** A node said that it was removed. */
  TOLD_OF_REMOVAL,
  /** One that had started since. */
  TOLD_OF_REMOVAL_AFTER_START,
  /** A removed node started from a copy of when it was a member. */
  REMOVED_BACK_AS_COPY,
  /** A directory got a new incarnation, to come in with the log that it has. */
  RENEWED_WITH_ITS_LOG,
  /** All voters but one that was away were replaced. */
  ALL_OTHERS_REPLACED,
  /** No directory that has founded the group is a member any more. */
  NO_FOUNDER_LEFT,
  /** A wish was done when nothing was wrong. */
  WISH_DONE_IN_CALM(FaultArea.CALM);

  @SuppressWarnings("ImmutableEnumChecker") // never changed
  private final List<FaultArea> needs;

  MembershipCoverage(FaultArea... more) {
    this.needs = Stream.concat(Stream.of(FaultArea.OPERATOR), Stream.of(more)).toList();
  }

  @Override
  public List<FaultArea> needs() {
    return needs;
  }
}
