package io.bowline.raft.testkit.cli.mutation;

import io.bowline.raft.testkit.cli.ChildJvm;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.junit.platform.engine.DiscoverySelector;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.launcher.Launcher;
import org.junit.platform.launcher.LauncherDiscoveryRequest;
import org.junit.platform.launcher.TagFilter;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;

/**
 * The child JVM that runs unit tests against a mutant and reports each result. A failed test is
 * retried once, so that a flaky failure does not kill the mutant.
 */
final class MutantUnitTestProcess {
  static final String PASSES = "holds";
  static final String FAILS = "fails";
  static final String HANGS = "does not end";

  private MutantUnitTestProcess() {}

  /** Reads lines from the parent, each with a timeout in milliseconds and a test's unique ID. */
  public static void main(String[] args) throws InterruptedException {
    BlockingQueue<String> lines = ChildJvm.listenToParent();
    Launcher launcher = LauncherFactory.create();
    while (true) { // The loop needs no exit, because this JVM halts when its parent process exits.
      String[] fields = lines.take().split(" ", 2);
      long millis = Long.parseLong(fields[0]);
      String verdict = run(launcher, fields[1], millis);
      ChildJvm.sendToParent(verdict.equals(FAILS) ? run(launcher, fields[1], millis) : verdict);
    }
  }

  private static String run(Launcher launcher, String id, long millis) throws InterruptedException {
    SummaryGeneratingListener listener = new SummaryGeneratingListener();
    LauncherDiscoveryRequest request = request(DiscoverySelectors.selectUniqueId(id));
    FutureTask<Boolean> test = new FutureTask<>(() -> launcher.execute(request, listener), true);
    new Thread(test, "test").start();
    try {
      test.get(millis, TimeUnit.MILLISECONDS);
      return listener.getSummary().getFailures().isEmpty() ? PASSES : FAILS;
    } catch (ExecutionException e) {
      // JUnit rethrows an OutOfMemoryError instead of reporting it, so count it as a failure here.
      return FAILS;
    } catch (TimeoutException e) {
      return HANGS;
    }
  }

  /**
   * Builds a request that runs the selected tests sequentially, except those tagged {@code long}.
   */
  static LauncherDiscoveryRequest request(DiscoverySelector selector) {
    return LauncherDiscoveryRequestBuilder.request()
        .selectors(selector)
        .filters(TagFilter.excludeTags("long"))
        // Disable jqwik's database of failures, so that inputs that failed with one mutant are not
        // replayed against the next.
        .configurationParameter("jqwik.database", "")
        .configurationParameter("jqwik.shrinking.default", "OFF")
        .configurationParameter("junit.jupiter.execution.parallel.enabled", "false")
        .build();
  }
}
