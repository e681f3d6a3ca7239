package io.bowline.raft.host;

import io.bowline.raft.host.common.OpenGroups;
import io.bowline.raft.host.common.OpenGroups.Replica;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.runtime.exec.NodeEnvironment;
import io.bowline.raft.storage.shared.SharedLog;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;

/// Bounds the heap that the indexes of a host's shared logs take.
///
/// An index has a record for every write that is not compacted yet. The snapshot interval limits
/// that only per group and in bytes, so many groups with small writes could fill the heap before
/// any of them takes a snapshot. While the indexes exceed the limit, this class therefore asks the
/// groups with the largest shares for snapshots. A log is compacted up to its older snapshot, so a
/// group that has none is asked twice.
///
/// Thread-safe.
public final class LogIndexLimiter {
  private static final int HEAP_DIVISOR = 16;

  /// The indexes are measured each time that they may have grown by this fraction of the limit.
  private static final int CHECK_DIVISOR = 16;

  private final OpenGroups nodes;
  private final Executor background;
  private final List<SharedLog> logs = new CopyOnWriteArrayList<>();
  private final AtomicLong writes = new AtomicLong();
  private volatile long limitBytes;

  public LogIndexLimiter(OpenGroups nodes, NodeEnvironment environment) {
    this.nodes = nodes;
    this.background = environment.retryingExecutor(NodeEnvironment.Stage.BACKGROUND);
    this.limitBytes = environment.maxHeapBytes() / HEAP_DIVISOR;
  }

  /// Replaces the limit, which tests could not reach otherwise.
  public void setLimit(long bytes) {
    limitBytes = bytes;
  }

  public void watch(SharedLog log) {
    logs.add(log);
    log.onAppend(this::onAppend);
  }

  private void onAppend() {
    long interval = Math.max(1, limitBytes / CHECK_DIVISOR / SharedLog.INDEX_BYTES_PER_WRITE);
    // The first write is checked too, because the log may have been large when it was opened.
    if (writes.getAndIncrement() % interval == 0) {
      background.execute(this::requestSnapshots);
    }
  }

  public long indexBytes() {
    return shares().stream().mapToLong(Map.Entry::getValue).sum();
  }

  private List<Map.Entry<GroupId, Long>> shares() {
    List<Map.Entry<GroupId, Long>> shares = new ArrayList<>();
    logs.forEach(log -> shares.addAll(log.indexBytes().entrySet()));
    return shares;
  }

  private void requestSnapshots() {
    long limit = limitBytes;
    long remaining = indexBytes();
    if (remaining <= limit) {
      return;
    }
    List<Map.Entry<GroupId, Long>> shares = shares();
    shares.sort(Map.Entry.<GroupId, Long>comparingByValue().reversed());
    // All groups below this share take at most half of the limit. They are left alone even if the
    // larger ones cannot shrink, because they are closed or do not support snapshots.
    long minShare = limit / 2 / Math.max(1, shares.size());
    for (Map.Entry<GroupId, Long> share : shares) {
      if (remaining <= limit / 2 || share.getValue() <= minShare) {
        break;
      }
      Replica node = nodes.replica(share.getKey());
      if (node != null && node.supportsSnapshots()) {
        node.runtime().repairer().shrinkLog();
        remaining -= share.getValue();
      }
    }
  }
}
