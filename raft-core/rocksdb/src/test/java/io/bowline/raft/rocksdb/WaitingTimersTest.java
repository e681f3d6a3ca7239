package io.bowline.raft.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.CommandType;
import io.bowline.raft.testkit.ServiceUnderTest;
import io.bowline.raft.testkit.SimulatedCluster;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/// Tests the warning that timers wait because of their reads.
class WaitingTimersTest {
  private static final Table<Long, byte[]> ROWS = Table.of("rows", KeyCodec.int64(), Codec.bytes());
  private static final TimerTable<Long> TIMERS = TimerTable.of("expiry", KeyCodec.int64());
  private static final CommandType<Long, Long> SCHEDULE =
      CommandType.of("schedule", Codec.int64(), Codec.int64());

  /// The limit is exceeded by the second timer before a command.
  private final RocksService service =
      RocksService.of(ROWS)
          .maxReadBytes(10_000)
          .timers(TIMERS, (_, tx) -> tx.get(ROWS, 0L))
          .command(
              SCHEDULE,
              (count, tx) -> {
                tx.put(ROWS, 0L, new byte[6_000]);
                for (long key = 0; key < count; key++) {
                  TIMERS.schedule(tx, key, Duration.ofNanos(1));
                }
                return count;
              });

  private final Logger logger = (Logger) LoggerFactory.getLogger(TypedApplication.class);
  private final ListAppender<ILoggingEvent> log = new ListAppender<>();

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

  @Test
  void warnsOnceAMinuteAndCountsNoException() {
    var machine = service.inMemory();
    machine.call(SCHEDULE, 7L);
    machine.letPass(Duration.ofMinutes(2));
    assertThat(warnings()).singleElement().asString().contains("maxReadBytes=10000", "read less");

    machine.call(SCHEDULE, 7L);
    machine.letPass(Duration.ofSeconds(1));

    assertThat(warnings()).hasSize(2);
    assertThat(machine.databaseMetrics()).containsEntry("handler.exceptions", 0L);
  }

  @Test
  void staysSilentIfNoTimerIsLeftToWait() {
    var machine = service.inMemory();

    machine.call(SCHEDULE, 2L);
    machine.letPass(Duration.ofSeconds(1));

    assertThat(warnings()).isEmpty();
  }

  @Test
  void simulatedClusterWarnsOnceInTheRealLog() {
    var cluster = SimulatedCluster.of(3).serve(ServiceUnderTest.of(service::inMemory));

    cluster.write(SCHEDULE, 7L);
    cluster.write(SCHEDULE, 0L);

    assertThat(warnings()).hasSize(1);
  }

  private List<String> warnings() {
    return log.list.stream()
        .map(ILoggingEvent::getFormattedMessage)
        .filter(line -> line.contains("due timers wait"))
        .toList();
  }
}
