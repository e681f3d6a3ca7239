package io.bowline.raft.storage.shared;

import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.StartPair;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/** All that lives in the log of a directory. Safe from any thread. */
final class LiveRecordIndex {
  final AtomicLong liveBytes = new AtomicLong();
  final LatestMetadataRecords values = new LatestMetadataRecords(liveBytes);

  private final TreeMap<GroupId, GroupLogIndex> groups = new TreeMap<>();

  /** The newest start that is durable of each other directory, by {@link #directoryOf}. */
  private final Map<Incarnation, StartPair> starts = new LinkedHashMap<>();

  /** All groups of a host directory have its starts; of a group's own one, half its bits do. */
  static Incarnation directoryOf(Incarnation group) {
    return new Incarnation(group.high(), 0);
  }

  synchronized @Nullable GroupLogIndex group(GroupId id) {
    return groups.get(id);
  }

  synchronized SortedMap<GroupId, GroupLogIndex> groups() {
    return new TreeMap<>(groups);
  }

  synchronized void add(GroupId id, GroupLogIndex log) {
    if (groups.putIfAbsent(id, log) != null) {
      throw new IllegalArgumentException("group '" + id + "' is there twice");
    }
  }

  synchronized void remove(GroupId id, GroupLogIndex log) {
    groups.remove(id);
    values.remove(log.owner);
    log.reset(EntryId.ZERO, 0);
  }

  synchronized @Nullable StartPair start(Incarnation of) {
    return starts.get(directoryOf(of));
  }

  synchronized void started(Incarnation of, StartPair start) {
    starts.merge(
        directoryOf(of), start, (known, told) -> told.counter() > known.counter() ? told : known);
  }
}
