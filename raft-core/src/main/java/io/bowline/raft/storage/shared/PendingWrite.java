package io.bowline.raft.storage.shared;

import io.bowline.raft.disk.Completion;
import io.bowline.raft.model.Incarnation;
import java.io.IOException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Records that wait for a group commit; all of them go into one block. */
final class PendingWrite {
  /** Null for the directory's own. */
  final @Nullable Incarnation owner;

  final int mostBytes;

  /** Adds them to the block, and tells memory: so memory changes in the order of the log. */
  final Consumer<BlockBuilder> records;

  /** Whether it ends only when a later block proves it durable (host-directory O2). */
  final boolean isStrict;

  final Completion done;

  // Of the group commit, under its lock.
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

  /** Ends when that block is proved durable. */
  static PendingWrite proofOf(long block, @Nullable Incarnation owner, Completion done) {
    PendingWrite proof = new PendingWrite(owner, 0, staging -> {}, true, done);
    proof.block = block;
    return proof;
  }
}
