package io.bowline.raft.runtime;

import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Refusal;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * The end of a node, step by step. It begins once, whichever cause is first; it is over when the
 * log is closed, the state machine has come back from its last call and the metrics are closed.
 * Safe from any thread.
 */
final class NodeEnd {
  /** {@code halted} is null where the node was closed. */
  private record Cause(@Nullable String halted, long atNanos) {}

  private final AtomicReference<@Nullable Cause> cause = new AtomicReference<>();
  private final CompletableFuture<@Nullable Void> released = new CompletableFuture<>();
  private final CompletableFuture<@Nullable Void> applyLeft = new CompletableFuture<>();
  private final CompletableFuture<@Nullable Void> closed;

  /** {@code last} is done when the log is closed and the state machine left. */
  NodeEnd(Runnable last) {
    closed = CompletableFuture.allOf(released, applyLeft).thenRun(last);
  }

  /**
   * True for the first caller; {@code halted} is seen by all threads that see that the node has
   * ended.
   */
  boolean begin(@Nullable String halted, long nowNanos) {
    return cause.compareAndSet(null, new Cause(halted, nowNanos));
  }

  boolean hasBegun() {
    return cause.get() != null;
  }

  /** Why the node stopped for good; null if it did not, or was closed. */
  @Nullable String haltedBecause() {
    Cause first = cause.get();
    return first == null ? null : first.halted();
  }

  /** What a caller is told once it has begun. */
  Refusal refusal(NodeId self, GroupId group, long nowNanos) {
    Cause first = cause.get();
    String node = "node " + self + " of group " + group;
    return new Refusal.Closed(
        first == null || first.halted() == null
            ? node + " is closed"
            : node
                + " halted "
                + (nowNanos - first.atNanos()) / 1_000_000_000L
                + " s ago: "
                + first.halted());
  }

  /** No write can be issued any more and the lock is given back. */
  void logReleased() {
    released.complete(null);
  }

  /** The state machine is not called any more. */
  void applyLeft() {
    applyLeft.complete(null);
  }

  CompletableFuture<@Nullable Void> released() {
    return released;
  }

  CompletableFuture<@Nullable Void> closed() {
    return closed.copy();
  }

  /** What keeps the node from being closed; null once nothing does. */
  @Nullable String unclosed(boolean isWriting) {
    if (!released.isDone()) {
      return isWriting
          ? "a write to its log has not come back, so its directory stays locked"
          : "its log is not closed yet";
    }
    if (!applyLeft.isDone()) {
      return "its state machine has not come back from its last call";
    }
    return closed.isDone() ? null : "its metrics sink has not come back from its close";
  }
}
