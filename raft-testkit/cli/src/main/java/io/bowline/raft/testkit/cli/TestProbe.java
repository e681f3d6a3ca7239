package io.bowline.raft.testkit.cli;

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
 * The process that runs unit tests with a mutant on its class path, one after the other, and tells
 * whether each holds. A test that fails once and then holds says nothing about the mutant.
 */
final class TestProbe {
  static final String HOLDS = "holds";
  static final String FAILS = "fails";
  static final String HANGS = "does not end";

  private TestProbe() {}

  /** A line of the parent has the milliseconds that a test may take, then the test's unique id. */
  public static void main(String[] args) throws InterruptedException {
    BlockingQueue<String> lines = ChildJvm.listen();
    Launcher launcher = LauncherFactory.create();
    while (true) { // the parent's end is that of this process
      String[] words = lines.take().split(" ", 2);
      long millis = Long.parseLong(words[0]);
      String verdict = run(launcher, words[1], millis);
      ChildJvm.say(verdict.equals(FAILS) ? run(launcher, words[1], millis) : verdict);
    }
  }

  private static String run(Launcher launcher, String id, long millis) throws InterruptedException {
    SummaryGeneratingListener heard = new SummaryGeneratingListener();
    LauncherDiscoveryRequest request = request(DiscoverySelectors.selectUniqueId(id));
    FutureTask<Boolean> test = new FutureTask<>(() -> launcher.execute(request, heard), true);
    new Thread(test, "test").start();
    try {
      test.get(millis, TimeUnit.MILLISECONDS);
      return heard.getSummary().getFailures().isEmpty() ? HOLDS : FAILS;
    } catch (ExecutionException e) {
      return FAILS; // JUnit lets a lack of memory through
    } catch (TimeoutException e) {
      return HANGS;
    }
  }

  /** The tests that the build runs, one at a time. */
  static LauncherDiscoveryRequest request(DiscoverySelector selector) {
    return LauncherDiscoveryRequestBuilder.request()
        .selectors(selector)
        .filters(TagFilter.excludeTags("long"))
        // what a mutant breaks is no example for the next one
        .configurationParameter("jqwik.database", "")
        .configurationParameter("jqwik.shrinking.default", "OFF")
        .configurationParameter("junit.jupiter.execution.parallel.enabled", "false")
        .build();
  }
}
