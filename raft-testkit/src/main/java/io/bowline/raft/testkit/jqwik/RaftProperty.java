package io.bowline.raft.testkit.jqwik;

import io.bowline.raft.testkit.Application;
import io.bowline.raft.testkit.RunPlan;
import io.bowline.raft.testkit.RunReport;
import io.bowline.raft.testkit.SimulatedRun;
import io.bowline.raft.testkit.campaign.CampaignFailure;
import io.bowline.raft.testkit.simulation.RunObserver;
import io.bowline.raft.testkit.simulation.SimulationFailure;

/** The run of one try of a property that is {@link Pictured}. */
public final class RaftProperty {
  /** A failure that can be run again. */
  static final class Failed extends AssertionError {
    private static final long serialVersionUID = 1L;

    final transient CampaignFailure found;
    final transient Application<?, ?> application;

    Failed(RunPlan plan, Application<?, ?> application, SimulationFailure seen) {
      super(seen.getMessage(), seen);
      this.found =
          new CampaignFailure(plan, seen.check(), seen.step(), String.valueOf(seen.getMessage()));
      this.application = application;
    }
  }

  private RaftProperty() {}

  /**
   * Runs that plan, on the thread that calls.
   *
   * @return what became of the run, for assertions of one's own
   * @throws AssertionError if a check has seen what must not be
   */
  public static RunReport run(RunPlan plan, Application<?, ?> application) {
    RunReport report = new SimulatedRun(plan, RunObserver.NONE, application).run();
    SimulationFailure seen = report.failure();
    if (seen != null) {
      throw new Failed(plan, application, seen);
    }
    return report;
  }
}
