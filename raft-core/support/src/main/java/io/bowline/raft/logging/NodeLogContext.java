package io.bowline.raft.logging;

import org.jspecify.annotations.Nullable;

/// The node, group and term that prefix a log message. Thread-safe.
public final class NodeLogContext {
  private static final long NOT_KNOWN = -1;

  private final String node;
  private final @Nullable String group;
  private volatile long term = NOT_KNOWN;
  private volatile boolean quietStart;

  /// Creates the context of a node in a group, or of the host if `group` is null.
  public NodeLogContext(Object node, @Nullable Object group) {
    this.node = node.toString();
    this.group = group == null ? null : group.toString();
  }

  /// Sets the term shown in later messages.
  public void term(long now) {
    term = now;
  }

  /// Sets whether the node is starting as one of many groups, whose host logs a summary instead of
  /// their routine messages.
  public void setQuietStart(boolean quiet) {
    quietStart = quiet;
  }

  boolean isQuietStart() {
    return quietStart;
  }

  /// The node's id.
  public String node() {
    return node;
  }

  /// The group's id; null for a whole host.
  public @Nullable String group() {
    return group;
  }

  /// Returns alternating keys and values. Unknown values are null.
  @Nullable Object[] fields() {
    long now = term;
    return new @Nullable Object[] {
      "node", node, "group", group, "term", now == NOT_KNOWN ? null : (Object) now
    };
  }
}
