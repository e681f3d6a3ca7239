package io.bowline.raft.model;

/**
 * A replica's identity: node ID plus incarnation. Votes and acknowledgements count for this pair,
 * never for the node ID alone.
 */
public record Peer(NodeId id, Incarnation incarnation) {
  @Override
  public String toString() {
    return id + "/" + incarnation;
  }
}
