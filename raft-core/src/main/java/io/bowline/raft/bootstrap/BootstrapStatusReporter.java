package io.bowline.raft.bootstrap;

import io.bowline.raft.model.Founding;
import io.bowline.raft.model.FoundingStatus;
import io.bowline.raft.model.NodeId;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Builds the operator's view of bootstrap progress, for this replica and each other member.
 *
 * @param own this replica's bootstrap state
 * @param twin a node ID that two connected replicas share, or null
 */
record BootstrapStatusReporter(Founding own, ConnectedReplicas connected, @Nullable NodeId twin) {
  /** Builds the status. The last argument is the reason why this replica is excluded, or null. */
  FoundingStatus of(
      Stream<NodeId> others,
      Function<NodeId, PeerBootstrapState> views,
      @Nullable String staysOut) {
    String stopped = staysOut;
    if (stopped == null && twin != null) {
      stopped = "two replicas use node ID " + twin + ": " + connected.addresses(twin);
    }
    return new FoundingStatus(
        own.state(), own.id(), others.map(id -> standing(id, views.apply(id))).toList(), stopped);
  }

  private FoundingStatus.Standing standing(NodeId id, PeerBootstrapState peer) {
    return new FoundingStatus.Standing(
        id, seen(id, peer), connected.has(id), connected.addresses(id));
  }

  private FoundingStatus.Seen seen(NodeId id, PeerBootstrapState peer) {
    if (id.equals(twin)) {
      return FoundingStatus.Seen.TWINS;
    }
    if (peer.known == null) {
      return FoundingStatus.Seen.NOT_MET;
    }
    if (peer.hasOtherList) {
      return FoundingStatus.Seen.OTHER_LIST;
    }
    Founding founding = peer.known.founding();
    return switch (founding.state()) {
      case JOINING -> FoundingStatus.Seen.JOINING;
      case FRESH -> FoundingStatus.Seen.FRESH;
      case COMPLETE -> FoundingStatus.Seen.COMPLETE;
      case WRITTEN ->
          BootstrapRecords.same(founding.record(), own.record())
              ? FoundingStatus.Seen.WRITTEN
              : FoundingStatus.Seen.WRITTEN_ANOTHER;
    };
  }
}
