package io.bowline.raft.testkit;

import io.bowline.raft.logging.GuardedLogger;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.engine.reporting.ReportEntry;
import org.junit.platform.launcher.LauncherDiscoveryRequest;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;

/// Runs a test class from within a test and records the names and failures that JUnit reports.
public final class NestedTestRun implements TestExecutionListener {
  private final List<String> names = new ArrayList<>();
  private final Map<String, Throwable> failures = new LinkedHashMap<>();

  private final List<Map<String, String>> reportEntries = new ArrayList<>();

  private NestedTestRun() {}

  /// Gives the testkit module access to the JUnit Platform, which its descriptor does not require.
  private static void addPlatformModuleReads() {
    try {
      for (String name :
          List.of(
              "org.junit.platform.engine.DiscoverySelector",
              "org.junit.platform.launcher.Launcher")) {
        var _ = NestedTestRun.class.getModule().addReads(Class.forName(name).getModule());
      }
    } catch (ClassNotFoundException e) {
      throw new LinkageError("the JUnit Platform launcher is missing", e);
    }
  }

  /// Runs all tests of the given class through JUnit and returns the recorded results.
  public static NestedTestRun run(Class<?> tests) {
    return run(tests, Map.of());
  }

  /// Like [#run(Class)], with JUnit's configuration parameters.
  public static NestedTestRun run(Class<?> tests, Map<String, String> configuration) {
    addPlatformModuleReads();
    LauncherDiscoveryRequest request =
        LauncherDiscoveryRequestBuilder.request()
            .selectors(DiscoverySelectors.selectClass(tests))
            .configurationParameter("jqwik.database", "target/jqwik-launched")
            .configurationParameters(configuration)
            .build();
    NestedTestRun launched = new NestedTestRun();
    LauncherFactory.create().execute(request, launched);
    return launched;
  }

  /// Runs the tests, and returns the messages that would reach the process's log from this thread.
  public static List<String> logOf(Class<?> tests) {
    List<String> log = new ArrayList<>();
    GuardedLogger.Diversion before = GuardedLogger.divert((_, text) -> log.add(text.get()));
    try {
      run(tests);
    } finally {
      GuardedLogger.divert(before);
    }
    return log;
  }

  @Override
  public synchronized void executionFinished(TestIdentifier test, TestExecutionResult result) {
    if (test.isTest()) {
      names.add(test.getDisplayName());
    }
    result.getThrowable().ifPresent(thrown -> failures.put(test.getDisplayName(), thrown));
  }

  @Override
  public synchronized void reportingEntryPublished(TestIdentifier test, ReportEntry entry) {
    reportEntries.add(entry.getKeyValuePairs());
  }

  /// Returns the report entries that the tests published.
  public List<Map<String, String>> reportEntries() {
    return reportEntries;
  }

  /// The tests that ran, by their display names.
  public List<String> names() {
    return names;
  }

  /// Returns the display names of the failed tests.
  public List<String> failed() {
    return List.copyOf(failures.keySet());
  }

  /// Returns the failure message, asserting that there was exactly one failure.
  public String message() {
    if (failures.size() != 1) {
      throw new AssertionError("failures: " + failures);
    }
    return String.valueOf(failures.values().iterator().next().getMessage());
  }
}
