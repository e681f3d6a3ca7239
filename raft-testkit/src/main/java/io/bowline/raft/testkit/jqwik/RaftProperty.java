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
  static final class ReplayableFailure extends AssertionError {
    private static final long serialVersionUID = 1L;

    final transient CampaignFailure campaignFailure;
    final transient Application<?, ?> application;

    ReplayableFailure(RunPlan plan, Application<?, ?> application, SimulationFailure violation) {
      super(violation.getMessage(), violation);
      this.campaignFailure =
          new CampaignFailure(
              plan, violation.check(), violation.step(), String.valueOf(violation.getMessage()));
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
    SimulationFailure violation = report.failure();
    if (violation != null) {
      throw new ReplayableFailure(plan, application, violation);
    }
    return report;
  }
}
