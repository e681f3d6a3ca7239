package io.bowline.raft.runtime;

import io.bowline.raft.bootstrap.BootstrapProtocol;
import io.bowline.raft.core.CoreConfig;
import io.bowline.raft.model.Founding;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.Tracer;
import io.bowline.raft.runtime.database.SyncLimiter;
import io.bowline.raft.runtime.exec.GuardedEnvironment;
import io.bowline.raft.runtime.exec.RuntimeConfig;
import io.bowline.raft.runtime.observe.NodeEventListener;
import io.bowline.raft.runtime.observe.NodeMetrics;
import io.bowline.raft.runtime.request.PendingRequestBudget;
import io.bowline.raft.runtime.state.Applier;
import io.bowline.raft.runtime.state.UnstoredBudget;
import io.bowline.raft.storage.Identity;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.transport.ReplicaState;
import io.bowline.raft.transport.Transport;
import org.jspecify.annotations.Nullable;

/// The configuration and dependencies of a [NodeRuntime].
///
/// @param storage open storage, which the node closes when it stops
public record NodeSetup(
    GroupId group,
    CoreConfig core,
    RuntimeConfig config,
    RaftStorage storage,
    GuardedEnvironment environment,
    NodeMetrics metrics,
    Application application,
    Startup startup,
    Host host) {

  /// The user's code, and the highest application level that it supports.
  public record Application(Applier applier, NodeEventListener events, int level) {}

  /// How the replica was opened.
  ///
  /// @param hints a membership with alternative addresses for the members, or null
  /// @param healingIndex the index that a snapshot must reach if the database could not open, or 0
  /// @param mayLoseDatabase whether the database is on a mount that may be lost without the log
  public record Startup(
      BootstrapMode mode, @Nullable Membership hints, long healingIndex, boolean mayLoseDatabase) {}

  /// The services that the node shares with the other groups of its host.
  ///
  /// @param tracer null if tracing is disabled
  /// @param rebuildsFromPeers whether a corrupt database may be replaced without an operator
  /// @param resources null if quiescence is disabled
  public record Host(
      Transport transport,
      @Nullable Tracer tracer,
      boolean rebuildsFromPeers,
      ReceiveBudget receiveBudget,
      PendingRequestBudget requestBudget,
      UnstoredBudget unstoredBudget,
      HostLoad load,
      SyncLimiter syncLimiter,
      @Nullable HostResources resources) {}

  /// The ways in which a replica without a bootstrap record takes part in forming its group.
  public enum BootstrapMode {
    AT_ONCE,
    /// Only with a permission (identity.md rule 10).
    ON_REQUEST,
    /// Only with a permission, and with the hints as the initial members.
    AUTOPILOT
  }

  /// Returns the group's first membership if its bootstrap has completed here, otherwise null.
  @Nullable Membership bootstrapped() {
    Founding founding = storage.identity().founding();
    return founding.isComplete() ? founding.record() : null;
  }

  /// Returns the initial members with which this replica bootstraps. Under autopilot, the list may
  /// have changed since the storage was created. A replica without a record has promised nothing,
  /// so it uses the new list. One that has written a record must keep to that record's members,
  /// because others may have completed it.
  Membership initialMembers() {
    Identity identity = storage.identity();
    Founding founding = identity.founding();
    if (startup.mode() != BootstrapMode.AUTOPILOT || founding.mayHaveLog()) {
      return identity.list();
    }
    Membership list = founding.record() != null ? founding.record() : startup.hints();
    return list != null && list.member(core.self()) != null ? list : identity.list();
  }

  /// Creates the protocol by which the initial members agree on the group's first membership. It is
  /// given this replica's identity, the ID of its current startup, and the format and application
  /// versions that it supports.
  BootstrapProtocol newBootstrapProtocol() {
    Identity identity = storage.identity();
    Membership members = initialMembers();
    Founding founding = identity.founding();
    if (startup.mode() == BootstrapMode.AUTOPILOT && founding.record() == null) {
      founding = members.equals(startup.hints()) ? Founding.FRESH : Founding.JOINING;
    }
    ReplicaState state =
        new ReplicaState(
            identity.incarnation(),
            identity.current(),
            founding,
            members.listHash(),
            Membership.FEATURE_LEVEL,
            application.level(),
            host.transport().address());
    BootstrapProtocol protocol = new BootstrapProtocol(core.self(), state, members);
    if (startup.mode() != BootstrapMode.AT_ONCE) {
      protocol.onPermissionEnded();
    }
    return protocol;
  }
}
