package io.bowline.raft.runtime;

import io.bowline.raft.bootstrap.BootstrapProtocol;
import io.bowline.raft.core.CoreConfig;
import io.bowline.raft.model.Founding;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.Tracer;
import io.bowline.raft.runtime.apply.Applier;
import io.bowline.raft.runtime.apply.SyncLimiter;
import io.bowline.raft.runtime.exec.GuardedEnvironment;
import io.bowline.raft.runtime.exec.RuntimeConfig;
import io.bowline.raft.runtime.observe.NodeEventListener;
import io.bowline.raft.runtime.observe.NodeMetrics;
import io.bowline.raft.runtime.request.PendingRequestBudget;
import io.bowline.raft.storage.Identity;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.transport.DirectoryState;
import io.bowline.raft.transport.Transport;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The configuration and dependencies of a {@link NodeRuntime}.
 *
 * @param storage open storage, which the node closes when it stops
 * @param tracer null if tracing is disabled
 * @param hints a membership with alternative addresses for the members, or null
 * @param rebuildsFromPeers whether a corrupt database may be replaced without an operator
 * @param applicationLevel the highest application level that the user's code supports
 * @param neighbourLevel gives the lowest feature level of the other groups in the same directory
 * @param hostResources null if quiescence is disabled
 */
public record NodeSetup(
    GroupId group,
    CoreConfig core,
    RuntimeConfig config,
    RaftStorage storage,
    Transport transport,
    GuardedEnvironment environment,
    Applier applier,
    NodeEventListener events,
    NodeMetrics metrics,
    @Nullable Tracer tracer,
    @Nullable Membership hints,
    BootstrapMode bootstrapMode,
    boolean rebuildsFromPeers,
    int applicationLevel,
    IntSupplier neighbourLevel,
    ReceiveBudget receiveBudget,
    PendingRequestBudget requestBudget,
    HostLoad hostLoad,
    SyncLimiter syncLimiter,
    @Nullable HostResources hostResources) {

  /** The ways in which a replica without a bootstrap record takes part in forming its group. */
  public enum BootstrapMode {
    AT_ONCE,
    /**
     * A sole initial member first waits for contact from an existing group (identity.md rule 10).
     */
    AFTER_LISTENING,
    /** Under autopilot: only with a permission, and with the hints as the initial members. */
    ON_REQUEST
  }

  /**
   * Returns the initial members with which this replica bootstraps. Under autopilot, the list may
   * have changed since the storage was created. A replica without a record has promised nothing, so
   * it uses the new list. One that has written a record must keep to that record's members, because
   * others may have completed it.
   */
  Membership initialMembers() {
    Identity identity = storage.identity();
    Founding founding = identity.founding();
    if (bootstrapMode != BootstrapMode.ON_REQUEST || founding.mayHaveLog()) {
      return identity.list();
    }
    Membership list = founding.record() != null ? founding.record() : hints;
    return list != null && list.member(core.self()) != null ? list : identity.list();
  }

  /**
   * Creates the protocol by which the initial members agree on the group's first membership. It is
   * given this replica's identity, the ID of its current startup, and the format and application
   * versions that it supports.
   */
  BootstrapProtocol newBootstrapProtocol() {
    Identity identity = storage.identity();
    Membership members = initialMembers();
    Founding founding = identity.founding();
    if (bootstrapMode == BootstrapMode.ON_REQUEST && founding.record() == null) {
      founding = members.equals(hints) ? Founding.FRESH : Founding.JOINING;
    }
    DirectoryState state =
        new DirectoryState(
            identity.incarnation(),
            identity.current(),
            founding,
            members.listHash(),
            Membership.FEATURE_LEVEL,
            applicationLevel,
            transport.address());
    BootstrapProtocol protocol =
        new BootstrapProtocol(
            core.self(),
            state,
            members,
            bootstrapMode == BootstrapMode.AFTER_LISTENING,
            environment.nanoTime(),
            core.electionTimeoutNanos());
    if (bootstrapMode == BootstrapMode.ON_REQUEST) {
      protocol.onPermissionEnded();
    }
    return protocol;
  }
}
