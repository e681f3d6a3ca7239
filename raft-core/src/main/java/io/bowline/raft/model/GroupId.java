package io.bowline.raft.model;

/** A Raft group's name within its cluster: 1 to 63 characters from {@code [A-Za-z0-9._-]}. */
public record GroupId(String value) implements Comparable<GroupId> {
  /** Throws {@link IllegalArgumentException} if the name is invalid. */
  public GroupId {
    IdValidator.require("group id", value);
  }

  /** Returns the group ID with the given name. */
  public static GroupId of(String value) {
    return new GroupId(value);
  }

  @Override
  public int compareTo(GroupId other) {
    return value.compareTo(other.value);
  }

  @Override
  public String toString() {
    return value;
  }
}
