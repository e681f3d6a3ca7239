package io.bowline.raft.runtime.database;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.runtime.database.DatabaseCondition.Event;
import io.bowline.raft.runtime.database.DatabaseCondition.State;
import io.bowline.raft.runtime.exec.ManualEnvironment;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DatabaseConditionTest {
  private final DatabaseCondition condition =
      new DatabaseCondition(new ManualEnvironment()::reportBug);

  /// An exclamation mark follows an impossible transition.
  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          # from,              READ_FAILED READ_FAILED_MAY_HEAL CORRUPTED           REPLACED RETRIED
          INTACT,              DAMAGED     REQUESTING           UNUSABLE            INTACT!  REQUESTING!
          DAMAGED,             DAMAGED     REQUESTING           UNUSABLE            INTACT   REQUESTING
          REQUESTING,          DAMAGED     REQUESTING           UNUSABLE_REQUESTING INTACT   REQUESTING
          UNUSABLE,            UNUSABLE    UNUSABLE_REQUESTING  UNUSABLE            INTACT   REQUESTING
          UNUSABLE_REQUESTING, UNUSABLE    UNUSABLE_REQUESTING  UNUSABLE_REQUESTING INTACT   REQUESTING
          """)
  void databaseFollowsItsTable(State from, String next) {
    assertThat(
            Stream.of(Event.values())
                .map(event -> from.after(event) + (from.allows(event) ? "" : "!")))
        .containsExactly(next.split(" +"));
  }

  @ParameterizedTest
  @CsvSource({"READ_FAILED, false", "READ_FAILED_MAY_HEAL, true", "CORRUPTED, true"})
  void snapshotIsAReplacementOnlyIfTheDatabaseNeedsOne(Event event, boolean isReplacement) {
    condition.on(event);

    assertThat(condition.offerReplacement()).isEqualTo(isReplacement);
    assertThat(condition.hasReplacement()).isEqualTo(isReplacement);
    assertThat(condition.mustReopen()).isFalse();
  }
}
