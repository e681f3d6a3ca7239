package io.bowline.raft.systemtests.disaster;

import static java.util.stream.Collectors.toSet;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.fixtures.DisasterSteps;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.storage.directory.DirectoryRefusedException;
import io.bowline.raft.storage.directory.DisasterRecovery;
import io.bowline.raft.storage.directory.disaster.Choices;
import io.bowline.raft.storage.directory.disaster.Decision;
import io.bowline.raft.storage.directory.disaster.DisasterPlanner;
import io.bowline.raft.storage.directory.disaster.LossVerdict;
import io.bowline.raft.storage.directory.disaster.Plan;
import io.bowline.raft.storage.directory.disaster.PlanFormat;
import io.bowline.raft.storage.directory.disaster.PlanText;
import io.bowline.raft.storage.directory.disaster.Report;
import io.bowline.raft.storage.directory.disaster.ReportFormat;
import io.bowline.raft.systemtests.disaster.History.Backup;
import io.bowline.raft.systemtests.disaster.Topology.Directory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/// Follows the runbook for a lost majority. The operator has no other files, and so accepts each
/// loss that a plan asks about.
final class Operator {
  private static final Pattern LOSS = Pattern.compile("--accept-loss (g\\d+)");
  private static final Pattern SKIPPED = Pattern.compile("--group (g\\d+)");
  private static final Pattern COPY = Pattern.compile("FIRST COPY +n\\d+:(\\S+) to n\\d+:(\\S+)");

  private final Damage damage;
  private final Topology topology;
  private final Path root;

  /// The host that reports the backups and the archive.
  private final String keeper;

  private final DisasterRecovery recovery;
  private final List<Plan> plans = new ArrayList<>();
  private final StringBuilder transcript = new StringBuilder();

  Operator(Damage damage, String keeper) {
    this.damage = damage;
    this.topology = damage.history.topology();
    this.root = damage.root;
    this.keeper = keeper;
    this.recovery =
        new DisasterRecovery(
            new FileDisk(), new SecureRandom(), DisasterSteps.rocksDbReader(), _ -> {});
  }

  void recover() throws IOException {
    recover(Set.of());
    Set<GroupId> skipped = groupsIn(warnings(), SKIPPED);
    if (!skipped.isEmpty()) {
      recover(skipped);
    }
  }

  /// Reports, plans, and makes the copies that the plan names.
  Plan prepare(Set<GroupId> groups) throws IOException {
    List<Report> reports = new ArrayList<>();
    for (String node : damage.survivingNodes()) {
      for (Directory directory : topology.directories(node)) {
        reports.add(ReportFormat.decode("report", report(directory)));
      }
    }
    Plan plan = planUntilAccepted(reports, groups);
    plans.add(plan);
    for (MatchResult copy : COPY.matcher(PlanText.of(plan)).results().toList()) {
      FileTrees.delete(Path.of(copy.group(2))); // An earlier plan may have asked for it too.
      FileTrees.copy(Path.of(copy.group(1)), Path.of(copy.group(2)));
    }
    return plan;
  }

  private void recover(Set<GroupId> groups) throws IOException {
    Plan plan = prepare(groups);
    if (!plan.refusals().isEmpty()) {
      return; // No file is left.
    }
    for (String node : damage.survivingNodes()) {
      recovery
          .apply(PlanFormat.encode(plan), NodeId.of(node), false)
          .forEach(line -> transcript.append(line).append('\n'));
      // An operator who is unsure whether the command has run repeats it.
      recovery.apply(PlanFormat.encode(plan), NodeId.of(node), false);
    }
  }

  private String report(Directory directory) throws IOException {
    Path log = Files.createDirectories(root.resolve(directory.log()));
    String database = database(directory);
    boolean isKeeper = directory.node().equals(keeper);
    List<String> backups = isKeeper ? backups(directory) : List.of();
    List<Path> archives = isKeeper ? archives(directory) : List.of();
    try {
      return recovery.report(log, database, backups, archives, null, null, null, null);
    } catch (IllegalArgumentException | DirectoryRefusedException _) {
      // The files lack the names of the cluster, group or node.
      return recovery.report(
          log,
          database,
          backups,
          archives,
          ClusterId.of(Topology.CLUSTER),
          NodeId.of(directory.node()),
          directory.isShared() ? null : GroupId.of(directory.groups().getFirst()),
          topology.address(directory.node()));
    }
  }

  /// The path of a lost database must exist, to show that it is no typo.
  private String database(Directory directory) throws IOException {
    if (!topology.hasDatabases()) {
      return "none";
    }
    if (directory.isShared()) {
      Files.createDirectories(root.resolve(directory.service("")));
      return root.resolve(directory.database("{group}")).toString();
    }
    Path database = root.resolve(directory.database(directory.groups().getFirst()));
    return Files.createDirectories(database).toString();
  }

  private List<String> backups(Directory directory) {
    List<String> backups = new ArrayList<>();
    for (Backup backup : damage.history.backups()) {
      Path file = root.resolve(backup.file());
      if (backup.file().startsWith(Topology.BACKUPS)
          && directory.groups().contains(backup.group())
          && Files.exists(file)) {
        backups.add(backup.group() + "=" + file);
      }
    }
    return backups;
  }

  /// Returns the whole archive, or only those of its folders that belong in this directory.
  private List<Path> archives(Directory directory) throws IOException {
    return FileTrees.files(root.resolve(Topology.ARCHIVE), ".backup").stream()
        .map(Path::getParent)
        .filter(folder ->
            directory.groups().stream().anyMatch(group -> Topology.isArchiveOf(group, folder)))
        .map(folder -> directory.groups().equals(topology.groups()) ? folder.getParent() : folder)
        .distinct()
        .toList();
  }

  /// Answers each refusal as its message says. Fails if one remains although a file is left.
  private Plan planUntilAccepted(List<Report> reports, Set<GroupId> groups) {
    Set<NodeId> lost = damage.lostNodes.stream().map(NodeId::of).collect(toSet());
    Set<GroupId> accepted = new HashSet<>();
    List<Choices.Levels> levels = new ArrayList<>();
    while (true) {
      Plan plan =
          DisasterPlanner.plan(
              reports, new Choices(groups, lost, accepted, Set.of(), 0, levels, null, null));
      transcript.append(PlanText.of(plan)).append('\n');
      if (plan.refusals().isEmpty() || reports.stream().allMatch(one -> one.sources().isEmpty())) {
        return plan;
      }
      boolean isAnswered = accepted.addAll(groupsIn(plan.refusals(), LOSS));
      if (levels.isEmpty() && plan.refusals().toString().contains("--levels")) {
        isAnswered = levels.add(new Choices.Levels(null, topology.state().featureLevel, 1));
      }
      assertThat(isAnswered).as("an answer to %s", plan.refusals()).isTrue();
    }
  }

  private static Set<GroupId> groupsIn(List<String> messages, Pattern pattern) {
    return pattern
        .matcher(String.join("\n", messages))
        .results()
        .map(match -> GroupId.of(match.group(1)))
        .collect(toSet());
  }

  List<String> warnings() {
    return plans.stream().flatMap(plan -> plan.warnings().stream()).toList();
  }

  /// Returns the verdict of the last plan that has one for the group.
  Optional<LossVerdict> verdictOn(String group) {
    return plans.stream()
        .flatMap(plan -> plan.verdicts().stream())
        .filter(verdict -> verdict.group().value().equals(group))
        .reduce((_, later) -> later);
  }

  /// Returns false if no plan has recovered the group, restored it or left it its majority.
  boolean expectsToRun(String group) {
    return plans.stream()
        .flatMap(plan -> plan.decisions().stream())
        .filter(decision -> decision.group().value().equals(group))
        .anyMatch(one -> one instanceof Decision.Replace || one instanceof Decision.Leave);
  }

  List<Plan> appliedPlans() {
    return plans;
  }

  /// Returns all that the operator has read.
  String transcript() {
    return transcript.toString();
  }
}
