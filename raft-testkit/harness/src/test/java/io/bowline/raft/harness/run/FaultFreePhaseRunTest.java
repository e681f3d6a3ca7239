package io.bowline.raft.harness.run;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.testkit.RunPlan;
import io.bowline.raft.testkit.RunReport;
import io.bowline.raft.testkit.cluster.Cluster;
import io.bowline.raft.testkit.cluster.FaultFreePhaseListener;
import io.bowline.raft.testkit.faults.FaultSchedule;
import io.bowline.raft.testkit.simulation.FaultArea;
import io.bowline.raft.testkit.simulation.RunObserver;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Tests that a fault-free phase undoes active faults and defers new ones.
@Tag("slow")
class FaultFreePhaseRunTest {
  private static final Duration LENGTH = Duration.ofSeconds(20);

  /// Records when each period without faults begins and ends, and whether the cluster was healthy
  /// at those times.
  private static final class PhaseRecorder implements FaultFreePhaseListener {
    private final List<Long> begun = new ArrayList<>();
    private final List<Long> ended = new ArrayList<>();
    private final Cluster cluster;
    private boolean healthy = true;

    PhaseRecorder(Cluster cluster) {
      this.cluster = cluster;
      cluster.faultFreePhases().observe(this);
    }

    @Override
    public void onPhaseStart(long now) {
      begun.add(now);
      healthy &=
          cluster.nodes().stream().allMatch(node -> node.isUp() || !node.script().isInstalled());
      healthy &= cluster.network().rates().loss == 0 && !cluster.network().isBlocked(0, 1);
    }

    @Override
    public void onPhaseEnd(long now) {
      ended.add(now);
      healthy &=
          cluster.nodes().stream().allMatch(node -> node.isUp() || !node.script().isInstalled());
      healthy &= cluster.network().rates().loss == 0 && !cluster.network().isBlocked(0, 1);
    }
  }

  private static CampaignRun run(String schedule) {
    RunPlan plan = RunPlan.of(0x23).withNodes(3).withLength(LENGTH);
    return new CampaignRun(plan.withSchedule(FaultSchedule.parse(schedule)), RunObserver.NONE);
  }

  @Test
  void phaseUndoesActiveFaultsAndDefersNewOnes() {
    CampaignRun run =
        run(
            """
            0s for 3600s Loss probability=0.2
            4s for 15s Partition side=n1 out=true in=true
            4s for 15s Crash node=n2
            5s for 10s Calm
            9s for 1s Crash node=n3
            """);
    PhaseRecorder recorder = new PhaseRecorder(run.cluster());

    RunReport report = run.run();

    assertThat(report.failure()).isNull();
    assertThat(recorder.begun).hasSize(1);
    assertThat(recorder.begun.getFirst()).isBetween(5_000_000_000L, 15_000_000_000L);
    assertThat(recorder.ended).containsExactly(15_000_000_000L);
    assertThat(recorder.healthy).isTrue();
    assertThat(report.schedule().format()).endsWith("15s for 1s Crash node=n3\n");
  }

  @Test
  void longLastingFaultIsSuspendedDuringFaultFreePhaseAndThenResumes() {
    CampaignRun run = run("0s for 3600s Loss probability=0.2\n5s for 5s Calm\n");
    double[] loss = new double[2];
    run.cluster().simulation().world(7_000_000_000L, -1, "in", () -> loss[0] = lossOf(run));
    run.cluster().simulation().world(12_000_000_000L, -1, "behind", () -> loss[1] = lossOf(run));

    assertThat(run.run().failure()).isNull();
    assertThat(loss).containsExactly(0, 0.2);
  }

  private static double lossOf(CampaignRun run) {
    return run.cluster().network().rates().loss;
  }

  @Test
  void runHasFaultFreePhaseUnlessDisabled() {
    EnumSet<FaultArea> others = EnumSet.complementOf(EnumSet.of(FaultArea.CALM));
    RunPlan plan = RunPlan.of(0x24).withNodes(3);

    assertThat(new CampaignRun(plan, RunObserver.NONE).run().faults()).containsKey("Calm");
    assertThat(new CampaignRun(plan.withAreas(others), RunObserver.NONE).run().faults())
        .doesNotContainKey("Calm");
  }
}
