package io.bowline.raft.testkit.jqwik;

import io.bowline.raft.testkit.Application;
import io.bowline.raft.testkit.RunPlan;
import io.bowline.raft.testkit.checks.model.CommandRecorder;
import io.bowline.raft.testkit.report.CommandReport;
import io.bowline.raft.testkit.report.Replays;
import io.bowline.raft.testkit.report.ReportLines;
import io.bowline.raft.testkit.shrink.CampaignFailure;
import io.bowline.raft.testkit.shrink.Drawing;
import io.bowline.raft.testkit.shrink.Repetition;
import io.bowline.raft.testkit.simulation.SimulationFailure;
import java.io.IOException;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// The failure of one try of a property. It carries what a replay needs, because jqwik discards
/// most failures, and only the final one is worth a search or a picture.
final class PropertyFailure extends AssertionError {
  private static final long serialVersionUID = 1L;

  private record Run(
      RunPlan plan, Application<?, ?> application, SimulationFailure violation, String replay) {
    String suspect() {
      return "\n" + ReportLines.suspect(violation);
    }
  }

  private final transient Run run;

  /// Null if no list can explain the failure, or if the search has been done.
  private transient @Nullable CommandReport<?, ?> commands;

  /// Changes once, because jqwik lets only a registered hook replace a property's failure.
  private volatile String message;

  private PropertyFailure(String message, Run run, @Nullable CommandReport<?, ?> commands) {
    super(message, run.violation);
    this.message = message;
    this.run = run;
    this.commands = commands;
  }

  /// Creates the failure of a run, without calling the user's code.
  ///
  /// @param recorded the plan with the run's faults, for the replay line
  static PropertyFailure of(
      RunPlan plan,
      RunPlan recorded,
      Application<?, ?> application,
      SimulationFailure violation,
      CommandRecorder recorder) {
    String replay = "\nreplay   " + ReportLines.source(recorded);
    Run run = new Run(plan, application, violation, replay);
    return new PropertyFailure(
        violation.getMessage() + run.suspect() + replay,
        run,
        CommandReport.of(application, violation, recorder).orElse(null));
  }

  /// Replays the run, and returns whether it is deterministic.
  boolean repeats() {
    SimulationFailure seen = run.violation;
    var found = new CampaignFailure(run.plan, seen.check(), seen.step(), summary());
    return Replays.silently(() -> Repetition.holds(found, run.application));
  }

  @Override
  public String getMessage() {
    return message;
  }

  /// Puts a list of commands at the start of the message, if they alone repeat the failure. A
  /// replay may differ only because the try has ended, so without a list the message stays as it
  /// is.
  PropertyFailure addCommands() {
    if (commands != null) {
      boolean repeats = repeats();
      String diagnosis = (repeats ? "" : "\n" + Repetition.DOES_NOT_REPEAT) + run.suspect();
      search(repeats, diagnosis).ifPresent(list -> message = list + run.replay);
    }
    return this;
  }

  /// Returns the report for a run that is not deterministic.
  AssertionError asUnrepeatable() {
    return new AssertionError(describeUnrepeatable(), run.violation);
  }

  /// Draws the run, and returns the complete report.
  AssertionError withPicture(String name) {
    String picture = Replays.silently(() -> writeDiagram(name));
    return new AssertionError(
        getMessage() + "\npicture  of the run in the replay line: " + picture, run.violation);
  }

  private String describeUnrepeatable() {
    return search(false, "\n" + Repetition.DOES_NOT_REPEAT)
        .orElse(Repetition.DOES_NOT_REPEAT + "\nthis time " + summary());
  }

  private Optional<String> search(boolean repeats, String diagnosis) {
    Optional<CommandReport<?, ?>> report = Optional.ofNullable(commands);
    commands = null;
    return Replays.silently(() -> report.flatMap(one -> one.search(repeats, diagnosis)));
  }

  private String summary() {
    return String.valueOf(run.violation.getMessage());
  }

  private String writeDiagram(String name) {
    try {
      return Drawing.of(name, run.plan, run.application).toAbsolutePath().toString();
    } catch (IOException e) {
      return "not written: " + e;
    }
  }
}
