package io.bowline.raft.benchmarks.measure;

import io.bowline.raft.fixtures.ProcessCluster;
import java.io.IOException;

/// Waits, while a workload runs, until the JIT compilers no longer compete with it for CPU.
public final class JitWarmup {
  private static final double WINDOW_SECONDS = 2;

  /// The compilers of all processes together count as quiet below this many busy cores.
  private static final double QUIET_CORES = 0.1;

  /// A part of a workload, which takes about a second or longer.
  public interface Step<E extends Exception> {
    void run() throws IOException, E;
  }

  private JitWarmup() {}

  /// Like [#repeatUntilQuiet], for a workload that runs on other threads.
  public static void awaitQuiet(ProcessCluster servers, double maxSeconds) throws IOException {
    repeatUntilQuiet(
        servers, maxSeconds, () -> Sleeper.seconds(Math.min(maxSeconds, WINDOW_SECONDS)));
  }

  /// Returns after a quiet step, or prints a warning and returns after `maxSeconds`.
  public static <E extends Exception> void repeatUntilQuiet(
      ProcessCluster servers, double maxSeconds, Step<E> step) throws IOException, E {
    for (double left = maxSeconds; left > 0; ) {
      double before = compilerSeconds(servers);
      long began = System.nanoTime();
      step.run();
      double elapsed = (System.nanoTime() - began) / 1e9;
      // The total falls when the JVM stops a spare compiler thread, which hides the others' work.
      double used = compilerSeconds(servers) - before;
      if (used >= 0 && used < QUIET_CORES * elapsed) {
        return;
      }
      left -= elapsed;
    }
    if (maxSeconds > 0) {
      System.err.println(
          "the JIT compilers are still busy after " + maxSeconds + " s: raise --prewarm");
    }
  }

  private static double compilerSeconds(ProcessCluster servers) throws IOException {
    double seconds = SystemStats.compilerSeconds(ProcessHandle.current().pid());
    for (int number = 0; number < servers.size(); number++) {
      seconds += SystemStats.compilerSeconds(servers.process(number).pid());
    }
    return seconds;
  }
}
