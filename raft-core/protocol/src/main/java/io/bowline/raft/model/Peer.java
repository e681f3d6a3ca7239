package io.bowline.raft.model;

import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// A replica's identity: its node ID and its incarnation, the random ID of its data directory.
/// Votes and acknowledgements count only for this pair, so a node that has lost its disk is not
/// mistaken for the member that it used to be.
public record Peer(NodeId id, Incarnation incarnation) {
  // Written out because the generated methods are slow until the JIT has optimized them.
  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof Peer that
        && Objects.equals(id, that.id)
        && Objects.equals(incarnation, that.incarnation);
  }

  @Override
  public int hashCode() {
    return 31 * Objects.hashCode(id) + Objects.hashCode(incarnation);
  }

  @Override
  public String toString() {
    return id + "/" + incarnation;
  }
}
