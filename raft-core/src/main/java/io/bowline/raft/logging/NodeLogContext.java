package io.bowline.raft.logging;

import org.jspecify.annotations.Nullable;

/** The node that a line of the log speaks of. Safe from any thread. */
public final class NodeLogContext {
  private static final long NOT_KNOWN = -1;

  private final String node;
  private final @Nullable String group;
  private volatile long term = NOT_KNOWN;

  /** That node's part in that group; the whole host if the group is null. */
  public NodeLogContext(Object node, @Nullable Object group) {
    this.node = node.toString();
    this.group = group == null ? null : group.toString();
  }

  /** The node is in that term from now on. */
  public void term(long now) {
    term = now;
  }

  /** The node's id. */
  public String node() {
    return node;
  }

  /** The group's id; null for a whole host. */
  public @Nullable String group() {
    return group;
  }

  /** Keys and values in turn; a value that is not known is null. */
  @Nullable Object[] facts() {
    long now = term;
    return new @Nullable Object[] {
      "node", node, "group", group, "term", now == NOT_KNOWN ? null : (Object) now
    };
  }
}
