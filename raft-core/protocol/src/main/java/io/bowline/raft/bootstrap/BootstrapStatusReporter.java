package io.bowline.raft.bootstrap;

import io.bowline.raft.model.Founding;
import io.bowline.raft.model.FoundingStatus;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.transport.ReplicaState;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Builds the operator's view of bootstrap progress, for this replica and each other member.
final class BootstrapStatusReporter implements Supplier<FoundingStatus> {
  private final Founding own;
  private final ConnectedReplicas connected;
  private final @Nullable NodeId duplicateId;
  private final @Nullable String exclusionReason;
  private final boolean isPermitted;
  private final List<PeerSnapshot> peers = new ArrayList<>();

  private record PeerSnapshot(
      NodeId id, @Nullable ReplicaState lastReported, boolean hasOtherList) {}

  /// Copies the current state, so that any thread can build the status later.
  BootstrapStatusReporter(
      Founding own,
      ConnectedReplicas connected,
      @Nullable NodeId duplicateId,
      @Nullable String exclusionReason,
      boolean isPermitted) {
    this.isPermitted = isPermitted;
    this.own = own;
    this.connected = connected.copy();
    this.duplicateId = duplicateId;
    this.exclusionReason = exclusionReason;
  }

  void addPeer(NodeId id, PeerBootstrapState peer) {
    peers.add(new PeerSnapshot(id, peer.lastReported, peer.hasOtherList));
  }

  @Override
  public FoundingStatus get() {
    String stopped = exclusionReason;
    if (stopped == null && duplicateId != null) {
      stopped = "two replicas use node ID " + duplicateId + ": " + connected.addresses(duplicateId);
    } else if (stopped == null && !isPermitted && own.state() == Founding.State.FRESH) {
      stopped = BootstrapProtocol.AWAITS_PERMISSION;
    }
    return new FoundingStatus(
        own.state(), own.id(), peers.stream().map(this::peerStatus).toList(), stopped);
  }

  private FoundingStatus.Standing peerStatus(PeerSnapshot peer) {
    NodeId id = peer.id();
    return new FoundingStatus.Standing(
        id, classify(peer), connected.isConnected(id), connected.addresses(id));
  }

  private FoundingStatus.Seen classify(PeerSnapshot peer) {
    if (peer.id().equals(duplicateId)) {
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
