package io.bowline.raft.runtime.database;

import io.bowline.raft.runtime.exec.FailureTracker.Work;
import io.bowline.raft.runtime.exec.GuardedEnvironment;
import io.bowline.raft.runtime.exec.NodeEnvironment.Stage;
import io.bowline.raft.runtime.exec.WakeupTimer;
import io.bowline.raft.runtime.observe.NodeMetrics;
import io.bowline.raft.runtime.state.Applier;
import java.util.Map;

/// Publishes the metrics of a durable state machine, and reports its write stalls and table
/// problems as failing work. It samples on the background executor, because a stall blocks the
/// apply stage. Thread-safe.
final class DatabaseMetricsSampler {
  private static final long INTERVAL_NANOS = 5_000_000_000L;

  private final Applier.Durable database;
  private final DatabaseDamage damage;
  private final GuardedEnvironment environment;
  private final NodeMetrics metrics;
  private final WakeupTimer timer;

  /// Keeps an older answer from overwriting a newer one, without making [#stop] wait.
  private final Object tableProblemLock = new Object();

  private boolean stopped;

  DatabaseMetricsSampler(
      Applier.Durable database,
      DatabaseDamage damage,
      GuardedEnvironment environment,
      NodeMetrics metrics) {
    this.database = database;
    this.damage = damage;
    this.environment = environment;
    this.metrics = metrics;
    this.timer =
        new WakeupTimer(
            environment,
            INTERVAL_NANOS,
            () -> environment.retryingExecutor(Stage.BACKGROUND).execute(this::sample));
  }

  /// Samples now, and then periodically unless the state machine has no metrics.
  void sample() {
    timer.resetIfDue();
    Map<String, Long> values;
    try {
      values = Map.copyOf(database.databaseMetrics());
      reportTableProblem();
    } catch (RuntimeException e) {
      onFailed(e);
      return;
    }
    if (!values.isEmpty()) {
      publish(values);
    }
  }

  void reportTableProblem() {
    synchronized (tableProblemLock) {
      String problem = database.tableProblem();
      String changedRows = database.changedRows();
      synchronized (this) {
        if (!stopped) {
          environment.guard().failures().update(Work.TABLES, problem);
          environment.guard().failures().update(Work.READ_BACK, changedRows);
        }
      }
    }
  }

  private synchronized void onFailed(RuntimeException e) {
    if (!stopped) { // the database may be closed right after its node
      environment.guard().reportException("the state machine's databaseMetrics", e);
      timer.arm();
    }
  }

  private synchronized void publish(Map<String, Long> values) {
    if (stopped) {
      return; // the metrics sink may be closed
    }
    metrics.setDatabaseGauges(values);
    // A database that is damaged or being reopened stalls too, and no tuning would help it.
    if (values.getOrDefault("stalled", 0L) == 0
        || damage.isDamaged()
        || damage.mustStopApplying()) {
      environment.guard().failures().clear(Work.DATABASE_MERGE);
    } else {
      String text =
          ("the database delays writes, because its flushes or merges are behind (pending merges:"
                  + " %d MiB, size: %d MiB, cache: %d MiB); see docs/guide/database.md#size-and-tune-it")
              .formatted(
                  values.getOrDefault("pending.merge.bytes", 0L) >> 20,
                  values.getOrDefault("bytes", 0L) >> 20,
                  values.getOrDefault("cache.bytes", 0L) >> 20);
      environment.guard().failures().record(Work.DATABASE_MERGE, text);
    }
    timer.arm();
  }

  synchronized void stop() {
    stopped = true;
    timer.cancel();
  }
}
