package io.bowline.raft.testkit.checks.resources;

import static io.bowline.raft.testkit.checks.safety.CheckerFixture.assertViolation;
import static io.bowline.raft.testkit.checks.safety.CheckerFixture.commands;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.EntryId;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.EntryType;
import io.bowline.raft.testkit.checks.FailureKind;
import io.bowline.raft.testkit.checks.model.ConfiguredNodeLimits;
import io.bowline.raft.testkit.cluster.Cluster;
import io.bowline.raft.testkit.cluster.settings.ClusterSettings;
import io.bowline.raft.testkit.cluster.settings.NodeSettings;
import io.bowline.raft.testkit.engine.Simulation;
import io.bowline.raft.testkit.workload.Ledger;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Tests that each resource check accepts usage up to its limit and fails above it.
class ResourceLimitChecksTest {
  private final Simulation simulation = new Simulation(1);
  private final ConfiguredNodeLimits tight = tight();
  private final ResourceLimitChecks bounds =
      new ResourceLimitChecks(simulation, new ConfiguredNodeLimits[] {tight, tight, tight});

  /// Limits the tail cache and the uncommitted entries to 1,000 bytes each.
  private static ConfiguredNodeLimits tight() {
    ConfiguredNodeLimits defaults = NodeSettings.faultFree().bounds();
    return new ConfiguredNodeLimits(
        defaults.heartbeatNanos(),
        defaults.electionTimeoutNanos(),
        defaults.stageNanos(),
        1_000,
        4,
        defaults.segmentBytes(),
        1_000,
        1_000);
  }

  @Test
  void detectsUncommittedBytesAboveLimit() {
    bounds.appended(0, commands(1, 5, 10, 1), 0);

    assertViolation(
        FailureKind.BOWLINE,
        "UNCOMMITTED_BOUND",
        () -> bounds.appended(0, commands(11, 5, 40, 1), 0));
    bounds.appended(0, commands(11, 5, 40, 1), 10); // a single batch may exceed the limit
    bounds.resetUncommitted(0);
    // A no-op entry does not count against the limit on uncommitted bytes.
    bounds.appended(0, noOp(11), 10);
    bounds.appended(0, commands(12, 6, 10, 1), 10);
  }

  private static EntryBatch noOp(long index) {
    return EntryBatch.builder(new EntryId(index, 6), 1, 0, 1)
        .add(EntryType.NO_OP, new byte[0])
        .build();
  }

  @Test
  void detectsTailCacheAboveLimit() {
    bounds.checkTailCache(0, 1_000, 10);
    // The cache may exceed its limit to keep the newest batch, however large.
    bounds.checkTailCache(0, 5_000, 5_000);

    assertViolation("TAIL_BOUND", () -> bounds.checkTailCache(0, 1_001, 10));
  }

  /// A node must tell its in-memory entry cache which entries are durable. The cache evicts only
  /// those, so it would otherwise keep the entire log.
  @Test
  void nodeEvictsDurableEntriesFromTailCache() {
    ClusterSettings defaults = ClusterSettings.faultFree(3, 4);
    List<NodeSettings> nodes =
        defaults.nodes().stream().map(node -> node.withTailCacheBytes(4_096)).toList();
    Cluster cluster =
        new Cluster(
            simulation,
            new ClusterSettings(
                defaults.network(),
                nodes,
                defaults.clients(),
                defaults.group(),
                defaults.onlyCommands(),
                false),
            new Ledger());
    cluster.start();
    simulation.run(Duration.ofSeconds(20));
    cluster.history().end();
    simulation.run(Duration.ofSeconds(20));

    assertThat(cluster.history().bytes()).isGreaterThan(50_000);
    for (int slot = 0; slot < 3; slot++) {
      assertThat(cluster.protocol().node(slot).cachedBytes()).isBetween(1L, 10_000L);
    }
  }

  @Test
  void detectsTooManyTimers() {
    bounds.checkTimersAndQueue(0, ResourceLimitChecks.MAX_TIMERS, 0, false);

    assertViolation(
        FailureKind.OVERRUN,
        "TIMERS_BOUND",
        () -> bounds.checkTimersAndQueue(0, ResourceLimitChecks.MAX_TIMERS + 1, 0, false));
  }

  @Test
  void detectsQueueThatNeverDrains() {
    for (int second = 0; second < 30; second++) {
      bounds.checkTimersAndQueue(0, 0, ResourceLimitChecks.SHORT_QUEUE + second + 1, false);
      bounds.checkTimersAndQueue(
          // The process is paused at second 20, so the time allowed for working off its long task
          // queue starts again.
          1, 0, ResourceLimitChecks.SHORT_QUEUE + 1, second == 20);
      simulation.run(Duration.ofSeconds(1));
    }
    simulation.run(Duration.ofSeconds(1));

    assertViolation(
        FailureKind.OVERRUN,
        "QUEUE_BOUND",
        () -> bounds.checkTimersAndQueue(0, 0, ResourceLimitChecks.SHORT_QUEUE + 1, false));
    bounds.checkTimersAndQueue(1, 0, ResourceLimitChecks.SHORT_QUEUE + 1, false);
  }
}
