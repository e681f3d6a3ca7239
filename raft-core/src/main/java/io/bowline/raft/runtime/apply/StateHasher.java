package io.bowline.raft.runtime.apply;

import io.bowline.raft.logging.BlockedCallDetector;
import io.bowline.raft.model.EntryBatch;
import io.bowline.raft.model.EntryType;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.model.StateHash;
import io.bowline.raft.runtime.exec.GuardedEnvironment;
import io.bowline.raft.runtime.exec.NodeEnvironment;
import io.bowline.raft.runtime.exec.SnapshotThrottle;
import io.bowline.raft.runtime.exec.UserCodeGuard;
import io.bowline.raft.runtime.state.Applier;
import io.bowline.raft.runtime.state.StateStore;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.security.MessageDigest;
import java.util.HexFormat;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Hashes the whole state at a log index on which the replicas agree without a new entry type.
 *
 * <ol>
 *   <li>A request waits for the first no-op after its index.
 *   <li>The apply stage ends its batch at that no-op, and captures the canonical form.
 *   <li>The {@code STATE} executor hashes the view, within the snapshot rate limit.
 * </ol>
 *
 * <p>One request runs at a time. Completing its future, from any thread, abandons it. The view may
 * hold resources of the user's database, so a restore or a close first calls {@link #abandon}.
 *
 * <p>Owned by the apply stage, except where noted.
 */
public final class StateHasher {
  private static final int CHUNK_BYTES = 64 << 10;
  private static final long PROGRESS_INTERVAL_NANOS = 1_000_000_000L;

  /**
   * A request for a hash.
   *
   * @param progress receives the number of bytes hashed: 0 when hashing starts, and then about once
   *     a second. It must not block
   */
  public record Request(
      FoundingId bootstrapId,
      long afterIndex,
      LongConsumer progress,
      CompletableFuture<Outcome<StateHash>> outcome) {
    /** Ends the request without a hash, unless it has ended already. */
    public void refuse(Refusal refusal) {
      outcome.complete(new Outcome.NotCommitted<>(refusal, null));
    }
  }

  private final Applier applier;
  private final GuardedEnvironment environment;
  private final SnapshotThrottle throttle;
  private final StateStore store;

  /** The latest request, which may have ended. Written under the lock. */
  private volatile @Nullable Request latest;

  private boolean stopped; // guarded by this

  /** The last request whose no-op has been found, and the index of that no-op. */
  private @Nullable Request matched;

  private long noOpIndex;

  /** The hashing of the open view, until a thread takes it. */
  private final AtomicReference<@Nullable Runnable> queuedTask = new AtomicReference<>();

  /** Completes when the last captured view is closed. */
  private volatile CompletableFuture<@Nullable Void> viewClosed =
      CompletableFuture.completedFuture(null);

  StateHasher(
      Applier applier,
      GuardedEnvironment environment,
      SnapshotThrottle throttle,
      StateStore store) {
    this.applier = applier;
    this.environment = environment;
    this.throttle = throttle;
    this.store = store;
  }

  /** Starts to wait for the request's no-op, or returns why it cannot. Thread-safe. */
  public synchronized @Nullable Refusal submit(Request request) {
    Request previous = latest;
    if (!applier.isComparable()) {
      return new Refusal.Invalid("the state machine does not implement ComparableState");
    } else if (stopped) {
      return new Refusal.Closed("the node is closed or has halted");
    } else if (!isIdle() || (previous != null && !previous.outcome().isDone())) {
      return new Refusal.Overloaded("state hashes in progress", 1, 1);
    }
    latest = request;
    return null;
  }

  /** Returns the entries up to the no-op that a request waits for, or else the whole batch. */
  EntryBatch cutAtNoOp(EntryBatch batch) {
    Request request = latest;
    if (request == null || request.outcome().isDone() || request.equals(matched)) {
      return batch;
    }
    for (EntryBatch.Cursor entry = batch.cursor(); entry.next(); ) {
      if (entry.type() == EntryType.NO_OP && entry.index() > request.afterIndex()) {
        matched = request;
        noOpIndex = entry.index();
        return batch.range(batch.firstIndex(), noOpIndex);
      }
    }
    return batch;
  }

  /** Captures the state if the batch that was just applied ended at a request's no-op. */
  void onApplied(long lastIndex) {
    Request request = matched;
    if (lastIndex != noOpIndex || request == null || !reserveView(request)) {
      return;
    }
    Applier.CanonicalForm form;
    try {
      form = applier.canonicalForm();
    } catch (Exception | Error e) { // not fatal, because the state is unchanged
      viewClosed.complete(null);
      onFailure(request, e);
      return;
    } finally {
      UserCodeGuard.clearInterrupt("the state machine's canonicalForm");
    }
    queuedTask.set(() -> hash(request, lastIndex, form));
    request.progress().accept(0);
    environment.executor(NodeEnvironment.Stage.STATE).execute(this::runQueuedTask);
  }

  private synchronized boolean reserveView(Request request) {
    if (request.outcome().isDone()) {
      return false;
    }
    viewClosed = new CompletableFuture<>();
    return true;
  }

  private void runQueuedTask() {
    Runnable task = queuedTask.getAndSet(null);
    if (task != null) {
      task.run();
    }
  }

  private void hash(Request request, long index, Applier.CanonicalForm form) {
    StateHash hash = null;
    BlockedCallDetector.Call call =
        environment.guard().watchSnapshotCall("the state machine's writeTo");
    try (Applier.Captured view = form.view()) {
      MessageDigest digest = MessageDigest.getInstance("SHA-256");
      HashingStream sink = new HashingStream(request, digest);
      sink.requireWanted();
      OutputStream out = new BufferedOutputStream(sink, CHUNK_BYTES);
      view.writeTo(out);
      out.flush();
      store.onHashed();
      hash = new StateHash(form.version(), HexFormat.of().formatHex(digest.digest()));
    } catch (Throwable e) {
      onFailure(request, e);
    } finally {
      call.end();
      UserCodeGuard.clearInterrupt("the state machine's canonical form");
      viewClosed.complete(null);
    }
    if (hash != null) {
      request.outcome().complete(new Outcome.Committed<>(request.bootstrapId(), index, hash));
    }
  }

  private void onFailure(Request request, Throwable cause) {
    if (throttle.isStopped()) {
      request.refuse(new Refusal.Closed("the node is closed or has halted"));
    } else if (!request.outcome().isDone()) {
      if (!store.onReadFailed(cause)) {
        environment.guard().reportException("the state's canonical form", cause);
      }
      request.refuse(new Refusal.Invalid("the state's canonical form threw " + cause));
    }
  }

  /** Feeds the digest, and throws once the request has ended. */
  private final class HashingStream extends OutputStream {
    private final Request request;
    private final MessageDigest digest;
    private long totalBytes;
    private long reportedNanos = environment.nanoTime();

    HashingStream(Request request, MessageDigest digest) {
      this.request = request;
      this.digest = digest;
    }

    void requireWanted() throws IOException {
      if (request.outcome().isDone()) {
        throw new IOException("the hash of the state is no longer needed");
      }
    }

    @Override
    public void write(int value) throws IOException {
      write(new byte[] {(byte) value}, 0, 1);
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
      for (int done = 0; done < length; ) {
        requireWanted();
        int count = Math.min(CHUNK_BYTES, length - done);
        digest.update(bytes, offset + done, count);
        throttle.moved(count);
        done += count;
        totalBytes += count;
        long now = environment.nanoTime();
        if (now - reportedNanos >= PROGRESS_INTERVAL_NANOS) {
          reportedNanos = now;
          request.progress().accept(totalBytes);
        }
      }
    }
  }

  /** Whether no view is open. Thread-safe. */
  boolean isIdle() {
    return viewClosed.isDone();
  }

  /**
   * Abandons the open view, if any, and runs the action once it is closed. Callable from any thread
   * while no entries are applied.
   */
  void abandon(Runnable then) {
    Request request = latest;
    if (request != null && !isIdle()) {
      request.refuse(new Refusal.NotServed("the node is restoring the leader's snapshot"));
    }
    if (queuedTask.get() != null) {
      // The task now fails at once, so it need not wait for the snapshots of other groups.
      environment.executor(NodeEnvironment.Stage.APPLY).execute(this::runQueuedTask);
    }
    var unused = viewClosed.thenRun(then);
  }

  /** Refuses the current request and all later ones. Thread-safe. */
  void stop() {
    Request request;
    synchronized (this) {
      stopped = true;
      request = latest;
    }
    if (request != null) {
      request.refuse(new Refusal.Closed("the node is closed or has halted"));
    }
  }
}
