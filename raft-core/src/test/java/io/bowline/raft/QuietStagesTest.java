package io.bowline.raft;

import static io.bowline.raft.OneNodeGroups.ALONE;
import static io.bowline.raft.OneNodeGroups.committed;
import static io.bowline.raft.OneNodeGroups.served;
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

/** Tests that the Raft stage is not woken needlessly, because each wakeup adds latency. */
class QuietStagesTest {
  private static final int WRITES = 200;

  @TempDir Path directory;

  /**
   * Counts tasks submitted to the Raft stage, and prevents the stage from running inline on other
   * threads.
   */
  private static final class Counting extends ForwardingEnvironment {
    final AtomicInteger turns = new AtomicInteger();

    Counting(NodeEnvironment real) {
      super(real);
    }

    @Override
    public Executor executor(Stage stage) {
      Executor straight = super.executor(stage);
      return stage != Stage.RAFT
          ? straight
          : task -> {
            turns.incrementAndGet();
            straight.execute(task);
          };
    }

    @Override
    public boolean lendsThreads() {
      return false;
    }
  }

  @Test
  void aWriteCostsTheRaftStageTwoTurns() throws Exception {
    NodeEnvironment real = NodeEnvironment.real("n1", null, new FileDisk());
    Counting counting = new Counting(real);
    try (OneNodeGroups groups = new OneNodeGroups(directory)) {
      RaftNode<String, Long> node =
          served(
              groups
                  .group(groups.host(h -> h.environment(counting)), "g", new CountingMachine())
                  .bootstrap(ALONE));
      int before = counting.turns.get();
      long began = System.nanoTime();
      for (int i = 0; i < WRITES; i++) {
        committed(node.propose("x"));
      }
      long heartbeats = (System.nanoTime() - began) / 20_000_000;

      assertThat(counting.turns.get() - before)
          .as("one wakeup for each proposal and one for its fsync, plus timers")
          .isBetween(2 * WRITES, 2 * WRITES + WRITES / 10 + (int) heartbeats);
    }
    real.close();
  }
}
