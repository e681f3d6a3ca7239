package io.bowline.raft.harness.groups;

import static io.bowline.raft.harness.groups.DamageCluster.GROUP;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.RaftMetrics;
import io.bowline.raft.harness.groups.DamageCluster.Layout;
import io.bowline.raft.harness.groups.DamageCluster.Machine;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.testkit.simulation.RunObserver;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/// Tests that a rebuild and a removal, which need no operator, do not ask for one.
class OperatorWarningsTest {
  private final DamageCluster cluster = new DamageCluster(1, Layout.HOST_DIRECTORY);
  private final List<String> warnings = new ArrayList<>();
  private final Map<NodeId, Long> memberCounts = new TreeMap<>();

  private final class MemberCountSink implements RaftMetrics.Sink {
    private final GroupId group;
    private final NodeId node;

    MemberCountSink(GroupId group, NodeId node) {
      this.group = group;
      this.node = node;
    }

    @Override
    public void set(String name, long value) {
      if (group.equals(GROUP) && name.equals("bowline.members")) {
        memberCounts.put(node, value);
      }
    }

    @Override
    public void set(String name, NodeId peer, long value) {}

    @Override
    public void add(String name, long delta) {}

    @Override
    public void time(String name, long nanos) {}
  }

  private void start() {
    cluster.hostOptions =
        host ->
            host.rebuildFromPeers(Duration.ZERO)
                .quiesceAfter(Duration.ZERO)
                .metrics(MemberCountSink::new);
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
  void removedNodeLogsNoWarningAndWithdrawsItsMemberCount() {
    start();
    Machine leader = cluster.leader(GROUP);
    NodeId removed = cluster.machines.get((leader.slot + 1) % 3).id;

    cluster.get(() -> leader.node(GROUP).admin().remove(removed));
    cluster.simulation.run(Duration.ofSeconds(10));

    assertThat(memberCounts).containsEntry(leader.id, 2L).containsEntry(removed, 0L);
    assertThat(warnings).isEmpty();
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

    assertThat(warnings)
        .isNotEmpty()
        .allMatch(line -> line.contains("is corrupt") && !line.contains("docs/"));
  }
}
