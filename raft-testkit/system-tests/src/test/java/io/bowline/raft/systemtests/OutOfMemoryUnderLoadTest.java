package io.bowline.raft.systemtests;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.bowline.raft.client.RaftClient;
import io.bowline.raft.examples.counter.Counters.Command;
import io.bowline.raft.examples.counter.Counters.Count;
import io.bowline.raft.fixtures.ClosedLoopDriver;
import io.bowline.raft.fixtures.Report;
import io.bowline.raft.model.Outcome;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.Isolated;

/// Tests nodes that run out of memory because the commands in flight are together larger than a
/// node's memory.
@Tag("long")
@Timeout(300)
@Isolated
class OutOfMemoryUnderLoadTest {
  private static final int CALLS = 64;
  private static final int COMMAND_BYTES = 4 << 20;

  private volatile String lastRefusal = "";

  /// A node that runs out of memory must halt, log the cause and recover on restart.
  @Test
  void outOfMemoryIsReportedAndLosesNoCommand() throws Exception {
    try (ChaosCluster cluster =
        ChaosCluster.throttled("little-memory", "-Xmx96m", "-XX:MaxDirectMemorySize=32m")) {
      cluster.startAll();
      AtomicLong restarts = new AtomicLong();
      try (RaftClient<Command, List<Count>> client =
          IncrementWorkload.client(cluster.nodes.addresses(), Duration.ofSeconds(20))) {
        Command large = new Command("large " + "x".repeat(COMMAND_BYTES - 100), 1);
        ClosedLoopDriver load =
            new ClosedLoopDriver(() -> client.submit(large).thenApply(this::recordFailure));
        load.start(CALLS);
        FaultDuration.assertThroughout(
            Duration.ofSeconds(30), () -> restarts.addAndGet(restartHaltedNodes(cluster)));
        assertThat(load.drain(60)).as("all calls completed").isTrue();
        long acknowledged = load.committed.sum();
        long unknown = load.unknown.sum();
        await()
            .atMost(ChaosCluster.TIMEOUT)
            .until(() -> {
              restarts.addAndGet(restartHaltedNodes(cluster));
              return client.submitAndWait(new Command("small", 1)) instanceof Outcome.Committed;
            });
        Outcome<List<Count>> all = client.queryAndWait(new Command("large", 0));

        System.out.printf(
            "%d commands of 4 MiB acknowledged, %d unknown, %d halted nodes "
                + "restarted, last failure: %s%n",
            acknowledged, unknown, restarts.get(), lastRefusal);
        assertThat(acknowledged).isPositive();
        assertThat(all)
            .isInstanceOfSatisfying(
                Outcome.Committed.class,
                read ->
                    assertThat(((List<?>) read.reply()).getFirst())
                        .isInstanceOfSatisfying(
                            Count.class,
                            count ->
                                assertThat(count.value())
                                    .isBetween(acknowledged, acknowledged + unknown)));
      }
    }
  }

  private Outcome<?> recordFailure(Outcome<?> outcome) {
    if (!(outcome instanceof Outcome.Committed)) {
      lastRefusal = outcome.toString();
    }
    return outcome;
  }

  /// Restarts halted nodes, asserting that each ran out of memory. Returns the number restarted.
  private static int restartHaltedNodes(ChaosCluster cluster) throws Exception {
    int started = 0;
    for (int node = 0; node < ChaosCluster.SIZE; node++) {
      String answer = cluster.nodes.process(node).ask("status", Duration.ofSeconds(20)).orElse("");
      String halted = Report.parse(answer).text("halted");
      if (answer.isEmpty() || !halted.isEmpty()) {
        String log = Files.readString(cluster.nodes.log(node));
        assertThat(log).as("%s %s", cluster.nodes.name(node), halted).contains("OutOfMemoryError");
        assertThat(halted).as("halt reason").containsAnyOf("memory", "OutOfMemoryError");
        cluster.nodes.process(node).kill();
        cluster.nodes.start(node);
        started++;
      }
    }
    return started;
  }
}
