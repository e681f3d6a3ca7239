package io.bowline.raft.model;

/** Something that has happened to a node, in a sentence for its operator. */
public record RaftEvent(Kind kind, String text) {
  /** The subjects of events. */
  public enum Kind {
    /** Role, term or leader changed, or a hand-over began. */
    LEADERSHIP,
    /** Another membership is in force, or this node was removed. */
    MEMBERSHIP,
    /** One was taken, or restored. */
    SNAPSHOT,
    /** Calls were refused; at most one a second for each reason, with their number. */
    REFUSAL,
    /** It is full, or stalls. */
    DISK,
    /** The node serves, or does not for another reason, or has ended. */
    HEALTH,
    /** The follower was too slow, and has missed events. */
    MISSED
  }
}
