package io.bowline.raft.rocksdb;

import static io.bowline.raft.rocksdb.Alarms.DUE;
import static io.bowline.raft.rocksdb.Scripts.applyAtFeatureLevel;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.Codec;
import io.bowline.raft.model.Command;
import io.bowline.raft.model.CommandType;
import io.bowline.raft.model.Reply;
import io.bowline.raft.rocksdb.engine.Engine;
import io.bowline.raft.rocksdb.engine.MemoryEngine;
import io.bowline.raft.runtime.date.GroupDate;
import java.lang.reflect.Proxy;
import java.time.Instant;
import java.util.Collection;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Counts the rows that the engine reads and writes to set a timer, correct the date and fire it.
 */
class DateTimerCostTest {
  private static final CommandType<Long, Boolean> FILL =
      CommandType.of("fill", Codec.int64(), Codec.bool());

  private long rows;

  @Test
  void timerTouchesAsManyRowsAmongTenThousandAsAmongAThousand() throws Exception {
    assertThat(rowsForOneTimerAmong(10_000)).isEqualTo(rowsForOneTimerAmong(1_000));
  }

  @Test
  @Tag("long")
  void timerTouchesAsManyRowsAmongAMillionAsAmongAThousand() throws Exception {
    assertThat(rowsForOneTimerAmong(1_000_000)).isEqualTo(rowsForOneTimerAmong(1_000));
  }

  private long rowsForOneTimerAmong(long timers) throws Exception {
    RocksService service =
        Alarms.SERVICE.command(
            FILL,
            (first, tx) -> {
              for (long date = first; date < first + 1_000; date++) {
                DUE.schedule(tx, date, Instant.ofEpochMilli(date));
              }
              return true;
            });
    RocksStateMachine<Command, Reply> state =
        RocksStateMachine.create(
            counting(Engine.class, new MemoryEngine()), service.newApplication());
    for (long first = 1_000; first <= timers; first += 1_000) {
      applyAtFeatureLevel(state, 4, FILL.command(first));
    }

    rows = 0;
    applyAtFeatureLevel(state, 4, Alarms.SET.command(5L));
    applyAtFeatureLevel(state, 4, GroupDate.correction(5).toCommand());
    long touched = rows;

    assertThat(state.<Long>inspect(view -> view.scan(Alarms.HISTORY).count())).isOne();
    assertThat(touched).isPositive();
    return touched;
  }

  private <T> T counting(Class<T> type, T target) {
    return type.cast(
        Proxy.newProxyInstance(
            type.getClassLoader(),
            new Class<?>[] {type},
            (_, method, arguments) -> {
              Object result = method.invoke(target, arguments);
              switch (method.getName()) {
                case "get" -> rows++;
                case "readPage" -> rows += ((Collection<?>) arguments[2]).size();
                case "write" -> rows += ((Map<?, ?>) arguments[0]).size();
                case "latest" -> result = counting(Engine.Reader.class, (Engine.Reader) result);
                default -> {}
              }
              return result;
            }));
  }
}
