package io.bowline.raft.testkit.jqwik;

import io.bowline.raft.testkit.Application;
import io.bowline.raft.testkit.RunPlan;
import io.bowline.raft.testkit.RunReport;
import io.bowline.raft.testkit.SimulatedRun;
import io.bowline.raft.testkit.campaign.CampaignFailure;
import io.bowline.raft.testkit.simulation.RunObserver;
import io.bowline.raft.testkit.simulation.SimulationFailure;

/**
 * Runs a simulation inside a jqwik property and reports failures in a form that {@link Pictured}
 * can replay.
 */
public final class RaftProperty {
  /** A failure that carries the plan and application needed to replay it. */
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
   * Runs the simulation described by {@code plan} on the calling thread.
   *
   * @return the run's report, for further assertions
   * @throws AssertionError if a check detects a violation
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
