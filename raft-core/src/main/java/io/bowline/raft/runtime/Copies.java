package io.bowline.raft.runtime;

import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.StartPair;
import io.bowline.raft.transport.DirectoryState;
import org.jspecify.annotations.Nullable;

/** The sentences for an operator when a handshake shows a directory to be a copy (identity 12). */
final class Copies {
  private static final String MEANING =
      ": it is a restored copy, which forgot what it promised; see docs/operations/copies.md";

  private Copies() {}

  /** The peer's start cannot follow the one that was seen of its directory. */
  static String theirs(NodeId peer, DirectoryState theirs, @Nullable StartPair seen) {
    return "node "
        + peer
        + " at "
        + theirs.address()
        + " started as "
        + theirs.start()
        + " of a directory that was seen as "
        + seen
        + MEANING;
  }

  /** The peer remembers a start that this directory's file does not hold. */
  static String own(NodeId peer, DirectoryState theirs, StartPair remembered, StartPair now) {
    return peer
        + " at "
        + theirs.address()
        + " remembers "
        + remembered
        + " of this directory, which its file does not hold (now it is "
        + now
        + ")"
        + MEANING;
  }
}
