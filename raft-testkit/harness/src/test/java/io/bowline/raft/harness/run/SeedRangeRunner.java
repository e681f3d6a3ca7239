package io.bowline.raft.harness.run;

import io.bowline.raft.testkit.RunPlan;
import io.bowline.raft.testkit.RunReport;
import io.bowline.raft.testkit.simulation.SimulationFailure;
import java.io.IOException;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import java.util.function.BiConsumer;
import java.util.stream.LongStream;

/// Runs one simulation for each seed in a range. On failure, writes a trace file and reports the
/// command that replays the run. `-Dseed=0x5DEE` selects a single seed.
final class SeedRangeRunner {
  private final String test;

  SeedRangeRunner(Class<?> test) {
    this.test = test.getSimpleName();
  }

  /// Runs the seed range in parallel, or only the seed set by `-Dseed`.
  void run(long first, int count, int nodes, BiConsumer<CampaignRun, RunReport> afterwards) {
    String requestedSeed = System.getProperty("seed");
    LongStream seeds =
        requestedSeed == null
            ? LongStream.range(first, first + Integer.getInteger("seeds", count))
            : LongStream.of(Long.decode(requestedSeed));
    seeds
        .parallel()
        .forEach(seed -> {
          CampaignRun run = CampaignRun.ofOneGroup(RunPlan.of(seed).withNodes(nodes), null);
          afterwards.accept(run, requirePassed(run, seed, nodes));
        });
  }

  private RunReport requirePassed(CampaignRun run, long seed, int nodes) {
    try {
      return run.run().requirePassed();
    } catch (SimulationFailure failure) {
      throw new AssertionError(message(failure, nodes), failure);
    } catch (RuntimeException | Error e) {
      throw new AssertionError(
          String.format(Locale.ROOT, "seed 0x%X threw %s%n%s", seed, e, replayLine(seed)), e);
    }
  }

  private String message(SimulationFailure failure, int nodes) {
    return String.format(
        Locale.ROOT,
        "%s%n%s%ntrace    raft-testkit/harness/%s",
        failure.getMessage(),
        replayLine(failure.seed()),
        writeTrace(failure.seed(), nodes));
  }

  private String replayLine(long seed) {
    return String.format(
        Locale.ROOT,
        "replay   mvn -q -pl raft-testkit/harness -am test -Plong -Dtest=%s -Dseed=0x%X",
        test,
        seed);
  }

  /// Replays the seed with text tracing, which the first run omits for speed.
  private static Path writeTrace(long seed, int nodes) {
    Path file = Path.of("target", "sim", String.format(Locale.ROOT, "%X.trace", seed));
    try {
      Files.createDirectories(file.getParent());
      try (Writer text = Files.newBufferedWriter(file)) {
        CampaignRun.ofOneGroup(RunPlan.of(seed).withNodes(nodes), text).run().requirePassed();
        throw new AssertionError("seed " + seed + " failed once and passed when replayed");
      } catch (SimulationFailure _) {
        return file;
      }
    } catch (IOException e) {
      throw new java.io.UncheckedIOException(e);
    }
  }
}
