package io.bowline.raft.core;

import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.Payload;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.EntryBatch.MembershipAt;
import io.bowline.raft.protocol.Message;
import io.bowline.raft.protocol.SnapshotId;
import io.bowline.raft.protocol.SnapshotMeta;
import java.util.List;
import java.util.random.RandomGenerator;

/// Simulates snapshots, compaction and snapshot transfer in a [RandomCluster]. Compaction is
/// visible only to the core; the test node keeps all entries for the safety checks.
final class SnapshotSimulator {
  /// The number of chunks in a snapshot. Each has one byte.
  private static final int CHUNKS = 3;

  private final Membership initial;
  private final RaftSafetyChecker checker;
  private final RandomGenerator random;

  SnapshotSimulator(Membership initial, RaftSafetyChecker checker, RandomGenerator random) {
    this.initial = initial;
    this.checker = checker;
    this.random = random;
  }

  /// Takes a snapshot of committed, durable entries, and compacts the log to at most that index.
  Input take(TestNode node) {
    long maxIndex = Math.min(node.commitIndex, node.core.status().durableIndex());
    if (maxIndex > node.snapshot) {
      node.snapshot = maxIndex - random.nextLong(Math.min(5, maxIndex - node.snapshot));
      node.compactedIndex = Math.max(node.compactedIndex, node.snapshot - random.nextInt(4));
    }
    return new Input.Compacted(node.compactedIndex);
  }

  SnapshotMeta meta(long index) {
    EntryBatch last = checker.committedEntry(index);
    return new SnapshotMeta(
        new SnapshotId(0, index),
        last.last(),
        last.lastTime(),
        initial,
        new MembershipAt(EntryId.ZERO, initial));
  }

  /// Returns the requested chunk of the newest snapshot, with dummy contents.
  Message.SnapshotChunk chunk(TestNode node, Effect.SendSnapshot request) {
    checker.require(
        node.snapshot >= request.atLeast(),
        () ->
            "the snapshot must cover index "
                + request.atLeast()
                + ", but the newest ends at "
                + node.snapshot);
    SnapshotMeta meta = meta(node.snapshot);
    long offset = meta.id().equals(request.id()) ? request.offset() : 0;
    Payload part = Payload.of(new byte[offset == CHUNKS || request.isProbe() ? 0 : 1]);
    return new Message.SnapshotChunk(
        node.id,
        request.term(),
        request.replication(),
        meta.id(),
        meta.last(),
        CHUNKS,
        offset,
        part);
  }

  /// Stores a chunk. A complete snapshot is kept whether or not the core installs it.
  Input received(TestNode node, Effect.StoreSnapshot from, Message.SnapshotChunk chunk) {
    if (!chunk.id().equals(node.partial)) {
      node.partial = chunk.id();
      node.receivedChunks = 0;
    }
    if (chunk.offset() == node.receivedChunks) {
      node.receivedChunks += chunk.bytes().length();
    }
    if (node.receivedChunks < CHUNKS) {
      return new Input.SnapshotStored(
          from.from(),
          from.term(),
          from.replication(),
          chunk.id(),
          node.receivedChunks,
          random.nextInt(CHUNKS));
    }
    node.snapshot = Math.max(node.snapshot, chunk.last().index());
    return new Input.SnapshotReceived(
        from.from(), from.term(), from.replication(), meta(chunk.last().index()));
  }

  /// Corrupts all of a node's snapshots, leaving only its log, term and vote (durability.md rule
  /// P6).
  void corrupt(TestNode node) {
    node.hasLostState = node.compactedIndex > 0;
  }

  /// If the node had lost its state machine's data and the snapshot that it received can restore
  /// it, marks the node as recovered. Returns whether it did.
  boolean tryRestoreState(TestNode node) {
    boolean found =
        node.hasLostState && node.snapshot >= node.compactedIndex && node.receivedChunks == CHUNKS;
    node.hasLostState &= !found;
    return found;
  }

  void install(TestNode node, Effect.InstallSnapshot install) {
    long index = install.meta().last().index();
    List<EntryBatch> held = checker.committedUpTo(index);
    node.append(install.write(), 1, held);
    node.compactedIndex = index;
  }

  /// Reconciles the log with the newest snapshot before a core restarts (durability.md rule D-i).
  void recover(TestNode node) {
    long index = node.snapshot;
    node.newestSnapshot = null;
    if (index == 0 || node.hasLostState) {
      return;
    }
    List<EntryBatch> log = node.durableLog;
    boolean holds =
        log.size() >= index
            && log.get((int) index - 1).last().equals(checker.committedEntry(index).last());
    if (!holds) {
      log.clear();
      log.addAll(checker.committedUpTo(index));
      node.compactedIndex = index;
    }
    node.newestSnapshot = meta(index);
  }
}
