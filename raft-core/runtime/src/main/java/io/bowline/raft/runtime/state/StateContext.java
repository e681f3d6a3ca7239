package io.bowline.raft.runtime.state;

import io.bowline.raft.runtime.exec.GuardedEnvironment;
import io.bowline.raft.runtime.exec.HaltHandler;
import io.bowline.raft.runtime.exec.RuntimeConfig;
import io.bowline.raft.runtime.exec.SnapshotThrottle;
import io.bowline.raft.runtime.observe.NodeMetrics;
import io.bowline.raft.runtime.observe.SnapshotProgress;
import io.bowline.raft.storage.RaftStorage;
import java.util.function.BiConsumer;

/// The parts of a node that every kind of [StateStore] uses. Any thread may call the actions.
///
/// @param compact receives the highest index up to which the log may be compacted, and whether to
///   retain the entries of absent members
/// @param wake wakes the apply stage
/// @param halt stops the apply stage and halts the node
public record StateContext(
    GuardedEnvironment environment,
    RaftStorage storage,
    Applier applier,
    RuntimeConfig config,
    CompatibilityLevels levels,
    ReplicaCondition condition,
    SnapshotThrottle throttle,
    SnapshotProgress progress,
    UnstoredEntries unstored,
    NodeMetrics metrics,
    BiConsumer<Long, Boolean> compact,
    Runnable wake,
    HaltHandler halt) {}
