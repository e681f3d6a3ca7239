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
 * @param duplicateId a node ID that two connected replicas share, or null
 */
record BootstrapStatusReporter(
    Founding own, ConnectedReplicas connected, @Nullable NodeId duplicateId) {
  /** Builds the status. The last argument is the reason why this replica is excluded, or null. */
  FoundingStatus report(
      Stream<NodeId> others,
      Function<NodeId, PeerBootstrapState> peerStates,
      @Nullable String exclusionReason) {
    String stopped = exclusionReason;
    if (stopped == null && duplicateId != null) {
      stopped = "two replicas use node ID " + duplicateId + ": " + connected.addresses(duplicateId);
    }
    return new FoundingStatus(
        own.state(),
        own.id(),
        others.map(id -> peerStatus(id, peerStates.apply(id))).toList(),
        stopped);
  }

  private FoundingStatus.Standing peerStatus(NodeId id, PeerBootstrapState peer) {
    return new FoundingStatus.Standing(
        id, classify(id, peer), connected.isConnected(id), connected.addresses(id));
  }

  private FoundingStatus.Seen classify(NodeId id, PeerBootstrapState peer) {
    if (id.equals(duplicateId)) {
      return FoundingStatus.Seen.TWINS;
    }
    if (peer.lastReported == null) {
      return FoundingStatus.Seen.NOT_MET;
    }
    if (peer.hasOtherList) {
      return FoundingStatus.Seen.OTHER_LIST;
    }
    Founding founding = peer.lastReported.founding();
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
