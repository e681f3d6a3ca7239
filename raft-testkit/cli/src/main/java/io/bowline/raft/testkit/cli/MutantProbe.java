package io.bowline.raft.testkit.cli;

import java.util.Arrays;
import java.util.concurrent.BlockingQueue;

/** The process in which mutants sleep: wakes the one that its parent names, and hunts it. */
final class MutantProbe {
  private MutantProbe() {}

  /** {@code args}: seconds for each. A line of the parent has a mutant's number, then seeds. */
  public static void main(String[] args) throws InterruptedException {
    BlockingQueue<String> lines = ChildJvm.listen();
    double most = Double.parseDouble(args[0]);
    while (true) { // the parent's end is that of this process
      String[] words = lines.take().split(" ", -1);
      MutantSwitch.wake(Integer.parseInt(words[0]));
      HuntProbe.hunt(Arrays.stream(words).skip(1).mapToLong(Long::parseLong), most);
    }
  }
}
