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
 * The way out to other nodes: messages when their write is durable, entries out of memory or, for a
 * slow peer, out of the file. Raft stage, but for reading the file.
 */
public final class Outbox {
  /** A leader's term, or 0, and the peers that it sends to; made anew when the role changes. */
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

  /** {@code raftStage} takes what is to be done there, from any thread. */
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

  /** Role, term or leader changed. */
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
   * A ballot of that term is being written: what speaks for an older one is dropped (durability
   * O4).
   */
  public void term(long current) {
    held.term(current);
  }

  /** Sets messages free that waited for that write. */
  public void durable(long write) {
    held.durable(write);
  }

  // ---- entries

  /** Sends the entries that memory holds; the answer, or null if it comes later. */
  public @Nullable Input send(Effect.SendEntries ask) {
    EntryBatch batch = tail.cut(ask.firstIndex(), Long.MAX_VALUE, ask.maxBytes());
    if (batch != null) {
      return send(ask, batch);
    }
    try {
      background.execute(() -> readBack(ask));
      return null;
    } catch (RuntimeException e) { // nobody will read it: the core asks again by itself
      foreign.tell("background work is refused: entries for a slow peer are asked for again", e);
      return failed(ask);
    }
  }

  /** On the background stage. Whatever happens there is an answer: a peer waits for it. */
  private void readBack(Effect.SendEntries ask) {
    TransferResult answer = new TransferResult.CoreInput(failed(ask));
    try {
      EntryBatch read = storage.read(ask.firstIndex(), ask.maxBytes());
      answer = new TransferResult.EntriesRead(ask, read.isEmpty() ? null : read);
    } catch (StorageException e) {
      answer = new TransferResult.ReadFailed(ask, e);
    } finally { // the stage for background work logs the error
      raftStage.accept(answer);
    }
  }

  /**
   * Whether this node still leads the term in which those entries were asked for. A leader's log
   * never shrinks in its term, so what was read is still what was asked for.
   */
  public boolean isWanted(Effect.SendEntries ask) {
    return ask.term() == leadership.term();
  }

  /** Sends what was read, if there was anything; the answer. */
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

  /** Sends a part of a snapshot; the answer, or null if this node no longer leads that term. */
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

  /** A transport that throws has sent nothing. */
  private boolean transmit(Peer to, Message message) {
    try {
      return transport.send(group, to, message);
    } catch (RuntimeException | Error e) {
      foreign.threw("the transport", e);
      return false;
    }
  }

  /** The node ends: nothing that waits leaves any more. */
  public void stop() {
    held.clear();
  }
}
