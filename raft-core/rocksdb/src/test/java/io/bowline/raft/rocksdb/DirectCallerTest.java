package io.bowline.raft.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.model.Codec;
import io.bowline.raft.model.Command;
import io.bowline.raft.model.CommandType;
import io.bowline.raft.model.QueryType;
import io.bowline.raft.model.Rejection;
import io.bowline.raft.model.Reply;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DirectCallerTest {
  private static final Table<String, Long> NUMBERS =
      Table.of("numbers", KeyCodec.utf8(), Codec.int64());
  private static final TimerTable<String> PULSE = TimerTable.of("pulse", KeyCodec.utf8());
  private static final CommandType<Long, Long> DIVIDE =
      CommandType.of("divide", Codec.int64(), Codec.int64());
  private static final QueryType<String, Long> GET =
      QueryType.of("get", Codec.utf8(), Codec.int64());
  private static final RocksService SERVICE =
      RocksService.withoutSafeguards()
          .applicationLevel(6)
          .command(
              DIVIDE,
              (divisor, tx) -> {
                tx.put(NUMBERS, "divisor", divisor);
                PULSE.schedule(tx, "pulses", Duration.ofSeconds(1));
                if (divisor < 0) {
                  throw new Rejection("negative");
                }
                return tx.applicationLevel() / divisor;
              })
          .timers(
              PULSE,
              (key, tx) -> {
                tx.merge(NUMBERS, key, 1L, Long::sum);
                PULSE.schedule(tx, key, Duration.ofSeconds(1));
              })
          .scan(GET, (view, key) -> view.get(NUMBERS, key).orElse(0L));

  private final RocksStateMachine<Command, Reply> service = SERVICE.inMemory();

  @Test
  void commandRepliesAtTheHighestLevelOrRollsBackAndIsCounted() {
    assertThat(service.call(DIVIDE, 1L)).isEqualTo(6);
    assertThat(service.call(DIVIDE, 2L)).isEqualTo(3);
    assertThatThrownBy(() -> service.call(DIVIDE, -1L))
        .isInstanceOf(Rejection.class)
        .hasMessage("negative");
    assertThatThrownBy(() -> service.call(DIVIDE, 0L)).isInstanceOf(ArithmeticException.class);

    assertThat(service.call(GET, "divisor")).isEqualTo(2);
    assertThat(service.databaseMetrics())
        .containsEntry("succeeded/divide", 2L)
        .containsEntry("rejected/divide", 1L)
        .containsEntry("failed/divide", 1L);
  }

  @Test
  void timersFireAtTheirDeadlines() {
    service.call(DIVIDE, 1L);

    service.letPass(Duration.ofMillis(999));
    assertThat(service.call(GET, "pulses")).isZero();
    service.letPass(Duration.ofMillis(2_001));
    assertThat(service.call(GET, "pulses")).isEqualTo(3);
  }

  /// The command sets a timer that is due after the given seconds, and divides by them.
  private static RocksStateMachine<Command, Reply> withTimerThatThrows(
      RocksService start, Exception thrown) {
    return start
        .command(
            DIVIDE,
            (seconds, tx) -> {
              PULSE.schedule(tx, "first", Duration.ofSeconds(seconds));
              if (seconds > 100) {
                throw new Rejection("too late");
              }
              return 6 / seconds;
            })
        .timers(PULSE, (_, _) -> Scripts.throwUndeclared(thrown))
        .inMemory();
  }

  @Test
  void rejectionCarriesOnlyItsOwnHandlersException() {
    var machine = withTimerThatThrows(RocksService.of(), new IOException());

    assertThatThrownBy(() -> machine.call(DIVIDE, 0L))
        .isInstanceOf(Rejection.class)
        .hasMessage("the handler threw an exception; see the server's log")
        .hasCauseInstanceOf(ArithmeticException.class);
    assertThatThrownBy(() -> machine.call(DIVIDE, 101L)).hasMessage("too late").hasNoCause();
  }

  @Test
  void timersExceptionFailsLetPassAndCall() {
    Exception bug = new IOException("a bug");
    var machine = withTimerThatThrows(RocksService.of(), bug);
    machine.call(DIVIDE, 1L);

    assertThatThrownBy(() -> machine.letPass(Duration.ofSeconds(1)))
        .hasMessage("a timer of timer table 'pulse' threw java.io.IOException: a bug")
        .hasCause(bug);
    machine.call(DIVIDE, -1L); // The timer is due at once.
    assertThatThrownBy(() -> machine.call(DIVIDE, 1L)).hasCause(bug);
  }

  @Test
  void timersExceptionThatWouldHaltANodeKeepsItsMessage() {
    Exception bug = new IOException("a bug");
    var machine = withTimerThatThrows(RocksService.withoutSafeguards(), bug);
    machine.call(DIVIDE, 1L);

    assertThatThrownBy(() -> machine.letPass(Duration.ofSeconds(1)))
        .hasMessage("a timer of table 'pulse' threw java.io.IOException: a bug")
        .hasCause(bug);
  }

  @Test
  void letPassRetriesARejectedTimerAndAnyTimerOfRejectingExceptions() {
    for (var machine :
        List.of(
            withTimerThatThrows(RocksService.of(), new Rejection("not yet")),
            withTimerThatThrows(
                RocksService.withoutSafeguards().rejectingExceptions(),
                new IllegalStateException()))) {
      machine.call(DIVIDE, 1L);

      machine.letPass(Duration.ofSeconds(61));

      assertThat(machine.inspect(PULSE::nextDeadline)).hasValue(Duration.ofSeconds(121).toNanos());
    }
  }

  @Test
  void refusesUnknownTypesAndARealDatabase(@TempDir Path directory) throws IOException {
    var empty = RocksService.withoutSafeguards().inMemory();

    assertThatThrownBy(() -> empty.call(DIVIDE, 1L)).hasMessageContaining("no command 'divide'");
    assertThatThrownBy(() -> empty.call(GET, "")).hasMessageContaining("no query 'get'");
    try (var onDisk = SERVICE.open(directory)) {
      assertThatThrownBy(() -> onDisk.call(DIVIDE, 1L)).hasMessageContaining("inMemory");
    }
  }
}
