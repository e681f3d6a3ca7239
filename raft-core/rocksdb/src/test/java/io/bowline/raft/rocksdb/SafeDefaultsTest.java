package io.bowline.raft.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.Command;
import io.bowline.raft.model.CommandType;
import io.bowline.raft.model.QueryType;
import io.bowline.raft.model.Rejection;
import io.bowline.raft.model.Reply;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.UncheckedIOException;
import java.net.SocketTimeoutException;
import java.nio.channels.ClosedByInterruptException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/// Covers [RocksService#of] and the read limit. The numbers here must never change.
class SafeDefaultsTest {
  private static final int MIB = 1 << 20;
  private static final Table<Long, byte[]> ROWS = Table.of("rows", KeyCodec.int64(), Codec.bytes());
  private static final Table<Long, Long> MISREAD =
      Table.of(
          "rows",
          KeyCodec.int64(),
          Codec.of(Codec.int64()::encode, bytes -> Long.valueOf(Codec.utf8().decode(bytes))));
  private static final TimerTable<Long> TIMERS = TimerTable.of("expiry", KeyCodec.int64());
  private static final CommandType<Long, Long> RUN =
      CommandType.of("run", Codec.int64(), Codec.int64());
  private static final QueryType<Long, Long> COUNT =
      QueryType.of("count", Codec.int64(), Codec.int64());

  /// What a row of [#ROWS] counts without its value.
  private static final int KEY_BYTES = "rows".length() + Long.BYTES + 129;

  private static final String OK = "ok";
  private static final String THREW = "the handler threw an exception; see the server's log";

  private final List<Consumer<RocksTransaction>> scripts = new ArrayList<>();
  private final List<Long> fired = new ArrayList<>();
  private Consumer<RocksTransaction> onTimer = _ -> {};
  private int level = 1;
  private long time;

  private final RocksService safe = withHandlers(RocksService.of(ROWS));
  private final RocksService plain = withHandlers(RocksService.withoutSafeguards());

  private RocksService withHandlers(RocksService service) {
    return service
        .command(
            RUN,
            (number, tx) -> {
              scripts.get(number.intValue()).accept(tx);
              return number;
            })
        .lookup(COUNT, (view, _) -> view.scan(ROWS).count())
        .timers(
            TIMERS,
            (key, tx) -> {
              fired.add(key);
              onTimer.accept(tx);
            });
  }

  @Test
  void declaresItsTablesEvenIfThereAreNone() {
    assertThat(safe.inMemory().serviceDeclaration().tables())
        .containsOnlyKeys("table 'rows'", "timer table 'expiry'");
    assertThatThrownBy(() -> run(withHandlers(RocksService.of()).inMemory(), write(0, 200)))
        .hasMessageContaining("does not declare");
  }

  @Test
  void rejectsUncheckedAndCheckedExceptions() throws Exception {
    for (RocksService service : List.of(safe, safe.rejectingExceptions())) {
      var machine = service.inMemory();

      assertThat(
              run(
                  machine,
                  write(0, 200).andThen(throwing(new IllegalStateException())),
                  write(1, 200).andThen(throwing(new IOException())),
                  write(2, 200)))
          .containsExactly(THREW, THREW, OK);
      assertThat(keys(machine)).containsExactly(2L);
      assertThat(machine.databaseMetrics()).containsEntry("handler.exceptions", 2L);
    }
  }

  static Stream<Throwable> localFailures() {
    return Stream.of(
        new StackOverflowError(),
        new StorageException("disk"),
        new InterruptedException(),
        new InterruptedIOException(),
        new ClosedByInterruptException());
  }

  @ParameterizedTest
  @MethodSource("localFailures")
  void failureThatOtherReplicasMayNotMeetHalts(Throwable local) {
    assertThatThrownBy(() -> run(safe.inMemory(), throwing(local)))
        .hasStackTraceContaining(local.toString());
    assertThatThrownBy(() -> run(safe.inMemory(), throwing(new RuntimeException(local))))
        .hasRootCause(local);
  }

  @Test
  void undecodableRowHaltsUnlessTheLimitStopsTheReadFirst() throws Exception {
    var machine = safe.maxReadBytes(2_000).inMemory();
    run(machine, write(0, KEY_BYTES + 1), write(1, 2_001));

    assertThat(run(machine, tx -> tx.get(MISREAD, 1L))).containsExactly(readTooMuch(2_000));
    assertThatThrownBy(() -> run(machine, tx -> tx.get(MISREAD, 0L)))
        .hasMessageContaining("does not decode");
  }

  @Test
  void limitsAreExactly16MiB() throws Exception {
    var machine = safe.inMemory();

    assertThat(run(machine, write(0, 16 * MIB), write(1, 16 * MIB + 1)))
        .containsExactly(OK, wroteTooMuch(16 * MIB));
    assertThat(run(machine, write(0, MIB), write(1, MIB + 1), read(0, 16)))
        .containsExactly(OK, OK, OK);
    assertThat(run(machine, read(0, 15).andThen(read(1, 1))))
        .containsExactly(readTooMuch(16 * MIB));
  }

  @Test
  void socketTimeoutIsNoInterrupt() throws Exception {
    assertThat(run(safe.inMemory(), throwing(new SocketTimeoutException()))).containsExactly(THREW);
  }

  @Test
  void createKeepsItsResults() throws Exception {
    var interruptedIo = throwing(new UncheckedIOException(new InterruptedIOException()));

    assertThat(run(plain.inMemory(), write(0, 17 * MIB), read(0, 2))).containsExactly(OK, OK);
    assertThat(run(plain.maxWriteBytes(MIB).inMemory(), write(0, MIB), read(0, 17)))
        .containsExactly(OK, OK);
    assertThat(run(plain.rejectingExceptions().inMemory(), interruptedIo)).containsExactly(THREW);
    assertThat(plain.inMemory().databaseMetrics()).doesNotContainKey("handler.exceptions");
  }

  @Test
  void readLimitFollowsALargerWriteLimitUntilItIsSet() throws Exception {
    var machine =
        safe.maxWriteBytes(MIB)
            .maxWriteBytes(2, 20 * MIB)
            .maxReadBytes(3, 2_000)
            .maxWriteBytes(4, 30 * MIB)
            .inMemory();
    assertThat(run(machine, write(0, MIB), write(0, MIB + 1)))
        .containsExactly(OK, wroteTooMuch(MIB));

    List<String> outcomes = new ArrayList<>();
    for (level = 1; level <= 4; level++) {
      outcomes.addAll(run(machine, read(0, 40)));
    }

    assertThat(outcomes)
        .containsExactly(
            readTooMuch(16 * MIB), readTooMuch(20 * MIB), readTooMuch(2_000), readTooMuch(2_000));
  }

  @Test
  void deployedServiceAddsAReadLimitAtANewLevel() throws Exception {
    var machine = plain.maxReadBytes(3, 2_000).inMemory();
    assertThat(run(machine, write(0, 2_001), read(0, 1))).containsExactly(OK, OK);

    level = 3;
    assertThat(Scripts.logOf(() -> run(machine, read(0, 1))))
        .singleElement()
        .asString()
        .contains("WARN", "command 'run'", readTooMuch(2_000));
    assertThat(machine.serviceDeclaration().impliedLevel()).isEqualTo(3);
    assertThat(machine.databaseMetrics()).containsEntry("handler.exceptions", 1L);
  }

  @Test
  void refusesAnInvalidOrRepeatedReadLimit() {
    assertThatThrownBy(() -> safe.maxReadBytes(16))
        .hasMessage("maxReadBytes=16: pass at least 1024 bytes");
    assertThatThrownBy(() -> safe.maxReadBytes(0, 2_000)).hasMessageContaining("sinceLevel=0");
    assertThatThrownBy(() -> safe.maxReadBytes(2_000).maxReadBytes(3_000))
        .hasMessageContaining("maxReadBytes is already set for level 1");
  }

  /// Rows 0 to 2 count 200 bytes each, and row 3 is deleted. Timer 7 is pending.
  static Stream<Arguments> reads() {
    int slotRow = "expiry/slots".length() + Long.BYTES + 2 * Long.BYTES + 129;
    return Stream.of(
        costs(200, tx -> tx.get(ROWS, 0L)),
        costs(400, read(0, 2)),
        costs(400, read(0, 1).andThen(RocksTransaction::rollback).andThen(read(0, 1))),
        costs(300, write(9, 300).andThen(read(9, 1))),
        costs(200, tx -> tx.remove(ROWS, 0L)),
        costs(200, tx -> tx.merge(ROWS, 0L, new byte[0], (stored, _) -> stored)),
        costs(600, tx -> assertThat(tx.scan(ROWS).toList()).hasSize(3)),
        costs(600, tx -> assertThat(tx.scan(ROWS).skip(2).count()).isOne()),
        costs(400, tx -> tx.scan(ROWS).limit(2).forEach(_ -> {})),
        costs(200, tx -> assertThat(tx.scan(ROWS.range().reversed()).findFirst()).isPresent()),
        costs(3 * KEY_BYTES, tx -> tx.keys(ROWS.range()).forEach(_ -> {})),
        costs(
            400,
            tx -> assertThat(tx.scan(ROWS).flatMap(_ -> tx.scan(ROWS)).findFirst()).isPresent()),
        // Without the limit, JDK 17 reads more rows than JDK 25.
        costs(
            600,
            tx ->
                assertThat(
                        tx.scan(ROWS)
                            .flatMap(_ -> tx.scan(ROWS).flatMap(_ -> tx.scan(ROWS).limit(1)))
                            .findFirst())
                    .isPresent()),
        costs(slotRow, tx -> TIMERS.get(tx, 7L)),
        costs(0, read(3, 5).andThen(read(4, 5))),
        costs(0, tx -> tx.scan(ROWS.range().from(3L)).forEach(_ -> {})));
  }

  private static Arguments costs(int bytes, Consumer<RocksTransaction> script) {
    return Arguments.of(bytes, script);
  }

  @ParameterizedTest(name = "{index}: {0} bytes")
  @MethodSource("reads")
  void readCountsAlikeForStoredAndUncommittedRows(int bytes, Consumer<RocksTransaction> script)
      throws Exception {
    Consumer<RocksTransaction> fill =
        tx -> {
          LongStream.range(0, 4).forEach(key -> write(key, 200).accept(tx));
          TIMERS.put(tx, 7L, Long.MAX_VALUE - 1);
        };
    Consumer<RocksTransaction> delete = tx -> tx.delete(ROWS, 3L);
    for (int excess = 0; excess <= 1; excess++) {
      var padded = write(-1, 2_000 - bytes + excess).andThen(read(-1, 1));
      var measured = padded.andThen(tx -> tx.delete(ROWS, -1L)).andThen(script);
      String expected = excess == 0 ? OK : readTooMuch(2_000);
      var committed = safe.maxReadBytes(2_000).inMemory();
      run(committed, fill, delete);

      assertThat(run(committed, measured)).containsExactly(expected);
      assertThat(run(safe.maxReadBytes(2_000).inMemory(), fill, delete, measured))
          .containsExactly(OK, OK, expected);
    }
  }

  @Test
  void handlerCannotSwallowOrWrapTheReadLimit() throws Exception {
    var machine = plain.maxReadBytes(2_000).inMemory();
    Consumer<RocksTransaction> swallow =
        tx -> {
          write(0, 1_500).accept(tx);
          assertThatThrownBy(() -> read(0, 2).accept(tx)).isInstanceOf(Rejection.class);
          assertThatThrownBy(tx::rollback).isInstanceOf(Rejection.class);
        };

    assertThat(
            run(
                machine,
                swallow,
                swallow.andThen(throwing(new IllegalStateException())),
                swallow.andThen(throwing(new Rejection("other")))))
        .containsOnly(readTooMuch(2_000));
    assertThat(keys(machine)).isEmpty();
  }

  @Test
  void queriesAndTheFiringOfTimersCostNothing() throws Exception {
    var machine = safe.maxReadBytes(2_000).inMemory();
    for (long key = 0; key < 30; key++) {
      long timer = key;
      run(machine, write(key, 2_000).andThen(tx -> TIMERS.put(tx, timer, 5)));
    }

    time = 5;
    assertThat(run(machine, read(0, 1))).containsExactly(OK);
    assertThat(fired).hasSize(30);
    assertThat(machine.call(COUNT, 0L)).isEqualTo(30);
  }

  static Stream<Arguments> timerReads() {
    return Stream.of(
        Arguments.of(3, read(0, 1)),
        Arguments.of(3, read(0, 1).andThen(RocksTransaction::rollback)),
        Arguments.of(3, read(0, 1).andThen(throwing(new Rejection("not yet")))),
        Arguments.of(1, read(0, 3)));
  }

  @ParameterizedTest(name = "{index}")
  @MethodSource("timerReads")
  void timersWaitOnceTheyHaveTogetherExceededTheReadLimit(
      int perCommand, Consumer<RocksTransaction> handler) throws Exception {
    var machine = safe.maxReadBytes(2_000).inMemory();
    run(machine, write(0, 1_000));
    for (long key = 0; key < 7; key++) {
      long timer = key;
      run(machine, tx -> TIMERS.put(tx, timer, 5));
    }
    onTimer = handler;

    time = 5;
    assertThat(run(machine, read(0, 2), read(0, 2))).containsExactly(OK, OK);
    assertThat(fired).hasSize(2 * perCommand).isSorted();
  }

  private static String readTooMuch(int limit) {
    return "the reads exceed maxReadBytes=" + limit + ": split the work into several commands";
  }

  private static String wroteTooMuch(int limit) {
    return "the writes exceed maxWriteBytes=" + limit + ": split the work into several commands";
  }

  /// Writes one row that counts as exactly this many bytes.
  private static Consumer<RocksTransaction> write(long key, int bytes) {
    return tx -> tx.put(ROWS, key, new byte[bytes - KEY_BYTES]);
  }

  private static Consumer<RocksTransaction> read(long key, int times) {
    return tx -> LongStream.range(0, times).forEach(_ -> tx.get(ROWS, key));
  }

  private static Consumer<RocksTransaction> throwing(Throwable thrown) {
    return _ -> Scripts.throwUndeclared(thrown);
  }

  private static List<Long> keys(RocksStateMachine<?, ?> machine) {
    return machine.inspect(view -> view.scan(ROWS).map(Map.Entry::getKey).toList());
  }

  /// Applies one batch, and returns [#OK] or the reason for each command.
  @SafeVarargs
  private List<String> run(
      RocksStateMachine<Command, Reply> machine, Consumer<RocksTransaction>... batch)
      throws Exception {
    scripts.clear();
    for (Consumer<RocksTransaction> script : batch) {
      scripts.add(script);
    }
    List<Command> commands = LongStream.range(0, batch.length).mapToObj(RUN::command).toList();
    return Scripts.applyTyped(machine, time, level, commands, new ArrayList<>()).stream()
        .map(reply -> reply.rejection().orElse(OK))
        .toList();
  }
}
