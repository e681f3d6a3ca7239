package io.bowline.raft.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import io.bowline.raft.model.Codec;
import io.bowline.raft.testkit.cluster.settings.HostSettings;
import io.bowline.raft.testkit.engine.Names;
import io.bowline.raft.testkit.engine.Prng;
import io.bowline.raft.testkit.faults.NodeFault;
import io.bowline.raft.testkit.junit.SimCluster;
import io.bowline.raft.testkit.junit.SimTest;
import io.bowline.raft.testkit.simulation.RunObserver;
import io.bowline.raft.testkit.simulation.StorageLayout;
import java.time.Duration;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// Tests that a user's service runs on the storage layout that the test chooses.
class StorageLayoutSimTest {
  private static final Application<String, String> DIARY =
      ServiceUnderTest.of(DiaryStateMachine::new, Codec.utf8(), Codec.utf8()).asking(_ -> "rain");

  @ParameterizedTest
  @EnumSource
  void acknowledgedWriteSurvivesPowerCutOfAllNodes(StorageLayout layout) {
    SimulatedCluster cluster = SimulatedCluster.of(3).withLayout(layout);
    var diary = cluster.serve(DIARY);
    diary.write("rain");

    cluster.strike(new NodeFault.PowerCutOfAll(0));
    cluster.heal();
    cluster.settle();

    assertThat(diary.copies("")).containsExactly("rain", "rain", "rain");
    assertThat(cluster.cluster().node(0).disk().list(Names.DIRECTORY).contains("ballot"))
        .isEqualTo(layout == StorageLayout.GROUP_DIRECTORY);
  }

  /// A group directory writes a block in pieces of 1 MiB. The later pieces can look like
  /// preallocation or a segment footer.
  @ParameterizedTest
  @EnumSource
  void largeCommandIsDurableWhateverItsBytes(StorageLayout layout) {
    for (String unit : List.of("\0\0\0\0", "SEAL", "EALS", "ALSE", "LSEA")) {
      SimulatedCluster cluster = SimulatedCluster.of(1).withLayout(layout);
      var diary = cluster.serve(DIARY);
      String command = "rain" + unit.repeat(((1 << 20) + 100) / unit.length());
      diary.write(command);

      cluster.strike(new NodeFault.PowerCutOfAll(0));
      cluster.heal();
      cluster.settle();

      assertThat(diary.copies("")).containsExactly(command.trim());
    }
  }

  @Test
  void idleGroupInHostDirectoryStopsItsHeartbeatsAndWakesForAWrite() {
    SimulatedCluster cluster = SimulatedCluster.of(3).withLayout(StorageLayout.HOST_DIRECTORY);
    var diary = cluster.serve(DIARY);
    diary.write("rain");
    cluster.letPass(Duration.ofSeconds(3));
    long[] messages = new long[1];
    cluster.cluster().network().observe((_, _, _) -> messages[0]++);

    cluster.letPass(Duration.ofSeconds(5));
    assertThat(messages[0]).isZero();

    diary.write("sun");
    assertThat(messages[0]).isPositive();
  }

  @Test
  void layoutCannotChangeAfterTheStart() {
    SimulatedCluster cluster = SimulatedCluster.of(1);
    cluster.serve(DIARY);

    assertThatIllegalStateException()
        .isThrownBy(() -> cluster.withLayout(StorageLayout.HOST_DIRECTORY))
        .withMessageContaining("before serve");
  }

  @SimTest(
      seeds = 2,
      nodes = 3,
      seconds = 5,
      operations = 100,
      layout = StorageLayout.HOST_DIRECTORY)
  void annotationChoosesTheLayout(SimCluster cluster) {
    assertThat(cluster.plan().layout()).isEqualTo(StorageLayout.HOST_DIRECTORY);
    assertThat(cluster.run(DIARY).operations()).isPositive();
  }

  @Test
  void seedsOfTheBuiltInServiceCombineBothLayoutsWithAndWithoutQuiescence() {
    assertThat(
            LongStream.rangeClosed(1, 100)
                .mapToObj(seed -> HostSettings.draw(new Prng(seed), null))
                .map(hosts -> hosts.layout() + " " + hosts.quiesces())
                .distinct())
        .hasSize(4);
  }

  @Test
  void usersServiceGetsAGroupDirectoryWithoutQuiescenceByDefault() {
    for (long seed = 1; seed <= 10; seed++) {
      var hosts = new SimulatedRun(RunPlan.of(seed), RunObserver.NONE, DIARY).cluster().hosts();

      assertThat(hosts.layout()).isEqualTo(StorageLayout.GROUP_DIRECTORY);
      assertThat(hosts.quiesces()).isFalse();
    }
  }
}
