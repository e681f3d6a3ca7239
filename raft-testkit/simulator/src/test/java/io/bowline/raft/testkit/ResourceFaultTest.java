package io.bowline.raft.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.Codec;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.testkit.faults.DiskFault;
import io.bowline.raft.testkit.faults.Fault;
import io.bowline.raft.testkit.faults.NetworkFault;
import java.time.Duration;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/// Tests that faults which starve nodes of bandwidth or disk take effect, and end on healing.
class ResourceFaultTest {
  private static final String LARGE_COMMAND = "x".repeat(100_000);

  private final SimulatedCluster cluster = SimulatedCluster.of(3);
  private final SimulatedService<String, String> diary =
      cluster.serve(DiaryStateMachine::new, Codec.utf8(), Codec.utf8());

  private void assertWritesFailUntilHealed(Function<NodeId, Fault> fault) {
    diary.write("sun");
    NodeId leader = cluster.leader();
    cluster.nodes().stream().map(fault).distinct().forEach(cluster::strike);

    // Several writes may be needed to use up the preallocated log space.
    boolean allCommitted =
        IntStream.range(0, 10)
            .allMatch(_ -> diary.at(leader).tryToWrite(LARGE_COMMAND) instanceof Outcome.Committed);
    assertThat(allCommitted).isFalse();

    cluster.heal();
    assertThat(diary.write("rain")).endsWith("rain");
  }

  @Test
  void diskStallStopsWritesUntilHealed() {
    assertWritesFailUntilHealed(
        node -> new DiskFault.DiskStall(node, Duration.ofHours(1).toNanos()));
  }

  @Test
  void fullDisksStopWritesUntilHealed() {
    assertWritesFailUntilHealed(_ -> new DiskFault.AllDisksFull());
  }

  @Test
  void bandwidthLimitStopsLargeWritesUntilHealed() {
    assertWritesFailUntilHealed(node -> new NetworkFault.BandwidthLimit(node, 2_000));
  }

  @Test
  void largeMessageLossStopsLargeWritesUntilHealed() {
    assertWritesFailUntilHealed(node -> new NetworkFault.LargeMessageLoss(node, 1_000));
  }
}
