package io.bowline.raft.runtime;

import io.bowline.raft.model.StartPair;
import io.bowline.raft.transport.DirectoryState;
import io.bowline.raft.transport.GroupLink;
import org.jspecify.annotations.Nullable;

/** The words of the handshake on one link, as far as the {@link Greeter} has to remember them. */
final class Talk {
  final GroupLink link;

  /** Of the dialler's newest hello there. */
  long number;

  /** Whether that hello, or the answer to it, said that this node is complete. */
  boolean saidComplete;

  /** Whether that hello said that the membership in force names the other side. */
  boolean saidNamed;

  /** What the other side says of itself. */
  @Nullable DirectoryState theirs;

  /** What the other side was told to be remembered of it. */
  @Nullable StartPair told;

  /** Whether the other side is what a leader finds under its id, and could make a member. */
  boolean isMet;

  Talk(GroupLink link) {
    this.link = link;
  }

  /** A start that cannot follow the one that is remembered is a copy's (identity 12). */
  @Nullable String stale(StartMemory memory, DirectoryState theirs) {
    return memory.isStale(theirs.incarnation(), theirs.start())
        ? Copies.theirs(link.peer(), theirs, memory.of(theirs.incarnation()))
        : null;
  }
}
