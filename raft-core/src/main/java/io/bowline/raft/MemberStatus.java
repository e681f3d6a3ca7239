package io.bowline.raft;

import io.bowline.raft.model.Member;
import io.bowline.raft.model.SnapshotWork;
import java.time.Duration;
import java.util.Optional;

/**
 * One member as its leader sees it.
 *
 * @param member as the membership in force names it: role, incarnation, address, attributes
 * @param alive whether it has answered within an election timeout
 * @param lastHeard how long ago; empty if it has never answered this leader
 * @param matchIndex up to there its log is the leader's, and durable
 * @param applied the last index whose effect is in its state machine, as it has last said
 * @param lagEntries how many of the leader's entries it lacks
 * @param lagBytes what those take in the leader's log, roughly; without a snapshot that it needs
 * @param replication how entries go to it
 * @param transfer the snapshot that is on its way to it
 * @param trouble in words: it is damaged, has no room, refuses or is refused
 */
public record MemberStatus(
    Member member,
    boolean alive,
    Optional<Duration> lastHeard,
    long matchIndex,
    long applied,
    long lagEntries,
    long lagBytes,
    Replication replication,
    Optional<SnapshotWork> transfer,
    Optional<String> trouble) {

  /** How entries go to a member. */
  public enum Replication {
    /** It is the leader. */
    LEADER,
    /** The leader looks for the place where their logs agree, or cannot reach it. */
    PROBE,
    /** As they come. */
    REPLICATE,
    /** What it needs is no longer in the log: it gets a snapshot first. */
    SNAPSHOT
  }
}
