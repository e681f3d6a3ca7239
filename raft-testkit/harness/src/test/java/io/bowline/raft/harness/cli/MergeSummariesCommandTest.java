package io.bowline.raft.harness.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests splitting a range of simulation seeds into parts, and merging the summaries that the parts
/// write.
class MergeSummariesCommandTest {
  @TempDir Path summaries;

  private static CommandOutput simulate(String... more) {
    return CommandOutput.of(
        Stream.concat(
                Stream.of("simulate", "--seeds", "1..5", "--nodes", "1", "--only", "clock"),
                Stream.of(more))
            .toArray(String[]::new));
  }

  private void run(int... parts) {
    for (int part : parts) {
      assertThat(
              simulate("--parts", "4", "--part", "" + part, "--summary", summaries.toString())
                  .exit())
          .isZero();
    }
  }

  private CommandOutput merge() {
    return CommandOutput.of("simulate", "merge", summaries.toString());
  }

  private static List<String> sums(CommandOutput output) {
    return output
        .out()
        .lines()
        .filter(line -> !line.matches("(seeds from|wall|events/s|simulated hours/min).*"))
        .toList();
  }

  @Test
  @Tag("long")
  void mergeNeedsEveryPartsSummaryAndGivesSameResultAsAnUnsplitRun() {
    run(0, 1, 3);
    CommandOutput early = merge();
    run(2);

    assertThat(early.exit()).isEqualTo(1);
    assertThat(early.out()).contains("part 2 has no summary");
    assertThat(merge().exit()).isZero();
    assertThat(sums(merge()))
        .anyMatch(line -> line.startsWith("hash of hashes"))
        .isEqualTo(sums(simulate()));
  }

  private static SeedRangeSummary summary(int part, int parts, @Nullable String failure) {
    return new SeedRangeSummary(
        1, 9, part, parts, "", 1, 1, 1, 1, new TreeMap<>(), new TreeMap<>(), "1", 1, failure);
  }

  @Test
  void mergeFailsWhenAnySummaryReportsAFailedSimulation() throws IOException {
    summary(0, 2, null).write(summaries);
    summary(1, 2, "ONE_VOTE_PER_TERM broken").write(summaries);

    assertThat(merge().exit()).isEqualTo(1);
    assertThat(merge().out()).contains("part 1: ONE_VOTE_PER_TERM broken");
  }

  @Test
  void rejectsMissingMismatchedAndMalformedSummaries() throws IOException {
    assertThat(merge().err()).contains("holds no summary");
    summary(0, 2, null).write(summaries);
    summary(1, 3, null).write(summaries);
    assertThat(merge().err()).contains("part-1.json belongs to another campaign");
    Files.writeString(summaries.resolve("part-1.json"), "{\"parts\": 2");
    assertThat(merge().err()).contains("part-1.json is not a summary");
    assertThat(merge().exit()).isEqualTo(2);
    assertThat(simulate("--parts", "4", "--part", "4").err()).contains("--part=4 of --parts=4");
  }
}
