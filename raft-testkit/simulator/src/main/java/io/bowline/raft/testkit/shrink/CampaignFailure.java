package io.bowline.raft.testkit.shrink;

import io.bowline.raft.testkit.RunPlan;
import io.bowline.raft.testkit.simulation.SimulationFailure;
import java.io.PrintWriter;
import java.io.StringWriter;

/// A failed run, with the plan that repeats it.
///
/// @param plan the plan that reproduces the failure
/// @param check the name of the failed check
/// @param step the number of events before the failure, or 0 if unknown
/// @param message a human-readable description
public record CampaignFailure(RunPlan plan, String check, long step, String message) {
  /// The value of `check` when a run ended with an unexpected exception instead of a failed check.
  /// It indicates a bug in the simulator or the library.
  public static final String UNCAUGHT = "UNCAUGHT";

  public static CampaignFailure of(RunPlan plan, SimulationFailure seen) {
    return new CampaignFailure(plan, seen.check(), seen.step(), String.valueOf(seen.getMessage()));
  }

  /// Describes a run that threw an unexpected exception.
  public static CampaignFailure uncaught(RunPlan plan, Throwable thrown) {
    StringWriter text = new StringWriter();
    thrown.printStackTrace(new PrintWriter(text, true));
    return new CampaignFailure(plan, UNCAUGHT, 0, text.toString());
  }
}
