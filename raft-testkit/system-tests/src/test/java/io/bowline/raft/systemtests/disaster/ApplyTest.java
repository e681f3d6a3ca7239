package io.bowline.raft.systemtests.disaster;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.disk.ForwardingDisk;
import io.bowline.raft.fixtures.DisasterSteps;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.storage.directory.DisasterRecovery;
import io.bowline.raft.storage.directory.disaster.Decision;
import io.bowline.raft.storage.directory.disaster.PlanFormat;
import io.bowline.raft.systemtests.disaster.HistoryWriter.Stop;
import io.bowline.raft.systemtests.disaster.KilledDisk.Killed;
import io.bowline.raft.systemtests.disaster.Topology.Layout;
import io.bowline.raft.systemtests.disaster.Topology.State;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// Disturbs a plan in which n3 restores g0 from a backup and its log, and recovers g1 with the
/// database of n2. In a host directory, both nodes also keep their replicas of g2.
@Tag("slow")
class ApplyTest {
  private static final NodeId N2 = NodeId.of("n2");
  private static final NodeId N3 = NodeId.of("n3");

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path temp;

  private History history;
  private Damage damage;
  private String plan;

  @ParameterizedTest
  @EnumSource(names = {"HOST_DIRECTORY", "TWO_OWN_DIRECTORIES"})
  void applyThatIsKilledAtSomeStepsIsCompletedByItsRepetition(Layout layout) throws Exception {
    killAndRepeat(layout, 23);
  }

  @ParameterizedTest
  @Tag("long")
  @EnumSource(names = {"HOST_DIRECTORY", "TWO_OWN_DIRECTORIES"})
  void applyThatIsKilledAtAnyStepIsCompletedByItsRepetition(Layout layout) throws Exception {
    killAndRepeat(layout, 1);
  }

  private void killAndRepeat(Layout layout, int stride) throws Exception {
    writeHistory(layout);
    int steps = countSteps();
    int refusedStarts = 0;
    for (int step = 0; step < steps; step += stride) {
      strikeAndPlan();
      apply(N2, new FileDisk());
      killApply(step);
      if (isFenced("g0") && isFenced("g1")) {
        assertNoReplicaStarts();
        refusedStarts++;
      }

      apply(N3, new FileDisk());

      assertAllRows();
    }
    // Only the steps before the fences and after the first directory's end leave n3 unfenced.
    assertThat(refusedStarts).isGreaterThan(steps / stride / 4);
  }

  @ParameterizedTest
  @EnumSource(names = {"HOST_DIRECTORY", "TWO_OWN_DIRECTORIES"})
  void newPlanAfterOnlyOneHostHasAppliedTheFirstKeepsAllRows(Layout layout) throws Exception {
    writeHistory(layout);
    for (NodeId early : List.of(N2, N3)) {
      strikeAndPlan();
      apply(early, new FileDisk());

      new Operator(damage, "n3").recover();

      assertAllRows();
    }
  }

  @Test
  void newPlanReplacesAnUnfinishedOneWhichIsThenRefused() throws Exception {
    writeHistory(Layout.HOST_DIRECTORY);
    int steps = countSteps();
    strikeAndPlan();
    apply(N2, new FileDisk());
    killApply(steps / 2);

    new Operator(damage, "n3").recover();

    assertThatIllegalArgumentException()
        .isThrownBy(() -> apply(N3, new FileDisk()))
        .withMessageContaining("this plan is outdated");
    assertAllRows();
  }

  @Test
  void newPlanAfterTheNewGroupsHaveRunKeepsTheirWrites() throws Exception {
    writeHistory(Layout.HOST_DIRECTORY);
    strikeAndPlan();
    apply(N3, new FileDisk());
    try (Hosts hosts = new Hosts(history.topology(), damage.root)) {
      hosts.start("n3");
      for (String group : List.of("g0", "g1")) {
        assertThat(hosts.rows.propose(hosts.leader(group), "<new>").join().hasReply()).isTrue();
      }
    }

    new Operator(damage, "n3").recover();

    try (Hosts hosts = startSurvivors()) {
      for (String group : List.of("g0", "g1")) {
        assertThat(hosts.read(group)).hasSize(history.writes().get(group).size() + 1);
      }
    }
  }

  @Test
  void fullVolumeIsRefusedBeforeAnythingChanges() throws Exception {
    writeHistory(Layout.HOST_DIRECTORY);
    strikeAndPlan();
    List<Path> before = FileTrees.files(damage.root);
    Disk full =
        new ForwardingDisk(new FileDisk()) {
          @Override
          public long usableBytes(Path directory) {
            return 1 << 20;
          }
        };

    assertThatIllegalArgumentException()
        .isThrownBy(() -> apply(N3, full))
        .withMessageContaining("has 1 MiB free");
    assertThat(FileTrees.files(damage.root)).isEqualTo(before);
  }

  @ParameterizedTest
  @EnumSource(names = {"HOST_DIRECTORY", "TWO_OWN_DIRECTORIES"})
  void rootKeepsTheOwnerAfterAFailureAndAfterAKill(Layout layout) throws Exception {
    assumeTrue(System.getProperty("user.name").equals("root"), "needs root");
    writeHistory(layout);
    int steps = countSteps();
    strikeAndPlan();
    assertThat(run("chown", "-R", "4001:4002", damage.root.toString())).isTrue();
    DisasterRecovery failing =
        new DisasterRecovery(
            new FileDisk(),
            new SecureRandom(),
            DisasterSteps.rocksDbReader(),
            progress -> {
              if (progress.startsWith("building")) {
                throw new IllegalArgumentException("injected failure");
              }
            });

    assertThatThrownBy(() -> failing.apply(plan, N3, false)).hasMessageContaining("unfinished");
    assertThat(filesOfOtherOwners()).isEmpty();

    strikeAndPlan();
    assertThat(run("chown", "-R", "4001:4002", damage.root.toString())).isTrue();
    // Root has also made the plan's copy of a database.
    for (Decision decision : PlanFormat.decode(plan).decisions()) {
      if (decision instanceof Decision.Replace replace
          && replace.recipe().database() != null
          && replace.recipe().transfer() != null) {
        assertThat(run("chown", "-R", "0:0", replace.recipe().transfer().to())).isTrue();
      }
    }
    killApply(steps / 2);
    assertThat(Files.getAttribute(logOf("g1").resolve("identity"), "unix:uid")).isEqualTo(0);
    apply(N2, new FileDisk());
    apply(N3, new FileDisk());

    assertThat(filesOfOtherOwners()).isEmpty();
    assertAllRows();
  }

  private List<Path> filesOfOtherOwners() throws IOException {
    List<Path> found = new ArrayList<>();
    try (Stream<Path> files = Files.walk(damage.root)) {
      for (Path file : files.toList()) {
        if (!Files.readAttributes(file, "unix:uid,gid").equals(Map.of("uid", 4001, "gid", 4002))) {
          found.add(file);
        }
      }
    }
    return found;
  }

  @ParameterizedTest
  @Tag("long")
  @EnumSource(names = {"HOST_DIRECTORY", "TWO_OWN_DIRECTORIES"})
  void logDirectoryMayBeAMountPoint(Layout layout) throws Exception {
    writeHistory(layout);
    strikeAndPlan();
    Path log = logOf("g1");
    Path files = Files.move(log, temp.resolve("files"));
    Files.createDirectories(log.resolve("."));
    assumeTrue(run("mount", "-t", "tmpfs", "none", log.toString()), "needs root");
    try {
      FileTrees.copy(files, log);

      apply(N2, new FileDisk());
      apply(N3, new FileDisk());

      assertAllRows();
    } finally {
      assertThat(run("umount", "--lazy", log.toString())).isTrue();
    }
  }

  private static boolean run(String... command) throws Exception {
    return new ProcessBuilder(command).inheritIO().start().waitFor() == 0;
  }

  /// The logs of g0 and g1 are compacted, and n2 lacks their last writes.
  private void writeHistory(Layout layout) throws Exception {
    Topology topology = new Topology(layout, State.DATABASE, 3, 3);
    try (HistoryWriter cluster = new HistoryWriter(topology, temp.resolve("history"))) {
      cluster.bootstrap();
      cluster.padCommands(300);
      cluster.write("g0", 54);
      cluster.write("g1", 54);
      cluster.padCommands(0);
      cluster.backUp("n1", "g0");
      cluster.stop("n2", Stop.GRACEFUL);
      cluster.write("g0", 5);
      cluster.write("g1", 5);
      history = cluster.finish(Stop.GRACEFUL);
    }
  }

  /// Starts again from the history, and makes the plan's copies.
  private void strikeAndPlan() throws Exception {
    FileTrees.delete(temp.resolve("disaster"));
    damage = new Damage(history, temp.resolve("disaster"));
    damage.lose("n1");
    for (String[] lost : new String[][] {{"n2", "g0"}, {"n3", "g0"}, {"n3", "g1"}}) {
      damage.delete(history.topology().directory(lost[0], lost[1]).database(lost[1]));
    }
    Operator operator = new Operator(damage, "n3");
    plan = PlanFormat.encode(operator.prepare(Set.of()));
    assertThat(plan).containsPattern("restores +g0 on n3").containsPattern("recovers +g1 on n3");
  }

  private int countSteps() throws Exception {
    strikeAndPlan();
    KilledDisk counting = new KilledDisk(Integer.MAX_VALUE);
    apply(N3, counting);
    return counting.steps();
  }

  private void apply(NodeId node, Disk disk) throws Exception {
    new DisasterRecovery(disk, new SecureRandom(), DisasterSteps.rocksDbReader(), _ -> {})
        .apply(plan, node, false);
  }

  private void killApply(int step) {
    assertThatThrownBy(() -> apply(N3, new KilledDisk(step))).isInstanceOf(Killed.class);
  }

  private Path logOf(String group) {
    return damage.root.resolve(history.topology().directory("n3", group).log());
  }

  private boolean isFenced(String group) throws IOException {
    byte[] identity = Files.readAllBytes(logOf(group).resolve("identity"));
    return new String(identity, ISO_8859_1).contains("disaster apply");
  }

  private void assertNoReplicaStarts() throws Exception {
    try (Hosts hosts = new Hosts(history.topology(), damage.root)) {
      hosts.start("n3");
      assertThat(hosts.refusals)
          .hasSameSizeAs(history.topology().directories("n3"))
          .allMatch(refusal -> refusal.matches(".*disaster apply of plan .* run it again.*"));
    }
  }

  private Hosts startSurvivors() throws Exception {
    Hosts hosts = new Hosts(history.topology(), damage.root);
    hosts.start("n2");
    hosts.start("n3");
    return hosts;
  }

  private void assertAllRows() throws Exception {
    try (Hosts hosts = startSurvivors()) {
      assertThat(hosts.refusals).isEmpty();
      for (String group : history.topology().groups()) {
        assertThat(hosts.read(group)).as(group).isEqualTo(history.writes().get(group));
      }
    }
  }
}
