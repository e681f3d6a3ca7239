package io.bowline.raft.examples.lab;

import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;

/** Runs membership commands on the current leader's admin console, retrying across elections. */
public final class Operator {
  private static final long PAUSE_NANOS = 20_000_000;

  private Operator() {}

  /**
   * Runs a console command and returns the reply, which starts with {@code done}.
   *
   * @throws IOException if the command is rejected permanently or times out; the message includes
   *     the last reply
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
