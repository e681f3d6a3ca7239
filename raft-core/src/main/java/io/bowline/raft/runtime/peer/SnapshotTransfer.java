package io.bowline.raft.runtime.peer;

import io.bowline.raft.core.Effect;
import io.bowline.raft.core.Input;
import io.bowline.raft.model.Message;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.SnapshotId;
import io.bowline.raft.model.SnapshotMeta;
import io.bowline.raft.model.SnapshotWork.Kind;
import io.bowline.raft.runtime.exec.GuardedEnvironment;
import io.bowline.raft.runtime.exec.NodeEnvironment;
import io.bowline.raft.runtime.exec.RuntimeConfig;
import io.bowline.raft.runtime.exec.SnapshotThrottle;
import io.bowline.raft.runtime.exec.UserCodeGuard;
import io.bowline.raft.runtime.observe.SnapshotProgress;
import io.bowline.raft.storage.snapshot.SnapshotFiles;
import java.io.IOException;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.LongUnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Sends and receives snapshots, with one chunk per transfer in memory. The sending leader retries
 * after any failure.
 *
 * <p>Called by the Raft stage; disk I/O runs on the background and {@code STATE} executors. {@link
 * #takes} guards the receiving state, and this object's lock guards the cleanup timer.
 */
public final class SnapshotTransfer {
  private final @Nullable SnapshotFiles files;
  private final @Nullable SnapshotSender outlet;
  private final NodeEnvironment environment;
  private final Executor background;
  private final Executor state;
  private final SnapshotThrottle pace;
  private final SnapshotProgress board;
  private final long maxPinnedLogBytes;
  private final UserCodeGuard foreign;
  private final Runnable onReceived;
  private final Consumer<TransferResult> raftStage;

  /** Set while a chunk is being stored or a received snapshot is being verified. */
  private final AtomicBoolean takes = new AtomicBoolean();

  /** The snapshot being received. Accessed only while {@link #takes} is held. */
  private @Nullable SnapshotId coming;

  private SnapshotProgress.@Nullable Work work;

  private volatile long storedAt;
  private Runnable cancelTidying = () -> {};
  private boolean tidies;
  private boolean stopped;

  /**
   * {@code raftStage} queues a result for the Raft stage, from any thread. {@code files} is null if
   * the state machine or the storage does not support snapshots.
   */
  public SnapshotTransfer(
      NodeId self,
      @Nullable SnapshotFiles files,
      GuardedEnvironment world,
      RuntimeConfig config,
      SnapshotThrottle pace,
      SnapshotProgress board,
      Runnable takeSnapshot,
      Runnable onReceived,
      Consumer<TransferResult> raftStage) {
    this.environment = world;
    this.background = world.executor(NodeEnvironment.Stage.BACKGROUND);
    this.state = world.executor(NodeEnvironment.Stage.STATE);
    this.foreign = world.foreign();
    this.pace = pace;
    this.board = board;
    this.maxPinnedLogBytes = config.maxPinnedLogBytes();
    this.files = files;
    this.outlet =
        files == null ? null : new SnapshotSender(self, files, world, board, takeSnapshot);
    this.onReceived = onReceived;
    this.raftStage = raftStage;
  }

  // ---- sending

  /**
   * Reads a chunk in the background, and passes it to the Raft stage when the rate limit allows.
   */
  public void send(Effect.SendSnapshot ask) {
    Runnable reading =
        () -> {
          Message.SnapshotChunk chunk = read(ask);
          TransferResult answer = new TransferResult.ChunkRead(ask, chunk);
          long pause = chunk == null ? 0 : pace.pauseNanos(chunk.bytes().length());
          if (pause == 0) {
            raftStage.accept(answer);
          } else {
            Runnable unused =
                environment.schedule(
                    environment.nanoTime() + pause, () -> raftStage.accept(answer));
          }
        };
    tidyLater();
    try {
      background.execute(reading);
    } catch (RuntimeException e) { // the core retries after a failed send
      foreign.tell("the background executor rejected a snapshot read; will retry", e);
      raftStage.accept(new TransferResult.ChunkRead(ask, null));
    }
  }

  private Message.@Nullable SnapshotChunk read(Effect.SendSnapshot ask) {
    SnapshotSender from = outlet;
    if (from == null || pace.isOver()) {
      return null;
    }
    try {
      return from.part(ask);
    } catch (IOException e) {
      foreign.tell("failed to read a snapshot for a peer; will retry", e);
      return null;
    }
  }

  // ---- receiving

  /**
   * Stores a received chunk. If another is being stored, drops this one, and the leader resends it.
   */
  public void store(Effect.StoreSnapshot from, Message.SnapshotChunk chunk) {
    SnapshotFiles into = files;
    if (into == null) {
      foreign.tell(
          "the leader sent a snapshot, but the state machine cannot be restored: "
              + "implement Snapshottable",
          new IOException("dropped"));
      return;
    }
    if (!takes.compareAndSet(false, true)) {
      return;
    }
    storedAt = environment.nanoTime();
    tidyLater();
    try {
      background.execute(() -> store(into, from, chunk));
    } catch (RuntimeException e) {
      takes.set(false);
      foreign.tell(
          "the background executor rejected a snapshot chunk; the leader will resend it", e);
    }
  }

  private void store(SnapshotFiles into, Effect.StoreSnapshot from, Message.SnapshotChunk chunk) {
    boolean isAll = false;
    try {
      long offset = into.store(chunk, pace);
      reached(from, chunk, offset);
      raftStage.accept(
          new TransferResult.CoreInput(
              new Input.SnapshotStored(
                  from.from(), from.term(), from.replication(), chunk.id(), offset)));
      isAll = offset == chunk.size();
    } catch (IOException e) {
      foreign.tell("failed to store a snapshot chunk; the leader will resend it", e);
    } finally {
      takes.set(isAll);
    }
    if (isAll) {
      state.execute(() -> complete(into, from, chunk));
    }
  }

  private void reached(Effect.StoreSnapshot from, Message.SnapshotChunk chunk, long offset) {
    SnapshotProgress.Work known = work;
    if (known == null || !chunk.id().equals(coming)) {
      if (known != null) {
        known.end();
      }
      coming = chunk.id();
      known = board.begin(Kind.RECEIVING, from.from().id(), chunk.last().index(), chunk.size());
      work = known;
    }
    known.reached(offset);
  }

  /** Verifies a fully received snapshot, which can be slow, and then reports it to the core. */
  private void complete(
      SnapshotFiles into, Effect.StoreSnapshot from, Message.SnapshotChunk chunk) {
    try {
      SnapshotMeta whole = into.complete(chunk.id(), pace);
      if (whole != null) {
        raftStage.accept(
            new TransferResult.CoreInput(
                new Input.SnapshotReceived(from.from(), from.term(), from.replication(), whole)));
        onReceived.run();
      }
    } finally {
      takes.set(false);
    }
  }

  // ---- cleanup

  /**
   * Schedules a cleanup, so that finished or abandoned transfers release their files, memory and
   * log.
   */
  private synchronized void tidyLater() {
    if (!tidies && !stopped) {
      tidies = true;
      cancelTidying =
          environment.schedule(
              environment.nanoTime() + SnapshotSender.LATELY_NANOS,
              () -> background.execute(this::tidy));
    }
  }

  private void tidy() {
    SnapshotSender from = outlet;
    boolean goesOn = from != null && from.letGoIdle();
    if (environment.nanoTime() - storedAt < SnapshotSender.LATELY_NANOS) {
      goesOn = true;
    } else if (files != null) {
      files.rest();
    }
    synchronized (this) {
      tidies = false;
    }
    if (goesOn) {
      tidyLater();
    }
  }

  // ---- log retention

  /**
   * Returns the index up to which the log may be compacted. A transfer pins the entries after its
   * snapshot, because the receiver would otherwise need another snapshot immediately. Transfers
   * that pin more than {@code maxPinnedLogBytes} are aborted.
   */
  public long compactable(SnapshotFiles files, LongUnaryOperator logBytesBehind) {
    SnapshotSender open = outlet;
    if (open != null) {
      boolean unused = open.letGoIdle();
    }
    long needed = files.neededFrom();
    while (open != null && logBytesBehind.applyAsLong(needed) > maxPinnedLogBytes) {
      NodeId gone = open.letGo(needed);
      if (gone == null) {
        break;
      }
      foreign.tell(
          "a snapshot transfer pinned more than maxPinnedLogBytes="
              + maxPinnedLogBytes
              + " of log and was aborted; "
              + gone
              + " will be sent another snapshot later",
          new IOException("snapshot transfer aborted"));
      needed = files.neededFrom();
    }
    return needed;
  }

  /** Cancels the cleanup timer and closes the outgoing transfers. */
  public void stop() {
    synchronized (this) {
      stopped = true;
      cancelTidying.run();
    }
    SnapshotSender open = outlet;
    if (open != null) {
      background.execute(open::close);
    }
  }
}
