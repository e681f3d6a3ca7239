package io.bowline.raft.testkit.cli.mutation;

import io.bowline.raft.testkit.cli.ChildJvm;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.launcher.Launcher;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.core.LauncherFactory;

/**
 * The child JVM that runs the unit tests with all mutants disabled. Reports each passing test's
 * duration and the mutants that it reaches.
 */
final class TestCoverageProcess implements TestExecutionListener {
  private final String testClass;

  /** The running test method. All cases of a parameterized method count as one test. */
  private @Nullable TestIdentifier running;

  private long startNanos;
  private boolean passed;

  private TestCoverageProcess(String testClass) {
    this.testClass = testClass;
  }

  /** Runs the test classes named by the arguments. */
  public static void main(String[] args) {
    ChildJvm.listenToParent();
    Launcher launcher = LauncherFactory.create();
    for (String name : args) {
      launcher.execute(
          MutantUnitTestProcess.request(DiscoverySelectors.selectClass(name)),
          new TestCoverageProcess(name));
      ChildJvm.sendToParent(name);
    }
    Runtime.getRuntime().halt(0); // do not wait for threads leaked by tests
  }

  @Override
  public void executionStarted(TestIdentifier test) {
    if (running == null && test.getSource().orElse(null) instanceof MethodSource) {
      running = test;
      startNanos = System.nanoTime();
      passed = true;
    }
  }

  @Override
  public void executionFinished(TestIdentifier test, TestExecutionResult result) {
    passed &= result.getStatus() != TestExecutionResult.Status.FAILED;
    if (test.equals(running)) {
      running = null;
      String reached = String.join(",", MutantSwitch.takeReached());
      long millis = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos);
      if (passed) {
        ChildJvm.sendToParent(testClass, test.getUniqueId(), Long.toString(millis), reached);
      }
    }
  }
}
