package io.bowline.raft.systemtests.disaster;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.NodeStatus;
import io.bowline.raft.RaftException;
import io.bowline.raft.model.Member;
import io.bowline.raft.storage.directory.disaster.Decision;
import io.bowline.raft.storage.directory.disaster.LossVerdict;
import io.bowline.raft.storage.directory.disaster.Plan;
import io.bowline.raft.storage.directory.disaster.Recipe;
import io.bowline.raft.storage.directory.disaster.Source;
import io.bowline.raft.systemtests.disaster.Rows.Row;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/// Recovers a damaged cluster, starts it, and judges each group's rows.
///
/// The recovery must not fail, or change or delete old data. Each group must then have a prefix of
/// its committed writes, each applied once, and must accept a write. If it has less than the
/// runbook promises, the plan's verdict must name the file at fault. If that verdict says that it
/// keeps every acknowledged write, it must. Both are excused if the oracle finds a log that was
/// shortened without a trace.
final class Disaster {
  /// What one group has after the recovery.
  ///
  /// @param forecast the plan's verdict, which is empty if no file of the group is left
  /// @param lostWrites the committed writes that it lacks, even if no file had them
  record Result(Verdict verdict, Optional<LossVerdict> forecast, int keptWrites, int lostWrites) {
    boolean isForecast(LossVerdict.Kind kind) {
      return forecast.filter(one -> one.kind() == kind).isPresent();
    }

    /// Returns whether the plan has named a file that had, or may have had, more.
    boolean wasWarned() {
      return isForecast(LossVerdict.Kind.PROBABLY_LOSES)
          || forecast.filter(one -> one.detail().matches(".*\\((damaged|fenced) .*")).isPresent();
    }
  }

  private record Content(String name, int hash) {}

  private final Damage damage;
  private final Topology topology;
  private final Operator operator;
  private final Set<String> visiblyOutvoted = new TreeSet<>();
  private boolean keptWrongRow;
  private final Map<String, Oracle> oracles = new TreeMap<>();
  private final Map<String, Result> results = new TreeMap<>();

  /// `keeper` is the surviving host that has the backups and the archive.
  Disaster(Damage damage, String keeper) throws IOException, ReflectiveOperationException {
    this.damage = damage;
    this.topology = damage.history.topology();
    this.operator = new Operator(damage, keeper);
    for (String group : topology.groups()) {
      oracles.put(group, new Oracle(damage, group));
      if (damage.showsOutvoted(group)) {
        visiblyOutvoted.add(group);
      }
    }
  }

  /// Returns the result of each group. A failure describes the whole disaster.
  Map<String, Result> recover() {
    try {
      recoverAndCheckOldData();
      startAndJudge();
      results.forEach(this::checkForecast);
      return results;
    } catch (IOException | RaftException | RuntimeException | AssertionError e) {
      throw new AssertionError(e + "\n" + this, e);
    }
  }

  private void checkForecast(String group, Result result) {
    boolean isSaidToKeepAll = result.isForecast(LossVerdict.Kind.KEEPS);
    if (isSaidToKeepAll && oracles.get(group).hasUntraceableCut()) {
      return;
    }
    assertThat(result.verdict.keepsPromise() || result.wasWarned())
        .withFailMessage("%s is %s, without a warning", group, result.verdict)
        .isTrue();
    if (isSaidToKeepAll) {
      assertThat(result.lostWrites).as("the lost writes of %s, said to keep all", group).isZero();
    }
  }

  private void recoverAndCheckOldData() throws IOException {
    Map<Path, Content> before = contents();
    operator.recover();
    List<Content> after = new ArrayList<>(contents().values());
    // A file may have moved, and a fence may have changed an identity file.
    before.values().removeIf(content -> after.remove(content) || content.name.equals("identity"));
    assertThat(before.keySet()).as("changed or deleted files").isEmpty();
  }

  private Map<Path, Content> contents() throws IOException {
    Map<Path, Content> contents = new TreeMap<>();
    for (Path file : FileTrees.files(damage.root)) {
      int hash = Arrays.hashCode(Files.readAllBytes(file));
      contents.put(file, new Content(file.getFileName().toString(), hash));
    }
    return contents;
  }

  private void startAndJudge() throws IOException, RaftException {
    try (Hosts hosts = new Hosts(topology, damage.root)) {
      for (String node : damage.survivingNodes()) {
        hosts.start(node);
      }
      for (String group : topology.groups()) {
        int kept = operator.expectsToRun(group) ? countWrites(hosts, group) : 0;
        Oracle oracle = oracles.get(group);
        int lost = damage.history.writes().get(group).size() - kept;
        results.put(group, new Result(oracle.judge(kept), operator.verdictOn(group), kept, lost));
        assertThat(kept)
            .as("the writes of %s, which the oracle must not underestimate", group)
            .isLessThanOrEqualTo(oracle.requiredWrites(Verdict.ALL));
      }
    }
  }

  private int countWrites(Hosts hosts, String group) {
    List<Row> committed = damage.history.writes().get(group);
    List<Row> rows = hosts.read(group);
    if (rows.stream().anyMatch(row -> row.key().startsWith(Damage.WRONG))) {
      // The mark lies in the log directory, so a database alone looks right.
      if (visiblyOutvoted.contains(group)) {
        assertThat(operator.warnings())
            .as("the warning of a wrong row")
            .anyMatch(one -> one.startsWith(group + " continues from the state of an outvoted"));
      }
      rows =
          rows.stream()
              .map(row -> new Row(row.index(), row.key().replace(Damage.WRONG, "<")))
              .toList();
      keptWrongRow = true;
    }
    // A recovery also commits the tail of the chosen log, which no client had seen committed.
    int kept = (int) rows.stream().filter(committed::contains).count();
    assertThat(rows.subList(0, kept))
        .as("the rows of " + group)
        .isEqualTo(committed.subList(0, kept));
    assertThat(rows).extracting(Row::key).doesNotHaveDuplicates();
    Hosts.await("a write to " + group)
        .until(() -> hosts.rows.propose(hosts.leader(group), "<new>").join().hasReply());
    assertThat(
            hosts.replicas(group).stream()
                .map(replica -> replica.status().join())
                .map(NodeStatus::founding)
                .map(founding -> founding.founding())
                .filter(Objects::nonNull)
                .distinct())
        .as("the bootstrap IDs of " + group)
        .hasSize(1);
    return kept;
  }

  /// Names what the plans have met and decided, so that a run can show what it has covered.
  Set<String> coverage() {
    Set<String> met = new TreeSet<>(Set.of("the layout " + topology.layout()));
    for (Plan plan : operator.appliedPlans()) {
      for (Source source : plan.reports().stream().flatMap(r -> r.sources().stream()).toList()) {
        source.flags().forEach(flag -> met.add("a source that is " + flag));
        if (source.kind() == Source.Kind.LOG && source.members() != null) {
          Member self = source.members().member(source.node());
          met.add("the log of a " + (self == null ? "non-member" : self.role()));
          if (source.members().isJoint()) {
            met.add("a joint membership");
          }
        }
      }
      plan.decisions().forEach(decision -> met.add("the decision " + describe(decision)));
    }
    if (keptWrongRow) {
      met.add("a wrong row that was kept");
    }
    return met;
  }

  private static String describe(Decision decision) {
    if (decision instanceof Decision.Replace replace) {
      Recipe recipe = replace.recipe();
      return recipe.state() == null || recipe.state().equals(recipe.end())
          ? recipe.end().kind().name()
          : recipe.state().kind() + " and " + recipe.end().kind();
    }
    return decision.getClass().getSimpleName();
  }

  @Override
  public String toString() {
    return String.join(
        "\n",
        "files: " + damage.root + ", which were " + damage.history.root() + " before the damage",
        "topology: " + topology,
        "history: " + String.join("; ", damage.history.steps()),
        "damage: " + String.join("; ", damage.steps),
        topology.groups().stream()
            .map(group -> group + " requires " + oracles.get(group) + ": " + results.get(group))
            .collect(joining("\n")),
        operator.transcript());
  }
}
