package io.bowline.raft.storage.shared;

import io.bowline.raft.disk.Completion;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.storage.shared.format.BlockBuilder;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Records that are waiting for a group commit. They are written atomically, in one block.
public final class PendingWrite {
  /// The writing replica, or null for a write on behalf of the entire host directory.
  final @Nullable Incarnation owner;

  final int maxBytes;

  /// Adds the records to the block and updates the in-memory indexes, which thus change in log
  /// order.
  final Consumer<BlockBuilder> records;

  /// Whether the write must wait, after its own fsync, until a later block records that fsync. From
  /// then on, recovery cannot mistake damage to it for an interrupted write (durability.md,
  /// host-directory rule O2).
  final boolean requiresProof;

  final Completion done;

  /// Set before the write is queued; see [#usingReserve].
  boolean usesReserve;

  /// Set before the write is queued; see [#failingWhenFull].
  boolean failsWhenFull;

  /// Set before the write is queued; see [#goingFirst].
  boolean goesFirst;

  /// Runs after each fsync that brings this write closer to its end. Must not block. Set before the
  /// write is queued.
  Runnable onAdvanced = () -> {};

  /// Completed as soon as the write ends, if a thread is blocked on it.
  @Nullable CompletableFuture<@Nullable Void> waiter;

  // Guarded by the lock of GroupCommitWriter.
  long block;
  boolean isDone;
  @Nullable IOException failure;

  public PendingWrite(
      @Nullable Incarnation owner,
      int maxBytes,
      Consumer<BlockBuilder> records,
      boolean requiresProof,
      Completion done) {
    this.owner = owner;
    this.maxBytes = maxBytes;
    this.records = records;
    this.requiresProof = requiresProof;
    this.done = done;
  }

  /// Returns an empty write that completes once a later block records `block` as durable.
  static PendingWrite proofOf(long block, @Nullable Incarnation owner, Completion done) {
    PendingWrite proof = new PendingWrite(owner, 0, _ -> {}, true, done);
    proof.block = block;
    return proof;
  }

  /// Lets this write use the disk reserve on a full disk. It then overtakes the writes that wait
  /// for space, so its records must not depend on them.
  PendingWrite usingReserve() {
    usesReserve = true;
    return this;
  }

  /// Lets this small write overtake the queued ones, so its records must not depend on them.
  PendingWrite goingFirst() {
    goesFirst = true;
    return this;
  }

  /// Makes this write fail with a retryable error instead of waiting for space.
  PendingWrite failingWhenFull() {
    failsWhenFull = true;
    return this;
  }
}
