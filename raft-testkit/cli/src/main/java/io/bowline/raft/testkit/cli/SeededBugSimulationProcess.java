package io.bowline.raft.testkit.cli;

import io.bowline.raft.testkit.campaign.Campaign;
import io.bowline.raft.testkit.campaign.CampaignFailure;
import io.bowline.raft.testkit.cli.mutation.MutantSwitch;
import java.lang.management.ManagementFactory;
import java.util.Locale;
import java.util.PrimitiveIterator;
import java.util.stream.LongStream;

/**
 * Main class of a child JVM whose classes contain a deliberately injected bug. For each range of
 * seeds, it runs simulations until one fails, and reports to the parent process. Time limits are in
 * CPU time, so machine load does not affect the result.
 */
public final class SeededBugSimulationProcess {
  static final String ALIVE = "alive";
  public static final String FOUND = "found";
  public static final String NOTHING = "nothing";

  private SeededBugSimulationProcess() {}

  /**
   * Runs the simulations. The arguments are the CPU seconds allowed per seed range, then the first
   * seed of each range.
   */
  public static void main(String[] args) {
    ChildJvm.listenToParent();
    double limitSeconds = Double.parseDouble(args[0]);
    for (int i = 1; i < args.length; i++) {
      hunt(LongStream.range(Long.parseLong(args[i]), Long.MAX_VALUE), limitSeconds);
    }
    System.exit(0);
  }

  /**
   * Runs one simulation per seed until a check fails or the time limit passes. For mutation
   * testing, it also tells the parent process which mutants' code each run executed.
   */
  public static void hunt(LongStream seeds, double limitSeconds) {
    double began = cpuSeconds();
    long runs = 0;
    for (PrimitiveIterator.OfLong all = seeds.iterator();
        all.hasNext() && cpuSeconds() - began < limitSeconds; ) {
      long seed = all.nextLong();
      runs++;
      CampaignFailure failure = Campaign.builder().seeds(seed, seed).run().failure();
      if (failure != null) {
        report(FOUND, runs, cpuSeconds() - began, failure.check(), firstLine(failure));
        return;
      }
      report(ALIVE, runs, cpuSeconds() - began, "", String.join(",", MutantSwitch.takeReached()));
    }
    report(NOTHING, runs, cpuSeconds() - began, "", "");
  }

  private static double cpuSeconds() {
    return ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime() / 1e9;
  }

  private static String firstLine(CampaignFailure failure) {
    return failure.message().lines().findFirst().orElse("").replace('\t', ' ');
  }

  private static void report(
      String what, long seeds, double seconds, String check, String message) {
    String time = String.format(Locale.ROOT, "%.3f", seconds);
    ChildJvm.sendToParent(what, Long.toString(seeds), time, check, message);
  }
}
