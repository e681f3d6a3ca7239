package io.bowline.raft.testkit.junit;

import io.bowline.raft.testkit.RunPlan;
import io.bowline.raft.testkit.faults.FaultSchedule;
import io.bowline.raft.testkit.shrink.PlanFile;
import io.bowline.raft.testkit.simulation.FaultArea;
import java.lang.reflect.Method;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.TestTemplateInvocationContext;
import org.junit.jupiter.api.extension.TestTemplateInvocationContextProvider;
import org.junit.platform.commons.support.AnnotationSupport;

/// The JUnit extension that expands a [SimTest] method into one invocation per seed.
final class SimTestExtension implements TestTemplateInvocationContextProvider {
  /// System property that selects a single seed.
  static final String SEED = "bowline.seed";

  /// System property that overrides the number of seeds.
  static final String SEEDS = "bowline.seeds";

  /// Creates the extension; called by JUnit.
  public SimTestExtension() {}

  @Override
  public boolean supportsTestTemplate(ExtensionContext context) {
    return AnnotationSupport.isAnnotated(context.getElement(), SimTest.class);
  }

  @Override
  public Stream<TestTemplateInvocationContext> provideTestTemplateInvocationContexts(
      ExtensionContext context) {
    Method method = context.getRequiredTestMethod();
    SimTest test = AnnotationSupport.findAnnotation(method, SimTest.class).orElseThrow();
    RunPlan plan = plan(test);
    AtomicBoolean failed = new AtomicBoolean();
    FailureReport failure =
        new FailureReport(context.getRequiredTestClass(), method, test.shrinking());
    RunTotals totals = new RunTotals();
    UpgradeRunTracker upgrades = new UpgradeRunTracker();
    PendingTimerTracker timers = new PendingTimerTracker();
    String name = context.getRequiredTestClass().getSimpleName() + "." + method.getName();
    Summary summary =
        () -> {
          totals.print(name);
          totals.warnIfAllCalm(name);
          upgrades.warnIfNoneRan(name);
          timers.warnIfAnyPending(name);
        };
    context.getStore(ExtensionContext.Namespace.create(Summary.class)).put(method, summary);
    return seeds(test)
        .takeWhile(_ -> !failed.get())
        .<TestTemplateInvocationContext>mapToObj(seed ->
            new SeedInvocation(plan.withSeed(seed), failure, failed, totals, upgrades, timers));
  }

  /// Prints a method's totals and warnings. JUnit closes it after the last seed has run, whereas
  /// with parallel execution it closes the stream of seeds as soon as all have been submitted.
  @SuppressWarnings("deprecation") // JUnit before 5.13 closes no plain AutoCloseable.
  private interface Summary extends ExtensionContext.Store.CloseableResource, AutoCloseable {
    @Override
    void close();
  }

  private static RunPlan plan(SimTest test) {
    EnumSet<FaultArea> areas = EnumSet.noneOf(FaultArea.class);
    areas.addAll(List.of(test.faults()));
    RunPlan plan =
        RunPlan.of(0)
            .withNodes(test.nodes())
            .withClients(test.clients())
            .withAreas(areas)
            .withLayout(test.layout())
            .withUpgrade(test.upgrade())
            .withMaxOperations(test.operations());
    if (test.seconds() > 0) {
      plan = plan.withLength(Duration.ofSeconds(test.seconds()));
    }
    return test.schedule().isEmpty()
        ? plan
        : plan.withSchedule(FaultSchedule.parse(test.schedule()));
  }

  private static LongStream seeds(SimTest test) {
    String pinned = System.getProperty(SEED);
    if (pinned != null) {
      return LongStream.of(PlanFile.parseSeed(pinned));
    }
    long first = test.fresh() ? PlanFile.freshSeed() : test.firstSeed();
    int count = Integer.getInteger(SEEDS, test.seeds());
    if (count < 1) {
      throw new IllegalArgumentException("seeds must be at least 1, got " + count);
    }
    return LongStream.range(first, first + count);
  }
}
