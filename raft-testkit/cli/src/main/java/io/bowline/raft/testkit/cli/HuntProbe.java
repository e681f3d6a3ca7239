package io.bowline.raft.testkit.cli;

import io.bowline.raft.testkit.campaign.Campaign;
import io.bowline.raft.testkit.campaign.CampaignFailure;
import java.lang.management.ManagementFactory;
import java.util.Locale;
import java.util.PrimitiveIterator;
import java.util.stream.LongStream;

/**
 * The child JVM that contains a seeded bug. Runs the default campaign on each seed block until the
 * first failure, and reports to the parent. Limits are in CPU time, so machine load does not affect
 * the result.
 */
final class HuntProbe {
  static final String ALIVE = "alive";
  static final String FOUND = "found";
  static final String NOTHING = "nothing";

  private HuntProbe() {}

  /** Takes the CPU seconds per block, followed by the first seed of each block. */
  public static void main(String[] args) {
    ChildJvm.listen();
    double most = Double.parseDouble(args[0]);
    for (int i = 1; i < args.length; i++) {
      hunt(LongStream.range(Long.parseLong(args[i]), Long.MAX_VALUE), most);
    }
    System.exit(0);
  }

  /**
   * Runs seeds until a check fails or the time limit passes. Reports the mutants that each run
   * reaches.
   */
  static void hunt(LongStream seeds, double most) {
    double began = seconds();
    long runs = 0;
    for (PrimitiveIterator.OfLong all = seeds.iterator();
        all.hasNext() && seconds() - began < most; ) {
      long seed = all.nextLong();
      runs++;
      CampaignFailure failure = Campaign.builder().seeds(seed, seed).run().failure();
      if (failure != null) {
        say(FOUND, runs, seconds() - began, failure.check(), firstLine(failure));
        return;
      }
      say(ALIVE, runs, seconds() - began, "", String.join(",", MutantSwitch.takeReached()));
    }
    say(NOTHING, runs, seconds() - began, "", "");
  }

  private static double seconds() {
    return ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime() / 1e9;
  }

  private static String firstLine(CampaignFailure failure) {
    return failure.message().lines().findFirst().orElse("").replace('\t', ' ');
  }

  private static void say(String what, long seeds, double seconds, String check, String message) {
    String time = String.format(Locale.ROOT, "%.3f", seconds);
    ChildJvm.say(what, Long.toString(seeds), time, check, message);
  }
}
