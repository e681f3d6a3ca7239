package io.bowline.raft.model;

import org.jspecify.annotations.Nullable;

/// A Raft group's name within its cluster: 1 to 63 characters from `[A-Za-z0-9._-]`.
public record GroupId(String value) implements Comparable<GroupId> {
  /// Throws [IllegalArgumentException] if the name is invalid.
  public GroupId {
    IdValidator.require("group id", value);
  }

  /// Returns the group ID with the given name.
  public static GroupId of(String value) {
    return new GroupId(value);
  }

  @Override
  public int compareTo(GroupId other) {
    return value.compareTo(other.value);
  }

  // Written out because the generated methods are slow until the JIT has optimized them.
  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof GroupId that && value.equals(that.value);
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
