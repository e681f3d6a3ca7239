package io.bowline.raft.runtime.peer;

import io.bowline.raft.core.Effect;
import io.bowline.raft.core.Input;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.NodeRole;
import io.bowline.raft.model.Peer;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.Message;
import io.bowline.raft.runtime.exec.GuardedEnvironment;
import io.bowline.raft.runtime.exec.NodeEnvironment;
import io.bowline.raft.runtime.exec.UserCodeGuard;
import io.bowline.raft.runtime.log.TailCache;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.transport.Transport;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Sends messages to peers, each after the write that it depends on is durable. Entries come from
/// the tail cache or, for a lagging peer, from storage.
///
/// Owned by the Raft stage. Storage reads run on the background executor.
public final class Outbox {
  /// The term in which this node is the leader (0 if it is not), and the last index sent to each
  /// peer. Replaced on each role change.
  private record Leadership(long term, TailCache.Readers readers) {}

  private final GroupId group;
  private final NodeId self;
  private final Transport transport;
  private final RaftStorage storage;
  private final Executor background;
  private final UserCodeGuard guard;
  private final TailCache tail;
  private final Consumer<ReplicationIoResult> raftStage;
  private final DeferredSends deferred =
      new DeferredSends(send -> transmit(send.to(), send.message()));
  private Leadership leadership;

  /// Creates the outbox. Background threads use `raftStage` to pass the results of disk reads back
  /// to the node's event loop.
  public Outbox(
      GroupId group,
      NodeId self,
      Transport transport,
      RaftStorage storage,
      GuardedEnvironment environment,
      TailCache tail,
      Consumer<ReplicationIoResult> raftStage) {
    this.group = group;
    this.self = self;
    this.transport = transport;
    this.storage = storage;
    this.background = environment.executor(NodeEnvironment.Stage.BACKGROUND);
    this.guard = environment.guard();
    this.tail = tail;
    this.raftStage = raftStage;
    this.leadership = new Leadership(0, tail.resetReaders());
  }

  /// Resets the leader state after a change of role, term or leader.
  public void roleChanged(Effect.RoleChanged change) {
    long term = change.role() == NodeRole.LEADER ? change.term() : 0;
    leadership = new Leadership(term, tail.resetReaders());
  }

  public boolean isLeader() {
    return leadership.term() != 0;
  }

  // ---- messages that wait for a write

  public void send(Effect.Send send) {
    deferred.send(send);
  }

  /// Records the term that is being written to disk. Messages from earlier terms that are still
  /// waiting for a write will be dropped instead of sent (durability.md rule O4).
  public void term(long current) {
    deferred.setTerm(current);
  }

  /// Sends the messages that were held until the log writes up to this sequence number became
  /// durable.
  public void onDurable(long write) {
    deferred.onDurable(write);
  }

  // ---- entries

  /// Sends the requested entries to a peer if they are cached, and returns the input that reports
  /// the result to the Raft core. Otherwise starts reading them from disk in the background and
  /// returns null.
  public @Nullable Input send(Effect.SendEntries request) {
    EntryBatch batch = tail.read(request.firstIndex(), Long.MAX_VALUE, request.maxBytes());
    if (batch != null) {
      return send(request, batch);
    }
    try {
      background.execute(() -> readFromStorage(request));
      return null;
    } catch (RuntimeException e) { // the core retries after a failed send
      guard.reportFailure(
          "the background executor rejected a log read for a lagging peer; will retry", e);
      return sendFailed(request);
    }
  }

  /// Reads entries in the background. Always posts a result, because replication to the peer waits
  /// for it.
  private void readFromStorage(Effect.SendEntries request) {
    ReplicationIoResult result = new ReplicationIoResult.CoreInput(sendFailed(request));
    try {
      EntryBatch read = storage.read(request.firstIndex(), request.maxBytes());
      result = new ReplicationIoResult.EntriesRead(request, read.isEmpty() ? null : read);
    } catch (StorageException e) {
      // A lack of file descriptors counts as a failed send, which the core repeats.
      if (!e.retryable()) {
        result = new ReplicationIoResult.ReadFailed(request, e);
      }
    } finally { // the background executor logs any other exception
      raftStage.accept(result);
    }
  }

  /// Whether this node still leads the request's term. If so, the entries that were read are still
  /// valid, because a leader never overwrites its log.
  public boolean isCurrent(Effect.SendEntries request) {
    return request.term() == leadership.term();
  }

  /// Sends the batch and returns the result for the core. A null batch counts as a failed send.
  public Input send(Effect.SendEntries request, @Nullable EntryBatch batch) {
    if (batch != null) {
      Message message =
          new Message.AppendEntries(
              self, request.term(), request.replication(), request.prev(), batch, request.commit());
      if (transmit(request.to(), message)) {
        leadership.readers().onSent(request.to(), batch.lastIndex());
        return new Input.Sent(
            request.to(), request.replication(), batch.lastIndex(), batch.byteLength());
      }
    }
    return sendFailed(request);
  }

  /// Sends a snapshot chunk and returns the result for the core, or null if this node no longer
  /// leads that term.
  public @Nullable Input send(ReplicationIoResult.ChunkRead chunkRead) {
    Effect.SendSnapshot request = chunkRead.request();
    Message.SnapshotChunk chunk = chunkRead.chunk();
    if (request.term() != leadership.term()) {
      return null;
    }
    if (chunk == null || !transmit(request.to(), chunk)) {
      return new Input.ChunkSent(request.to(), request.replication(), null, 0, 0);
    }
    return new Input.ChunkSent(
        request.to(), request.replication(), chunk.id(), chunk.bytes().length(), chunk.size());
  }

  private static Input sendFailed(Effect.SendEntries request) {
    return new Input.SendFailed(request.to(), request.replication());
  }

  /// Sends a message, treating an exception from the transport as a failed send.
  private boolean transmit(Peer to, Message message) {
    try {
      return transport.send(group, to, message);
    } catch (RuntimeException | Error e) {
      guard.reportException("the transport", e);
      return false;
    }
  }

  /// Discards the messages that are waiting for a write.
  public void stop() {
    deferred.clear();
  }
}
