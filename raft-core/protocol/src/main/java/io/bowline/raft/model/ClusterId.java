package io.bowline.raft.model;

/// A cluster's name: 1 to 63 characters from `[A-Za-z0-9._-]`. Nodes reject peers from other
/// clusters.
public record ClusterId(String value) implements Comparable<ClusterId> {
  /// Throws [IllegalArgumentException] if the name is invalid.
  public ClusterId {
    IdValidator.require("cluster id", value);
  }

  /// Returns the cluster ID with the given name.
  public static ClusterId of(String value) {
    return new ClusterId(value);
  }

  @Override
  public int compareTo(ClusterId other) {
    return value.compareTo(other.value);
  }

  @Override
  public String toString() {
    return value;
  }
}
