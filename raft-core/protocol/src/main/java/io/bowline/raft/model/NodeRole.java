package io.bowline.raft.model;

/// A node's Raft role in its current term (§5.1).
public enum NodeRole {
  FOLLOWER,
  CANDIDATE,
  LEADER
}
