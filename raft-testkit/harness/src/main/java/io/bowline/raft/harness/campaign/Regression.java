package io.bowline.raft.harness.campaign;

import io.bowline.raft.testkit.report.ReportLines;
import io.bowline.raft.testkit.shrink.CampaignFailure;
import java.util.Locale;

/// Generates a regression test from a failure. The test embeds the fault schedule, because any
/// change in the use of random numbers changes the faults that a seed generates.
public final class Regression {
  private Regression() {}

  /// Returns the source of a JUnit test method that replays the plan and asserts that all checks
  /// pass.
  public static String testMethod(CampaignFailure failure) {
    StringBuilder text = new StringBuilder();
    text.append("  @Test\n  void ").append(name(failure)).append("() {\n");
    text.append("    // ").append(failure.message().lines().findFirst().orElse("")).append('\n');
    text.append("    RunPlan plan =\n        ").append(ReportLines.expression(failure.plan()));
    text.append(";\n\n");
    text.append("    RunReport report = new CampaignRun(plan, RunObserver.NONE).run();\n\n");
    text.append("    assertThat(report.failure()).isNull();\n  }\n");
    return text.toString();
  }

  /// Derives the test method's name from the failed check: `ELECTION_SAFETY` becomes
  /// `electionSafetyHolds`.
  private static String name(CampaignFailure failure) {
    StringBuilder name = new StringBuilder();
    for (String word : failure.check().toLowerCase(Locale.ROOT).split("_", -1)) {
      boolean first = name.length() == 0;
      name.append(first || word.isEmpty() ? word : Character.toUpperCase(word.charAt(0)));
      name.append(first || word.isEmpty() ? "" : word.substring(1));
    }
    return name + "Holds";
  }
}
