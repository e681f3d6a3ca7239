package io.bowline.raft.runtime;

import io.bowline.raft.core.Effect;
import io.bowline.raft.core.Input;
import io.bowline.raft.model.NodeRole;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.protocol.Ballot;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.runtime.exec.DeadlineTimer;
import io.bowline.raft.runtime.exec.HaltHandler;
import io.bowline.raft.runtime.log.EntryEncoder;
import io.bowline.raft.runtime.log.LogWriter;
import io.bowline.raft.runtime.log.TailCache;
import io.bowline.raft.runtime.peer.Outbox;
import io.bowline.raft.runtime.peer.ReplicationIoResult;
import io.bowline.raft.runtime.peer.SnapshotTransfer;
import io.bowline.raft.runtime.request.CommitLatencyTracker;
import io.bowline.raft.runtime.request.ProposalTracker;
import io.bowline.raft.runtime.request.ReadTracker;
import io.bowline.raft.runtime.scrub.ReplicaRepairer;
import java.util.ArrayDeque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Executes the core's effects in order. It makes no protocol decisions.
///
/// Some effects have an immediate result, such as sending entries from the cache. The caller must
/// drain these results with [#pollImmediateResult] before it steps any other input.
///
/// Owned by the Raft stage.
final class EffectRunner {
  final QuiescenceHandler quiescence;
  private final Outbox outbox;
  private final SnapshotTransfer transfer;
  private final LogWriter writer;
  private final TailCache tail;
  private final LogProgressPublisher progress;
  private final CommitLatencyTracker commitLatency;
  private final ProposalTracker proposals;
  private final ReadTracker reads;
  private final DeadlineTimer wakeTimer;
  private final StateChangeHandler stateChanges;
  private final ReplicaRepairer repairer;
  private final HaltHandler node;
  private final ArrayDeque<Input> immediateResults = new ArrayDeque<>();

  /// Creates the runner. When `wakeTimer` fires, it must pass [Input.Wake] to the Raft core.
  EffectRunner(
      Outbox outbox,
      SnapshotTransfer transfer,
      LogWriter writer,
      TailCache tail,
      LogProgressPublisher progress,
      CommitLatencyTracker commitLatency,
      ProposalTracker proposals,
      ReadTracker reads,
      DeadlineTimer wakeTimer,
      QuiescenceHandler quiescence,
      StateChangeHandler stateChanges,
      ReplicaRepairer repairer,
      HaltHandler node) {
    this.quiescence = quiescence;
    this.outbox = outbox;
    this.transfer = transfer;
    this.writer = writer;
    this.tail = tail;
    this.progress = progress;
    this.commitLatency = commitLatency;
    this.proposals = proposals;
    this.reads = reads;
    this.wakeTimer = wakeTimer;
    this.stateChanges = stateChanges;
    this.repairer = repairer;
    this.node = node;
  }

  /// Executes the effects that the Raft core returned for one input.
  ///
  /// @param payload the proposals, entries or snapshot chunk that came with that input
  /// @return why the proposals in the payload were refused, or null if they were not
  @Nullable Refusal run(List<Effect> effects, CoreInputPayload payload) {
    Refusal refusal = null;
    for (int i = 0; i < effects.size(); i++) {
      Effect effect = effects.get(i);
      if (effect instanceof Effect.Refuse refuse && refusesPayload(refuse, payload)) {
        refusal = refuse.refusal();
      } else {
        run(effect, payload);
      }
    }
    return refusal;
  }

  private static boolean refusesPayload(Effect.Refuse refuse, CoreInputPayload payload) {
    return payload instanceof CoreInputPayload.Proposed proposed
        && proposed.ticket() == refuse.ticket();
  }

  /// Dispatches one effect, testing the most frequent types first.
  private void run(Effect effect, CoreInputPayload payload) {
    switch (effect) {
      case Effect.SendEntries request -> {
        Input answer = outbox.send(request);
        if (answer != null) {
          immediateResults.add(answer);
        }
      }
      case Effect.Append append -> write(append.write(), entries(append, payload));
      case Effect.Send send -> outbox.send(send);
      case Effect.Commit commit -> {
        progress.setCommitIndex(commit.index());
        commitLatency.onCommitted(commit.index());
        proposals.setCommitIndex(commit.index());
      }
      case Effect.WakeAt at -> wakeTimer.fireBy(at.deadlineNanos());
      case Effect.ReadsReady ready -> reads.onConfirmed(ready.ticket(), ready.index());
      case Effect.Refuse refuse -> reads.onRefused(refuse.ticket(), refuse.refusal());
      case Effect.SaveBallot save -> {
        outbox.term(save.term());
        writer.saveTermAndVote(save.write(), new Ballot(save.term(), save.votedFor()));
      }
      case Effect.AppendOwn own -> write(own.write(), EntryEncoder.encode(own));
      case Effect.SendSnapshot request -> transfer.send(request);
      case Effect.StoreSnapshot store
          when payload instanceof CoreInputPayload.Chunk receivedChunk ->
          transfer.store(store, receivedChunk.chunk());
      case Effect.StoreSnapshot store -> throw new AssertionError("no chunk came with " + store);
      case Effect.InstallSnapshot install -> {
        tail.reset();
        writer.resetAfterSnapshot(install.write(), install.meta());
      }
      case Effect.RoleChanged change -> {
        outbox.roleChanged(change);
        commitLatency.reset();
        proposals.onRoleChanged(change.term());
        if (change.role() != NodeRole.LEADER) {
          reads.onLeadershipLost();
        }
        stateChanges.handle(change);
      }
      case Effect.Watched watched -> reads.onWatchReached(watched.ticket());
      case Effect.TransferInProgress leadershipTransfer -> {
        proposals.setTransferring(leadershipTransfer.why() != null);
        stateChanges.handle(leadershipTransfer);
      }
      case Effect.Quiesced quiesced -> quiescence.quiesce(quiesced);
      case Effect.Unquiesced _ -> quiescence.wake();
      case Effect.MembershipChanged _,
          Effect.MembershipCommitted _,
          Effect.ConnectTo _,
          Effect.CatchingUp _,
          Effect.MembersAnswered _,
          Effect.Transferred _,
          Effect.SlowEntry _,
          Effect.EntriesLost _,
          Effect.MinSnapshotIndexDropped _,
          Effect.Reset _,
          Effect.Unhealthy _ ->
          stateChanges.handle(effect);
    }
  }

  private EntryBatch entries(Effect.Append append, CoreInputPayload payload) {
    if (payload instanceof CoreInputPayload.Received received) {
      return received.last(append.count());
    }
    if (!(payload instanceof CoreInputPayload.Proposed proposed)
        || proposed.proposals().size() != append.count()) {
      throw new IllegalStateException(
          "the Raft core asked to append entries that did not come with its input: " + append);
    }
    EntryBatch batch =
        EntryEncoder.encode(proposed.proposals(), append.first(), append.replicatedTime());
    commitLatency.onAppended(append.first().index(), proposed.proposals());
    proposals.onAppended(append.first(), proposed.proposals());
    return batch;
  }

  private void write(long number, EntryBatch batch) {
    tail.append(batch);
    progress.onAppended(batch);
    writer.append(number, batch);
  }

  /// Removes and returns the next immediate result of an effect, or null if there is none.
  @Nullable Input pollImmediateResult() {
    return immediateResults.poll();
  }

  /// Sends the messages that were waiting for writes up to this number to become durable.
  void onWriteDurable(long write) {
    outbox.onDurable(write);
  }

  /// Handles a finished background disk operation: sends any entries or snapshot chunk that were
  /// read for a peer. Returns the input that reports the result to the Raft core, if any.
  @Nullable Input complete(ReplicationIoResult result) {
    return switch (result) {
      case ReplicationIoResult.CoreInput ready -> ready.input();
      case ReplicationIoResult.ChunkRead chunk -> outbox.send(chunk);
      case ReplicationIoResult.EntriesRead read ->
          outbox.isCurrent(read.request()) ? outbox.send(read.request(), read.entries()) : null;
      case ReplicationIoResult.ReadFailed failed ->
          outbox.isCurrent(failed.request()) ? repairOrHalt(failed) : null;
    };
  }

  private @Nullable Input repairOrHalt(ReplicationIoResult.ReadFailed failed) {
    if (repairer.tryRepairAfterFailedRead(failed.request().firstIndex())) {
      return outbox.send(failed.request(), null);
    }
    // Halt so that another node takes over: the follower could never catch up from this leader's
    // unreadable log.
    node.halt(
        "entries from index "
            + failed.request().firstIndex()
            + ", which a follower needs, cannot be read: "
            + failed.cause().getMessage()
            + "; see docs/operations/damaged-log.md",
        failed.cause());
    return null;
  }

  /// Sets the commit index at startup, as known from a snapshot or a durable state machine.
  void setInitialCommitIndex(long commitIndex) {
    progress.setCommitIndex(commitIndex);
  }

  /// Records the highest index up to which the current local log is durable.
  void setDurableIndex(long index) {
    progress.setDurableIndex(index);
    commitLatency.onDurable(index);
  }

  /// Publishes the commit and durable indexes, and returns the highest index that may be applied.
  long publishProgress(boolean mayBatch) {
    return progress.publish(outbox.isLeader(), mayBatch);
  }

  /// Cancels timers and discards unsent messages when the node stops.
  void stop() {
    wakeTimer.cancel();
    outbox.stop();
    progress.stop();
    quiescence.stop();
    transfer.stop();
    immediateResults.clear();
  }
}
