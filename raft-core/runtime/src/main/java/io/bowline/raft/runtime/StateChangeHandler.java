package io.bowline.raft.runtime;

import io.bowline.raft.core.Effect;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.Peer;
import io.bowline.raft.runtime.compare.ReplicaComparator;
import io.bowline.raft.runtime.handshake.HandshakeStage;
import io.bowline.raft.runtime.observe.NodeObserver;
import io.bowline.raft.runtime.peer.PeerAddresses;
import io.bowline.raft.runtime.request.AdminRequests;
import io.bowline.raft.runtime.request.MembershipPublisher;
import java.util.Objects;

/// Handles the effects that announce a change of role, membership or health, or the result of an
/// admin request. [EffectRunner] handles the effects on the write and read paths.
///
/// Runs on the Raft stage and has no state of its own.
record StateChangeHandler(
    Incarnation incarnation,
    PeerAddresses peers,
    HandshakeStage handshake,
    MembershipPublisher clients,
    AdminRequests adminRequests,
    HealthMonitor health,
    NodeLifecycle lifecycle,
    NodeObserver observer,
    LeaderServices leaderServices,
    ReplicaComparator comparator) {

  void handle(Effect effect) {
    switch (effect) {
      case Effect.RoleChanged change -> {
        observer.onRoleChanged(change, peers.addressOf(change.leader()));
        health.setLeaderKnown(change.leader() != null);
        leaderServices.onRoleChanged();
        if (change.leader() != null) {
          comparator.onLeaderKnown();
        }
      }
      case Effect.MembershipChanged change -> {
        peers.setMembership(change.membership());
        observer.onMembershipChanged(change.index(), change.membership());
        handshake.onMembershipChanged();
        leaderServices.onMembershipChanged();
        observer.setLeaderAddress(peers.addressOf(observer.view().leader()));
      }
      case Effect.MembershipCommitted committed ->
          onMembershipCommitted(committed.index(), committed.membership());
      case Effect.ConnectTo prospective -> peers.setProspectiveMembers(prospective.nodes());
      case Effect.CatchingUp catchUp ->
          adminRequests.reportProgress(catchUp.ticket(), catchUp.progress());
      case Effect.MembersAnswered result ->
          adminRequests.completeChange(result.ticket(), result.outcome());
      case Effect.Transferred result ->
          adminRequests.completeTransfer(result.ticket(), result.outcome());
      case Effect.TransferInProgress transfer -> {
        if (transfer.why() != null) {
          observer.onTransferStarted(transfer.why());
        }
      }
      case Effect.SlowEntry slow -> observer.onSlowEntry(slow);
      case Effect.EntriesLost loss -> observer.onEntriesLost(loss);
      case Effect.MinSnapshotIndexDropped dropped -> observer.onMinSnapshotIndexDropped(dropped);
      case Effect.Reset reset -> observer.resetStreams(reset);
      case Effect.Unhealthy unhealthy -> {
        if (unhealthy.reason() != null) {
          observer.onContradiction(unhealthy.reason());
        }
        health.setContradicted(unhealthy.reason() != null);
      }
      default ->
          throw new AssertionError("no handler exists for this effect of the Raft core: " + effect);
    }
  }

  /// Passes the newest committed membership to the peer handshakes and to connected clients, and
  /// retires this node if it was removed. Runs on the Raft stage, or during startup on the thread
  /// that creates the core.
  void onMembershipCommitted(long index, Membership membership) {
    handshake.onMembershipCommitted(membership);
    health.onMembershipCommitted(new Peer(peers.self(), incarnation), membership);
    clients.publish(Objects.requireNonNull(lifecycle.bootstrapId()), index, membership);
    membership.removedAt(incarnation).ifPresent(lifecycle::onRemoved);
  }
}
