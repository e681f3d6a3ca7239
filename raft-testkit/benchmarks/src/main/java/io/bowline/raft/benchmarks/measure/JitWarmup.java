package io.bowline.raft.benchmarks.measure;

import io.bowline.raft.fixtures.ProcessCluster;
import java.io.IOException;

/** Waits, while a workload runs, until the JIT compilers no longer compete with it for CPU. */
public final class JitWarmup {
  private static final double WINDOW_SECONDS = 2;

  /** The compilers of all processes together count as quiet below this many busy cores. */
  private static final double QUIET_CORES = 0.1;

  private JitWarmup() {}

  /** Returns after a quiet window, or prints a warning and returns after {@code maxSeconds}. */
  public static void awaitQuiet(ProcessCluster servers, double maxSeconds) throws IOException {
    for (double left = maxSeconds; left > 0; left -= WINDOW_SECONDS) {
      double window = Math.min(left, WINDOW_SECONDS);
      double before = compilerSeconds(servers);
      Sleeper.seconds(window);
      // The total falls when the JVM stops a spare compiler thread, which hides the others' work.
      double used = compilerSeconds(servers) - before;
      if (used >= 0 && used < QUIET_CORES * window) {
        return;
      }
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
