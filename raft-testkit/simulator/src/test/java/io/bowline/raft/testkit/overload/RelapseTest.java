package io.bowline.raft.testkit.overload;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.client.RaftClient;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/// Tests that an overload does not keep returning if the leader's queue outlasts the timeouts.
class RelapseTest {
  private static final int CLIENTS = 2;
  private static final double CAPACITY = (double) SlowDisk.ENTRIES_PER_SECOND / CLIENTS;

  @Test
  void callersThatResubmitAreServedForGoodAfterABurst() {
    BusyGroup group =
        new BusyGroup(3779434704389861563L, Duration.ofMillis(80), BusyGroup.DEFAULT_QUEUE_BYTES);
    Callers callers = new Callers(group, "callers", 0.7 * CAPACITY, /* tries= */ 3);
    for (int i = 0; i < CLIENTS; i++) {
      RaftClient<Integer, Integer> client = group.openClient(Duration.ofSeconds(10));
      callers.keepCalling(() -> client.submit(1));
    }
    group.simulation.run(Duration.ofSeconds(2));
    callers.setRate(2.5 * CAPACITY);
    group.simulation.run(Duration.ofSeconds(20));
    callers.setRate(0.7 * CAPACITY);
    group.simulation.run(Duration.ofSeconds(90));

    assertThat(callers.awaitServedShare(callers.runFor(Duration.ofSeconds(30)))).isEqualTo(1);
  }

  @Test
  void callersOnTheLeaderThatResubmitAreServedAfterABurst() {
    BusyGroup group =
        new BusyGroup(
            1, Duration.ofMillis(5), BusyGroup.DEFAULT_QUEUE_BYTES, Duration.ofSeconds(3));
    Callers callers =
        new Callers(group, "callers", 2.5 * SlowDisk.ENTRIES_PER_SECOND, /* tries= */ 3);
    callers.keepCalling(() -> group.propose(1));
    group.simulation.run(Duration.ofSeconds(20));
    callers.setRate(0.6 * SlowDisk.ENTRIES_PER_SECOND);
    group.simulation.run(Duration.ofSeconds(30));

    assertThat(callers.awaitServedShare(callers.runFor(Duration.ofSeconds(30)))).isEqualTo(1);
  }
}
