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
 * Snapshots between this disk and other nodes, chunk by chunk. Of each transfer one chunk is in
 * memory here. Whatever fails is asked for again, by the leader that sends.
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

  /** Whether a chunk is being kept, or all of them are being read back. */
  private final AtomicBoolean takes = new AtomicBoolean();

  /** The snapshot that comes, owned by the caller that {@link #takes} it. */
  private @Nullable SnapshotId coming;

  private SnapshotProgress.@Nullable Work work;

  private volatile long storedAt;
  private Runnable cancelTidying = () -> {};
  private boolean tidies;
  private boolean stopped;

  /**
   * {@code raftStage} takes what is to be done there, from any thread; {@code files} is null where
   * state machine or storage have no snapshots.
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

  // ---- to a peer

  /** Reads the chunk and hands it to the raft stage, when it is time for so many bytes more. */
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
    } catch (RuntimeException e) { // nobody will read it: the core asks again by itself
      foreign.tell("background work is refused: a snapshot is sent later", e);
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
      foreign.tell("a snapshot cannot be sent: it is tried again", e);
      return null;
    }
  }

  // ---- from a leader

  /** Keeps a chunk that came; one that comes while another is being kept comes again. */
  public void store(Effect.StoreSnapshot from, Message.SnapshotChunk chunk) {
    SnapshotFiles into = files;
    if (into == null) {
      foreign.tell(
          "a leader sends a snapshot, and the state machine cannot be restored: implement"
              + " Snapshottable",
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
      foreign.tell("background work is refused: a leader's snapshot comes again", e);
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
      foreign.tell("a leader's snapshot cannot be kept: it comes again", e);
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

  /** All of it is read back before it counts, which takes its time. */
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

  // ---- what is open for them

  /** A transfer that is over, or that nobody goes on with, must not hold files, memory and log. */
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

  // ---- the log behind them

  /**
   * The index up to which the log may go: what is being sent keeps what stands behind it, or its
   * receiver would need another snapshot at once. But not without end.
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
          "a snapshot that is being sent kept more than maxPinnedLogBytes="
              + maxPinnedLogBytes
              + " of log: "
              + gone
              + " is sent another one later",
          new IOException("given up"));
      needed = files.neededFrom();
    }
    return needed;
  }

  /** The node ends. */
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
