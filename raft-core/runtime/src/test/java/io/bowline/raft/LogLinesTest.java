package io.bowline.raft;

import static io.bowline.raft.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.disk.CrashDisk;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.runtime.exec.PauseSkippingEnvironment;
import io.bowline.raft.storage.directory.StorageFixture;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests a node's lifecycle log messages, as printed by a log pattern that omits key-value pairs.
class LogLinesTest {
  @TempDir Path directory;
  @AutoClose private final LogCapture log = new LogCapture();
  @AutoClose private ThreeNodeFixture hosts;

  @BeforeEach
  void open() throws RaftException {
    hosts = ThreeNodeFixture.withStableLeader(directory);
    hosts.commit("first");
    hosts.assertConverged();
  }

  @Test
  void firstLineNamesTheRelease() {
    assertThat(log.lines("INFO").getFirst()).containsPattern("starting Bowline .*preview \\d+");
  }

  @Test
  void startOfManyGroupsLogsASummaryAndOneLinePerElection() throws Exception {
    NodeId id = NodeId.of("bulk");
    // The disk is in memory, because a slow fsync would be logged too.
    var environment = new PauseSkippingEnvironment("bulk", null, new CrashDisk());
    try (LoopbackNetwork network = new LoopbackNetwork();
        RaftHost host =
            RaftHost.builder()
                .cluster(StorageFixture.CLUSTER)
                .node(id)
                .environment(environment)
                .transport(network.transport("local:1", environment))
                .open()) {
      GroupFactory factory =
          (on, group) -> {
            StateMachineWithHooks machine = new StateMachineWithHooks();
            return on.group(group, machine).commands(machine.commands()).replies(machine.replies());
          };
      HostDirectory directory = host.directory(Path.of("/bulk"), StorageFixture.SMALL, factory);
      for (int i = 10; i < 22; i++) {
        GroupId group = GroupId.of("g" + i);
        try (var node =
            factory
                .describe(host, group)
                .storage(directory.place(group))
                .bootstrap(Membership.of(Member.voter(id, "local:1")))) {
          await().until(() -> node.runtime().lastApplied() > 0);
        }
      }
      log.events.clear();

      directory.resumeAll(_ -> {}).join();

      String elected = log.awaitLine("group g21, term 2: role changed (role=LEADER");

      assertThat(log.awaitLine("opening 12 groups")).startsWith("INFO");
      assertThat(log.lines("group g21"))
          .filteredOn(line -> !line.startsWith("DEBUG"))
          .containsExactly(elected);
      assertThat(log.awaitLine("group g10, term 1: resumed")).startsWith("INFO");
    }
  }

  @Test
  void nodeGroupAndTermAppearInMessageAndKeyValues() {
    NodeId leader = hosts.leader();

    assertThat(log.awaitLine("role=LEADER, leader=" + leader))
        .matches("INFO node " + leader + ", group g, term [1-9]\\d*: role changed .*");
    assertThat(log.events)
        .filteredOn(event -> event.getFormattedMessage().contains("role changed"))
        .isNotEmpty()
        .allSatisfy(event ->
            assertThat(event.getKeyValuePairs())
                .extracting(pair -> pair.key)
                .contains("node", "group", "term", "role"));
  }

  @Test
  void logsStartStopAndResume() throws RaftException {
    NodeId id = hosts.follower();

    hosts.close(id);
    hosts.open(id, new StateMachineWithHooks());

    List<String> lines = log.lines("node " + id + ", group g, term ");
    assertThat(lines)
        .anyMatch(line ->
            line.contains(
                "term 0: started (members=[n1 VOTER local:1, n2 VOTER local:2, n3 VOTER local:3], log=empty after 0"));
    assertThat(lines).anyMatch(line -> line.matches(".*: stopped \\(applied=[1-9]\\d*\\)"));
    assertThat(lines)
        .anyMatch(line ->
            line.matches(".*term [1-9]\\d*: resumed .*log=1 to [1-9].*segmentsRead=[1-9].*"));
  }

  @Test
  void nodeWithoutLeaderLogsWhichPeersAreUnreachableOrLostTheirDisk() throws Exception {
    NodeId lost = NodeId.of("n3");
    hosts.close(lost);
    hosts.close(NodeId.of("n2"));
    Files.move(directory.resolve("n3"), directory.resolve("lost"));
    hosts.open(lost, new StateMachineWithHooks());

    // The warning repeats, and an early one can precede the handshake with the new n3.
    String mismatch = "; n3 does not count as a member: it has incarnation";
    await()
        .until(() -> {
          hosts.clock(NodeId.of("n1")).advance(StableLeader.ELECTION_TIMEOUT);
          return !log.lines(mismatch).isEmpty() && !log.lines("if its disk was lost").isEmpty();
        });

    assertThat(log.awaitLine(mismatch))
        .startsWith("WARN node n1, group g, term ")
        .containsPattern(": no leader for \\d{3,} s: n2 cannot be reached at local:2")
        .contains("health=no_leader");
    assertThat(log.lines("if its disk was lost")).singleElement().asString().contains("node n1");
  }

  @Test
  void slowApplyIsLoggedOncePerMinute() throws RaftException {
    try (PauseSkippingEnvironment clock = new PauseSkippingEnvironment("slow");
        OneNodeGroups groups = new OneNodeGroups(directory)) {
      CountingMachine machine = new CountingMachine();
      machine.onApply =
          command -> clock.advance(Duration.ofMillis(command.equals("slow") ? 600 : 0));
      RaftNode<String, Long> node =
          groups
              .group(groups.host(host -> host.environment(clock)), "slow", machine)
              .bootstrap(OneNodeGroups.SINGLE_MEMBER);
      OneNodeGroups.awaitServing(node);

      OneNodeGroups.committed(node.propose("slow"));
      OneNodeGroups.committed(node.propose("slow"));
    }

    assertThat(log.lines("apply took"))
        .filteredOn(line -> line.contains("group slow"))
        .singleElement()
        .asString()
        .matches("WARN node n1, group slow, term \\d+: apply took \\d+ ms for the entries .*");
  }

  @Test
  void refusalFromHaltedNodeGivesCauseAndTime() {
    NodeId id = hosts.follower();
    hosts
        .machine(id)
        .setHook(
            "apply bad",
            () -> {
              throw new IllegalStateException("no such account");
            });

    hosts.commit("bad");
    log.awaitLine("node halted");

    assertThat(SingleNodeFixture.refused(hosts.node(id).propose("next")))
        .isInstanceOfSatisfying(
            Refusal.Closed.class,
            closed ->
                assertThat(closed.detail())
                    .matches(
                        "node " + id + " of group g halted \\d+ s ago: .*IllegalStateException.*"));
  }
}
