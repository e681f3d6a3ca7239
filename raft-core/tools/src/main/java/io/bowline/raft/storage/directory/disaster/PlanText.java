package io.bowline.raft.storage.directory.disaster;

import io.bowline.raft.logging.ControlCharacters;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.storage.directory.disaster.Source.Kind;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Describes a plan for the operator, with one fact on each line.
public final class PlanText {
  private static final Pattern DECISION =
      Pattern.compile("(recovers|restores|leaves|DROPS|GIVES UP|FIRST COPY) .*", Pattern.DOTALL);

  private final StringBuilder text = new StringBuilder();

  private PlanText() {}

  /// Describes the decisions, or else the questions that the operator must answer first.
  public static String of(Plan plan) {
    PlanText out = new PlanText();
    plan.reports().forEach(out::addReport);
    if (plan.refusals().isEmpty()) {
      plan.decisions().forEach(out::addDecision);
      plan.decisions().forEach(out::addTransfer);
      plan.warnings().forEach(warning -> out.add("warning", warning));
      out.addOldVoters(plan);
      out.addVerdicts(plan.verdicts());
    }
    plan.refusals().forEach(refusal -> out.add("REFUSED", refusal));
    return out.text.toString();
  }

  /// Returns the lines that state a decision. [PlanFormat] compares them with those of earlier
  /// releases, so their text must not change. The result omits the last kept entry, which older
  /// plans lack, and which the line `DROPS` implies.
  static List<String> decisionsIn(Stream<String> lines) {
    return lines
        .map(String::strip)
        .filter(DECISION.asMatchPredicate())
        .map(line -> line.replaceFirst(" up to \\d+@\\d+, from ", ", from "))
        .toList();
  }

  private void addReport(Report report) {
    Directory directory = report.directory();
    String counts =
        Stream.of(Kind.values())
            .map(kind -> count(kind, report.sources()))
            .collect(Collectors.joining(", "));
    add(
        "host",
        "%s at %s, %s %s: %s"
            .formatted(
                directory.node(),
                directory.address(),
                directory.group() == null ? "host directory" : "directory",
                directory.path(),
                counts));
    report.problems().forEach(problem -> add("damage", directory.node() + ": " + problem));
  }

  private static String count(Kind kind, List<Source> sources) {
    long count = sources.stream().filter(s -> s.kind() == kind && s.bootstrapId() != null).count();
    return count + " " + kind.name().toLowerCase(Locale.ROOT) + (count == 1 ? "" : "s");
  }

  private void addDecision(Decision decision) {
    switch (decision) {
      case Decision.Replace replace -> {
        Recipe recipe = replace.recipe();
        String limit = replace.droppedFile() == null ? "" : " up to " + replace.kept();
        add(
            recipe.isRecovery() ? "recovers" : "restores",
            decision.group() + " on " + recipe.end().node() + limit + ", from " + recipe);
        if (replace.droppedFile() != null) {
          add(
              "DROPS",
              "the entries %d to %d of %s, and saves them in %s:%s/%s"
                  .formatted(
                      replace.kept().index() + 1,
                      recipe.end().last().index(),
                      decision.group(),
                      recipe.end().node(),
                      recipe.end().directory().path(),
                      replace.droppedFile()));
        }
      }
      case Decision.Leave leave ->
          add(
              "leaves",
              decision.group()
                  + " alone at "
                  + leave.last()
                  + ", because it has a majority on "
                  + leave.voters()
                  + (leave.removed().isEmpty() ? "" : ", and moves aside " + leave.removed()));
      case Decision.GiveUp _ -> add("GIVES UP", decision.group().value());
      case Decision.Skip _ -> {}
    }
  }

  private void addTransfer(Decision decision) {
    if (decision instanceof Decision.Replace replace) {
      Recipe recipe = replace.recipe();
      Recipe.Transfer transfer = recipe.transfer();
      if (transfer != null) {
        NodeId from = Objects.requireNonNull(recipe.state()).node();
        add(
            "FIRST COPY",
            from + ":" + transfer.from() + " to " + recipe.end().node() + ":" + transfer.to());
      }
    }
  }

  private void addOldVoters(Plan plan) {
    Set<NodeId> voters = new TreeSet<>();
    for (Decision decision : plan.decisions()) {
      if (decision instanceof Decision.Replace replace) {
        voters.addAll(replace.oldVoters());
      }
    }
    if (!voters.isEmpty()) {
      add(
          "old voters",
          voters + " could form a majority of an old group. Never start them with their old files");
    }
  }

  /// The worst verdicts come last, where the operator sees them.
  private void addVerdicts(List<LossVerdict> verdicts) {
    List<String> counts = new ArrayList<>();
    for (LossVerdict.Kind kind : LossVerdict.Kind.values()) {
      List<LossVerdict> same = verdicts.stream().filter(one -> one.kind() == kind).toList();
      same.forEach(verdict -> add("verdict", verdict.toString()));
      if (!same.isEmpty()) {
        counts.add(kind.describe(same.size()));
      }
    }
    if (!counts.isEmpty()) {
      add("in total", String.join(", ", counts));
    }
  }

  private void add(String label, String fact) {
    text.append(String.format(Locale.ROOT, "%-12s %s\n", label, ControlCharacters.escape(fact)));
  }
}
