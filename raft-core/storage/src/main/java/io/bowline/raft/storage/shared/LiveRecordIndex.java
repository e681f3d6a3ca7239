package io.bowline.raft.storage.shared;

import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.protocol.BootId;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/// Indexes the records of a shared log that are still needed: each group's entries and metadata,
/// and the latest known start of each peer. Thread-safe.
public final class LiveRecordIndex {
  public final AtomicLong liveBytes = new AtomicLong();
  public final LatestMetadataRecords metadata = new LatestMetadataRecords(liveBytes);

  private final TreeMap<GroupId, GroupLogIndex> groups = new TreeMap<>();

  /// The latest durably recorded start (counter and nonce) of each peer's data directory, keyed by
  /// [#directoryOf].
  private final Map<Incarnation, BootId> peerBootIds = new LinkedHashMap<>();

  /// Returns a key for the data directory that holds a replica: the high 64 bits of the replica's
  /// random 128-bit ID. All replicas in a multi-group directory share these bits and start
  /// together, so one record of the latest start serves them all. The bits are also unique enough
  /// to identify a single-group directory.
  static Incarnation directoryOf(Incarnation group) {
    return new Incarnation(group.high(), 0);
  }

  public synchronized @Nullable GroupLogIndex group(GroupId id) {
    return groups.get(id);
  }

  public synchronized SortedMap<GroupId, GroupLogIndex> groups() {
    return new TreeMap<>(groups);
  }

  public synchronized void add(GroupId id, GroupLogIndex log) {
    if (groups.putIfAbsent(id, log) != null) {
      throw new IllegalArgumentException("group '" + id + "' appears twice in the shared log");
    }
  }

  public synchronized void remove(GroupId id, GroupLogIndex log) {
    groups.remove(id);
    metadata.remove(log.owner);
    log.reset(EntryId.ZERO, 0);
  }

  synchronized @Nullable BootId peerBootId(Incarnation of) {
    return peerBootIds.get(directoryOf(of));
  }

  public synchronized Map<Incarnation, BootId> peerBootIds() {
    return Map.copyOf(peerBootIds);
  }

  synchronized void updatePeerBootId(Incarnation of, BootId start) {
    peerBootIds.merge(
        directoryOf(of),
        start,
        (known, reported) -> reported.counter() > known.counter() ? reported : known);
  }
}
