package io.bowline.raft.rocksdb;

import static io.bowline.raft.rocksdb.Alarms.DUE;
import static io.bowline.raft.rocksdb.Alarms.ESTIMATE;
import static io.bowline.raft.rocksdb.Alarms.FIRED;
import static io.bowline.raft.rocksdb.Alarms.NOW;
import static io.bowline.raft.rocksdb.Alarms.SET;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.model.Codec;
import io.bowline.raft.model.CommandType;
import io.bowline.raft.model.Rejection;
import io.bowline.raft.runtime.date.DateEstimateReceiver;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

class DateTableTest {
  private static final Instant NOON = Instant.parse("2031-05-01T12:00:00Z");
  private static final CommandType<String, Boolean> AT =
      CommandType.of("at", Codec.utf8(), Codec.bool());

  @Test
  void setNowIsExactInBothDirectionsAndLetPassMovesTheDate() {
    var alarms = Alarms.SERVICE.inMemory();
    alarms.setNow(NOON.plusSeconds(5));
    alarms.setNow(NOON);
    alarms.letPass(Duration.ofDays(31));

    long expected = NOON.plus(Duration.ofDays(31)).toEpochMilli();
    assertThat(alarms.call(NOW, true)).isEqualTo(expected);
    assertThat(alarms.call(ESTIMATE, true)).isEqualTo(expected);
  }

  @Test
  void setNowNeedsAServiceWithDates() {
    assertThatThrownBy(() -> Alarms.WITHOUT_DATES.inMemory().setNow(NOON))
        .hasMessageContaining("usingDates");
  }

  @Test
  void instantsAreRoundedUpAndTheExtremesDoNotOverflow() {
    var alarms =
        Alarms.SERVICE
            .command(
                AT,
                (text, tx) -> {
                  DUE.schedule(tx, (long) text.length(), Instant.parse(text));
                  return true;
                })
            .inMemory();
    alarms.setNow(NOON);
    String soon = NOON.plusNanos(1).toString();
    for (String text : List.of(Instant.MAX.toString(), Instant.MIN.toString(), soon)) {
      alarms.call(AT, text);
    }

    alarms.letPass(Duration.ofNanos(999_999));
    assertThat(alarms.call(FIRED, true)).isEqualTo("" + Instant.MIN.toString().length());
    Optional<Instant> stored = alarms.inspect(view -> DUE.get(view, (long) soon.length()));
    assertThat(stored).contains(NOON.plusMillis(1));
    alarms.letPass(Duration.ofDays(36_500));
    assertThat(alarms.call(FIRED, true).split(" ", -1)).hasSize(2);
  }

  @Test
  void rejectedTimerFiresAgainAMinuteLater() {
    List<Instant> attempts = new ArrayList<>();
    var machine =
        RocksService.of()
            .command(
                SET,
                (key, tx) -> {
                  DUE.schedule(tx, key, NOON);
                  return true;
                })
            .timers(
                DUE,
                (_, tx) -> {
                  attempts.add(tx.now());
                  throw new Rejection("not yet");
                })
            .inMemory();
    machine.call(SET, 1L);

    machine.setNow(NOON);
    machine.letPass(Duration.ofSeconds(90));

    assertThat(attempts).containsExactly(NOON, NOON.plusSeconds(60));
  }

  @Test
  void queryOnARestartedFollowerUsesTheMajoritysClocks() {
    var alarms = Alarms.SERVICE.inMemory();
    alarms.setNow(NOON);
    long nextDay = NOON.plus(Duration.ofDays(1)).toEpochMilli();

    ((DateEstimateReceiver) alarms).attachDateEstimate(() -> OptionalLong.of(nextDay));

    assertThat(alarms.call(ESTIMATE, true)).isEqualTo(nextDay);
  }

  @Test
  void dateTableIsRetiredByItsStoredName() {
    assertThat(
            RocksService.of()
                .retiredTimerTables("due@date")
                .inMemory()
                .serviceDeclaration()
                .retiredTables())
        .containsExactly("timer table 'due@date'");
  }
}
