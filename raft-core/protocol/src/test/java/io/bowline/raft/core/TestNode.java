package io.bowline.raft.core;

import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.NodeRole;
import io.bowline.raft.model.Peer;
import io.bowline.raft.protocol.Ballot;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.EntryType;
import io.bowline.raft.protocol.LogShape;
import io.bowline.raft.protocol.Message;
import io.bowline.raft.protocol.SnapshotId;
import io.bowline.raft.protocol.SnapshotMeta;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/// One core with a minimal runtime: an in-memory log and a simulated disk.
final class TestNode {
  /// A disk write of either the term and vote, or entries starting at index `first`.
  record Write(long number, @Nullable Ballot ballot, long first, List<EntryBatch> entries) {}

  record Held(Effect.Send send) {}

  final NodeId id;
  final Membership initial;
  final RandomGenerator random;
  Incarnation incarnation;
  RaftCore core;
  boolean up;
  int bootCount;

  /// The term and vote that survive a restart.
  Ballot durableBallot = Ballot.NONE;

  final List<EntryBatch> durableLog = new ArrayList<>();

  private final List<EntryBatch> wipedLog = new ArrayList<>();

  /// The current log, including entries that are not yet durable.
  final List<EntryBatch> log = new ArrayList<>();

  final ArrayDeque<Write> writes = new ArrayDeque<>();
  final ArrayDeque<Held> held = new ArrayDeque<>();
  final ArrayDeque<Input> followUps = new ArrayDeque<>();

  /// The entries of the message being processed, or null if it has none.
  @Nullable EntryBatch received;

  Message.@Nullable SnapshotChunk chunk;

  final Map<Long, Integer> proposed = new HashMap<>();
  long durableWrite;

  /// The last index of the newest stored snapshot.
  long snapshot;

  long compactedIndex;
  @Nullable SnapshotMeta newestSnapshot;

  /// The snapshot being received from a leader, or null.
  @Nullable SnapshotId partial;

  int receivedChunks;
  boolean hasLostState;
  long wakeAt = Long.MAX_VALUE;
  long commitIndex;
  long tickets;
  long skew;
  NodeRole role = NodeRole.FOLLOWER;
  long term;

  TestNode(Member member, Membership initial, RandomGenerator random) {
    this.id = member.id();
    this.initial = initial;
    this.random = random;
    this.incarnation = Objects.requireNonNull(member.incarnation());
    this.core = newCore();
  }

  static CoreConfig config(NodeId id, Incarnation incarnation) {
    return new CoreConfig(
        id,
        incarnation,
        100_000_000,
        1_000_000_000,
        4_000,
        4,
        1_000,
        20_000,
        100,
        true,
        true,
        0,
        false,
        1);
  }

  Peer peer() {
    return new Peer(id, incarnation);
  }

  void start() {
    up = true;
    bootCount++;
    log.clear();
    log.addAll(durableLog);
    writes.clear();
    held.clear();
    followUps.clear();
    received = null;
    durableWrite = 0;
    wakeAt = Long.MAX_VALUE;
    commitIndex = 0;
    role = NodeRole.FOLLOWER;
    term = durableBallot.term();
    core = newCore();
  }

  private RaftCore newCore() {
    return new RaftCore(
        config(id, incarnation), durableBallot, shape(), initial, newestSnapshot, random);
  }

  private LogShape shape() {
    if (log.isEmpty()) {
      return LogShape.EMPTY;
    }
    EntryId before = compactedIndex == 0 ? EntryId.ZERO : entry(compactedIndex).last();
    long lastTime = log.getLast().lastTime();
    if (compactedIndex == log.size()) {
      return new LogShape(before, List.of(), List.of(), lastTime);
    }
    EntryBatch rest = EntryBatch.join(log.subList((int) compactedIndex, log.size()));
    return new LogShape(before, rest.termRuns(), rest.memberships(), lastTime);
  }

  void crash(boolean loseWrites) {
    up = false;
    if (!loseWrites) {
      writes.forEach(this::makeDurable);
    }
  }

  /// Erases all stored state, which gives the node a new incarnation.
  void wipe() {
    wipedLog.addAll(durableLog);
    durableLog.clear();
    durableBallot = Ballot.NONE;
    snapshot = 0;
    compactedIndex = 0;
    newestSnapshot = null;
    partial = null;
    incarnation = Incarnation.draw(random);
  }

  void makeDurable(Write write) {
    durableWrite = write.number();
    Ballot ballot = write.ballot();
    if (ballot != null) {
      durableBallot = ballot;
      return;
    }
    while (durableLog.size() >= write.first()) {
      durableLog.removeLast();
    }
    durableLog.addAll(write.entries());
  }

  EntryBatch entry(long index) {
    return log.get((int) index - 1);
  }

  /// Returns whether the entry is durable on this node, or was before the node was wiped.
  boolean holdsDurably(EntryBatch entry) {
    return holds(durableLog, entry) || holds(wipedLog, entry);
  }

  private static boolean holds(List<EntryBatch> entries, EntryBatch entry) {
    long index = entry.firstIndex();
    return entries.size() >= index
        && entries.get((int) index - 1).termAt(index) == entry.termAt(index);
  }

  /// Appends to memory and queues the write.
  List<EntryBatch> append(long write, long first, List<EntryBatch> entries) {
    while (log.size() >= first) {
      log.removeLast();
    }
    log.addAll(entries);
    writes.add(new Write(write, null, first, entries));
    return entries;
  }

  static List<EntryBatch> splitEntries(EntryBatch batch, long first, int count) {
    List<EntryBatch> entries = new ArrayList<>();
    for (long i = first; i < first + count; i++) {
      entries.add(batch.range(i, i));
    }
    return entries;
  }

  static EntryBatch command(EntryId id, long value, long time) {
    byte[] payload = ByteBuffer.allocate(8).putLong(value).array();
    return EntryBatch.builder(id, 1, 8, time).add(EntryType.COMMAND, payload).build();
  }

  static EntryBatch entryFor(Effect.AppendOwn effect) {
    Membership membership = effect.membership();
    byte[] payload = membership == null ? new byte[0] : membership.encode();
    EntryType type = membership == null ? EntryType.NO_OP : EntryType.MEMBERSHIP;
    return EntryBatch.builder(effect.id(), 1, payload.length, effect.replicatedTime())
        .add(type, payload)
        .build();
  }

  /// Removes and returns the outgoing messages that were waiting for a disk write which has now
  /// completed. Messages from earlier terms are dropped. Adds the recipient of each returned
  /// message to `to`.
  List<Message> releaseHeldMessages(List<Peer> to) {
    List<Message> messages = new ArrayList<>();
    for (int i = held.size(); i > 0; i--) {
      Held next = held.remove();
      if (next.send().afterWrite() > durableWrite) {
        held.add(next);
      } else if (next.send().message().term() >= term) {
        messages.add(next.send().message());
        to.add(next.send().to());
      }
    }
    return messages;
  }
}
