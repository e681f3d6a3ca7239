package io.bowline.raft.cli;

import io.bowline.raft.grpc.GrpcAdmin;
import io.bowline.raft.grpc.Survey;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.ToIntFunction;
import picocli.CommandLine;
import picocli.CommandLine.Option;

/** Repeats a command that only looks. */
final class Watch {
  private static final long FOR_EVER = TimeUnit.DAYS.toSeconds(3_650);

  @Option(
      names = "--watch",
      arity = "0..1",
      fallbackValue = "-1",
      paramLabel = "SECONDS",
      description = "Again each second: for so long, or until Ctrl-C.")
  long seconds;

  /** Of a command that goes on in any case. */
  Duration span() {
    return Duration.ofSeconds(seconds > 0 ? seconds : FOR_EVER);
  }

  /** The last exit code. */
  int each(Remote remote, ToIntFunction<Survey> look) throws InterruptedException {
    long begin = System.nanoTime();
    try (GrpcAdmin admin = remote.connect()) {
      Survey unused = remote.survey(admin); // so that no handshake blurs what the clocks say
      while (true) {
        Survey survey = remote.survey(admin);
        if (seconds != 0 && !remote.isJson() && CommandLine.Help.Ansi.AUTO.enabled()) {
          System.out.print("\033[H\033[2J");
        }
        int code = look.applyAsInt(survey);
        if (seconds == 0 || System.nanoTime() - begin > span().minusSeconds(1).toNanos()) {
          return code;
        }
        Thread.sleep(1_000);
      }
    }
  }
}
