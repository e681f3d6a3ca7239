package io.bowline.raft.testkit.junit;

import io.bowline.raft.testkit.RunPlan;
import io.bowline.raft.testkit.StateCalls;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.extension.AfterTestExecutionCallback;
import org.junit.jupiter.api.extension.Extension;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;
import org.junit.jupiter.api.extension.TestExecutionExceptionHandler;
import org.junit.jupiter.api.extension.TestTemplateInvocationContext;
import org.opentest4j.TestAbortedException;

/// Runs a [SimTest] method with one seed. It supplies the [SimCluster] parameter and, on failure,
/// sets the shared flag that skips the remaining seeds.
final class SeedInvocation
    implements TestTemplateInvocationContext,
        ParameterResolver,
        TestExecutionExceptionHandler,
        AfterTestExecutionCallback {
  private final RunPlan plan;
  private final FailureReport failure;
  private final AtomicBoolean failed;
  private final SimCluster cluster;

  SeedInvocation(
      RunPlan plan,
      FailureReport failure,
      AtomicBoolean failed,
      RunTotals totals,
      UpgradeRunTracker upgrades,
      PendingTimerTracker timers) {
    this.plan = plan;
    this.failure = failure;
    this.failed = failed;
    this.cluster = new SimCluster(plan, failure, totals, upgrades, timers);
  }

  @Override
  public String getDisplayName(int invocationIndex) {
    return String.format(Locale.ROOT, "seed 0x%X", plan.seed());
  }

  @Override
  public List<Extension> getAdditionalExtensions() {
    return List.of(this);
  }

  @Override
  public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
    return parameter.getParameter().getType() == SimCluster.class;
  }

  @Override
  public Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
    return cluster;
  }

  /// Adds the seed and replay command to assertion failures from the test method itself.
  @Override
  public void handleTestExecutionException(ExtensionContext context, Throwable thrown)
      throws Throwable {
    boolean alreadyReported = thrown instanceof FailureReport.ReportedFailure;
    throw !alreadyReported && thrown instanceof AssertionError
        ? failure.ofTestAssertion(plan.seed(), thrown)
        : thrown;
  }

  @Override
  public void afterTestExecution(ExtensionContext context) {
    for (StateCalls calls : cluster.stateCalls()) {
      context.publishReportEntry("bowline.stateCalls", calls.toString());
    }
    if (context.getExecutionException().orElse(null) instanceof TestAbortedException) {
      return; // An unmet assumption skips only this seed.
    }
    boolean threw = context.getExecutionException().isPresent();
    failed.compareAndSet(false, threw || !cluster.isUsed());
    if (!threw && !cluster.isUsed()) {
      throw new AssertionError(
          "no simulation ran: a @SimTest method must take a SimCluster and call "
              + "run(...) on it");
    }
  }
}
