package io.bowline.raft.host;

import io.bowline.raft.runtime.exec.NodeEnvironment;
import io.bowline.raft.runtime.exec.WakeupTimer;
import io.bowline.raft.runtime.log.LogWriter;
import io.bowline.raft.storage.shared.SharedLog;
import java.util.concurrent.Executor;

/// Lets a shared log record its durable end once in each period in which the log has grown
/// (durability.md rule D-c). [LogWriter] does the same for a group that has its own log.
/// Thread-safe.
final class SharedLogEndSaver {
  private final SharedLog log;
  private final WakeupTimer timer;

  SharedLogEndSaver(SharedLog log, NodeEnvironment environment) {
    this.log = log;
    Executor maintenance = environment.retryingExecutor(NodeEnvironment.Stage.MAINTENANCE);
    long phase = log.segments.manifest().id(); // random, so that directories take turns
    this.timer =
        new WakeupTimer(
            environment,
            LogWriter.LOG_END_PERIOD_NANOS,
            phase,
            () -> maintenance.execute(this::save));
    log.onDurable(timer::arm);
    scheduleIfUnsaved();
  }

  private void save() {
    try {
      log.saveLogEnd();
    } finally {
      // The timer stays due during the save, so that a stalled disk occupies only one thread.
      timer.resetIfDue();
      scheduleIfUnsaved();
    }
  }

  private void scheduleIfUnsaved() {
    if (log.hasUnsavedLogEnd()) {
      timer.arm();
    }
  }

  /// Cancels the next save. Closing the log awaits a save that has begun.
  void stop() {
    timer.cancel();
  }
}
