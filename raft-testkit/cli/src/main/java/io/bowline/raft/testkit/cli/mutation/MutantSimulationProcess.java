package io.bowline.raft.testkit.cli.mutation;

import io.bowline.raft.testkit.cli.ChildJvm;
import io.bowline.raft.testkit.cli.SeededBugSimulationProcess;
import java.util.Arrays;
import java.util.concurrent.BlockingQueue;

/**
 * Main class of a child JVM whose classes contain many mutants, all disabled at first. It enables
 * the mutant that the parent process requests and runs simulations on it.
 */
public final class MutantSimulationProcess {
  private MutantSimulationProcess() {}

  /**
   * Runs simulations on request. The argument is the CPU seconds allowed per mutant; each input
   * line has a mutant number followed by seeds.
   */
  public static void main(String[] args) throws InterruptedException {
    BlockingQueue<String> lines = ChildJvm.listenToParent();
    double limitSeconds = Double.parseDouble(args[0]);
    while (true) { // The loop needs no exit, because this JVM halts when its parent process exits.
      String[] fields = lines.take().split(" ", -1);
      MutantSwitch.enable(Integer.parseInt(fields[0]));
      SeededBugSimulationProcess.hunt(
          Arrays.stream(fields).skip(1).mapToLong(Long::parseLong), limitSeconds);
    }
  }
}
