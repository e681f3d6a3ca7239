package io.bowline.raft.storage.directory.disaster;

import static java.util.Comparator.comparing;
import static java.util.stream.Collectors.toCollection;

import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.storage.directory.disaster.Report.Replacement;
import io.bowline.raft.storage.directory.disaster.Source.Kind;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;

/// Chooses how each group continues after a disaster. It is a pure function of the reports and the
/// operator's choices, so every host computes the same plan. The rules are in
/// docs/design/disaster.md.
///
/// This class checks that the reports belong together and are complete (rules 1 and 3). [History]
/// chooses each group's bootstrap ID, and [GroupPlanner] decides the rest.
public final class DisasterPlanner {
  private final List<Report> reports;
  private final Choices choices;
  private final Findings findings;
  private final Map<GroupId, List<Source>> groups = new TreeMap<>();
  private final Map<GroupId, List<Replacement>> replacements = new TreeMap<>();

  private DisasterPlanner(List<Report> reports, Choices choices) {
    this.reports =
        reports.stream()
            .sorted(
                comparing((Report one) -> one.directory().node())
                    .thenComparing(one -> one.directory().path()))
            .toList();
    this.choices = choices;
    this.findings = new Findings(choices.acceptedLosses());
    for (Report report : this.reports) {
      for (Source source : report.sources()) {
        groups.computeIfAbsent(source.group(), _ -> new ArrayList<>()).add(source);
      }
      for (Replacement one : report.replacements()) {
        replacements.computeIfAbsent(one.group(), _ -> new ArrayList<>()).add(one);
      }
    }
    groups.replaceAll((_, sources) -> withoutSharedDatabases(sources));
  }

  /// Returns the plan, which does not depend on the order of the reports.
  public static Plan plan(List<Report> reports, Choices choices) {
    DisasterPlanner planner = new DisasterPlanner(reports, choices);
    List<Decision> decisions = planner.decide();
    Findings findings = planner.findings;
    return new Plan(
        planner.reports,
        choices,
        decisions,
        findings.verdicts(),
        findings.warnings(),
        findings.refusals());
  }

  /// Two directories of a node can report one database. It belongs with the group's log.
  private static List<Source> withoutSharedDatabases(List<Source> sources) {
    Set<Directory> withLog =
        sources.stream()
            .filter(one -> one.kind() == Kind.LOG && one.isInPlace())
            .map(Source::directory)
            .collect(toCollection(LinkedHashSet::new));
    Set<String> seen = new LinkedHashSet<>();
    return sources.stream()
        .sorted(comparing(one -> !withLog.contains(one.directory())))
        .filter(one -> one.kind() != Kind.DATABASE || seen.add(one.node() + ":" + one.path()))
        .toList();
  }

  @SuppressWarnings("MixedMutabilityReturnType") // callers only read the list
  private List<Decision> decide() {
    checkReports();
    checkGroupNames();
    checkChoices();
    if (!findings.refusals().isEmpty()) {
      return List.of();
    }
    List<History> histories = new ArrayList<>();
    groups.forEach((group, sources) -> {
      if (choices.selects(group)) {
        List<Replacement> earlier = replacements.getOrDefault(group, List.of());
        histories.add(History.choose(sources, earlier, choices, findings));
      }
    });
    requireAllMembers(histories);
    if (!findings.refusals().isEmpty()) {
      return List.of();
    }
    Startup startup = new Startup(reports);
    List<Decision> decisions = new ArrayList<>();
    for (History history : histories) {
      decisions.add(new GroupPlanner(history, startup, choices, findings).decide());
    }
    groups.forEach((group, sources) -> {
      if (!choices.selects(group)) {
        decisions.add(GroupPlanner.skip(sources, startup, findings));
      }
    });
    return decisions;
  }

  private Stream<Directory> directories() {
    return reports.stream().map(Report::directory);
  }

  private void checkReports() {
    Set<String> clusters =
        directories().map(one -> one.cluster().value()).collect(toCollection(TreeSet::new));
    if (clusters.size() > 1) {
      findings.refuse("the reports belong to the clusters " + clusters + ": give those of one");
    }
    Set<String> seen = new LinkedHashSet<>();
    for (String name : directories().map(one -> one.node() + ":" + one.path()).toList()) {
      if (!seen.add(name)) {
        findings.refuse(name + " has several reports: give only the newest");
      }
    }
    if (groups.isEmpty()) {
      findings.refuse("the reports show no group: check their paths, or add --backup or --archive");
    }
  }

  /// A backup or a database has only the name that the operator, or its path, has given it.
  private void checkGroupNames() {
    Map<FoundingId, Source> owners = new LinkedHashMap<>();
    List<Source> all =
        groups.values().stream()
            .flatMap(List::stream)
            .filter(one -> one.bootstrapId() != null && !one.is(Source.Flag.MOVED_ASIDE))
            .sorted(comparing(Source::kind))
            .toList();
    for (Source one : all) {
      Source owner = owners.computeIfAbsent(one.bootstrapId(), _ -> one);
      if (one.replica() != null) {
        one.replica().recoveries().forEach(earlier -> owners.putIfAbsent(earlier.from(), one));
      } else if (!owner.group().equals(one.group())) {
        findings.refuse(
            "%s is reported for %s, but belongs to the same group as %s of %s. Correct --backup, or move the misplaced files away, and report again"
                .formatted(one.name(), one.group(), owner.name(), owner.group()));
      }
    }
  }

  /// A mistyped name must not pass for a choice.
  private void checkChoices() {
    for (NodeId node : directories().map(Directory::node).distinct().toList()) {
      if (choices.lost().contains(node)) {
        findings.refuse(node + " has a report, so it is not lost: remove it from --lost");
      }
    }
    Set<GroupId> named = new TreeSet<>(choices.groups());
    named.addAll(choices.acceptedLosses());
    choices.levels().stream().flatMap(one -> Stream.ofNullable(one.group())).forEach(named::add);
    named.removeAll(groups.keySet());
    for (GroupId group : named) {
      findings.refuse("no report has a file of group " + group + ": check its name");
    }
    int selected = choices.groups().isEmpty() ? groups.size() : choices.groups().size();
    if (choices.stopBefore() != null && selected > 1) {
      findings.refuse("--stop-before names an entry of one group: select that group with --group");
    } else if (choices.from() != null && choices.groups().isEmpty() && selected > 1) {
      findings.refuse("--from replaces even a healthy group: select the groups with --group");
    }
    Set<FoundingId> unknown = new LinkedHashSet<>(choices.bootstrapIds());
    groups.values().forEach(all -> all.forEach(one -> unknown.remove(one.bootstrapId())));
    for (FoundingId id : unknown) {
      findings.refuse("no report has the bootstrap ID " + id + ": check --bootstrap-id");
    }
  }

  /// A member without a report may hold later writes, or still run the group (rule 3).
  private void requireAllMembers(List<History> histories) {
    Map<NodeId, GroupId> missing = new TreeMap<>();
    for (History history : histories) {
      for (NodeId node : history.members()) {
        if (!choices.lost().contains(node) && !isReported(node, history.group())) {
          missing.putIfAbsent(node, history.group());
        }
      }
    }
    missing.forEach((node, group) ->
        findings.refuse(
            "%s is a member of %s, and has no report for it. Stop it, and add its report. If all its files are gone for good, add --lost %1$s"
                .formatted(node, group)));
  }

  private boolean isReported(NodeId node, GroupId group) {
    return directories()
        .anyMatch(
            one -> one.node().equals(node) && (one.group() == null || one.group().equals(group)));
  }
}
