package io.bowline.raft.harness.cli;

import io.bowline.raft.harness.campaign.CampaignReport;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.function.Function;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/// The `simulate merge` command. When a range of simulation seeds was split into parts that ran on
/// several machines, it combines their results into one report.
@Command(
    name = "merge",
    mixinStandardHelpOptions = true,
    description = {
      "Merges the summaries of a campaign (a batch of simulations) that was split "
          + "with --parts.",
      "Exit code: 0 passed; 1 a check failed, a part is missing or a required "
          + "coverage point was not reached; 2 a file is not a summary of this campaign."
    })
final class MergeSummariesCommand implements Callable<Integer> {
  @Parameters(paramLabel = "DIR", description = "Directory that contains the summaries.")
  Path directory = Path.of("");

  @Spec CommandLine.Model.CommandSpec spec = CommandLine.Model.CommandSpec.create();

  @Override
  public Integer call() {
    List<SeedRangeSummary> parts;
    try {
      parts = read();
    } catch (IOException e) {
      spec.commandLine().getErr().println(e.getMessage());
      return 2;
    }
    CampaignReport sum = sum(parts);
    System.out.print(sum.format());
    List<String> problems = new ArrayList<>();
    for (int part = 0; part < parts.getFirst().parts(); part++) {
      int wanted = part;
      Optional<SeedRangeSummary> found =
          parts.stream().filter(one -> one.part() == wanted).findFirst();
      if (found.isEmpty()) {
        problems.add("part " + part + " has no summary: run it again");
      }
      found
          .map(SeedRangeSummary::failure)
          .ifPresent(failure -> problems.add("part " + wanted + ": " + failure));
    }
    problems.forEach(System.out::println);
    return problems.isEmpty() && sum.passed() ? 0 : 1;
  }

  private List<SeedRangeSummary> read() throws IOException {
    List<SeedRangeSummary> parts = new ArrayList<>();
    try (Stream<Path> files =
        Files.isDirectory(directory) ? Files.list(directory) : Stream.empty()) {
      for (Path file : files.filter(one -> one.toString().endsWith(".json")).sorted().toList()) {
        SeedRangeSummary next = SeedRangeSummary.read(file);
        if (parts.stream()
            .anyMatch(other -> !other.isSameCampaign(next) || other.part() == next.part())) {
          throw new IOException(
              file
                  + " belongs to another campaign or duplicates a part: use a separate "
                  + "directory for each campaign");
        }
        parts.add(next);
      }
    }
    if (parts.isEmpty()) {
      throw new IOException(
          directory + " holds no summary: specify the directory passed to `simulate --summary`");
    }
    return parts;
  }

  /// Combines the parts into the report that one process would have produced by running all seeds,
  /// with the same hash over all runs. The elapsed time is that of the slowest part.
  private static CampaignReport sum(List<SeedRangeSummary> parts) {
    return new CampaignReport(
        parts.getFirst().first(),
        parts.getFirst().last(),
        parts.stream().mapToLong(SeedRangeSummary::runs).sum(),
        parts.stream().mapToLong(SeedRangeSummary::simulatedNanos).sum(),
        parts.stream().mapToLong(SeedRangeSummary::events).sum(),
        parts.stream().mapToLong(SeedRangeSummary::operations).sum(),
        sum(parts, SeedRangeSummary::faults),
        sum(parts, SeedRangeSummary::marks),
        parts.stream().mapToLong(part -> Long.parseUnsignedLong(part.hash(), 16)).sum(),
        parts.stream().mapToLong(SeedRangeSummary::wallNanos).max().orElseThrow(),
        null);
  }

  private static SortedMap<String, Long> sum(
      List<SeedRangeSummary> parts, Function<SeedRangeSummary, Map<String, Long>> counts) {
    SortedMap<String, Long> sum = new TreeMap<>();
    parts.forEach(
        part -> counts.apply(part).forEach((name, count) -> sum.merge(name, count, Long::sum)));
    return sum;
  }
}
