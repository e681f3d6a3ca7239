package io.bowline.raft.model;

import org.jspecify.annotations.Nullable;

/// A node's name within its cluster: 1 to 63 characters from `[A-Za-z0-9._-]`.
public record NodeId(String value) implements Comparable<NodeId> {
  /// Throws [IllegalArgumentException] if the name is invalid.
  public NodeId {
    IdValidator.require("node id", value);
  }

  /// Returns the node ID with the given name.
  public static NodeId of(String value) {
    return new NodeId(value);
  }

  @Override
  public int compareTo(NodeId other) {
    return value.compareTo(other.value);
  }

  // Written out because the generated methods are slow until the JIT has optimized them.
  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof NodeId that && value.equals(that.value);
  }

  @Override
  public int hashCode() {
    return value.hashCode();
  }

  @Override
  public String toString() {
    return value;
  }
}
