package io.bowline.raft.runtime;

import io.bowline.raft.bootstrap.BootstrapProtocol;
import io.bowline.raft.core.CoreConfig;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.Tracer;
import io.bowline.raft.runtime.apply.Applier;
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
 * @param listensFirst whether a sole initial member waits for contact from an existing group before
 *     it bootstraps a new one (identity.md rule 10)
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
    boolean listensFirst,
    boolean rebuildsFromPeers,
    int applicationLevel,
    IntSupplier neighbourLevel,
    ReceiveBudget receiveBudget,
    PendingRequestBudget requestBudget,
    @Nullable HostResources hostResources) {

  /**
   * Creates the protocol by which the initial members agree on the group's first membership. It is
   * given this replica's identity, the ID of its current startup, and the format and application
   * versions that it supports.
   */
  BootstrapProtocol newBootstrapProtocol() {
    Identity identity = storage.identity();
    DirectoryState state =
        new DirectoryState(
            identity.incarnation(),
            identity.current(),
            identity.founding(),
            identity.list().listHash(),
            Membership.FEATURE_LEVEL,
            applicationLevel,
            transport.address());
    long timeout = core.electionTimeoutNanos();
    return new BootstrapProtocol(
        core.self(), state, identity.list(), listensFirst, environment.nanoTime(), timeout);
  }
}
