package io.bowline.raft.core;

import io.bowline.raft.model.EntryBatch;
import io.bowline.raft.model.EntryBatch.MembershipAt;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.Message;
import io.bowline.raft.model.Payload;
import io.bowline.raft.model.SnapshotId;
import io.bowline.raft.model.SnapshotMeta;
import java.util.List;
import java.util.random.RandomGenerator;

/**
 * Simulates snapshots, compaction and snapshot transfer in a {@link RandomCluster}. Compaction is
 * visible only to the core; the test node keeps all entries for the safety checks.
 */
final class RandomSnapshots {
  /** The number of chunks in a snapshot. Each has one byte. */
  private static final int PARTS = 3;

  private final Membership initial;
  private final Promises promises;
  private final RandomGenerator random;

  RandomSnapshots(Membership initial, Promises promises, RandomGenerator random) {
    this.initial = initial;
    this.promises = promises;
    this.random = random;
  }

  /** Takes a snapshot of committed, durable entries, and compacts the log to at most that index. */
  Input take(TestNode node) {
    long most = Math.min(node.commitIndex, node.core.status().durableIndex());
    if (most > node.snapshot) {
      node.snapshot = most - random.nextLong(Math.min(5, most - node.snapshot));
      node.beginsBehind = Math.max(node.beginsBehind, node.snapshot - random.nextInt(4));
    }
    return new Input.Compacted(node.beginsBehind);
  }

  SnapshotMeta meta(long index) {
    EntryBatch last = promises.agreed(index);
    return new SnapshotMeta(
        new SnapshotId(0, index),
        last.last(),
        last.lastTime(),
        initial,
        new MembershipAt(EntryId.ZERO, initial));
  }

  /** Returns the requested chunk of the newest snapshot, with dummy contents. */
  Message.SnapshotChunk chunk(TestNode node, Effect.SendSnapshot ask) {
    promises.require(
        node.snapshot >= ask.atLeast(),
        () ->
            "the snapshot must cover index "
                + ask.atLeast()
                + ", but the newest ends at "
                + node.snapshot);
    SnapshotMeta meta = meta(node.snapshot);
    long offset = meta.id().equals(ask.id()) ? ask.offset() : 0;
    Payload part = Payload.of(new byte[offset == PARTS ? 0 : 1]);
    return new Message.SnapshotChunk(
        node.id, ask.term(), ask.replication(), meta.id(), meta.last(), PARTS, offset, part);
  }

  /** Stores a chunk. A complete snapshot is kept whether or not the core installs it. */
  Input received(TestNode node, Effect.StoreSnapshot from, Message.SnapshotChunk chunk) {
    if (!chunk.id().equals(node.partial)) {
      node.partial = chunk.id();
      node.parts = 0;
    }
    if (chunk.offset() == node.parts) {
      node.parts += chunk.bytes().length();
    }
    if (node.parts < PARTS) {
      return new Input.SnapshotStored(
          from.from(), from.term(), from.replication(), chunk.id(), node.parts);
    }
    node.snapshot = Math.max(node.snapshot, chunk.last().index());
    return new Input.SnapshotReceived(
        from.from(), from.term(), from.replication(), meta(chunk.last().index()));
  }

  /** Corrupts all of a node's snapshots, leaving only its log, term and vote (durability P6). */
  void rot(TestNode node) {
    node.hasLostState = node.beginsBehind > 0;
  }

  /**
   * Clears the node's lost-state flag if the received snapshot repairs it, and returns whether it
   * did.
   */
  boolean isFound(TestNode node) {
    boolean found = node.hasLostState && node.snapshot >= node.beginsBehind && node.parts == PARTS;
    node.hasLostState &= !found;
    return found;
  }

  void install(TestNode node, Effect.InstallSnapshot install) {
    long index = install.meta().last().index();
    List<EntryBatch> held = promises.agreedUpTo(index);
    node.append(install.write(), 1, held);
    node.beginsBehind = index;
  }

  /** Reconciles the log with the newest snapshot before a core restarts (durability D-i). */
  void recover(TestNode node) {
    long index = node.snapshot;
    node.newest = null;
    if (index == 0 || node.hasLostState) {
      return;
    }
    List<EntryBatch> log = node.durableLog;
    boolean holds =
        log.size() >= index
            && log.get((int) index - 1).last().equals(promises.agreed(index).last());
    if (!holds) {
      log.clear();
      log.addAll(promises.agreedUpTo(index));
      node.beginsBehind = index;
    }
    node.newest = meta(index);
  }
}
