package io.bowline.raft.model;

/**
 * A replica's identity: its node ID and its incarnation, the random ID of its data directory. Votes
 * and acknowledgements count only for this pair, so a node that has lost its disk is not mistaken
 * for the member that it used to be.
 */
public record Peer(NodeId id, Incarnation incarnation) {
  @Override
  public String toString() {
    return id + "/" + incarnation;
  }
}
