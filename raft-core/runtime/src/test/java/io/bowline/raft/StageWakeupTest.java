package io.bowline.raft;

import static io.bowline.raft.OneNodeGroups.SINGLE_MEMBER;
import static io.bowline.raft.OneNodeGroups.awaitServing;
import static io.bowline.raft.OneNodeGroups.committed;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.runtime.exec.ForwardingEnvironment;
import io.bowline.raft.runtime.exec.NodeEnvironment;
import io.bowline.raft.runtime.exec.NodeEnvironment.Stage;
import java.nio.file.Path;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests that a node's Raft event loop (the Raft stage) is not woken needlessly, because each
/// thread wakeup adds latency.
class StageWakeupTest {
  private static final int WRITES = 200;

  @TempDir Path directory;

  /// Counts how often the node's Raft event loop is scheduled on its executor. It also keeps other
  /// threads from running the loop directly, which would bypass the count.
  private static final class CountingEnvironment extends ForwardingEnvironment {
    final AtomicInteger wakeups = new AtomicInteger();

    CountingEnvironment(NodeEnvironment real) {
      super(real);
    }

    @Override
    public Executor executor(Stage stage) {
      Executor delegate = super.executor(stage);
      return stage != Stage.RAFT
          ? delegate
          : task -> {
            wakeups.incrementAndGet();
            delegate.execute(task);
          };
    }

    @Override
    public boolean allowsInlineExecution() {
      return false;
    }
  }

  @Test
  void eachWriteWakesRaftLoopOnlyForTheProposalAndItsFsync() throws Exception {
    NodeEnvironment real = NodeEnvironment.real("n1", null, new FileDisk());
    CountingEnvironment counting = new CountingEnvironment(real);
    try (OneNodeGroups groups = new OneNodeGroups(directory)) {
      RaftNode<String, Long> node =
          awaitServing(
              groups
                  .group(groups.host(h -> h.environment(counting)), "g", new CountingMachine())
                  .bootstrap(SINGLE_MEMBER));
      int before = counting.wakeups.get();
      long began = System.nanoTime();
      for (int i = 0; i < WRITES; i++) {
        committed(node.propose("x"));
      }
      long heartbeats = (System.nanoTime() - began) / 20_000_000;

      assertThat(counting.wakeups.get() - before)
          .as("one wakeup for each proposal and one for its fsync, plus timers")
          .isBetween(2 * WRITES, 2 * WRITES + WRITES / 10 + (int) heartbeats);
    }
    real.close();
  }
}
