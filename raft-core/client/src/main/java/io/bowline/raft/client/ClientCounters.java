package io.bowline.raft.client;

import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/// The counters for [RaftClient#stats]. The client loop updates them once per batch; any thread may
/// read them.
final class ClientCounters {
  final AtomicLong attempts = new AtomicLong();
  final AtomicLong retries = new AtomicLong();
  final AtomicLong redirects = new AtomicLong();
  final AtomicLong connects = new AtomicLong();
  final AtomicLong sessions = new AtomicLong();
  private volatile @Nullable String leader;

  /// See [RaftClient#isGroupReplaced].
  private volatile boolean groupReplaced;

  void recordLeader(String address) {
    if (!address.equals(leader)) {
      leader = address;
    }
  }

  @Nullable String leader() {
    return leader;
  }

  void recordGroupReplaced(boolean replaced) {
    groupReplaced = replaced;
  }

  boolean isGroupReplaced() {
    return groupReplaced;
  }
}
