package io.bowline.raft;

import static io.bowline.raft.OneNodeGroups.committed;
import static io.bowline.raft.OneNodeGroups.outcome;
import static io.bowline.raft.Polling.await;
import static io.bowline.raft.RestartableClusterFixture.BOOTSTRAP;
import static io.bowline.raft.RestartableClusterFixture.INITIAL_MEMBERS;
import static io.bowline.raft.RestartableClusterFixture.RESUME;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.Refusal;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests that no acknowledged write is lost when members start late, lose their disks or are
/// restored from a copy.
@Tag("long")
class LostDirectoryTest {
  private static final RestartableClusterFixture.OpenMode BOOTSTRAP_OR_RESUME =
      group -> group.bootstrapOrResume(INITIAL_MEMBERS);

  /// Three times the longest randomized election timeout.
  private static final Duration OBSERVATION_TIME = Duration.ofMillis(900);

  @TempDir Path root;
  private RestartableClusterFixture members = new RestartableClusterFixture(Path.of("."));

  @BeforeEach
  void setUp() {
    members = new RestartableClusterFixture(root);
  }

  @AfterEach
  void tearDown() {
    members.close();
  }

  /// Asserts that none of the nodes becomes leader for several election timeouts.
  private void assertNoLeaderAmong(String... ids) {
    await()
        .during(OBSERVATION_TIME)
        .atMost(OBSERVATION_TIME.plusSeconds(5))
        .until(() -> List.of(ids).stream().noneMatch(id -> members.node(id).isLeader()));
  }

  private void awaitAppliedEverywhere(String last) {
    await()
        .atMost(Duration.ofSeconds(20))
        .until(
            () -> Stream.of("n1", "n2", "n3").allMatch(id -> members.applied(id).contains(last)));
  }

  @Test
  void groupRefusesWritesUntilAllInitialMembersStart() throws Exception {
    members.open("n1", BOOTSTRAP);
    members.open("n2", BOOTSTRAP);
    assertNoLeaderAmong("n1", "n2");

    assertThat(outcome(members.node("n1").propose("x")))
        .isInstanceOfSatisfying(
            Outcome.NotCommitted.class,
            no ->
                assertThat(no.refusal())
                    .isInstanceOfSatisfying(
                        Refusal.NotFounded.class,
                        why -> assertThat(why.toString()).contains("n3 (not met)")));

    members.open("n3", BOOTSTRAP);
    assertThat(committed(members.leader().propose("x"))).isEqualTo(1);
  }

  /// The group must survive the loss of its leader as soon as it has acknowledged a write.
  @Test
  void groupSurvivesLeaderLossRightAfterBootstrap() throws Exception {
    members.openAll(BOOTSTRAP);
    RaftNode<String, Long> first = members.leader();
    committed(first.propose("x"));

    members.close(members.idOf(first));

    assertThat(committed(members.leader().propose("y"))).isEqualTo(2);
  }

  /// Nodes n1 and n2 commit an entry while n3 is down, and then n2 loses its disk. Although n2 and
  /// n3 are a majority, they must not elect a leader, because neither has the committed entry.
  @Test
  void wipedVoterAndStaleVoterCannotElectALeader() throws Exception {
    members.openAll(BOOTSTRAP);
    committed(members.leader().propose("first"));
    awaitAppliedEverywhere("first");
    members.close("n3");
    committed(members.leader().propose("precious"));
    members.closeAll();

    members.open("n2", "n2-emptied", BOOTSTRAP_OR_RESUME);
    members.open("n3", RESUME);
    assertNoLeaderAmong("n2", "n3");
    assertThat(members.node("n2").runtime().bootstrapStatus().text())
        .contains("n2 with incarnation", "stays out of the group");

    members.open("n1", RESUME);
    assertThat(committed(members.leader().propose("after"))).isEqualTo(3);
    await().atMost(Duration.ofSeconds(20)).until(() -> members.applied("n3").contains("after"));
    assertThat(members.applied("n3")).containsExactly("first", "precious", "after");
    assertThat(members.applied("n2")).isEmpty();
  }

  @Test
  void wipedMajorityDoesNotBootstrapASecondGroup() throws Exception {
    members.openAll(BOOTSTRAP);
    committed(members.leader().propose("precious"));
    awaitAppliedEverywhere("precious");
    members.closeAll();

    members.open("n1", RESUME);
    members.open("n2", "n2-emptied", BOOTSTRAP_OR_RESUME);
    members.open("n3", "n3-emptied", BOOTSTRAP_OR_RESUME);

    assertNoLeaderAmong("n1", "n2", "n3");
    // Restart n2 on its original directory, as if its lost disk had been reattached.
    members.open("n2", RESUME);
    assertThat(committed(members.leader().propose("after"))).isEqualTo(2);
  }

  /// A node that runs on an old copy of its directory may have forgotten votes and entries, so it
  /// must halt. Peers detect this from the boot ID (a counter and a random number) that a node
  /// generates at each start. The test starts the copy `starts` times, so that its counter equals
  /// or exceeds the one that the peers last saw.
  @ParameterizedTest
  @ValueSource(ints = {1, 2, 10})
  void nodeRestoredFromStaleCopyHaltsWithoutVoting(int starts) throws Exception {
    members.openAll(BOOTSTRAP);
    committed(members.leader().propose("first"));
    awaitAppliedEverywhere("first");
    String leading = members.idOf(members.leader());
    List<String> others = Stream.of("n1", "n2", "n3").filter(id -> !id.equals(leading)).toList();
    String copied = others.get(0);
    String away = others.get(1);
    members.close(copied);
    members.copy(copied, "backup");
    members.open(copied, RESUME);
    // Only a peer that has met this start can detect the copy. Following it proves that.
    await()
        .atMost(Duration.ofSeconds(20))
        .until(() -> {
          members.leader().admin().transfer(NodeId.of(copied)).join();
          return NodeId.of(copied).equals(members.node(away).leader());
        });
    members.close(away);
    committed(members.leader().propose("precious"));
    // Stop all nodes, to check that restarted peers still detect a node that runs on an old copy
    // of its data.
    members.closeAll();

    members.network().isolate(NodeId.of(copied));
    for (int start = 1; start < starts; start++) {
      members.open(copied, "backup", RESUME);
    }
    members.network().heal();
    members.open(copied, "backup", RESUME);
    members.open(away, RESUME);

    await().atMost(Duration.ofSeconds(20)).until(() -> members.halted.containsKey(copied));
    assertThat(members.halted.get(copied)).contains("restored copy");
    assertNoLeaderAmong(away);
    members.open(leading, RESUME);
    assertThat(committed(members.leader().propose("after"))).isEqualTo(3);
  }
}
