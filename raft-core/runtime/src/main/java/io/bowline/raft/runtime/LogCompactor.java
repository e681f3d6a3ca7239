package io.bowline.raft.runtime;

import io.bowline.raft.core.CoreStatus;
import io.bowline.raft.runtime.exec.NodeEnvironment.Stage;
import io.bowline.raft.runtime.exec.WakeupTimer;
import io.bowline.raft.runtime.log.LogWriter;
import io.bowline.raft.runtime.observe.SnapshotProgress;
import io.bowline.raft.runtime.snapshot.SnapshotPolicy;
import java.util.List;
import java.util.concurrent.Executor;

/// Compacts the log after a snapshot. A leader stops short of the entries that a member lacks, if
/// [SnapshotPolicy#absentLogLimit] allows all of them, and then checks again every second.
///
/// A leader that steps down after a failed copy keeps those entries under the same limit. Its
/// successor has retained none, and may be unable to write a copy too, so the leadership can
/// return.
///
/// Owned by the Raft stage, except for [#compact] and [#onPeerSnapshotFailed].
final class LogCompactor {
  private static final long CHECK_NANOS = 1_000_000_000L;

  private record Target(long index, long databaseBytes) {}

  private final NodeSetup setup;
  private final LogWriter writer;
  private final SnapshotProgress snapshots;
  private final NodeLoop loop;
  private final NodeLifecycle lifecycle;
  private final WakeupTimer timer;
  private volatile Target target = new Target(0, 0);

  /// This group's part of [HostLoad#retainedLogBytes].
  private long retainedBytes;

  /// The peers at the last check. They outlast the leadership only if a copy has failed.
  private List<CoreStatus.Replication> peers = List.of();

  /// True from a failed copy for a peer until nothing is retained.
  private volatile boolean hasCopyFailed;

  LogCompactor(
      NodeSetup setup,
      LogWriter writer,
      SnapshotProgress snapshots,
      NodeLoop loop,
      NodeLifecycle lifecycle) {
    this.setup = setup;
    this.writer = writer;
    this.snapshots = snapshots;
    this.loop = loop;
    this.lifecycle = lifecycle;
    Executor background = setup.environment().retryingExecutor(Stage.BACKGROUND);
    this.timer =
        new WakeupTimer(setup.environment(), CHECK_NANOS, () -> background.execute(this::check));
  }

  /// Compacts up to the index. A database size of 0 retains nothing. Blocks on the disk.
  void compact(long index, long databaseBytes) {
    target = new Target(index, databaseBytes);
    if (databaseBytes == 0 && !writer.isDiskFull()) {
      writer.compact(index);
    } else {
      check();
    }
  }

  void onPeerSnapshotFailed() {
    hasCopyFailed = true;
  }

  private void check() {
    // A copy that runs out of space fails and is deleted, which must not cost the retained log.
    long freeBytes = setup.storage().snapshots().freeBytes() + snapshots.takingBytes();
    loop.withStatus(status -> compactFor(status, target, freeBytes));
  }

  private void compactFor(CoreStatus status, Target allowed, long freeBytes) {
    if (lifecycle.isStopping()) {
      return;
    }
    long othersBytes = setup.host().load().retainedLogBytes().addAndGet(-retainedBytes);
    int percent = setup.config().absentLogPercent();
    long usable = writer.isDiskFull() ? 0 : freeBytes; // a quota may not show in the free space
    long limit =
        SnapshotPolicy.absentLogLimit(percent, allowed.databaseBytes(), usable, othersBytes);
    boolean wasRetaining = retainedBytes > 0;
    long index = allowed.index();
    retainedBytes = 0;
    timer.resetIfDue();
    if (!status.peers().isEmpty() || !hasCopyFailed) {
      peers = status.peers();
    }
    for (CoreStatus.Replication peer : peers) {
      // A new leader has a match index of 0 for an absent member, and so retains its whole log.
      if (peer.matchIndex() < index && !peer.isReceivingSnapshot()) {
        long lacking = setup.storage().bytesFrom(peer.matchIndex() + 1); // 0 if unknown
        long extra = Math.max(1, lacking - setup.storage().bytesFrom(allowed.index() + 1));
        if (lacking > 0 && extra <= limit) {
          index = peer.matchIndex();
          retainedBytes = extra;
          timer.arm();
        }
      }
    }
    if (retainedBytes == 0) {
      hasCopyFailed = false;
      peers = List.of();
    }
    setup.host().load().retainedLogBytes().addAndGet(retainedBytes);
    if ((wasRetaining || writer.isDiskFull()) && index <= status.durableIndex()) {
      writer.release(index);
    } else {
      writer.compact(index);
    }
  }

  void stop() {
    timer.cancel();
    setup.host().load().retainedLogBytes().addAndGet(-retainedBytes);
  }
}
