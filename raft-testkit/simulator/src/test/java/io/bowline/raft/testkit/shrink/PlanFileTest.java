package io.bowline.raft.testkit.shrink;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.testkit.RunPlan;
import io.bowline.raft.testkit.faults.FaultSchedule;
import io.bowline.raft.testkit.simulation.FaultArea;
import io.bowline.raft.testkit.simulation.StorageLayout;
import java.util.Set;
import org.junit.jupiter.api.Test;

class PlanFileTest {
  private static final RunPlan PLAN = RunPlan.of(1).withSchedule(FaultSchedule.none());

  @Test
  void negativeSeedsRoundTrip() {
    assertRoundTrip(PLAN.withSeed(-1));
    assertRoundTrip(PLAN.withSeed(Long.MIN_VALUE));
  }

  @Test
  void faultAreasRoundTrip() {
    assertRoundTrip(PLAN.withAreas(Set.of(FaultArea.DISK, FaultArea.NODE)));
    assertRoundTrip(PLAN.withAreas(Set.of()));
  }

  @Test
  void layoutRoundTrips() {
    assertRoundTrip(PLAN.withLayout(StorageLayout.HOST_DIRECTORY));
  }

  private static void assertRoundTrip(RunPlan plan) {
    assertThat(PlanFile.parse(PlanFile.format(plan))).isEqualTo(plan);
  }
}
