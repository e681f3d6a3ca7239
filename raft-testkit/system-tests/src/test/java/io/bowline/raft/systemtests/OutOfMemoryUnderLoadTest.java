package io.bowline.raft.systemtests;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.bowline.raft.client.RaftClient;
import io.bowline.raft.examples.counter.Counters.Command;
import io.bowline.raft.examples.counter.Counters.Count;
import io.bowline.raft.examples.lab.Report;
import io.bowline.raft.model.Outcome;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.Isolated;

/**
 * Tests nodes that run out of memory because the commands in flight are together larger than a
 * node's memory.
 */
@Tag("long")
@Timeout(300)
@Isolated
class OutOfMemoryUnderLoadTest {
  private static final int CALLS = 64;
  private static final int COMMAND_BYTES = 4 << 20;
  private static final long RETRY_NANOS = 50_000_000;

  private volatile String lastRefusal = "";

  /** A node that runs out of memory must halt, log the cause and recover on restart. */
  @Test
  void outOfMemoryIsReportedAndLosesNoCommand() throws Exception {
    try (ChaosCluster cluster =
        ChaosCluster.throttled("little-memory", "-Xmx96m", "-XX:MaxDirectMemorySize=32m")) {
      cluster.startAll();
      AtomicLong acknowledged = new AtomicLong();
      AtomicLong unknown = new AtomicLong();
      AtomicLong restarts = new AtomicLong();
      try (RaftClient<Command, List<Count>> client =
          IncrementWorkload.client(cluster.nodes.addresses(), Duration.ofSeconds(20))) {
        Command large = new Command("large " + "x".repeat(COMMAND_BYTES - 100), 1);
        AtomicBoolean running = new AtomicBoolean(true);
        AtomicLong callers = new AtomicLong(CALLS);
        for (int i = 0; i < CALLS; i++) {
          Thread caller =
              new Thread(
                  () -> {
                    submitUntilStopped(client, large, running, acknowledged, unknown);
                    callers.decrementAndGet();
                  });
          caller.setDaemon(true);
          caller.start();
        }
        long end = System.nanoTime() + Duration.ofSeconds(30).toNanos();
        while (System.nanoTime() - end < 0) {
          FaultDuration.elapse(Duration.ofSeconds(1));
          restarts.addAndGet(restartHaltedNodes(cluster));
        }
        running.set(false);
        await().atMost(ChaosCluster.TIMEOUT).until(() -> callers.get() == 0);
        await()
            .atMost(ChaosCluster.TIMEOUT)
            .until(
                () -> {
                  restarts.addAndGet(restartHaltedNodes(cluster));
                  return client.submitAndWait(new Command("small", 1)) instanceof Outcome.Committed;
                });
        Outcome<List<Count>> all = client.queryAndWait(new Command("large", 0));

        System.out.printf(
            "%d commands of 4 MiB acknowledged, %d unknown, %d halted nodes "
                + "restarted, last failure: %s%n",
            acknowledged.get(), unknown.get(), restarts.get(), lastRefusal);
        assertThat(acknowledged.get()).isPositive();
        assertThat(all)
            .isInstanceOfSatisfying(
                Outcome.Committed.class,
                read ->
                    assertThat(((List<?>) read.reply()).get(0))
                        .isInstanceOfSatisfying(
                            Count.class,
                            count ->
                                assertThat(count.value())
                                    .isBetween(
                                        acknowledged.get(), acknowledged.get() + unknown.get())));
      }
    }
  }

  private void submitUntilStopped(
      RaftClient<Command, List<Count>> client,
      Command large,
      AtomicBoolean running,
      AtomicLong acknowledged,
      AtomicLong unknown) {
    while (running.get()) {
      try {
        Outcome<List<Count>> outcome = client.submitAndWait(large);
        if (outcome instanceof Outcome.Committed) {
          acknowledged.incrementAndGet();
        } else {
          unknown.addAndGet(outcome instanceof Outcome.Unknown ? 1 : 0);
          lastRefusal = outcome.toString();
          LockSupport.parkNanos(RETRY_NANOS);
        }
      } catch (InterruptedException e) {
        return;
      }
    }
  }

  /** Restarts halted nodes, asserting that each ran out of memory. Returns the number restarted. */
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
