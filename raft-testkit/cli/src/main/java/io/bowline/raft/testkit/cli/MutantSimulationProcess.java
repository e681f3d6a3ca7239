package io.bowline.raft.testkit.cli;

import java.util.Arrays;
import java.util.concurrent.BlockingQueue;

/**
 * The child JVM that contains the switchable mutants. Enables the mutant that the parent requests
 * and runs simulations on it.
 */
final class MutantSimulationProcess {
  private MutantSimulationProcess() {}

  /**
   * Runs simulations on request. The argument is the CPU seconds allowed per mutant; each input
   * line has a mutant number followed by seeds.
   */
  public static void main(String[] args) throws InterruptedException {
    BlockingQueue<String> lines = ChildJvm.listenToParent();
    double limitSeconds = Double.parseDouble(args[0]);
    while (true) { // the JVM halts when the parent exits
      String[] fields = lines.take().split(" ", -1);
      MutantSwitch.enable(Integer.parseInt(fields[0]));
      SeededBugSimulationProcess.hunt(
          Arrays.stream(fields).skip(1).mapToLong(Long::parseLong), limitSeconds);
    }
  }
}
