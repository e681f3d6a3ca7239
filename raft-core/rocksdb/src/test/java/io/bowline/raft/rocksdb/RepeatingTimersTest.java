package io.bowline.raft.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.CommandType;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

/// Tests the warning about timer handlers that keep setting timers that are already due.
class RepeatingTimersTest {
  private static final Table<Long, byte[]> ROWS = Table.of("rows", KeyCodec.int64(), Codec.bytes());
  private static final TimerTable<Long> TIMERS = TimerTable.of("poll", KeyCodec.int64());
  private static final CommandType<Long, Long> SCHEDULE =
      CommandType.of("schedule", Codec.int64(), Codec.int64());

  private final Logger logger = (Logger) LoggerFactory.getLogger(TypedApplication.class);
  private final ListAppender<ILoggingEvent> log = new ListAppender<>();
  private final AtomicInteger fired = new AtomicInteger();

  @BeforeEach
  void captureLog() {
    logger.setLevel(Level.WARN);
    log.start();
    logger.addAppender(log);
  }

  @AfterEach
  void releaseLog() {
    logger.detachAppender(log);
    logger.setLevel(null);
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 1_500})
  void namesATimerThatSetsItselfWithoutADelay(long timers) {
    run(service((key, tx) -> TIMERS.schedule(tx, key, Duration.ZERO)), timers);

    assertThat(fired).hasValue(2_000);
    assertThat(warnings())
        .singleElement()
        .asString()
        .contains("a timer of table 'poll'")
        .contains("positive delay");
  }

  @Test
  void warnsOfADeadlineInThePast() {
    run(service((key, tx) -> TIMERS.put(tx, key, -1)), 1);

    assertThat(warnings()).hasSize(1);
  }

  @Test
  void warnsIfEachTimerSetsAnotherKey() {
    run(service((key, tx) -> TIMERS.schedule(tx, key + 1, Duration.ZERO)), 1);

    assertThat(warnings()).hasSize(1);
  }

  @Test
  void warnsIfTheWriteLimitEndsTheLoop() {
    RocksService service =
        service((key, tx) -> {
          tx.put(ROWS, key, new byte[6_000]);
          TIMERS.schedule(tx, key, Duration.ZERO);
        });

    run(service.maxWriteBytes(10_000), 1);

    assertThat(fired).hasValue(4);
    assertThat(warnings()).hasSize(1);
  }

  @Test
  void staysSilentDuringABurstOfPeriodicTimers() {
    run(service((key, tx) -> TIMERS.schedule(tx, key, Duration.ofHours(1))), 2_500);

    assertThat(fired).hasValue(2_000);
    assertThat(warnings()).isEmpty();
  }

  @Test
  void staysSilentIfTheHandlersRollBack() {
    run(
        service((key, tx) -> {
          TIMERS.schedule(tx, key, Duration.ZERO);
          tx.rollback();
        }),
        1_500);

    assertThat(fired).hasValue(1_500);
    assertThat(warnings()).isEmpty();
  }

  @Test
  void staysSilentIfAChainOfTimersEnds() {
    run(service((key, tx) -> TIMERS.schedule(tx, key + 1, Duration.ofHours(key < 10 ? 0 : 1))), 1);

    assertThat(fired).hasValue(11);
    assertThat(warnings()).isEmpty();
  }

  private RocksService service(BiConsumer<Long, RocksTransaction> handler) {
    return RocksService.of(ROWS)
        .timers(
            TIMERS,
            (key, tx) -> {
              fired.incrementAndGet();
              handler.accept(key, tx);
            })
        .command(
            SCHEDULE,
            (count, tx) -> {
              for (long key = 0; key < count; key++) {
                TIMERS.schedule(tx, key, Duration.ZERO);
              }
              return count;
            });
  }

  /// Sets this many timers, and applies two more commands.
  private static void run(RocksService service, long timers) {
    var machine = service.inMemory();
    machine.call(SCHEDULE, timers);
    machine.call(SCHEDULE, 0L);
    machine.call(SCHEDULE, 0L);
  }

  private List<String> warnings() {
    return log.list.stream().map(ILoggingEvent::getFormattedMessage).toList();
  }
}
