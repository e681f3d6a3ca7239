package io.bowline.raft.runtime.state;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.runtime.exec.ManualEnvironment;
import io.bowline.raft.runtime.state.ReplicaCondition.Phase;
import io.bowline.raft.runtime.state.ReplicaCondition.PhaseEvent;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ReplicaConditionTest {
  private final ReplicaCondition condition =
      new ReplicaCondition(new ManualEnvironment()::reportBug);

  /// An exclamation mark follows an impossible transition.
  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          # from,         RESTORE_NEEDED AVAILABLE         HEALING_STARTED INSUFFICIENT ENDED
          APPLYING,       RESTORING      APPLYING          RESTORING_LOST  LOST!        APPLYING!
          RESTORING,      RESTORING      RESTORING         RESTORING_LOST  LOST         APPLYING
          LOST,           RESTORING_LOST RESTORING_LOST    RESTORING_LOST  LOST!        APPLYING!
          RESTORING_LOST, RESTORING_LOST RESTORING_LOST    RESTORING_LOST  LOST         APPLYING
          """)
  void phaseFollowsItsTable(Phase from, String next) {
    assertThat(
            Stream.of(PhaseEvent.values())
                .map(event -> from.after(event) + (from.allows(event) ? "" : "!")))
        .containsExactly(next.split(" +"));
  }

  @Test
  void impossibleTransitionIsReportedAndTakesEffect() {
    List<String> bugs = new ArrayList<>();
    ReplicaCondition lenient = new ReplicaCondition(bugs::add);

    lenient.onRestoreEnded(/* isLost= */ true);

    assertThat(bugs).containsExactly("RESTORE_INSUFFICIENT in phase APPLYING");
    assertThat(lenient.isLost()).isTrue();
  }

  @Test
  void impossibleTransitionFailsATest() {
    assertThatThrownBy(condition::onContentRestored)
        .isInstanceOf(AssertionError.class)
        .hasMessageContaining("outside a restore");
  }

  @Test
  void lossAndRecoveryAreEachReportedOnce() {
    condition.onRestoreNeeded();
    assertThat(condition.onRestoreEnded(/* isLost= */ true)).isTrue();
    assertThat(condition.isLost()).isTrue();

    assertThat(condition.onSnapshotAvailable()).isTrue();
    assertThat(condition.mustRestore()).isTrue();
    assertThat(condition.onRestoreEnded(/* isLost= */ true)).isFalse();

    assertThat(condition.onSnapshotAvailable()).isTrue();
    assertThat(condition.onRestoreEnded(/* isLost= */ false)).isTrue();

    condition.onRestoreNeeded();
    assertThat(condition.onRestoreEnded(/* isLost= */ false)).isFalse();
  }

  @Test
  void secondHealingDuringTheReplayKeepsTheHigherReplayIndex() {
    condition.onHealingStarted(20);
    assertThat(condition.isContentValid()).isFalse();
    assertThat(condition.needsSnapshot(20)).isTrue();
    condition.onContentRestored();
    assertThat(condition.onRestoreEnded(/* isLost= */ false)).isTrue();

    condition.onHealingStarted(15);

    assertThat(condition.replayIndex()).isEqualTo(20);
  }
}
