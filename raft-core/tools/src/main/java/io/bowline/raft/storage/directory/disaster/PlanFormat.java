package io.bowline.raft.storage.directory.disaster;

import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.storage.directory.disaster.SealedText.Fields;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/// Converts between a [Plan] and its [SealedText], which holds the text for the operator, the
/// choices and the reports. The decisions are not stored. A reader computes them again, and refuses
/// the file unless they give the decision lines that the operator has read. Other lines may differ
/// between releases.
public final class PlanFormat {
  private static final String COMMENT = "# ";

  private PlanFormat() {}

  /// Encodes a plan without refusals.
  public static String encode(Plan plan) {
    Choices choices = plan.choices();
    List<String> lines = new ArrayList<>();
    PlanText.of(plan).lines().forEach(line -> lines.add(COMMENT + line));
    lines.add(
        SealedText.line(
            sorted(choices.groups()),
            sorted(choices.lost()),
            sorted(choices.acceptedLosses()),
            sorted(choices.bootstrapIds()),
            choices.minTerm(),
            choices.levels(),
            choices.from(),
            choices.stopBefore()));
    plan.reports().forEach(report -> lines.addAll(ReportFormat.lines(report)));
    return SealedText.seal("plan", lines);
  }

  /// Returns whether the text begins like a plan of any release.
  public static boolean isPlan(String text) {
    return text.startsWith(SealedText.title("plan"));
  }

  private static List<String> sorted(Collection<?> values) {
    return values.stream().map(String::valueOf).sorted().toList();
  }

  /// Throws [IllegalArgumentException] unless the text is a whole plan, with the decisions of this
  /// release.
  public static Plan decode(String text) {
    List<String> all = SealedText.open("plan", "the file", text);
    List<String> lines = all.stream().filter(line -> !line.startsWith(COMMENT)).toList();
    Plan plan;
    try {
      plan = DisasterPlanner.plan(parseReports(lines), parseChoices(new Fields(lines.getFirst())));
    } catch (RuntimeException e) {
      throw new IllegalArgumentException("the plan is malformed (" + e + "): plan again", e);
    }
    Stream<String> read =
        all.stream()
            .filter(line -> line.startsWith(COMMENT))
            .map(line -> line.substring(COMMENT.length()));
    if (!plan.refusals().isEmpty()
        || !PlanText.decisionsIn(read).equals(PlanText.decisionsIn(PlanText.of(plan).lines()))) {
      throw new IllegalArgumentException(
          "this release would decide otherwise than the plan says: use the same version of bowline"
              + " on every host, and plan again. If an apply is unfinished, first finish it with the release that began it");
    }
    return plan;
  }

  private static Choices parseChoices(Fields in) {
    return new Choices(
        Set.copyOf(in.list(GroupId::of)),
        Set.copyOf(in.list(NodeId::of)),
        Set.copyOf(in.list(GroupId::of)),
        Set.copyOf(in.list(FoundingId::parse)),
        in.number(),
        in.list(Choices.Levels::parse),
        // Version 1 ends here.
        in.hasNext() ? in.optional(NodeId::of) : null,
        in.hasNext() ? in.optional(ReportFormat::parseEntry) : null);
  }

  private static List<Report> parseReports(List<String> lines) {
    List<Report> reports = new ArrayList<>();
    int start = 1;
    for (int end = start + 1; end <= lines.size(); end++) {
      if (end == lines.size() || lines.get(end).startsWith(ReportFormat.DIRECTORY + " ")) {
        reports.add(ReportFormat.parse(lines.subList(start, end)));
        start = end;
      }
    }
    return reports;
  }
}
