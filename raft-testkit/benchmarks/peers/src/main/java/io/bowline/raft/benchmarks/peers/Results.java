package io.bowline.raft.benchmarks.peers;

import io.bowline.raft.benchmarks.measure.PerformanceTargetChecker;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.function.Function;
import java.util.function.ToDoubleFunction;
import java.util.stream.Stream;

/// Collects the windows, and prints them as tables. A figure is the median over the rounds, with
/// the lowest and highest value. A ratio compares windows of the same round, so that a drift in the
/// machine's speed affects both sides.
final class Results {
  private static final Set<Peer> RAFT_PEERS =
      EnumSet.of(Peer.RATIS_EAGER, Peer.RATIS, Peer.RATIS_BATCHED, Peer.JRAFT, Peer.AERON);
  private static final List<Peer> BASELINES =
      Stream.of(Peer.values()).filter(Peer::isBaseline).toList();

  private static final double MIN_BASELINE_RATIO = 0.95;

  private final List<Window> windows = new ArrayList<>();

  void add(Window window) {
    windows.add(window);
  }

  /// Returns the system's median rate, or 0 if it was not measured.
  double rate(Peer system, Workload workload) {
    List<Window> all = of(system, workload);
    return all.isEmpty() ? 0 : median(all, Window::rate);
  }

  /// Prints the figures of the systems of one kind.
  void printFigures(Peer.Kind kind) {
    Peer own = kind.reference();
    System.out.printf(
        "%n| Workload | System | Calls/s | %1$s / system | p99 ms | Mean server CPU us/call"
            + " | Leader CPU us/call | Leader CPU: %1$s / system | Leader reads and writes/call"
            + " | Entries/append | JIT cores | Failed |%n|---|---|%2$s%n",
        own.title, "--:|".repeat(10));
    for (Workload workload : Workload.values()) {
      for (Peer system : Peer.values()) {
        List<Window> all = of(system, workload);
        if (system.kind == kind && !all.isEmpty()) {
          System.out.printf(
              Locale.ROOT,
              "| %s | %s | %s | %s | %s | %.1f | %.1f | %s | %.2f | %s | %.2f | %d |%n",
              workload.title,
              system.title + (isBestRatis(system, workload) ? " (best setting)" : ""),
              range("%,.0f", all.stream().map(Window::rate).toList()),
              system == own || workload.isPaced()
                  ? ""
                  : range("%.2f", ratios(own, system, workload, Window::rate)),
              range("%.1f", all.stream().map(Window::p99Millis).toList()),
              // A median would leave out compactions, which follow only a few of the windows.
              all.stream().mapToDouble(Window::cpuMicros).average().orElseThrow(),
              median(all, Window::leaderCpuMicros),
              system == own
                  ? ""
                  : range("%.2f", ratios(own, system, workload, Window::leaderCpuMicros)),
              median(all, Window::leaderSystemCalls),
              range(
                  "%.1f",
                  all.stream().map(Window::entriesPerAppend).filter(Double::isFinite).toList()),
              median(all, Window::compilerCores),
              all.stream().mapToLong(Window::failed).sum());
        }
      }
    }
  }

  private boolean isBestRatis(Peer system, Workload workload) {
    return system.isRatis()
        && Stream.of(Peer.values())
            .noneMatch(other -> other.isRatis() && rate(other, workload) > rate(system, workload));
  }

  /// Prints the targets whose systems were measured.
  void printTargets() {
    System.out.printf("%n| Measure | Ratio | Target | |%n|---|--:|--:|---|%n");
    for (Workload workload : Peer.BANK.workloads()) {
      printRateTarget(Peer.BANK, Peer.ETCD_TLS, workload, 1);
    }
    for (Workload workload : List.of(Workload.PUT, Workload.GET, Workload.WATCHED_PUT)) {
      printRateTarget(Peer.METADATA, Peer.ETCD, workload, 2);
    }
    for (Workload workload : List.of(Workload.PACED_PUT, Workload.PACED_GET)) {
      printCostTarget("p99", Peer.METADATA, Peer.ETCD, workload, Window::p99Millis);
    }
    printRateTarget(Peer.BOWLINE, Peer.PLAIN, Workload.SMALL_1, 0.85);
    for (Workload workload : EnumSet.range(Workload.CONNECTIONS_WRITE, Workload.THREADS_READ)) {
      double target =
          switch (workload) {
            case VIRTUAL_WRITE, FOLLOWER_WRITE -> 2;
            case VIRTUAL_MIXED -> 1.8;
            case CONNECTIONS_WRITE -> 1.6;
            case MANY_CONNECTIONS_WRITE -> 1.25;
            case CONNECTIONS_READ -> 1.15;
            default -> 1.2;
          };
      printRateTarget(Peer.BOWLINE, Peer.JRAFT, workload, target);
    }
    printWorstCell();
    printRateTarget(Peer.GROUPS, Peer.BOWLINE, Workload.SMALL_1024, 0.35);
    printRateTarget(Peer.GROUPS, Peer.BOWLINE, Workload.LARGE_1024, 0.5);
    printTarget(
        "64 groups / one group, 32 B x 16 for each group",
        ratios(
            of(Peer.GROUPS, Workload.SMALL_1024),
            of(Peer.BOWLINE, Workload.SMALL_16),
            Window::rate),
        1,
        true);
    for (Peer baseline : BASELINES) {
      for (Workload workload : baseline.workloads()) {
        printCostTarget(
            "Server CPU time", baseline.kind.reference(), baseline, workload, Window::cpuMicros);
      }
    }
  }

  /// Returns the workloads that were too slow against the baseline in every round. With five
  /// rounds, noise alone does that to an acceptable workload at most once in 32 comparisons.
  List<String> regressions() {
    List<String> titles = new ArrayList<>();
    for (Peer baseline : BASELINES) {
      for (Workload workload : baseline.workloads()) {
        List<Double> ratios = ratios(baseline.kind.reference(), baseline, workload, Window::rate);
        if (!ratios.isEmpty() && Collections.max(ratios) < MIN_BASELINE_RATIO) {
          titles.add(workload.title + ", ratio " + range("%.2f", ratios));
        }
      }
    }
    return titles;
  }

  private void printWorstCell() {
    record Cell(Peer peer, Workload workload, List<Double> ratios) {}
    List<Cell> cells = new ArrayList<>();
    for (Peer peer : RAFT_PEERS) {
      for (Workload workload : peer.workloads()) {
        cells.add(new Cell(peer, workload, ratios(Peer.BOWLINE, peer, workload, Window::rate)));
      }
    }
    cells.stream()
        .filter(cell -> cell.workload().shape == Workload.Shape.ONE_CLIENT)
        .filter(cell -> !cell.ratios().isEmpty())
        .min(Comparator.comparingDouble(cell -> PerformanceTargetChecker.median(cell.ratios())))
        .ifPresent(worst ->
            printTarget(
                "Bowline / the best peer, worst cell with one client (%s, %s)"
                    .formatted(worst.peer().title, worst.workload().title),
                worst.ratios(),
                1.5,
                true));
  }

  private void printRateTarget(Peer system, Peer other, Workload workload, double min) {
    printTarget(
        system.title + " / " + other.title + ", " + workload.title,
        ratios(system, other, workload, Window::rate),
        min,
        true);
  }

  private void printCostTarget(
      String name, Peer system, Peer other, Workload workload, ToDoubleFunction<Window> cost) {
    printTarget(
        name + ": " + system.title + " / " + other.title + ", " + workload.title,
        ratios(system, other, workload, cost),
        1,
        false);
  }

  private static void printTarget(
      String measure, List<Double> ratios, double target, boolean isMinimum) {
    if (!ratios.isEmpty()) {
      double ratio = PerformanceTargetChecker.median(ratios);
      System.out.printf(
          Locale.ROOT,
          "| %s | %s | %.2f or %s | %s |%n",
          measure,
          range("%.2f", ratios),
          target,
          isMinimum ? "more" : "less",
          (isMinimum ? ratio >= target : ratio <= target) ? "met" : "MISSED");
    }
  }

  private List<Window> of(Peer system, Workload workload) {
    return windows.stream().filter(w -> w.system() == system && w.workload() == workload).toList();
  }

  private List<Double> ratios(
      Peer system, Peer other, Workload workload, ToDoubleFunction<Window> figure) {
    return ratios(of(system, workload), of(other, workload), figure);
  }

  private static List<Double> ratios(
      List<Window> own, List<Window> others, ToDoubleFunction<Window> figure) {
    List<Double> ratios = new ArrayList<>();
    for (Window first : own) {
      others.stream()
          .filter(second -> second.round() == first.round())
          .forEach(
              second -> ratios.add(figure.applyAsDouble(first) / figure.applyAsDouble(second)));
    }
    return ratios;
  }

  private static double median(List<Window> all, Function<Window, Double> figure) {
    return PerformanceTargetChecker.median(all.stream().map(figure).toList());
  }

  private static String range(String format, List<Double> values) {
    return values.isEmpty()
        ? ""
        : String.format(
            Locale.ROOT,
            "%1$s (%1$s to %1$s)".formatted(format),
            PerformanceTargetChecker.median(values),
            Collections.min(values),
            Collections.max(values));
  }
}
