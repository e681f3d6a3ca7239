package io.bowline.raft.testkit.junit.conformance;

import static org.junit.platform.engine.discovery.DiscoverySelectors.selectClass;

import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.engine.JupiterTestEngine;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.launcher.LauncherDiscoveryRequest;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.core.LauncherConfig;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;

/// Runs a conformance class through JUnit and collects the passed and failed tests.
final class ConformanceRun {
  private final Map<String, String> failures = new TreeMap<>();
  private final List<String> passed = new ArrayList<>();

  private ConformanceRun() {}

  static ConformanceRun of(Class<?> tests) {
    ConformanceRun run = new ConformanceRun();
    readAllModules();
    Launch.run(tests, run);
    return run;
  }

  /// Makes the JUnit platform readable on the module path, because the testkit's module descriptor
  /// does not require it.
  private static void readAllModules() {
    Module own = ConformanceRun.class.getModule();
    for (Module other : ModuleLayer.boot().modules()) {
      own.addReads(other);
    }
  }

  /// Launches JUnit and records the results. This is a separate class so that the JVM links it only
  /// after the JUnit platform module has been made readable.
  private static final class Launch implements TestExecutionListener {
    private final ConformanceRun run;

    private Launch(ConformanceRun run) {
      this.run = run;
    }

    static void run(Class<?> tests, ConformanceRun run) {
      LauncherConfig config =
          LauncherConfig.builder()
              .enableTestEngineAutoRegistration(false)
              .enableTestExecutionListenerAutoRegistration(false)
              .enableLauncherSessionListenerAutoRegistration(false)
              .enableLauncherDiscoveryListenerAutoRegistration(false)
              .enablePostDiscoveryFilterAutoRegistration(false)
              .addTestEngines(new JupiterTestEngine())
              .build();
      LauncherDiscoveryRequest request =
          LauncherDiscoveryRequestBuilder.request().selectors(selectClass(tests)).build();
      LauncherFactory.create(config).execute(request, new Launch(run));
    }

    @Override
    public void executionFinished(TestIdentifier test, TestExecutionResult result) {
      String name = test.getDisplayName().replaceFirst("\\(.*\\)$", "");
      if (result.getStatus() == TestExecutionResult.Status.FAILED) {
        String why = result.getThrowable().map(Throwable::toString).orElse("no reason given");
        run.failures.put(name, why);
      } else if (test.isTest() && result.getStatus() == TestExecutionResult.Status.SUCCESSFUL) {
        run.passed.add(name);
      }
    }
  }

  Set<String> failed() {
    return failures.keySet();
  }

  /// Returns the failure messages by test name.
  Map<String, String> failures() {
    return failures;
  }

  List<String> passed() {
    return passed;
  }

  /// Returns the names of all test methods of the class, including inherited ones.
  static Set<String> testsOf(Class<?> kit) {
    Set<String> names = new TreeSet<>();
    for (Class<?> at = kit; at != null; at = at.getSuperclass()) {
      for (Method method : at.getDeclaredMethods()) {
        if (method.isAnnotationPresent(Test.class)) {
          names.add(method.getName());
        }
      }
    }
    return names;
  }
}
