package io.bowline.raft.harness.groups;

import static io.bowline.raft.harness.groups.AutopilotCluster.listOf;
import static io.bowline.raft.harness.groups.DamageCluster.GROUP;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.AutopilotConfig;
import io.bowline.raft.GroupAdmin;
import io.bowline.raft.RaftException;
import io.bowline.raft.harness.groups.DamageCluster.Layout;
import io.bowline.raft.logging.BlockedCallDetector;
import io.bowline.raft.logging.GuardedLogger;
import io.bowline.raft.model.Founding;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.MembershipOutcome;
import io.bowline.raft.model.Peer;
import io.bowline.raft.runtime.exec.NodeEnvironment;
import io.bowline.raft.testkit.engine.Names;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// Tests how autopilot forms a root group, and keeps its members in line with the list of hosts.
class AutopilotTest {
  private final AutopilotCluster cluster = new AutopilotCluster(Layout.GROUP_DIRECTORY, 1);

  @Test
  void groupFormsOnlyOnRequestAndNotAgainAfterAllDisksAreLost() {
    cluster.start(1, 2, 3);
    cluster.run(15);
    assertThat(cluster.status(1).founding().state()).isEqualTo(Founding.State.FRESH);
    assertThat(cluster.status(2).service().autopilot().orElseThrow().blockedBy().orElseThrow())
        .contains("bowline admin bootstrap");
    assertThat(cluster.bootstrap(2))
        .isInstanceOfSatisfying(
            MembershipOutcome.Refused.class,
            refused -> assertThat(refused.leader()).isEqualTo(Names.id(0)));

    assertThat(cluster.bootstrap(1)).isInstanceOf(MembershipOutcome.Done.class);
    assertThat(cluster.bootstrap(1)).isInstanceOf(MembershipOutcome.Done.class);
    assertThat(cluster.membership().settings().featureLevel()).isEqualTo(5);

    for (int host = 1; host <= 3; host++) {
      cluster.wipe(host);
    }
    cluster.start(1, 2, 3);
    cluster.run(15);
    assertThat(cluster.status(1).founding().state()).isEqualTo(Founding.State.FRESH);
  }

  @Test
  void permissionEndsWithItsCall() {
    cluster.start(1, 2);
    assertThat(cluster.bootstrap(1))
        .isInstanceOfSatisfying(
            MembershipOutcome.Unknown.class,
            unknown -> assertThat(unknown.reason()).contains("n3 (not met)"));

    cluster.start(3);
    cluster.run(15);

    assertThat(cluster.status(1).founding().state()).isEqualTo(Founding.State.FRESH);
  }

  @ParameterizedTest
  @EnumSource
  void emptyHostsBootstrapWithTheListOfTheirLatestStart(Layout layout) {
    AutopilotCluster cluster = new AutopilotCluster(layout, 1);
    cluster.start(1, 2, 4);
    cluster.list(1, 2, 4);
    cluster.start(1, 2, 4);

    assertThat(cluster.bootstrap(1)).isInstanceOf(MembershipOutcome.Done.class);
    cluster.start(1, 2, 4);
    cluster.awaitMembers("n1 n2 n4");
  }

  @ParameterizedTest
  @EnumSource
  void emptiedHostsReplaceThemselvesInTurn(Layout layout) {
    AutopilotCluster cluster = new AutopilotCluster(layout, 1).form();
    for (int host = 1; host <= 3; host++) {
      cluster.wipe(host);
      cluster.start(host);
      cluster.awaitReady(host);

      assertThat(cluster.members()).isEqualTo("n1 n2 n3");
      Peer successor = new Peer(Names.id(host - 1), cluster.status(host).incarnation());
      assertThat(cluster.membership().names(successor)).isTrue();
    }
    cluster.hosts.write(GROUP, "last");
  }

  @Test
  void nothingChangesAfterAMajorityIsLostEvenIfTheBootstrapIsRepeated() {
    cluster.form();
    cluster.wipe(1);
    cluster.wipe(2);
    cluster.start(1, 2);

    assertThat(cluster.bootstrap(1)).isInstanceOf(MembershipOutcome.Refused.class);
    cluster.run(30);

    assertThat(cluster.status(3).membershipIndex()).isZero();
    assertThat(cluster.status(1).founding().state()).isEqualTo(Founding.State.FRESH);
  }

  @Test
  void votersFollowTheListAndDroppedHostsReturnWithTheirData() {
    cluster.settings = config -> config.withDropAfter(Duration.ofSeconds(20));
    cluster.form();
    cluster.start(4, 5);
    cluster.awaitMembers("n1 n2 n3 (n4) (n5)");
    cluster.list(1, 2, 3, 4, 5);
    cluster.awaitMembers("n1 n2 n3 n4 n5");
    Incarnation retained = cluster.status(5).incarnation();

    cluster.host(4).crash();
    cluster.host(5).crash();
    cluster.list(1, 2, 3);
    cluster.awaitMembers("n1 n2 n3 (n4) (n5)");
    cluster.awaitMembers("n1 n2 n3");
    assertThat(cluster.membership().removed()).isEmpty();

    cluster.list(1, 2, 3, 4, 5);
    cluster.start(4, 5);
    cluster.awaitMembers("n1 n2 n3 n4 n5");
    assertThat(cluster.membership().names(new Peer(Names.id(4), retained))).isTrue();
  }

  @Test
  void silentVoterStaysUntilAnotherHostIsListedAndAble() {
    cluster.settings = config -> config.withDropAfter(Duration.ofSeconds(1));
    cluster.form();
    cluster.host(3).crash();
    cluster.run(20);
    assertThat(cluster.plan().nextStep()).isEmpty();

    cluster.list(1, 2, 4);
    cluster.run(20);
    assertThat(cluster.members()).isEqualTo("n1 n2 n3");
    assertThat(cluster.plan().blockedBy().orElseThrow()).startsWith("n4 sends no reports");

    cluster.start(4);
    cluster.awaitMembers("n1 n2 n4");
  }

  @Test
  void hostWithAnOutdatedListDelaysAChange() {
    cluster.form();
    cluster.start(4);
    cluster.list(1, 2, 3, 4);
    int outdated = cluster.hosts.leader(GROUP).slot == 2 ? 1 : 2;
    cluster.lists[outdated] = listOf(1, 2, 3);
    cluster.run(30);

    assertThat(cluster.members()).isEqualTo("n1 n2 n3 (n4)");
    assertThat(cluster.plan().blockedBy().orElseThrow())
        .startsWith(Names.id(outdated) + " has other hosts");
  }

  @Test
  void pauseOutlastsARollingRestart() {
    cluster.form();
    cluster.host(2).host().setAutopilotPaused(true);
    for (int host = 1; host <= 3; host++) {
      cluster.run(3);
      cluster.start(host);
    }
    cluster.start(4);
    cluster.run(15);
    assertThat(cluster.members()).isEqualTo("n1 n2 n3");
    assertThat(cluster.plan().blockedBy()).contains("autopilot is paused");

    cluster.host(3).host().setAutopilotPaused(false);
    cluster.awaitMembers("n1 n2 n3 (n4)");
  }

  @Test
  void invalidListChangesNothingAndIsReportedUntilItIsCorrected() {
    cluster.form();
    cluster.lists[0] = listOf(1, 2) + "\nn3 host3";
    cluster.run(2);
    assertThat(cluster.status(1).service().failures())
        .singleElement()
        .satisfies(failure -> assertThat(failure.lastError()).contains("line 3"));
    assertThat(cluster.status(1).service().autopilot().orElseThrow().voters()).hasSize(3);

    cluster.list(1, 2, 3);
    cluster.run(2);
    assertThat(cluster.status(1).service().failures()).isEmpty();
  }

  @Test
  void blockedReadOfTheListIsLogged() {
    Queue<Runnable> checks = new ArrayDeque<>();
    BlockedCallDetector detector = new BlockedCallDetector(checks::add);
    cluster.hosts.environmentWrapper =
        real ->
            (NodeEnvironment)
                Proxy.newProxyInstance(
                    getClass().getClassLoader(),
                    new Class<?>[] {NodeEnvironment.class},
                    (_, method, args) ->
                        method.getName().equals("blockedCalls")
                            ? detector
                            : method.invoke(real, args));
    List<String> log = new ArrayList<>();
    Callable<String> blocksForTenChecks =
        () -> {
          var previous = GuardedLogger.divert((_, text) -> log.add(text.get()));
          for (int i = 0; i < 10 && !checks.isEmpty(); i++) {
            checks.remove().run();
          }
          GuardedLogger.divert(previous);
          return listOf(1, 2, 3);
        };
    cluster.settings = _ -> AutopilotConfig.polling(blocksForTenChecks);

    cluster.start(1);
    cluster.run(2);

    assertThat(log)
        .singleElement()
        .asString()
        .contains("node n1: the source of the list of hosts has been blocked for 5 s");
  }

  @Test
  void placedGroupStartsAtTheLevelOfTheLastReleaseUntilTheRootGroupIsRaised() {
    AutopilotCluster upgraded = new AutopilotCluster(Layout.HOST_DIRECTORY, 3);
    List<GroupId> groups = List.copyOf(upgraded.hosts.groups.keySet());
    upgraded.settings = config -> config.withFeatureLevel(4);
    upgraded.form();
    upgraded.settings = config -> config;
    upgraded.start(1, 2, 3);
    upgraded.run(20);
    assertThat(levelOfNewGroup(upgraded, groups.get(1))).isEqualTo(4);

    var root = upgraded.hosts.leader(GROUP).node(GROUP).admin();
    assertThat(upgraded.hosts.get(() -> root.raiseFeatureLevel(5)))
        .isInstanceOf(MembershipOutcome.Done.class);
    upgraded.run(2);
    assertThat(levelOfNewGroup(upgraded, groups.get(2))).isEqualTo(5);
  }

  private static int levelOfNewGroup(AutopilotCluster cluster, GroupId group) {
    GroupAdmin admin = GroupAdmin.of(cluster.host(1).host(), Duration.ofSeconds(5));
    assertThat(cluster.hosts.get(() -> admin.create(group)).problems()).isEmpty();
    cluster.hosts.write(group, "first");
    return cluster.leaderStatus(group).membership().settings().featureLevel();
  }

  @Test
  void featureLevelRisesOnlyToTheConfiguredValue() {
    cluster.settings = config -> config.withFeatureLevel(1);
    cluster.form();
    cluster.settings = config -> config;
    cluster.start(1, 2, 3);
    cluster.run(20);
    assertThat(cluster.membership().settings().featureLevel()).isEqualTo(1);

    cluster.settings = config -> config.withFeatureLevel(2);
    cluster.start(1, 2, 3);
    cluster.run(20);
    assertThat(cluster.membership().settings().featureLevel()).isEqualTo(2);
  }

  @ParameterizedTest
  @EnumSource
  void missingParentDirectoryIsRefused(Layout layout) throws IOException {
    AutopilotCluster cluster = new AutopilotCluster(layout, 1);
    cluster.host(1).disk.mount().delete(Names.VOLUME);

    cluster.start(1);

    assertThat(cluster.host(1).refusal.reason()).isEqualTo(RaftException.Reason.NO_DIRECTORY);
    assertThat(cluster.host(1).disk.bytes()).isZero();
  }

  @Test
  void replacementFinishesAlthoughCatchUpOutlastsOneAttempt() {
    cluster.hosts.stateMachines =
        (group, slot) -> new WithoutSnapshots(new HashingStateMachine(group, slot));
    cluster.form();
    for (int i = 0; i < 20; i++) {
      cluster.hosts.write(GROUP, "x".repeat(15_000));
    }
    cluster.wipe(3);
    cluster.hosts.network.limitBandwidth(0, 2, 15_000);
    cluster.hosts.network.limitBandwidth(1, 2, 15_000);
    cluster.start(3);
    cluster.run(14);
    assertThat(cluster.plan().nextStep()).contains("replace the lost replica of n3");

    cluster.awaitReady(3);
    assertThat(cluster.members()).isEqualTo("n1 n2 n3");
  }

  @Test
  void newHostIsAdmittedAlthoughItAndTheLeaderDoNotListEachOther() {
    cluster.form();
    int leader = cluster.hosts.leader(GROUP).slot + 1;
    cluster.lists[3] = listOf(leader % 3 + 1, (leader + 1) % 3 + 1, 4);

    cluster.start(4);

    cluster.awaitMembers("n1 n2 n3 (n4)");
  }

  @Test
  void hostsThatSwapAddressesAreMovedTogether() {
    cluster.form();
    cluster.host(2).moveTo(Names.address(2));
    cluster.host(3).moveTo(Names.address(1));
    Arrays.fill(cluster.lists, listOf(1) + ",n2=" + Names.address(2) + ",n3=" + Names.address(1));

    cluster.start(2, 3);
    cluster.run(20);

    assertThat(cluster.membership().members())
        .extracting(Member::address)
        .containsExactly(Names.address(0), Names.address(2), Names.address(1));
  }

  @Test
  void refusedStepStaysBlockedWhileItIsRetried() {
    cluster.form();
    cluster.hosts.network.refuse(3, true);
    cluster.start(4);
    cluster.run(15);

    for (int second = 0; second < 20; second++) {
      cluster.run(1);
      assertThat(cluster.plan().nextStep()).contains("add n4 as a learner");
      assertThat(cluster.plan().blockedBy()).isPresent();
    }
  }

  @Test
  void undoingAnEditOfTheListClearsItsBlockedStep() {
    cluster.form().run(5);
    cluster.list(1, 2, 3, 4);
    cluster.run(3);
    assertThat(cluster.plan().blockedBy()).isPresent();

    cluster.list(1, 2, 3);
    cluster.run(3);

    assertThat(cluster.plan().nextStep()).isEmpty();
  }
}
