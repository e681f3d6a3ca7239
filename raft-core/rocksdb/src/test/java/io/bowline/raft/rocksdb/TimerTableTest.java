package io.bowline.raft.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.TimerMap;
import java.io.ByteArrayInputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.PerfContext;
import org.rocksdb.PerfLevel;
import org.rocksdb.RocksDB;

class TimerTableTest {
  private static final TimerTable<String> TIMERS = TimerTable.of("t", KeyCodec.utf8());

  private final Random random = new Random(1);
  private final TimerMap<String> model = new TimerMap<>();
  private int fired;

  @Test
  void behavesLikeTimerMap() throws Exception {
    var state = RocksStateMachine.inMemory(Scripts.APPLICATION);
    for (int round = 0; round < 300; round++) {
      Scripts.Script[] batch = new Scripts.Script[random.nextInt(12)];
      Arrays.fill(batch, (Scripts.Script) this::changeAndCompare);
      Scripts.apply(state, batch);
    }

    assertThat(fired).isGreaterThan(200);
  }

  @Test
  void headIsTheEarliestTimerAfterRollbacksFailedBatchesAndRestores() throws Exception {
    var state = RocksStateMachine.inMemory(Scripts.APPLICATION);
    Scripts.apply(state, tx -> TIMERS.put(tx, "kept", 5_000), tx -> TIMERS.put(tx, "last", 9_000));
    byte[] snapshot = Scripts.snapshot(state);
    Scripts.Script cancel = tx -> TIMERS.remove(tx, "kept");
    Scripts.Script requireKeptIsFound =
        tx -> {
          TIMERS.put(tx, "first", 1_000);
          TIMERS.put(tx, "second", 2_000);
          assertThat(TIMERS.nextDeadline(tx)).hasValue(1_000);
          TIMERS.remove(tx, "first");
          TIMERS.remove(tx, "second");
          assertThat(TIMERS.nextDeadline(tx)).hasValue(5_000);
        };

    Scripts.apply(
        state,
        tx -> {
          cancel.run(tx);
          tx.rollback();
        },
        requireKeptIsFound);

    assertThatThrownBy(() -> Scripts.apply(state, cancel, tx -> tx.signal(null)))
        .isInstanceOf(NullPointerException.class);
    Scripts.apply(state, requireKeptIsFound);

    Scripts.apply(state, cancel);
    state.restore(new ByteArrayInputStream(snapshot));
    Scripts.apply(state, requireKeptIsFound);
  }

  @Test
  void headIsTheEarliestOfMoreTimersThanThereAreGaps() throws Exception {
    Scripts.apply(
        RocksStateMachine.inMemory(Scripts.APPLICATION),
        tx -> {
          for (int i = 0; i < 10_000; i++) {
            String key = "k" + random.nextInt(1_500);
            long deadline = random.nextInt(3) * 1_000_000L + i + random.nextInt(50);
            TIMERS.put(tx, key, deadline);
            model.put(key, deadline);
          }
          for (String key : new TimerMap<>(model).removeDue(Long.MAX_VALUE)) {
            assertThat(TIMERS.nextDeadline(tx)).isEqualTo(model.nextDeadline());
            TIMERS.remove(tx, key);
            model.remove(key);
          }
          assertThat(TIMERS.nextDeadline(tx)).isEmpty();
        });
  }

  @Test
  @Tag("slow")
  void shortTimerCostsNoMoreAfterManyRenewals(@TempDir Path directory) throws Exception {
    assertSteadyCost(directory, 20_000);
  }

  @Test
  @Tag("long")
  void shortTimerCostsNoMoreAfterAMillionRenewals(@TempDir Path directory) throws Exception {
    assertSteadyCost(directory, 1_000_000);
  }

  private static void assertSteadyCost(Path directory, long renewals) throws Exception {
    try (var state = RocksStateMachine.open(directory.resolve("timers"), Scripts.APPLICATION);
        RocksDB counters = RocksDB.open(directory.resolve("counters").toString())) {
      counters.setPerfLevel(PerfLevel.ENABLE_COUNT); // The counters belong to the thread.
      renew(state, 0, 1_000);
      long young = keysVisitedByShortTimers(state, counters.getPerfContext());
      renew(state, 1_000, renewals);

      assertThat(keysVisitedByShortTimers(state, counters.getPerfContext()))
          .isLessThanOrEqualTo(2 * young);
    }
  }

  private static void renew(RocksStateMachine<Scripts.Script, Boolean> state, long from, long to)
      throws Exception {
    for (long first = from; first < to; first += 100) {
      long deadline = 1_000_000 + first;
      Scripts.apply(
          state,
          tx -> IntStream.range(0, 100).forEach(i -> TIMERS.put(tx, "session" + i, deadline + i)));
    }
  }

  /// Sets and cancels one timer, sets and fires another, and counts the steps of RocksDB's scans.
  private static long keysVisitedByShortTimers(
      RocksStateMachine<Scripts.Script, Boolean> state, PerfContext counters) throws Exception {
    counters.reset();
    long scans = 3;
    Scripts.apply(state, tx -> TIMERS.put(tx, "lock", 10_000));
    Scripts.apply(state, tx -> TIMERS.remove(tx, "lock"));
    Scripts.apply(state, tx -> TIMERS.put(tx, "job", 0));
    Scripts.apply(state, tx -> assertThat(TIMERS.removeDue(tx, 1)).containsExactly("job"));
    return scans + counters.getInternalDeleteSkippedCount() + counters.getInternalKeySkippedCount();
  }

  private void changeAndCompare(RocksTransaction tx) {
    String key = "k" + random.nextInt(20);
    // The commands are 100 ns apart, so many deadlines are equal.
    Duration delay =
        random.nextInt(20) == 0
            ? Duration.ofDays(1_000_000)
            : Duration.ofNanos(100L * random.nextInt(-1, 8));
    switch (random.nextInt(6)) {
      case 0 -> {
        TIMERS.remove(tx, key);
        model.remove(key);
      }
      case 1 -> {
        List<String> due = new ArrayList<>(TIMERS.removeDue(tx, 1));
        assertThat(due).hasSizeLessThan(2);
        due.addAll(TIMERS.removeDue(tx));
        assertThat(due).isEqualTo(model.removeDue(tx.timeNanos()));
        fired += due.size();
      }
      default -> {
        TIMERS.schedule(tx, key, delay);
        model.schedule(key, tx.timeNanos(), delay);
      }
    }
    assertThat(TIMERS.nextDeadline(tx)).isEqualTo(model.nextDeadline());
    assertThat(TIMERS.get(tx, key).orElse(-1)).isEqualTo(model.getOrDefault(key, -1L));
  }
}
