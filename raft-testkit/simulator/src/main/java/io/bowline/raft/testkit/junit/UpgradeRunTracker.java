package io.bowline.raft.testkit.junit;

import io.bowline.raft.testkit.Application;
import io.bowline.raft.testkit.RunPlan;
import io.bowline.raft.testkit.checks.calls.DeclarationCheck;

/// Notices a [SimTest] method that supplies an older version and never runs it. Thread-safe.
final class UpgradeRunTracker {
  private volatile boolean hasOlderVersion;
  private volatile boolean hasUpgraded;

  void onRun(RunPlan plan, Application<?, ?> application) {
    if (application.previousVersion() == null) {
      return;
    }
    // A service without a declaration of its tables gets only the warning.
    if (!plan.upgrade() && DeclarationCheck.declaresTables(application)) {
      throw new AssertionError(
          "this test would never run the version given to upgradedFrom: add upgrade = true to"
              + " @SimTest, or remove upgradedFrom");
    }
    hasOlderVersion = true;
    if (plan.startsWithPreviousVersion()) {
      hasUpgraded = true;
    }
  }

  void warnIfNoneRan(String test) {
    if (hasOlderVersion && !hasUpgraded) {
      System.err.println(
          "WARNING: "
              + test
              + " DID NOT TEST THE UPGRADE from the version given to upgradedFrom. That needs"
              + " upgrade = true in @SimTest, and an odd seed");
    }
  }
}
