package io.bowline.raft.testkit.report;

import io.bowline.raft.testkit.RunPlan;
import io.bowline.raft.testkit.checks.FailureKind;
import io.bowline.raft.testkit.faults.CalmFault;
import io.bowline.raft.testkit.faults.FaultSchedule;
import io.bowline.raft.testkit.simulation.FaultArea;
import io.bowline.raft.testkit.simulation.SimulationFailure;
import io.bowline.raft.testkit.simulation.StorageLayout;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;

/// Formats the lines that JUnit tests, properties and the harness's campaigns have in common.
public final class ReportLines {
  private static final String HOW_TO_REPORT =
      "send this report, the test and Bowline's version to its maintainers";

  private ReportLines() {}

  /// Returns the number of faults in the plan's schedule. A calm period is not a fault.
  public static int faultCount(RunPlan plan) {
    FaultSchedule schedule = plan.schedule();
    return schedule == null
        ? 0
        : (int) schedule.strikes().stream().filter(s -> !(s.fault() instanceof CalmFault)).count();
  }

  /// Returns the line that says whether the failure accuses the service or Bowline.
  public static String suspect(Throwable failure) {
    if (!(failure instanceof SimulationFailure check)) {
      return "suspect  the code that threw the cause below. If that is Bowline's, " + HOW_TO_REPORT;
    } else if (check.check().equals(SimulationFailure.HISTORY_UNDECIDED)) {
      return "suspect  none: the search for a linearization gave up. Use fewer clients or operations";
    }
    return FailureKind.of(check) == FailureKind.SERVICE
        ? "suspect  your service or its test; see docs/guide/testing-reference.md#checks"
        : "suspect  Bowline or its simulator: " + HOW_TO_REPORT;
  }

  /// Returns the warning for a test whose run has ended before a timer was due.
  public static String pendingTimerWarning(String test, Duration untilDeadline) {
    return "WARNING: "
        + test
        + " ended with a timer that was not run. The earliest deadline was "
        + Duration.ofSeconds(untilDeadline.toSeconds())
        + " after the last command. Unless the timer recurs, shorten its delay in the test;"
        + " see docs/guide/testing.md#timers";
  }

  /// Formats source code that repeats the plan in a regression test: a `SimTest` annotation, or an
  /// [#expression] if the plan's length is not a value of its `seconds`.
  public static String source(RunPlan plan) {
    Duration length = plan.length();
    boolean fitsAnnotation =
        length == null
            || (length.toNanosPart() == 0
                && length.toSeconds() > 0
                && length.toSeconds() <= Integer.MAX_VALUE);
    return fitsAnnotation ? annotation(plan) : expression(plan);
  }

  private static String annotation(RunPlan plan) {
    StringBuilder text = new StringBuilder();
    text.append(
        String.format(
            Locale.ROOT,
            "@SimTest(seeds = 1, firstSeed = 0x%XL, nodes = %d, clients = %d",
            plan.seed(),
            plan.nodes(),
            plan.clients()));
    if (plan.layout() == StorageLayout.HOST_DIRECTORY) {
      text.append(", layout = StorageLayout.HOST_DIRECTORY");
    }
    if (plan.upgrade()) {
      text.append(", upgrade = true");
    }
    if (plan.maxOperations() < Long.MAX_VALUE) {
      text.append(", operations = ").append(literal(plan.maxOperations()));
    }
    if (plan.length() != null) {
      text.append(", seconds = ").append(plan.length().toSeconds());
    }
    // The areas matter even with a schedule, because they decide the spare machines and the ending.
    if (plan.areas().size() < FaultArea.values().length) {
      text.append(", faults = {").append(areas(plan)).append('}');
    }
    if (plan.schedule() != null) {
      text.append(", schedule = ").append(literal(plan.schedule()));
    }
    return text.append(')').toString();
  }

  /// Formats a Java expression whose value equals the plan.
  public static String expression(RunPlan plan) {
    List<String> calls = new ArrayList<>();
    calls.add(String.format(Locale.ROOT, "RunPlan.of(0x%XL)", plan.seed()));
    calls.add("withNodes(" + plan.nodes() + ")");
    calls.add("withClients(" + plan.clients() + ")");
    if (plan.areas().size() < FaultArea.values().length) {
      calls.add("withAreas(Set.of(" + areas(plan) + "))");
    }
    if (plan.layout() != null) {
      calls.add("withLayout(StorageLayout." + plan.layout() + ")");
    }
    if (plan.upgrade()) {
      calls.add("withUpgrade(true)");
    }
    if (plan.maxOperations() < Long.MAX_VALUE) {
      calls.add("withMaxOperations(" + literal(plan.maxOperations()) + ")");
    }
    if (plan.length() != null) {
      calls.add("withLength(Duration.parse(\"" + plan.length() + "\"))");
    }
    if (plan.schedule() != null) {
      calls.add("withSchedule(FaultSchedule.parse(" + literal(plan.schedule()) + "))");
    }
    return String.join("\n            .", calls);
  }

  private static String areas(RunPlan plan) {
    return plan.areas().stream()
        .map(area -> "FaultArea." + area.name())
        .collect(Collectors.joining(", "));
  }

  private static String literal(long count) {
    return count + (count > Integer.MAX_VALUE ? "L" : "");
  }

  /// An empty schedule becomes a comment, because an annotation reads "" as random faults.
  private static String literal(FaultSchedule schedule) {
    return schedule.strikes().isEmpty()
        ? "\"# no faults\""
        : "\"\"\"\n" + schedule.format().indent(16).stripTrailing() + "\"\"\"";
  }
}
