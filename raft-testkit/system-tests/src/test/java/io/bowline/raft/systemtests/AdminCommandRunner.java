package io.bowline.raft.systemtests;

import io.bowline.raft.fixtures.ProcessCluster;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;

/// Runs membership commands on the current leader's admin console, retrying across elections.
final class AdminCommandRunner {
  private static final long RETRY_DELAY_NANOS = 20_000_000;

  private AdminCommandRunner() {}

  /// Runs a console command and returns the reply, which starts with `done`.
  ///
  /// @throws IOException if the command is rejected permanently or times out; the message includes
  ///   the last reply
  static String runOnLeader(ProcessCluster cluster, String line, Duration timeout)
      throws IOException {
    long deadline = System.nanoTime() + timeout.toNanos();
    String command = line;
    String answer;
    do {
      answer = cluster.process(cluster.awaitLeader(timeout)).ask(command, timeout).orElse("silent");
      if (answer.startsWith("done")) {
        return answer;
      }
      if (answer.startsWith("unknown")) {
        command = line + answer.substring(answer.lastIndexOf(" --at="));
      } else if (!answer.matches("refused (NOT_LEADER|NOT_READY).*")) {
        break;
      }
      LockSupport.parkNanos(RETRY_DELAY_NANOS);
    } while (System.nanoTime() - deadline < 0);
    throw new IOException(command + ": " + answer);
  }
}
