package io.bowline.raft.testkit.network;

import io.bowline.raft.testkit.engine.Marks;

/// Counts simulated network traffic and faults. The simulator uses the counts in its checks and to
/// report which rare events occurred.
public final class NetworkCounts {
  long sent;
  long lost;
  long duplicated;
  long delivered;
  long connections;
  long breaks;
  long refusals;
  long corrupted;
  long stale;
  long parked;
  long silenced;
  long full;
  long failed;

  public void recordCoverage(Marks marks) {
    marks.hitIf(breaks > 0, NetworkCoverage.CONNECTION_BROKE);
    marks.hitIf(refusals > 0, NetworkCoverage.HELLO_REFUSED);
    marks.hitIf(corrupted > 0, NetworkCoverage.FRAME_CORRUPT);
    marks.hitIf(lost > 0, NetworkCoverage.MESSAGE_LOST);
    marks.hitIf(duplicated > 0, NetworkCoverage.MESSAGE_DUPLICATED);
    marks.hitIf(stale > 0, NetworkCoverage.MESSAGE_STALE);
    marks.hitIf(parked > 0, NetworkCoverage.MESSAGE_HELD);
    marks.hitIf(silenced > 0, NetworkCoverage.MESSAGE_HALF_OPEN);
    marks.hitIf(full > 0, NetworkCoverage.LIMIT_QUEUE_BYTES);
    marks.hitIf(failed > 0, NetworkCoverage.SEND_FAILED);
  }
}
