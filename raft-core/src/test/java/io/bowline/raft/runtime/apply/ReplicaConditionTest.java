package io.bowline.raft.runtime.apply;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.runtime.apply.ReplicaCondition.Database;
import io.bowline.raft.runtime.apply.ReplicaCondition.DatabaseEvent;
import io.bowline.raft.runtime.apply.ReplicaCondition.Phase;
import io.bowline.raft.runtime.apply.ReplicaCondition.PhaseEvent;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ReplicaConditionTest {
  private final ReplicaCondition condition = new ReplicaCondition();

  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          # from,              READ_FAILED READ_FAILED_MAY_HEAL CORRUPTED           REPLACED
          INTACT,              DAMAGED     REQUESTING           UNUSABLE            INTACT
          DAMAGED,             DAMAGED     REQUESTING           UNUSABLE            INTACT
          REQUESTING,          DAMAGED     REQUESTING           UNUSABLE_REQUESTING INTACT
          UNUSABLE,            UNUSABLE    UNUSABLE_REQUESTING  UNUSABLE            INTACT
          UNUSABLE_REQUESTING, UNUSABLE    UNUSABLE_REQUESTING  UNUSABLE_REQUESTING INTACT
          """)
  void databaseFollowsItsTable(Database from, String next) {
    assertThat(Stream.of(DatabaseEvent.values()).map(event -> from.after(event).name()))
        .containsExactly(next.split(" +"));
  }

  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          # from,         RESTORE_NEEDED SNAPSHOT_RECEIVED HEALING_STARTED INSUFFICIENT ENDED
          APPLYING,       RESTORING      APPLYING          RESTORING_LOST  LOST         APPLYING
          RESTORING,      RESTORING      RESTORING         RESTORING_LOST  LOST         APPLYING
          LOST,           RESTORING_LOST RESTORING_LOST    RESTORING_LOST  LOST         APPLYING
          RESTORING_LOST, RESTORING_LOST RESTORING_LOST    RESTORING_LOST  LOST         APPLYING
          """)
  void phaseFollowsItsTable(Phase from, String next) {
    assertThat(Stream.of(PhaseEvent.values()).map(event -> from.after(event).name()))
        .containsExactly(next.split(" +"));
  }

  @ParameterizedTest
  @CsvSource({"READ_FAILED, false", "READ_FAILED_MAY_HEAL, true", "CORRUPTED, true"})
  void snapshotIsAReplacementOnlyIfTheDatabaseNeedsOne(DatabaseEvent event, boolean isReplacement) {
    condition.on(event);

    assertThat(condition.onSnapshotReceived()).isEqualTo(isReplacement);
    assertThat(condition.mayStartHealing()).isEqualTo(isReplacement);
    assertThat(condition.mustRestore()).isFalse();
  }

  @Test
  void lossAndRecoveryAreEachReportedOnce() {
    condition.onRestoreNeeded();
    assertThat(condition.onRestoreEnded(/* isLost= */ true)).isTrue();
    assertThat(condition.isLost()).isTrue();

    assertThat(condition.onSnapshotReceived()).isTrue();
    assertThat(condition.mustRestore()).isTrue();
    assertThat(condition.onRestoreEnded(/* isLost= */ true)).isFalse();

    assertThat(condition.onSnapshotReceived()).isTrue();
    assertThat(condition.onRestoreEnded(/* isLost= */ false)).isTrue();

    condition.onRestoreNeeded();
    assertThat(condition.onRestoreEnded(/* isLost= */ false)).isFalse();
  }

  @Test
  void secondHealingDuringTheReplayKeepsTheHigherReplayIndex() {
    condition.on(DatabaseEvent.CORRUPTED);
    condition.onHealingStarted(20);
    assertThat(condition.mayStartHealing()).isFalse();
    assertThat(condition.needsSnapshot(20)).isTrue();
    condition.setContentValid(true);
    assertThat(condition.onRestoreEnded(/* isLost= */ false)).isTrue();

    condition.onHealingStarted(15);

    assertThat(condition.replayIndex()).isEqualTo(20);
  }
}
