package io.bowline.raft.harness.groups;

import static io.bowline.raft.harness.groups.DamageCluster.GROUP;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.GroupAdmin;
import io.bowline.raft.HostDirectory;
import io.bowline.raft.harness.groups.DamageCluster.Layout;
import io.bowline.raft.harness.groups.DamageCluster.Machine;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Membership;
import io.bowline.raft.testkit.engine.Names;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/// Tests hosts whose root group has its own directory, so that they can report to other hosts while
/// a host directory is still unopened.
class PlacementDirectoriesTest {
  private static final GroupId PLACED = GroupId.of("g1");

  private final AutopilotCluster cluster = new AutopilotCluster(Layout.GROUP_DIRECTORY, 2);

  private void form() {
    cluster.settings = config -> config.withVoters(3).withDropAfter(Duration.ofSeconds(20));
    cluster.form();
    IntStream.rangeClosed(1, 3).forEach(host -> resume(host, "first"));
    GroupAdmin admin = GroupAdmin.of(cluster.host(1).host(), Duration.ofSeconds(10));
    assertThat(cluster.hosts.get(() -> admin.create(PLACED)).problems()).isEmpty();
    cluster.hosts.write(PLACED, "first");
  }

  private void resume(int host, String directory) {
    Machine machine = cluster.host(host);
    machine.attempt(() -> {
      var _ =
          machine
              .host()
              .directory(Path.of("/data", directory), DamageCluster.OPTIONS, machine::describe)
              .resumeAll(_ -> {});
    });
    assertThat(machine.refusal).isNull();
  }

  @Test
  void hostReplacesNothingBeforeItHasOpenedItsRootGroup() {
    form();
    Membership before = cluster.leaderStatus(PLACED).membership();
    Machine machine = cluster.host(3);

    machine.boot();
    resume(3, "second");
    cluster.run(15); // the time that it takes to read the other directory

    assertThat(cluster.leaderStatus(PLACED).membership()).isEqualTo(before);
    resume(3, "first");
    machine.attempt(() -> machine.builder(GROUP).open());
    cluster.awaitReady(3);
    assertThat(cluster.leaderStatus(PLACED).membership()).isEqualTo(before);
  }

  @Test
  void hostThatDiesBeforeOpeningItsHostDirectoryIsNotTakenForEmpty() {
    form();
    cluster.start(4); // without a host directory, so that the placed group cannot move
    cluster.start(3);
    cluster.run(5);

    cluster.host(3).crash();
    cluster.list(1, 2, 4);
    cluster.run(60);

    assertThat(cluster.members()).isEqualTo("n1 n2 (n3) n4");
  }

  /// Runs n3 without its first directory, so that the second gets a replica, and then with both.
  private List<HostDirectory> storeTwice(String... order) {
    cluster.start(3);
    resume(3, "second");
    cluster.run(15);
    cluster.start(3);
    Machine machine = cluster.host(3);
    List<HostDirectory> both = new ArrayList<>();
    machine.attempt(() -> {
      for (String name : order) {
        both.add(
            machine
                .host()
                .directory(Path.of("/data", name), DamageCluster.OPTIONS, machine::describe));
      }
      var _ = both.stream().map(one -> one.resumeAll(_ -> {})).toList();
    });
    assertThat(both).hasSize(2).allMatch(one -> one.groups().contains(PLACED));
    return both;
  }

  @Test
  void groupThatIsStoredTwiceIsReportedAndOneDestroyErasesBoth() {
    form();
    List<HostDirectory> both = storeTwice("second", "first");
    cluster.awaitReady(3);
    var reported = cluster.host(3).host().inventory();
    FoundingId id = cluster.leaderStatus(PLACED).founding().founding();
    GroupAdmin admin = GroupAdmin.of(cluster.host(1).host(), Duration.ofSeconds(10));

    assertThat(cluster.hosts.get(() -> admin.destroy(PLACED, id, List.of(Names.id(2)))).problems())
        .isEmpty();

    assertThat(both).allMatch(one -> one.groups().isEmpty());
    assertThat(reported.duplicateGroups()).containsExactly(PLACED);
    cluster.run(40);
    assertThat(cluster.leaderStatus(PLACED).mayFail()).hasValue(1);
    assertThat(cluster.host(3).host().inventory().duplicateGroups()).isEmpty();
  }

  @Test
  void currentReplicaOpensAfterItsRemovedDuplicateIsDestroyed() {
    form();
    List<HostDirectory> both = storeTwice("first", "second");

    cluster.awaitReady(3);

    assertThat(both.getFirst().groups()).isEmpty();
    assertThat(cluster.leaderStatus(PLACED).mayFail()).hasValue(1);
  }

  @Test
  void replicaWithDataOpensInsteadOfAnEmptyDuplicate() {
    form();
    cluster.host(1).host().setAutopilotPaused(true);
    Membership before = cluster.leaderStatus(PLACED).membership();
    Machine machine = cluster.host(3);
    cluster.start(3);
    machine.attempt(() -> {
      HostDirectory second =
          machine
              .host()
              .directory(Path.of("/data/second"), DamageCluster.OPTIONS, machine::describe);
      machine.describe(machine.host(), PLACED).storage(second.place(PLACED)).join();
    });

    storeTwice("second", "first");
    cluster.awaitReady(3);

    assertThat(cluster.leaderStatus(PLACED).membership()).isEqualTo(before);
    assertThat(cluster.leaderStatus(PLACED).mayFail()).hasValue(1);
  }
}
