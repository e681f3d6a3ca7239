package io.bowline.raft.runtime;

import io.bowline.raft.core.CoreStatus;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.storage.snapshot.SnapshotFiles;

/** The stages of one node, each made with those it hands its work to. Nothing runs yet. */
final class NodeStages {
  final DiskWriter writer;
  final ReplicatedState state;
  final ApplyPipeline apply;
  final NodeLoop loop;
  final SnapshotTransfer transfer;
  final EffectRunner runner;
  final HealthWatch health;

  /** Of that node, which hears what they tell. */
  NodeStages(NodeRuntime node, NodeSetup setup, SharedParts shared) throws StorageException {
    NodeId self = setup.core().self();
    RuntimeConfig config = setup.config();
    RaftStorage storage = setup.storage();
    NodeWorld world = setup.world();
    LoopListener listener =
        new RaftStageListener(
            node, shared.peers, shared.reports, setup.core().electionTimeoutNanos());
    this.writer =
        new DiskWriter(
            storage,
            world,
            world.executor(NodeEnvironment.Stage.LOG),
            config.idleNanos(),
            shared.metrics,
            new LogStageListener(node));
    this.state = new ReplicatedState(setup, shared, () -> compact(storage));
    this.apply =
        new ApplyPipeline(
            world,
            state,
            storage,
            config.maxApplyBytes(),
            shared,
            new ApplyStageListener(node, storage));
    this.loop =
        new NodeLoop(
            world,
            CoreStatus.beforeFounding(self, storage.ballot(), shared.initial),
            apply,
            shared,
            listener);
    this.transfer =
        new SnapshotTransfer(
            self,
            state.canRestore() ? storage.snapshots() : null,
            world,
            config,
            shared.snapshotPace,
            shared.snapshots,
            apply,
            loop::put);
    this.runner =
        new EffectRunner(
            new Outbox(
                setup.group(), self, setup.transport(), storage, world, shared.tail, loop::put),
            transfer,
            writer,
            apply,
            shared,
            new Alarm(world, loop::task, loop::passTime),
            new Resting(setup, shared, loop::post),
            listener);
    this.health =
        new HealthWatch(
            setup.core().electionTimeoutNanos(),
            world,
            apply,
            writer,
            loop::task,
            shared.reports::serves);
  }

  /** A snapshot was taken: the log is needed less. */
  private void compact(RaftStorage storage) {
    SnapshotFiles snapshots = storage.snapshots();
    if (snapshots != null) {
      writer.compact(transfer.compactable(snapshots, state::logBytesBehind));
    }
  }
}
