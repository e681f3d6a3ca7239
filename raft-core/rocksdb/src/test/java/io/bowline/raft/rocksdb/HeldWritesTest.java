package io.bowline.raft.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.StateSnapshot;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.CommandType;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.QueryType;
import io.bowline.raft.rocksdb.Scripts.Script;
import io.bowline.raft.rocksdb.engine.Engine;
import io.bowline.raft.rocksdb.engine.MemoryEngine;
import io.bowline.raft.testkit.ServiceUnderTest;
import io.bowline.raft.testkit.SimulatedCluster;
import io.bowline.raft.testkit.faults.DiskFault;
import java.io.ByteArrayOutputStream;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.Callable;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.Timeout.ThreadMode;
import org.junit.jupiter.api.io.TempDir;

/// Tests the writes that a leader's database holds until its log has stored their entries.
class HeldWritesTest {
  private static final Table<Long, byte[]> ROWS = Table.of("rows", KeyCodec.int64(), Codec.bytes());
  private static final TimerTable<Long> TIMERS = TimerTable.of("expiry", KeyCodec.int64());
  private static final CommandType<Long, Long> LEND =
      CommandType.of("lend", Codec.int64(), Codec.int64());
  private static final QueryType<Long, Long> LOOKUP =
      QueryType.of("lookup", Codec.int64(), Codec.int64());
  private static final QueryType<Long, Long> SCAN =
      QueryType.of("scan", Codec.int64(), Codec.int64());

  private final RocksStateMachine<Script, Boolean> state =
      RocksStateMachine.inMemory(Scripts.APPLICATION);
  private final List<RocksStateMachine<?, ?>> replicas = new ArrayList<>();
  private final SimulatedCluster cluster = SimulatedCluster.of(3);

  /// Each row expires after the milliseconds in its key.
  private final RocksService loans =
      RocksService.of(ROWS)
          .timers(TIMERS, (key, tx) -> tx.delete(ROWS, key))
          .command(
              LEND,
              (millis, tx) -> {
                tx.put(ROWS, millis, new byte[1]);
                TIMERS.schedule(tx, millis, Duration.ofMillis(millis));
                return millis;
              })
          .lookup(LOOKUP, (view, _) -> view.scan(ROWS).count())
          .scan(SCAN, (view, _) -> view.scan(ROWS).count());

  private static Script put(long key, int bytes) {
    return tx -> tx.put(ROWS, key, new byte[bytes]);
  }

  private static List<Long> keys(RocksStateMachine<?, ?> machine) {
    return machine.inspect(view -> view.keys(ROWS.range()).toList());
  }

  @Test
  void queriesSeeHeldWritesAndTheirTimerFiresInAnIdleGroup() {
    var service =
        cluster.serve(
            ServiceUnderTest.of(() -> {
              var machine = loans.inMemory();
              replicas.add(machine);
              return machine;
            }));
    NodeId leader = cluster.leader();
    cluster.letPass(Duration.ofSeconds(5));
    cluster.strike(new DiskFault.DiskStall(leader, Duration.ofMillis(1_200).toNanos()));

    service.write(LEND, 300L);

    assertThat(service.read(LOOKUP, 0L)).isOne();
    assertThat(service.read(SCAN, 0L)).isOne();
    assertThat(replicas).anySatisfy(machine -> assertThat(keys(machine)).hasSize(1));
    cluster.letPass(Duration.ofMillis(600));
    assertThat(replicas).allSatisfy(machine -> assertThat(keys(machine)).isEmpty());
    assertThat(cluster.leader()).isEqualTo(leader);
  }

  @Test
  void plainQuerySeesHeldWrites() throws Exception {
    var counting =
        RocksStateMachine.inMemory(
            new RocksApplication<Script, Boolean>() {
              @Override
              public Boolean apply(Script script, RocksTransaction tx) throws Exception {
                return Scripts.APPLICATION.apply(script, tx);
              }

              @Override
              public Boolean query(Script unused, RocksView view) {
                return view.get(ROWS, 1L).isPresent();
              }
            });
    counting.holdWritesAfter(0);

    Scripts.applyAt(counting, 1, put(1, 1));

    assertThat(counting.query(_ -> {})).isTrue();
  }

  @Test
  void closeStoresReleasedWritesAndNoHeldOne(@TempDir Path directory) throws Exception {
    try (var onDisk = Scripts.open(directory)) {
      onDisk.holdWritesAfter(0);
      Scripts.applyAt(onDisk, 1, put(1, 1));
      Scripts.applyAt(onDisk, 2, put(2, 1));
      onDisk.holdWritesAfter(1);
    }

    try (var onDisk = Scripts.open(directory)) {
      assertThat(keys(onDisk)).containsExactly(1L);
      assertThat(Scripts.storedIndex(onDisk)).isOne();
    }
  }

  @Test
  void discardEndsTheHoldingAndFailsAnEarlierSync() throws Exception {
    state.holdWritesAfter(0);
    Scripts.applyAt(state, 1, put(1, 1));
    Callable<Void> sync = state.beginSync();

    state.discardHeldWrites();
    Scripts.applyAt(state, 1, put(2, 1));

    assertThat(keys(state)).containsExactly(2L);
    assertThat(Scripts.storedIndex(state)).isOne();
    assertThatThrownBy(sync::call).hasMessageContaining("has not written entry 1");
  }

  /// An invariant in a simulation may write a snapshot at any time.
  @Test
  void snapshotHasTheHeldWritesAndLeavesThemHeld() throws Exception {
    var plain = RocksStateMachine.inMemory(Scripts.APPLICATION);
    Scripts.applyAt(plain, 1, put(1, 1));
    state.holdWritesAfter(0);
    Scripts.applyAt(state, 1, put(1, 1));

    assertThat(Scripts.snapshot(state)).isEqualTo(Scripts.snapshot(plain));
    assertThat(Scripts.storedIndex(state)).isZero();
  }

  /// A scan that skipped the later rows anew for each of its own would take many minutes.
  @Test
  @Timeout(value = 60, threadMode = ThreadMode.SEPARATE_THREAD)
  void scanOfAViewSkipsTheRowsOfLaterBatchesOnlyOnce() throws Exception {
    long rows = 50_000;
    Scripts.applyAt(
        state, 1, tx -> LongStream.range(0, rows).forEach(key -> tx.put(ROWS, key, new byte[0])));
    state.holdWritesAfter(1);
    Scripts.applyAt(state, 2, put(0, 1));
    byte[] expected = Scripts.snapshot(state);
    ByteArrayOutputStream actual = new ByteArrayOutputStream();

    try (StateSnapshot view = state.canonicalForm()) {
      Scripts.applyAt(
          state, 3, tx -> LongStream.range(0, rows).forEach(key -> tx.delete(ROWS, key)));
      view.writeTo(actual);
    }

    assertThat(actual.toByteArray()).isEqualTo(expected);
  }

  @Test
  void heldBytesCountEveryVersionOfARowAndFallWithARelease() throws Exception {
    state.holdWritesAfter(0);
    Scripts.applyAt(state, 1, put(1, 100_000));
    Scripts.applyAt(state, 2, put(1, 50_000));
    Scripts.applyAt(
        state,
        3,
        tx -> {
          for (long key = 0; key < 1_000; key++) {
            tx.delete(ROWS, key);
          }
        });

    assertThat(state.holdWritesAfter(0).orElseThrow()).isBetween(300_000L, 350_000L);
    assertThat(state.holdWritesAfter(1).orElseThrow()).isBetween(200_000L, 250_000L);
    assertThat(state.holdWritesAfter(2).orElseThrow()).isBetween(150_000L, 200_000L);
  }

  @Test
  void heldValueIsSafeFromACodecThatReusesItsArray() throws Exception {
    byte[] reused = {1};
    Table<Long, byte[]> raw =
        Table.of("rows", KeyCodec.int64(), Codec.of(bytes -> bytes, Codec.bytes()::decode));
    state.holdWritesAfter(0);

    Scripts.applyAt(state, 1, tx -> tx.put(raw, 1L, reused));
    reused[0] = 2;

    assertThat(state.<byte[]>inspect(view -> view.get(raw, 1L).orElseThrow())).containsExactly(1);
  }

  /// The apply thread goes on just before another thread gets the engine's view.
  @Test
  void viewThatOpensDuringAReleaseHasOnePointInTime() throws Exception {
    Engine engine = new MemoryEngine();
    Queue<Callable<?>> beforeView = new ArrayDeque<>();
    Engine interleaved =
        (Engine)
            Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {Engine.class},
                (_, method, arguments) -> {
                  if (method.getName().equals("openView") && !beforeView.isEmpty()) {
                    beforeView.remove().call();
                  }
                  return method.invoke(engine, arguments);
                });
    var machine = RocksStateMachine.create(interleaved, Scripts.APPLICATION);
    machine.holdWritesAfter(0);
    Scripts.applyAt(machine, 1, put(1, 1));
    beforeView.add(() -> {
      Scripts.applyAt(machine, 2, tx -> tx.put(ROWS, 2L, tx.remove(ROWS, 1L).orElseThrow()));
      return machine.holdWritesAfter(2);
    });

    assertThat(keys(machine)).containsExactly(2L);
  }
}
