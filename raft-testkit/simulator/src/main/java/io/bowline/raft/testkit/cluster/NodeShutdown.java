package io.bowline.raft.testkit.cluster;

import io.bowline.raft.RaftNode;
import io.bowline.raft.testkit.cluster.process.SimulatedEnvironment;
import io.bowline.raft.testkit.engine.Simulation;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;

/// Shuts a process down gracefully, on an operator's request or after its node has halted. Checks
/// that closing finishes in time and releases all resources before the process exits.
final class NodeShutdown {
  /// Time for tasks submitted during the close to finish.
  private static final long DRAIN_NANOS = 300_000_000L;

  /// Time allowed for closing when the disk is working.
  private static final long CLOSE_NANOS = 10_000_000_000L;

  private final Simulation simulation;
  private final SimulatedNode machine;
  private final NodeProcess process;
  private final Runnable onFinished;
  private boolean closed;
  private long closedAt;
  private boolean finished;

  /// Prepares a shutdown.
  ///
  /// @param onFinished ends the process once the checks have passed
  NodeShutdown(
      Simulation simulation, SimulatedNode machine, NodeProcess process, Runnable onFinished) {
    this.simulation = simulation;
    this.machine = machine;
    this.process = process;
    this.onFinished = onFinished;
  }

  void begin() {
    simulation.run(() -> {
      CompletableFuture<?> _ =
          process
              .close()
              .thenRun(
                  () -> simulation.world(simulation.now(), machine.slot(), "closed", this::closed));
    });
    schedule(CLOSE_NANOS, "close deadline", this::requireClosed);
  }

  private void schedule(long nanos, String what, Runnable then) {
    simulation.world(
        simulation.now() + nanos,
        machine.slot(),
        what,
        () -> {
          if (!finished && !process.life().isDead()) {
            then.run();
          }
        });
  }

  private void closed() {
    if (!finished && !process.life().isDead()) {
      closed = true;
      closedAt = simulation.now();
      simulation.run(process::closeHost);
      awaitDrain();
    }
  }

  /// Checks the process after a drain period at whose start and end it had nothing to do.
  private void awaitDrain() {
    boolean wasBusy = isBusy();
    schedule(
        DRAIN_NANOS,
        "check resources released",
        () -> {
          if (wasBusy || isBusy()) {
            awaitDrain();
          } else {
            process.requireResourcesReleased();
            finished = true;
            onFinished.run();
          }
        });
  }

  /// Tasks that were queued before the close get as long to end as the close itself.
  private boolean isBusy() {
    SimulatedEnvironment world = process.environment();
    return isDelayedByFault()
        || (world != null && world.tasks() > 0 && simulation.now() - closedAt < CLOSE_NANOS);
  }

  /// Returns whether an injected fault is delaying the process, which extends its deadlines.
  private boolean isDelayedByFault() {
    SimulatedEnvironment world = process.environment();
    long lately = simulation.now() - DRAIN_NANOS;
    return machine.pauses().isStalled()
        || process.life().pausedUntil() > lately
        // A stopped clock also delays the shutdown, because no timer fires while it is stopped.
        || machine.clock().standsUntil() > lately
        || (world != null && world.hasBlockedTask());
  }

  private void requireClosed() {
    if (closed) {
      return;
    }
    if (isDelayedByFault()) {
      schedule(CLOSE_NANOS, "close deadline", this::requireClosed);
      return;
    }
    RaftNode<?, ?> node = process.node();
    throw simulation.failure(
        "CLOSES_IN_TIME",
        String.format(
            Locale.ROOT,
            "n%d did not close within 10 s: %s",
            machine.slot() + 1,
            node == null ? "no group is open" : node.unclosed()));
  }
}
