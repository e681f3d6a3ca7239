package io.bowline.raft.testkit.shrink;

import io.bowline.raft.testkit.Application;
import io.bowline.raft.testkit.RunPlan;
import io.bowline.raft.testkit.faults.FaultSchedule;
import io.bowline.raft.testkit.faults.FaultSchedule.Strike;
import io.bowline.raft.testkit.report.ReportLines;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;

/// Minimizes a failing run. It tries fewer fault kinds, nodes, clients, faults and operations, then
/// shorter and earlier faults. Each candidate plan is replayed, and kept if it fails the same
/// check. Only scheduled faults are injected; delays and event order still come from the seed. Not
/// thread-safe.
public final class Shrinker {
  /// The maximum number of simulation runs spent on minimizing one failure.
  public static final int MAX_REPLAYS = 500;

  private static final int SEEDS_FOR_FEWER_NODES = 8;

  private final CampaignFailure found;
  private final Function<RunPlan, ReplayResult> replayer;
  private final BooleanSupplier isOutOfTime;
  private final Consumer<String> progress;
  private final Set<String> tried = new LinkedHashSet<>();
  private int maxReplays;
  private RunPlan smallest;
  private CampaignFailure failure;
  private long operations;
  private int replays;

  /// Creates a shrinker for a failure with a user-supplied service.
  ///
  /// @param maxReplays the maximum number of replays, capped at [#MAX_REPLAYS]
  /// @param isOutOfTime asked after each candidate; true ends the search
  public Shrinker(
      CampaignFailure found,
      Application<?, ?> application,
      int maxReplays,
      BooleanSupplier isOutOfTime) {
    this(
        found,
        plan -> ReplayResult.of(plan, application),
        Math.min(maxReplays, MAX_REPLAYS),
        isOutOfTime,
        _ -> {});
  }

  /// Creates a shrinker that runs each plan with `replayer`.
  ///
  /// @param progress receives one line per replay
  public Shrinker(
      CampaignFailure found, Function<RunPlan, ReplayResult> replayer, Consumer<String> progress) {
    this(found, replayer, MAX_REPLAYS, () -> false, progress);
  }

  private Shrinker(
      CampaignFailure found,
      Function<RunPlan, ReplayResult> replayer,
      int maxReplays,
      BooleanSupplier isOutOfTime,
      Consumer<String> progress) {
    this.isOutOfTime = isOutOfTime;
    this.found = found;
    this.replayer = replayer;
    this.maxReplays = maxReplays;
    this.progress = progress;
    this.smallest = found.plan();
    this.failure = found;
  }

  /// The result of shrinking.
  ///
  /// @param failure the failure and plan of the smallest failing run
  /// @param strikesBefore the number of faults in the original run, without its calm periods
  /// @param replays the number of replays performed
  /// @param reproduced false if the run had many groups or is not deterministic, in which case the
  ///   plan is unchanged
  public record Shrunk(
      CampaignFailure failure, int strikesBefore, int replays, boolean reproduced) {}

  /// Shrinks the plan until no step reduces it further or the replay limit is reached.
  public Shrunk shrink() {
    replays++;
    ReplayResult first = replayer.apply(found.plan());
    RunPlan recorded = first.recorded();
    FaultSchedule schedule = recorded.schedule();
    if (schedule == null) {
      return new Shrunk(found, 0, replays, false);
    }
    operations = first.operations();
    int strikes = ReportLines.faultCount(recorded);
    if (!tryCandidate(recorded, "the recorded faults")) {
      return new Shrunk(found, strikes, replays, false);
    }
    String before;
    do {
      before = PlanFile.format(smallest);
      dropKinds();
      dropMachines();
      dropFaults();
      dropOperations();
      shortenFaults();
      moveFaultsEarlier();
    } while (!before.equals(PlanFile.format(smallest)) && replays < maxReplays);
    return new Shrunk(failure, strikes, replays, true);
  }

  // ---- Shrinking steps

  private void dropKinds() {
    Set<String> kinds = new TreeSet<>();
    scheduledFaults().forEach(strike -> kinds.add(strike.fault().kind()));
    for (String kind : kinds) {
      List<Strike> rest =
          scheduledFaults().stream().filter(strike -> !strike.fault().kind().equals(kind)).toList();
      tryCandidate(withFaults(rest), "without " + kind);
    }
  }

  /// Tries to reproduce the failure with fewer nodes and clients. Each size is tried with several
  /// seeds, because changing the size also changes the random delays and timeouts.
  private void dropMachines() {
    for (int nodes = 1; nodes < smallest.nodes(); nodes++) {
      for (int other = 0; other < SEEDS_FOR_FEWER_NODES; other++) {
        RunPlan fewer =
            withFaults(faultsWithin(nodes, smallest.clients()))
                .withNodes(nodes)
                .withSeed(found.plan().seed() + other);
        if (tryCandidate(fewer, nodes + " nodes")) {
          nodes = smallest.nodes();
          break;
        }
      }
    }
    for (int clients = 1; clients < smallest.clients(); clients++) {
      RunPlan fewer = withFaults(faultsWithin(smallest.nodes(), clients)).withClients(clients);
      if (tryCandidate(fewer, clients + " clients")) {
        break;
      }
    }
  }

  /// Returns the faults whose targets exist in a cluster of the given size.
  private List<Strike> faultsWithin(int nodes, int clients) {
    return scheduledFaults().stream()
        .filter(strike -> FaultTargets.allWithin(strike, nodes, clients))
        .toList();
  }

  /// Removes ever smaller chunks of the fault schedule (Zeller's delta debugging, ddmin).
  private void dropFaults() {
    int parts = 2;
    while (!scheduledFaults().isEmpty() && replays < maxReplays) {
      List<Strike> all = scheduledFaults();
      int size = Math.max(1, all.size() / parts);
      boolean dropped = false;
      for (int from = 0; from < all.size() && !dropped; from += size) {
        List<Strike> rest = new ArrayList<>(all.subList(0, from));
        rest.addAll(all.subList(Math.min(all.size(), from + size), all.size()));
        RunPlan fewer = withFaults(rest);
        dropped = tryCandidate(fewer, ReportLines.faultCount(fewer) + " faults");
      }
      if (dropped) {
        parts = Math.max(2, parts - 1);
      } else if (size == 1) {
        return;
      } else {
        parts = Math.min(all.size(), parts * 2);
      }
    }
  }

  private void dropOperations() {
    long limit = Math.min(operations, smallest.maxOperations());
    for (long count = 0; count < limit; count = count == 0 ? 1 : count * 2) {
      if (tryCandidate(smallest.withMaxOperations(count), count + " operations")) {
        break;
      }
    }
    long low = smallest.maxOperations() == Long.MAX_VALUE ? 0 : smallest.maxOperations() / 2;
    while (low + 1 < Math.min(limit, smallest.maxOperations()) && replays < maxReplays) {
      long middle = (low + Math.min(limit, smallest.maxOperations())) / 2;
      if (!tryCandidate(smallest.withMaxOperations(middle), middle + " operations")) {
        low = middle;
      }
    }
  }

  private void shortenFaults() {
    for (int i = 0; i < scheduledFaults().size(); i++) {
      for (int divisor : new int[] {100, 10, 2}) {
        Strike strike = scheduledFaults().get(i);
        Strike shorter =
            new Strike(strike.atNanos(), strike.fault(), strike.lengthNanos() / divisor);
        if (tryCandidate(replacing(i, _ -> shorter), shorter.toString())) {
          break;
        }
      }
    }
  }

  /// Shortens the run by moving each fault, and all faults after it, earlier.
  private void moveFaultsEarlier() {
    for (int i = 0; i < scheduledFaults().size(); i++) {
      long before = i == 0 ? 0 : scheduledFaults().get(i - 1).atNanos();
      for (int divisor : new int[] {10, 2}) {
        long gap = scheduledFaults().get(i).atNanos() - before;
        long saved = gap - gap / divisor;
        int from = i;
        List<Strike> moved = new ArrayList<>(scheduledFaults());
        moved.subList(from, moved.size()).replaceAll(strike -> earlier(strike, saved));
        if (saved > 0 && tryCandidate(withFaults(moved), "fault " + (i + 1) + " earlier")) {
          break;
        }
      }
    }
  }

  private static Strike earlier(Strike strike, long nanos) {
    return new Strike(strike.atNanos() - nanos, strike.fault(), strike.lengthNanos());
  }

  // ---- Replaying candidate plans

  private List<Strike> scheduledFaults() {
    FaultSchedule schedule = smallest.schedule();
    return schedule == null ? List.of() : schedule.strikes();
  }

  private RunPlan withFaults(List<Strike> strikes) {
    return smallest.withSchedule(new FaultSchedule(strikes));
  }

  private RunPlan replacing(int at, Function<Strike, Strike> change) {
    List<Strike> changed = new ArrayList<>(scheduledFaults());
    changed.set(at, change.apply(changed.get(at)));
    return withFaults(changed);
  }

  /// Runs a simplified plan. If it fails the same check as the original run, makes it the smallest
  /// known failing plan and returns true.
  private boolean tryCandidate(RunPlan plan, String description) {
    if (replays >= maxReplays || !tried.add(PlanFile.format(plan))) {
      return false;
    }
    replays++;
    ReplayResult replay = replayer.apply(plan);
    CampaignFailure seen = replay.failure();
    boolean same = seen != null && seen.check().equals(found.check());
    if (seen != null && same) {
      smallest = plan;
      failure = seen;
      operations = Math.min(operations, replay.operations());
    }
    progress.accept(
        String.format(
            Locale.ROOT,
            "replay %d of at most %d: %s: %s; now %d nodes, %d clients, %d faults",
            replays,
            maxReplays,
            description,
            same ? "reproduced" : "not reproduced",
            smallest.nodes(),
            smallest.clients(),
            ReportLines.faultCount(smallest)));
    if (isOutOfTime.getAsBoolean()) {
      maxReplays = replays;
    }
    return same;
  }
}
