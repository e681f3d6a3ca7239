package io.bowline.raft.rocksdb;

import static io.bowline.raft.rocksdb.Alarms.DUE;
import static io.bowline.raft.rocksdb.Scripts.applyAtFeatureLevel;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.Codec;
import io.bowline.raft.model.Command;
import io.bowline.raft.model.CommandType;
import io.bowline.raft.model.Reply;
import io.bowline.raft.rocksdb.engine.MemoryEngine;
import io.bowline.raft.runtime.call.CallStore;
import io.bowline.raft.runtime.date.GroupDate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Counts the rows that the engine reads and writes for timers and calls among many others.
class RowCostTest {
  private static final CommandType<Long, Boolean> FILL =
      CommandType.of("fill", Codec.int64(), Codec.bool());

  private final RowCounter counter = new RowCounter();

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
        RocksStateMachine.create(counter.wrap(new MemoryEngine()), service.newApplication());
    for (long first = 1_000; first <= timers; first += 1_000) {
      applyAtFeatureLevel(state, 4, FILL.command(first));
    }

    counter.rows = 0;
    applyAtFeatureLevel(state, 4, Alarms.SET.command(5L));
    applyAtFeatureLevel(state, 4, GroupDate.correction(5).toCommand());
    long touched = counter.rows;

    assertThat(state.<Long>inspect(view -> view.scan(Alarms.HISTORY).count())).isOne();
    assertThat(touched).isPositive();
    return touched;
  }

  @Test
  void newLeaderReadsAsManyRowsAmongTenThousandCallsAsAmongAThousand() throws Exception {
    assertThat(rowsToResumeCallsAmong(10_000)).isEqualTo(rowsToResumeCallsAmong(1_000));
  }

  @Test
  @Tag("long")
  void newLeaderReadsAsManyRowsAmongAMillionCallsAsAmongAThousand() throws Exception {
    assertThat(rowsToResumeCallsAmong(1_000_000)).isEqualTo(rowsToResumeCallsAmong(1_000));
  }

  /// A quarter of the calls, which are the oldest, are backing off.
  private long rowsToResumeCallsAmong(long calls) throws Exception {
    CallTable<Long, Long> jobs = CallTable.of("jobs", Codec.int64(), Codec.int64());
    RocksService service =
        RocksService.of()
            .calls(jobs, (_, _, _) -> {})
            .command(
                FILL,
                (first, tx) -> {
                  for (long job = first; job < first + 1_000; job++) {
                    jobs.start(tx, "job" + job, job);
                    if (job < calls / 4) {
                      var outcome = jobs.outcome(tx, "job" + job, job).orElseThrow();
                      jobs.recordFailure(tx, jobs.awaiting(tx, outcome), outcome);
                    }
                  }
                  return true;
                });
    RocksStateMachine<Command, Reply> state =
        RocksStateMachine.create(counter.wrap(new MemoryEngine()), service.newApplication());
    for (long first = 0; first < calls; first += 1_000) {
      applyAtFeatureLevel(state, 4, FILL.command(first));
    }

    counter.rows = 0;
    List<CallStore.ReadyCall> read = new ArrayList<>();
    var _ = ((CallStore) state).readQueue("jobs", 0, call -> read.add(call) && read.size() < 128);
    assertThat(read).hasSize(128);
    assertThat(counter.rows).isGreaterThan(128);
    return counter.rows;
  }
}
