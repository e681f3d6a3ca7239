package io.bowline.raft.harness.campaign;

import io.bowline.raft.harness.run.CampaignRun;
import io.bowline.raft.testkit.RunPlan;
import io.bowline.raft.testkit.RunReport;
import io.bowline.raft.testkit.shrink.CampaignFailure;
import io.bowline.raft.testkit.simulation.FaultArea;
import io.bowline.raft.testkit.simulation.RunObserver;
import io.bowline.raft.testkit.simulation.SimulationFailure;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// Runs one simulation per seed until the seed range is exhausted, the time limit expires or a
/// check fails. Runs share no state, so running them on several threads does not affect their
/// results.
public final class Campaign {
  private static final long PROGRESS_INTERVAL_NANOS = 200_000_000L;

  private final Builder settings;
  private final RunPlan template;
  private final CampaignTotals totals;
  private final long started = System.nanoTime();
  private long next;
  private long lastProgressAt = started;
  private @Nullable CampaignFailure failure;

  private Campaign(Builder settings) {
    this.settings = settings;
    this.template = RunPlan.of(settings.first).withNodes(settings.nodes).withAreas(settings.areas);
    this.totals = new CampaignTotals(settings.first, RequiredCoverage.of(template));
    this.next = settings.first;
  }

  /// Returns a builder with all faults enabled, random cluster sizes and one worker. The caller
  /// chooses the seeds.
  public static Builder builder() {
    return new Builder();
  }

  /// Collects the settings of a campaign.
  public static final class Builder {
    private long first;
    private long last;
    private @Nullable Duration time;
    private Set<FaultArea> areas = EnumSet.allOf(FaultArea.class);
    private int nodes;
    private int workers = 1;
    private Consumer<CampaignProgress> progress = _ -> {};

    private @Nullable Consumer<CampaignFailure> failures;

    private Function<RunPlan, RunReport> runner =
        plan -> new CampaignRun(plan, RunObserver.NONE).run();

    private Builder() {}

    /// Replaces the simulator, so that a test can make chosen seeds fail.
    Builder runner(Function<RunPlan, RunReport> replacement) {
      runner = replacement;
      return this;
    }

    /// Sets the inclusive range of seeds to run.
    ///
    /// @throws IllegalArgumentException if the range is empty
    public Builder seeds(long from, long to) {
      if (to < from) {
        throw new IllegalArgumentException("the seed range " + from + ".." + to + " is empty");
      }
      first = from;
      last = to;
      time = null;
      return this;
    }

    /// Runs consecutive seeds starting at `from`. No new run starts after the given wall-clock
    /// time.
    public Builder during(long from, Duration atMost) {
      first = from;
      last = Long.MAX_VALUE;
      time = atMost;
      return this;
    }

    /// Sets the categories of fault to inject. By default, all are enabled.
    public Builder areas(Set<FaultArea> enabledAreas) {
      areas = EnumSet.copyOf(enabledAreas);
      return this;
    }

    /// Sets the number of voters, 1 to 7. By default, each seed chooses it.
    public Builder nodes(int count) {
      nodes = count;
      return this;
    }

    /// Sets the number of parallel runs, at least 1. The default is 1.
    public Builder workers(int count) {
      if (count < 1) {
        throw new IllegalArgumentException("a campaign needs at least one worker, not " + count);
      }
      workers = count;
      return this;
    }

    /// Sets a progress listener. Worker threads call it a few times per second, never concurrently.
    public Builder progress(Consumer<CampaignProgress> listener) {
      progress = listener;
      return this;
    }

    /// Makes the campaign go on after a failure. The report still holds only the failure with the
    /// lowest seed.
    ///
    /// @param listener receives every failure; worker threads call it, never concurrently
    /// @return this builder
    public Builder keepGoing(Consumer<CampaignFailure> listener) {
      failures = listener;
      return this;
    }

    /// Runs the campaign, blocks until it ends, and returns a report that includes any failure.
    public CampaignReport run() {
      return new Campaign(this).run();
    }
  }

  private CampaignReport run() {
    List<Thread> threads = new ArrayList<>();
    for (int i = 1; i < settings.workers; i++) {
      threads.add(Thread.ofPlatform().daemon().name("campaign-" + i).start(this::work));
    }
    work();
    for (Thread thread : threads) {
      join(thread);
    }
    synchronized (this) {
      settings.progress.accept(totals.progress(settings.first, settings.last, elapsed()));
      return totals.report(elapsed(), failure);
    }
  }

  private static void join(Thread thread) {
    boolean interrupted = false;
    while (thread.isAlive()) {
      try {
        thread.join();
      } catch (InterruptedException _) {
        interrupted = true;
      }
    }
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
  }

  private void work() {
    for (Long seed = nextSeed(); seed != null; seed = nextSeed()) {
      RunPlan plan = template.withSeed(seed);
      try {
        RunReport report = settings.runner.apply(plan);
        SimulationFailure seen = report.failure();
        recordResult(report, seen == null ? null : CampaignFailure.of(plan, seen));
      } catch (RuntimeException | Error thrown) {
        recordResult(null, CampaignFailure.uncaught(plan, thrown));
      }
    }
  }

  /// Returns the next seed, or null if none is left, the time is up or a failure ends the campaign.
  private synchronized @Nullable Long nextSeed() {
    Duration time = settings.time;
    boolean timeIsUp = time != null && elapsed() >= time.toNanos();
    boolean stops = failure != null && settings.failures == null;
    return stops || timeIsUp || next > settings.last ? null : Long.valueOf(next++);
  }

  /// Records a finished run. If several parallel runs fail, keeps the failure with the lowest seed,
  /// so that the result is the same as with a single worker.
  private synchronized void recordResult(
      @Nullable RunReport report, @Nullable CampaignFailure found) {
    if (report != null) {
      totals.add(report);
    }
    if (found != null && settings.failures != null) {
      settings.failures.accept(found);
    }
    CampaignFailure before = failure;
    if (found != null && (before == null || found.plan().seed() < before.plan().seed())) {
      failure = found;
    }
    long now = System.nanoTime();
    if (now - lastProgressAt >= PROGRESS_INTERVAL_NANOS) {
      lastProgressAt = now;
      settings.progress.accept(totals.progress(settings.first, settings.last, elapsed()));
    }
  }

  private long elapsed() {
    return System.nanoTime() - started;
  }
}
