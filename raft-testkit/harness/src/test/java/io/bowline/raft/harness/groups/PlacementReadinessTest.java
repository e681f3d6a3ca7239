package io.bowline.raft.harness.groups;

import static io.bowline.raft.harness.groups.DamageCluster.GROUP;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.GroupAdmin;
import io.bowline.raft.RaftConfig;
import io.bowline.raft.harness.groups.DamageCluster.Layout;
import io.bowline.raft.host.common.HostMessage;
import io.bowline.raft.host.common.HostMessageCodec;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.Payload;
import io.bowline.raft.model.Peer;
import io.bowline.raft.model.ReadMode;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.testkit.engine.Names;
import io.bowline.raft.transport.Transport;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiPredicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Tests how the leaders' reports make a host repair its placed replicas, and when it is ready.
class PlacementReadinessTest {
  private AutopilotCluster cluster;
  private List<GroupId> placed;

  /// Selects the groups whose state machine a host, numbered from 1, cannot create.
  private BiPredicate<Integer, GroupId> failsToOpen = (_, _) -> false;

  /// The group whose Raft messages are lost, or null.
  private GroupId silenced;

  private final List<Runnable> replaysOfReports = new ArrayList<>();

  private void form(int groups) {
    cluster = new AutopilotCluster(Layout.HOST_DIRECTORY, groups + 1);
    placed = cluster.hosts.groups.keySet().stream().skip(1).toList();
    cluster.settings = config -> config.withVoters(3).withDropAfter(Duration.ofSeconds(40));
    cluster.hosts.transportWrapper = this::interceptReports;
    cluster.hosts.stateMachines =
        (group, slot) -> {
          if (!group.id.equals(GROUP) && failsToOpen.test(slot + 1, group.id)) {
            throw new IllegalStateException("no licence");
          }
          return new HashingStateMachine(group, slot);
        };
    cluster.form();
    placed.forEach(this::create);
    IntStream.rangeClosed(1, 3).forEach(cluster::awaitReady);
  }

  private Transport interceptReports(Transport inner) {
    return (Transport)
        Proxy.newProxyInstance(
            Transport.class.getClassLoader(),
            new Class<?>[] {Transport.class},
            (_, method, args) -> {
              if (method.getName().equals("sendHostMessage")
                  && HostMessageCodec.decode((Payload) args[1])
                      instanceof HostMessage.PlacementReport report) {
                if (!report.missed().isEmpty()) {
                  replaysOfReports.add(
                      () -> inner.sendHostMessage((NodeId) args[0], (Payload) args[1]));
                }
              }
              boolean isLost = method.getName().equals("send") && args[0].equals(silenced);
              return isLost ? true : method.invoke(inner, args);
            });
  }

  private GroupAdmin admin() {
    return GroupAdmin.of(cluster.host(1).host(), Duration.ofSeconds(5));
  }

  private void create(GroupId group) {
    assertThat(cluster.hosts.get(() -> admin().create(group)).problems()).isEmpty();
    cluster.hosts.write(group, "first");
  }

  private boolean isReady(int host) {
    return cluster.status(host).service().trouble().isEmpty();
  }

  private List<String> failures(int host) {
    return cluster.status(host).service().failures().stream()
        .map(failure -> failure.work() + ": " + failure.lastError())
        .toList();
  }

  private void assertVotesInAllGroups(int host) {
    for (GroupId group : placed) {
      var incarnation = cluster.hosts.get(cluster.host(host).node(group)::status).incarnation();
      assertThat(cluster.leaderStatus(group).membership().member(Names.id(host - 1)).peer())
          .isEqualTo(new Peer(Names.id(host - 1), incarnation));
    }
  }

  @Test
  void replicaThatFailsToOpenIsReportedAndNotReplaced() {
    form(2);
    var before = cluster.leaderStatus(placed.getFirst()).membership();
    failsToOpen = (_, group) -> group.equals(placed.getFirst());

    cluster.start(3);
    cluster.run(20);

    assertThat(isReady(3)).isFalse();
    assertThat(failures(3)).singleElement().asString().contains("placement", "g1", "no licence");
    assertThat(cluster.leaderStatus(placed.getFirst()).membership()).isEqualTo(before);
  }

  @Test
  void failedOpenOfALeaderlessGroupIsReportedButLeavesTheHostsReady() {
    form(1);
    failsToOpen = (_, _) -> true;

    cluster.start(1, 2, 3);
    cluster.run(20);

    assertThat(List.of(1, 2, 3)).allMatch(this::isReady);
    assertThat(failures(3)).singleElement().asString().contains("placement", "g1", "no licence");
  }

  @Test
  void firstHostIsReadyIfEveryHostHasAMissingReplica() {
    form(3);
    failsToOpen = (host, group) -> group.equals(placed.get(host - 1));

    cluster.start(1, 2, 3);
    cluster.run(20);

    assertThat(IntStream.rangeClosed(1, 3).filter(this::isReady)).containsExactly(1);
  }

  @Test
  void restartedHostIsReadyOnlyAfterItsPlacedReplicaHasCaughtUp() {
    form(1);
    GroupId group = placed.getFirst();
    cluster.host(3).crash();
    for (int i = 0; i < 30; i++) {
      cluster.hosts.write(group, "x".repeat(15_000));
    }
    long committed = cluster.leaderStatus(group).commitIndex();
    cluster.hosts.network.limitBandwidth(0, 2, 20_000);
    cluster.hosts.network.limitBandwidth(1, 2, 20_000);

    cluster.start(3);
    cluster.awaitReady(3);

    assertThat(cluster.hosts.get(cluster.host(3).node(group)::status).lastApplied())
        .isGreaterThanOrEqualTo(committed);
  }

  @Test
  void replicaThatStopsAfterItHasServedLeavesItsHostReady() {
    form(1);

    cluster.hosts.get(cluster.host(3).node(placed.getFirst())::closeAsync);
    cluster.run(15);

    assertThat(isReady(3)).isTrue();
  }

  /// The others stay ready while the group has no leader to report the lost replica.
  @Test
  void emptiedHostIsNotReadyWhileItsGroupElectsALeader() {
    form(1);
    GroupId group = placed.getFirst();
    cluster.hosts.get(() -> cluster.hosts.leader(group).node(group).admin().transfer(Names.id(2)));
    cluster.run(1);
    silenced = group;
    cluster.wipe(3);
    cluster.start(3);

    for (int second = 0; second < 6; second++) {
      cluster.run(1);
      assertThat(isReady(3)).as("ready in second %d", second).isFalse();
    }
    silenced = null;
    cluster.awaitReady(3);

    assertVotesInAllGroups(3);
  }

  @Test
  void pausedHostReplacesNothingAndSaysWhy() {
    form(1);
    cluster.host(1).host().setAutopilotPaused(true);
    cluster.wipe(3);
    cluster.start(3);
    cluster.run(15);
    assertThat(cluster.host(3).runs(placed.getFirst())).isFalse();
    assertThat(failures(3)).singleElement().asString().contains("g1", "paused");

    cluster.host(1).host().setAutopilotPaused(false);
    cluster.awaitReady(3);

    assertVotesInAllGroups(3);
    assertThat(failures(3)).isEmpty();
  }

  @Test
  void lostReplicaKeepsItsHostUnreadyUntilTheGroupHasBeenLeaderlessForDropAfter() {
    form(1);
    failsToOpen = (_, _) -> true;
    cluster.wipe(3);
    cluster.start(3);
    cluster.run(10);

    cluster.hosts.get(cluster.host(2).node(placed.getFirst())::closeAsync);
    cluster.run(30);
    assertThat(isReady(3)).isFalse();

    cluster.run(20);
    assertThat(isReady(3)).isTrue();
  }

  @Test
  void learnerThatIsLostDuringAMoveIsReplaced() {
    form(1);
    GroupId group = placed.getFirst();
    cluster.start(4);
    cluster.list(1, 2, 4);
    cluster.hosts.await(
        "n4 is added", () -> cluster.leaderStatus(group).membership().members().size() == 4);
    cluster.wipe(4);

    cluster.start(4);

    cluster.hosts.await("the move ends", () -> !cluster.host(3).runs(group));
    assertVotesInAllGroups(4);
  }

  @Test
  void delayedReportDoesNotReviveADestroyedGroup() {
    form(1);
    GroupId group = placed.getFirst();
    int follower = cluster.hosts.leader(group).slot == 2 ? 2 : 3;
    cluster.hosts.get(cluster.host(follower).node(group)::closeAsync);
    cluster.run(8);
    FoundingId bootstrapId = cluster.leaderStatus(group).founding().founding();
    assertThat(cluster.hosts.get(() -> admin().destroy(group, bootstrapId)).problems()).isEmpty();
    cluster.run(35);

    assertThat(replaysOfReports).isNotEmpty();
    cluster.hosts.simulation.run(() -> replaysOfReports.forEach(Runnable::run));
    cluster.run(3);

    assertThat(cluster.hosts.machines).noneMatch(machine -> machine.runs(group));
  }

  @Test
  void silentHostIsDroppedOnlyOnceNoGroupNeedsIt() {
    form(1);
    failsToOpen = (host, _) -> host == 4;
    cluster.start(4, 5);
    cluster.awaitMembers("n1 n2 n3 (n4) (n5)");
    cluster.run(3);
    cluster.host(3).crash();
    cluster.host(5).crash();
    cluster.list(1, 2, 4);
    cluster.run(60);
    assertThat(cluster.members()).isEqualTo("n1 n2 (n3) n4");
    assertThat(cluster.plan().blockedBy().orElseThrow()).contains("n3 may hold", "remove-learner");

    failsToOpen = (_, _) -> false;

    cluster.awaitMembers("n1 n2 n4");
  }

  /// The leader outlives its majority by an election timeout, and the restart ends the silence.
  @Test
  void followerThatRestartsAfterItsDestroyDoesNotReviveTheGroup() {
    form(1);
    GroupId group = placed.getFirst();
    RaftConfig patient = RaftConfig.builder().electionTimeout(Duration.ofSeconds(6)).build();
    cluster.hosts.groupOptions = builder -> builder.config(patient);
    cluster.start(1, 2, 3);
    cluster.run(20);
    int leader = cluster.hosts.leader(group).slot + 1;
    FoundingId bootstrapId = cluster.leaderStatus(group).founding().founding();
    int[] followers = IntStream.rangeClosed(1, 3).filter(host -> host != leader).toArray();
    List<NodeId> ids = IntStream.of(followers).mapToObj(host -> Names.id(host - 1)).toList();
    assertThat(cluster.hosts.get(() -> admin().destroy(group, bootstrapId, ids)).problems())
        .isEmpty();

    cluster.start(followers[0]);
    cluster.run(25);

    assertThat(cluster.host(followers[0]).runs(group)).isFalse();
    assertThat(isReady(followers[0])).isTrue();
  }

  @Test
  void replicaThatAloneWasDestroyedIsReplacedAfterARestart() {
    form(1);
    GroupId group = placed.getFirst();
    FoundingId bootstrapId = cluster.leaderStatus(group).founding().founding();
    cluster.hosts.get(() -> admin().destroy(group, bootstrapId, List.of(Names.id(2))));

    cluster.start(3);
    cluster.awaitReady(3);

    assertVotesInAllGroups(3);
  }

  @Test
  void rootReplicaOfAnUnreadyHostReportsOverload() {
    form(1);
    failsToOpen = (_, _) -> true;
    int follower = cluster.hosts.leader(GROUP).slot == 2 ? 2 : 3;
    cluster.start(follower);
    cluster.run(15);
    assertThat(isReady(follower)).isFalse();

    Outcome<Long> refused =
        cluster.hosts.get(() -> {
          CompletableFuture<Outcome<Long>> read;
          do {
            read = cluster.host(follower).node(GROUP).read("", ReadMode.anyMember());
          } while (!read.isDone());
          return read;
        });

    assertThat(((Outcome.NotCommitted<Long>) refused).refusal())
        .isInstanceOf(Refusal.Overloaded.class);
  }

  /// Each leader has more groups to name than one report holds.
  @Test
  @Tag("slow")
  void emptiedHostReplacesHundredsOfReplicas() {
    form(270);
    cluster.wipe(3);
    cluster.run(5);

    cluster.start(3);
    cluster.awaitReady(3);

    assertVotesInAllGroups(3);
  }

  @Test
  @Tag("slow")
  void removedReplicasDoNotSlowTheOpeningOfOthers() {
    form(40);
    cluster.start(4);
    cluster.host(3).crash();
    cluster.list(1, 2, 4);
    for (GroupId group : placed) {
      cluster.hosts.await(
          group + " has moved",
          () -> cluster.leaderStatus(group).membership().member(Names.id(2)) == null);
    }
    cluster.host(1).host().setAutopilotPaused(true); // keeps the removed replicas open

    cluster.start(3);
    cluster.run(3);

    assertThat(placed)
        .allMatch(group -> cluster.host(3).runs(group) || cluster.destroyed.contains(group));
  }

  @Test
  void failedOpensAreRetriedWithABackoffAndWithoutALeader() {
    form(1);
    List<Integer> attempts = new ArrayList<>();
    failsToOpen = (host, _) -> attempts.add(host);
    cluster.start(1, 2, 3);
    cluster.run(70);
    assertThat(attempts).filteredOn(host -> host == 1).hasSizeBetween(5, 7);

    failsToOpen = (_, _) -> false;
    cluster.run(35);

    assertVotesInAllGroups(3);
    assertThat(List.of(1, 2, 3)).allMatch(host -> isReady(host) && failures(host).isEmpty());
  }

  private GroupId failFirstOpenOnN3() {
    failsToOpen = (_, _) -> true;
    cluster.start(3);
    cluster.run(5);
    failsToOpen = (_, _) -> false;
    return placed.getFirst();
  }

  @Test
  void retryWaitsForAPauseToEndAndLeavesAClosedReplicaClosed() {
    form(1);
    cluster.host(1).host().setAutopilotPaused(true);
    GroupId group = failFirstOpenOnN3();
    cluster.run(15);
    assertThat(cluster.host(3).runs(group)).isFalse();

    cluster.host(1).host().setAutopilotPaused(false);
    cluster.hosts.await("the replica opens", () -> cluster.host(3).runs(group));
    cluster.hosts.get(cluster.host(3).node(group)::closeAsync);
    cluster.run(35);

    assertThat(cluster.host(3).runs(group)).isFalse();
  }

  @Test
  void blockedOpenIsReportedAndDelaysOnlyResumeAll() {
    form(1);
    List<Integer> attempts = new ArrayList<>();
    failsToOpen =
        (host, _) -> {
          if (host == 3 && attempts.add(host) && attempts.size() == 1) {
            cluster.run(40);
          }
          return host != 3;
        };
    List<Object> whileBlocked = new ArrayList<>();
    cluster.start(1, 2, 3);
    cluster.hosts.simulation.world(
        cluster.hosts.simulation.now() + Duration.ofSeconds(25).toNanos(),
        -1,
        "inspect",
        () -> {
          var second = cluster.lastDirectory.resumeAll(_ -> {});
          cluster.run(1);
          whileBlocked.addAll(
              List.of(isReady(3), failures(3).toString().contains("over 10 s"), !second.isDone()));
        });
    cluster.run(45);

    assertThat(whileBlocked)
        .as("ready, reported, still resuming")
        .containsExactly(true, true, true);
    assertThat(attempts).hasSize(1);
    assertThat(failures(3)).isEmpty();
  }

  @Test
  void replicaThatTheApplicationOpenedAndClosedIsNotRetried() {
    form(1);
    GroupId group = failFirstOpenOnN3();
    var machine = cluster.host(3);

    machine.attempt(() ->
        machine
            .describe(machine.host(), group)
            .storage(cluster.lastDirectory.place(group))
            .resume());
    cluster.hosts.get(machine.node(group)::closeAsync);
    cluster.run(35);

    assertThat(machine.runs(group)).isFalse();
  }
}
