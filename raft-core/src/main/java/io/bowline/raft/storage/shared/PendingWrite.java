package io.bowline.raft.storage.shared;

import io.bowline.raft.disk.Completion;
import io.bowline.raft.model.Incarnation;
import java.io.IOException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Records that are waiting for a group commit. They are written atomically, in one block. */
final class PendingWrite {
  /** The writing replica, or null for a write on behalf of the entire host directory. */
  final @Nullable Incarnation owner;

  final int mostBytes;

  /**
   * Adds the records to the block and updates the in-memory indexes, which thus change in log
   * order.
   */
  final Consumer<BlockBuilder> records;

  /**
   * Whether the write completes only after a later block records it as durable (host-directory O2).
   */
  final boolean isStrict;

  final Completion done;

  // Guarded by the lock of GroupCommitWriter.
  long block;
  boolean hasEnded;
  @Nullable IOException failure;

  PendingWrite(
      @Nullable Incarnation owner,
      int mostBytes,
      Consumer<BlockBuilder> records,
      boolean isStrict,
      Completion done) {
    this.owner = owner;
    this.mostBytes = mostBytes;
    this.records = records;
    this.isStrict = isStrict;
    this.done = done;
  }

  /** Returns an empty write that completes once a later block records {@code block} as durable. */
  static PendingWrite proofOf(long block, @Nullable Incarnation owner, Completion done) {
    PendingWrite proof = new PendingWrite(owner, 0, staging -> {}, true, done);
    proof.block = block;
    return proof;
  }
}
