package io.bowline.raft.testkit.groups;

import static io.bowline.raft.testkit.groups.DamageCluster.GROUP;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.testkit.groups.DamageCluster.Layout;
import io.bowline.raft.testkit.groups.DamageCluster.Machine;
import io.bowline.raft.testkit.simulation.RunObserver;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests that a rebuild, which needs no operator, logs no warning that asks for one. */
class OperatorWarningsTest {
  private final DamageCluster cluster = new DamageCluster(1, Layout.HOST_DIRECTORY);
  private final List<String> warnings = new ArrayList<>();

  private void start() {
    cluster.hostOptions = host -> host.rebuildFromPeers(Duration.ZERO).quiesceAfter(Duration.ZERO);
    cluster.startAndFill();
    cluster.simulation.observe(
        new RunObserver() {
          @Override
          public void logged(long atNanos, String level, String text) {
            if (level.equals("WARN")) {
              warnings.add(text);
            }
          }
        });
  }

  @Test
  void automaticRebuildWarnsOnlyOfTheCorruption() {
    start();
    Machine corrupt = cluster.machines.get((cluster.leader(GROUP).slot + 1) % 3);
    corrupt.crash();
    corrupt.flip(ByteKind.ENTRY);
    cluster.simulation.run(Duration.ofSeconds(10));

    corrupt.boot();
    cluster.await(
        "the directory opens",
        () -> {
          corrupt.open();
          return corrupt.refusal == null;
        });
    cluster.awaitHealthy();
    cluster.simulation.run(Duration.ofSeconds(10));

    assertThat(warnings).isNotEmpty().allMatch(line -> line.contains("corrupt"));
  }
}
