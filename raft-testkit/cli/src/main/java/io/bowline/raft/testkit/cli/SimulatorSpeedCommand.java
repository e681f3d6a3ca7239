package io.bowline.raft.testkit.cli;

import io.bowline.raft.testkit.campaign.Campaign;
import io.bowline.raft.testkit.campaign.CampaignFailure;
import io.bowline.raft.testkit.campaign.CampaignReport;
import io.bowline.raft.testkit.simulation.QueueAlone;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import me.tongfei.progressbar.ProgressBar;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/**
 * The {@code speed} command. It measures how many events per second the simulator processes, both
 * in full simulations and with its event queue alone, and lists the methods that use the most CPU
 * time.
 */
@Command(
    name = "speed",
    mixinStandardHelpOptions = true,
    showDefaultValues = true,
    description = {
      "Measures the simulator's speed on one worker thread.",
      "Run it on an idle machine. An extra round is profiled after the measured "
          + "rounds. Exit code: 0, or 1 if a check failed."
    })
final class SimulatorSpeedCommand implements Callable<Integer> {
  private static final double NANOS_PER_HOUR = 3_600e9;

  @Option(
      names = "--seconds",
      converter = TimeConverters.Seconds.class,
      paramLabel = "S",
      defaultValue = "60",
      description = "Duration of each round.")
  int seconds = 60;

  @Option(
      names = "--rounds",
      paramLabel = "R",
      defaultValue = "3",
      description = "Number of measured rounds.")
  int rounds = 3;

  @Option(
      names = "--first",
      paramLabel = "SEED",
      defaultValue = "1",
      description = "First seed of each round.")
  long first = 1;

  @Spec CommandLine.Model.CommandSpec spec = CommandLine.Model.CommandSpec.create();

  @Override
  public Integer call() throws IOException {
    if (seconds < 1 || rounds < 1 || first < 0) {
      String given = "--seconds=" + seconds + " --rounds=" + rounds + " --first=" + first;
      throw new CommandLine.ParameterException(
          spec.commandLine(),
          given + ": --seconds and --rounds must be at least 1, and --first at least 0");
    }
    List<CampaignReport> reports = new ArrayList<>();
    List<MethodProfiler.HotMethod> hottest;
    double queueEventsPerSecond;
    try (ProgressBar bar = ProgressBars.bar("speed", rounds + 3L, " rounds")) {
      bar.setExtraMessage("warm-up");
      reports.add(round()); // warm-up, excluded from the results below
      for (int i = 0; i < rounds; i++) {
        bar.step().setExtraMessage("round " + (i + 1));
        reports.add(round());
      }
      bar.step().setExtraMessage("profile");
      hottest = MethodProfiler.profile(this::round);
      bar.step().setExtraMessage("queue alone");
      QueueAlone.eventsPerSecond(1_000_000_000L);
      queueEventsPerSecond = QueueAlone.eventsPerSecond(3_000_000_000L);
      bar.step();
    }
    for (CampaignReport report : reports) {
      CampaignFailure failure = report.failure();
      if (failure != null) {
        System.out.println(failure.message());
        printLine("replay   simulate --replay 0x%X", failure.plan().seed());
        return 1;
      }
    }
    reports.remove(0);
    reports.forEach(SimulatorSpeedCommand::print);
    print(reports.stream().sorted(Comparator.comparing(CampaignReport::eventsPerSecond)).toList());
    printLine("queue alone  %,11.0f events/s", queueEventsPerSecond);
    hottest.forEach(frame -> printLine("%10.1f %%  %s", frame.percent(), frame.method()));
    return 0;
  }

  private CampaignReport round() {
    return Campaign.builder().during(first, Duration.ofSeconds(seconds)).run();
  }

  private static void print(CampaignReport report) {
    double simulatedSeconds = report.simulatedNanos() / 1e9;
    printLine(
        "round        %,11.0f events/s  %.2f simulated hours a minute  %.0f operations and %.0f"
            + " events a simulated second  %,d runs",
        report.eventsPerSecond(),
        report.simulatedNanos() / NANOS_PER_HOUR / (report.wallNanos() / 60e9),
        report.operations() / simulatedSeconds,
        report.events() / simulatedSeconds,
        report.runs());
  }

  private static void print(List<CampaignReport> sorted) {
    CampaignReport median = sorted.get(sorted.size() / 2);
    printLine(
        "median       %,11.0f events/s  %.2f simulated hours a minute",
        median.eventsPerSecond(),
        median.simulatedNanos() / NANOS_PER_HOUR / (median.wallNanos() / 60e9));
  }

  private static void printLine(String format, Object... arguments) {
    System.out.println(String.format(Locale.ROOT, format, arguments));
  }
}
