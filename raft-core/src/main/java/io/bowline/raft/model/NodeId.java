package io.bowline.raft.model;

/** A node's name within its cluster: 1 to 63 characters from {@code [A-Za-z0-9._-]}. */
public record NodeId(String value) implements Comparable<NodeId> {
  /** Throws {@link IllegalArgumentException} if the name is invalid. */
  public NodeId {
    IdValidator.require("node id", value);
  }

  /** Returns the node ID with the given name. */
  public static NodeId of(String value) {
    return new NodeId(value);
  }

  @Override
  public int compareTo(NodeId other) {
    return value.compareTo(other.value);
  }

  @Override
  public String toString() {
    return value;
  }
}
