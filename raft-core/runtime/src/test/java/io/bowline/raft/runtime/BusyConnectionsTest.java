package io.bowline.raft.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.runtime.exec.ManualEnvironment;
import io.bowline.raft.threads.DeferredWakeups;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// Tests when a network thread that reads clients' requests runs the node's loop.
class BusyConnectionsTest {
  private final ManualEnvironment environment = new ManualEnvironment();
  private final Queue<Runnable> afterReads = new ArrayDeque<>();
  private static final int FIRST = 1;
  private static final int SECOND = 2;
  private ManuallySteppedNode node;

  @BeforeEach
  void startWithOneBusyConnection() throws Exception {
    node = ManuallySteppedNode.startLeader(environment);
    DeferredWakeups.runClientRead(FIRST, afterReads::add, () -> {});
  }

  @AfterEach
  void endPass() {
    while (!afterReads.isEmpty()) {
      afterReads.remove().run();
    }
    environment.run();
  }

  private void receive(int connection, int requests) {
    var queries = Stream.generate(node::query).limit(requests).toList();
    DeferredWakeups.runClientRead(
        connection, afterReads::add, () -> node.runtime.read(queries, true));
    environment.run();
  }

  @Test
  void loneConnectionRunsTheLoopAfterEachRead() {
    receive(FIRST, 1);

    assertThat(node.outcomes).hasSize(1);
    assertThat(afterReads).isEmpty();
  }

  @Test
  void severalConnectionsShareOneRunAfterAllWereRead() {
    for (int pass = 0; pass < 2; pass++) {
      receive(SECOND, 1);
      receive(FIRST, 1);
      assertThat(node.outcomes).hasSize(2 * pass);
      assertThat(afterReads).hasSize(1);

      endPass();
      assertThat(node.outcomes).hasSize(2 * pass + 2);
    }
  }

  @Test
  void fullBatchDoesNotWaitForOtherConnections() {
    receive(SECOND, 63);
    receive(FIRST, 1);

    assertThat(node.outcomes).hasSize(64);
  }
}
