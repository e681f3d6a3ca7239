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
import io.bowline.raft.storage.Identity;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.transport.DirectoryState;
import io.bowline.raft.transport.Transport;
import org.jspecify.annotations.Nullable;

/**
 * The parts of a node.
 *
 * @param storage open, and closed by the node
 * @param tracer null for none
 * @param hints a membership that says where else members may be reached; null for none
 * @param listensFirst whether a single member listens for its group before it founds it anew
 *     (identity 10)
 * @param applicationLevel the highest one that the embedder's code knows
 * @param sharing null for a node that never rests
 */
public record NodeSetup(
    GroupId group,
    CoreConfig core,
    RuntimeConfig config,
    RaftStorage storage,
    Transport transport,
    GuardedEnvironment world,
    Applier applier,
    NodeEventListener events,
    NodeMetrics metrics,
    @Nullable Tracer tracer,
    @Nullable Membership hints,
    boolean listensFirst,
    int applicationLevel,
    @Nullable HostResources sharing) {

  /** Of this start: it says what the directory is, and which levels this process has. */
  BootstrapProtocol founder() {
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
        core.self(), state, identity.list(), listensFirst, world.nanoTime(), timeout);
  }
}
