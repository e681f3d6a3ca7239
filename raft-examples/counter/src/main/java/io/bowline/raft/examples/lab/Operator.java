package io.bowline.raft.examples.lab;

import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;

/** Changes the members of a cluster as a person would: at whoever leads, until it is answered. */
public final class Operator {
  private static final long PAUSE_NANOS = 20_000_000;

  private Operator() {}

  /**
   * Says that line to the leader's process; its answer, which begins with {@code done}.
   *
   * @throws IOException with the answer, if it is refused for good or not done in time
   */
  public static String wish(LocalCluster cluster, String line, Duration patience)
      throws IOException {
    long deadline = System.nanoTime() + patience.toNanos();
    String asked = line;
    String answer;
    do {
      answer = cluster.process(cluster.awaitLeader(patience)).ask(asked, patience).orElse("silent");
      if (answer.startsWith("done")) {
        return answer;
      }
      if (answer.startsWith("unknown")) {
        asked = line + answer.substring(answer.lastIndexOf(" --at="));
      } else if (!answer.matches("refused (NOT_LEADER|NOT_READY).*")) {
        break;
      }
      LockSupport.parkNanos(PAUSE_NANOS);
    } while (System.nanoTime() - deadline < 0);
    throw new IOException(asked + ": " + answer);
  }
}
