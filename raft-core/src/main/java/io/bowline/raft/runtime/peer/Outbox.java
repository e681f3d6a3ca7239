package io.bowline.raft.runtime.peer;

import io.bowline.raft.core.Effect;
import io.bowline.raft.core.Input;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.EntryBatch;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Message;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.NodeRole;
import io.bowline.raft.model.Peer;
import io.bowline.raft.model.SnapshotId;
import io.bowline.raft.runtime.exec.GuardedEnvironment;
import io.bowline.raft.runtime.exec.NodeEnvironment;
import io.bowline.raft.runtime.exec.UserCodeGuard;
import io.bowline.raft.runtime.log.TailCache;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.transport.Transport;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Sends messages to peers, each after the write that it depends on is durable. Entries come from
 * the tail cache or, for a lagging peer, from storage.
 *
 * <p>Owned by the Raft stage. Storage reads run on the background executor.
 */
public final class Outbox {
  /**
   * The term that this node leads, or 0, and its peers' cache positions. Replaced on each role
   * change.
   */
  private record Leadership(long term, TailCache.Readers readers) {}

  private final GroupId group;
  private final NodeId self;
  private final Transport transport;
  private final RaftStorage storage;
  private final Executor background;
  private final UserCodeGuard foreign;
  private final TailCache tail;
  private final Consumer<TransferResult> raftStage;
  private final DeferredSends held = new DeferredSends(send -> transmit(send.to(), send.message()));
  private Leadership leadership;

  /** {@code raftStage} queues a result for the Raft stage, from any thread. */
  public Outbox(
      GroupId group,
      NodeId self,
      Transport transport,
      RaftStorage storage,
      GuardedEnvironment world,
      TailCache tail,
      Consumer<TransferResult> raftStage) {
    this.group = group;
    this.self = self;
    this.transport = transport;
    this.storage = storage;
    this.background = world.executor(NodeEnvironment.Stage.BACKGROUND);
    this.foreign = world.foreign();
    this.tail = tail;
    this.raftStage = raftStage;
    this.leadership = new Leadership(0, tail.readers());
  }

  /** Resets the leader state after a change of role, term or leader. */
  public void roleChanged(Effect.RoleChanged change) {
    long term = change.role() == NodeRole.LEADER ? change.term() : 0;
    leadership = new Leadership(term, tail.readers());
  }

  public boolean leads() {
    return leadership.term() != 0;
  }

  // ---- messages that wait for a write

  public void send(Effect.Send send) {
    held.send(send);
  }

  /**
   * Sets the term being persisted, so that held messages from earlier terms are dropped (durability
   * O4).
   */
  public void term(long current) {
    held.term(current);
  }

  /** Sends the messages that were waiting for writes up to this number. */
  public void durable(long write) {
    held.durable(write);
  }

  // ---- entries

  /**
   * Sends cached entries and returns the result for the core. On a cache miss, starts a background
   * read and returns null.
   */
  public @Nullable Input send(Effect.SendEntries ask) {
    EntryBatch batch = tail.cut(ask.firstIndex(), Long.MAX_VALUE, ask.maxBytes());
    if (batch != null) {
      return send(ask, batch);
    }
    try {
      background.execute(() -> readBack(ask));
      return null;
    } catch (RuntimeException e) { // the core retries after a failed send
      foreign.tell("the background executor rejected a log read for a lagging peer; will retry", e);
      return failed(ask);
    }
  }

  /**
   * Reads entries in the background. Always posts a result, because replication to the peer waits
   * for it.
   */
  private void readBack(Effect.SendEntries ask) {
    TransferResult answer = new TransferResult.CoreInput(failed(ask));
    try {
      EntryBatch read = storage.read(ask.firstIndex(), ask.maxBytes());
      answer = new TransferResult.EntriesRead(ask, read.isEmpty() ? null : read);
    } catch (StorageException e) {
      answer = new TransferResult.ReadFailed(ask, e);
    } finally { // the background executor logs any other exception
      raftStage.accept(answer);
    }
  }

  /**
   * Whether this node still leads the request's term. If so, the entries that were read are still
   * valid, because a leader never overwrites its log.
   */
  public boolean isWanted(Effect.SendEntries ask) {
    return ask.term() == leadership.term();
  }

  /** Sends the batch and returns the result for the core. A null batch counts as a failed send. */
  public Input send(Effect.SendEntries ask, @Nullable EntryBatch batch) {
    if (batch != null) {
      Message message =
          new Message.AppendEntries(
              self, ask.term(), ask.replication(), ask.prev(), batch, ask.commit());
      if (transmit(ask.to(), message)) {
        leadership.readers().sent(ask.to(), batch.lastIndex());
        return new Input.Sent(ask.to(), ask.replication(), batch.lastIndex(), batch.byteLength());
      }
    }
    return failed(ask);
  }

  /**
   * Sends a snapshot chunk and returns the result for the core, or null if this node no longer
   * leads that term.
   */
  public @Nullable Input send(TransferResult.ChunkRead part) {
    Effect.SendSnapshot ask = part.request();
    Message.SnapshotChunk chunk = part.chunk();
    if (ask.term() != leadership.term()) {
      return null;
    }
    SnapshotId sent = chunk != null && transmit(ask.to(), chunk) ? chunk.id() : null;
    return new Input.PartSent(ask.to(), ask.replication(), sent);
  }

  private static Input failed(Effect.SendEntries ask) {
    return new Input.SendFailed(ask.to(), ask.replication());
  }

  /** Sends a message, treating an exception from the transport as a failed send. */
  private boolean transmit(Peer to, Message message) {
    try {
      return transport.send(group, to, message);
    } catch (RuntimeException | Error e) {
      foreign.threw("the transport", e);
      return false;
    }
  }

  /** Discards the messages that are waiting for a write. */
  public void stop() {
    held.clear();
  }
}
