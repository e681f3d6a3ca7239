package io.bowline.raft.runtime.apply;

import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/// Runs a host's automatic scans of isolated views, one at a time, in order of arrival.
///
/// A database's view is cheap, so it waits for as long as it takes. A group has at most one. The
/// view of a state in memory may be a copy of that state, so only [#MAX_WAITING_COPIES] wait.
/// Beyond that, the one with the highest rank is skipped. A comparison needs the hashes of several
/// hosts, and they all keep the lowest ranks of a burst, in whatever order it reaches them.
///
/// Thread-safe. Runs no action under its lock.
public final class StateScanQueue {
  private static final int MAX_WAITING_COPIES = 4;

  /// An open view.
  ///
  /// @param rank must be equal on all replicas of the group
  /// @param start must not block
  /// @param skip closes the view before it returns, so that no burst can outrun it
  /// @param closed completes once the view is closed, for any reason
  record Scan(
      boolean mayBeCopy, long rank, Runnable start, Runnable skip, CompletableFuture<?> closed) {}

  /// The first scan is running, and the others wait.
  private final Deque<Scan> scans = new ArrayDeque<>();

  void add(Scan scan) {
    boolean isFirst;
    Scan skipped = null;
    synchronized (this) {
      isFirst = scans.isEmpty();
      scans.add(scan);
      List<Scan> copies =
          scan.mayBeCopy() ? scans.stream().skip(1).filter(Scan::mayBeCopy).toList() : List.of();
      if (copies.size() > MAX_WAITING_COPIES) {
        skipped = Collections.max(copies, Comparator.comparingLong(Scan::rank));
        scans.remove(skipped);
      }
    }
    var _ = scan.closed().thenRun(() -> start(remove(scan)));
    if (isFirst) {
      start(scan);
    } else if (skipped != null) {
      skipped.skip().run();
    }
  }

  /// Returns the scan whose turn has come, if any.
  private synchronized @Nullable Scan remove(Scan ended) {
    boolean wasRunning = ended.equals(scans.peek());
    scans.remove(ended);
    return wasRunning ? scans.peek() : null;
  }

  private static void start(@Nullable Scan scan) {
    if (scan != null) {
      scan.start().run();
    }
  }
}
