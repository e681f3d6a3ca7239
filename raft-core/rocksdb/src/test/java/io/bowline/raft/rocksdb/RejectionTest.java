package io.bowline.raft.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.TimedStateMachine;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.Command;
import io.bowline.raft.model.CommandType;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Rejection;
import io.bowline.raft.model.Reply;
import io.bowline.raft.rocksdb.engine.Engine;
import io.bowline.raft.rocksdb.engine.KeySpan;
import io.bowline.raft.testkit.ServiceUnderTest;
import io.bowline.raft.testkit.SimulatedCluster;
import io.bowline.raft.testkit.junit.SimCluster;
import io.bowline.raft.testkit.junit.SimTest;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

class RejectionTest {
  private static final Table<String, String> NOTES =
      Table.of("notes", KeyCodec.utf8(), Codec.utf8());
  private static final Table<String, Long> MISREAD =
      Table.of("notes", KeyCodec.utf8(), Codec.int64());
  private static final Table<Long, String> MISKEYED =
      Table.of("notes", KeyCodec.int64(), Codec.utf8());
  private static final TimerTable<String> TIMERS = TimerTable.of("expiry", KeyCodec.utf8());
  private static final CommandType<Long, Long> RUN =
      CommandType.of("run", Codec.int64(), Codec.int64());
  private static final long MINUTE = Duration.ofMinutes(1).toNanos();
  private static final Reply UNEXPECTED =
      RUN.rejection("the handler threw an exception; see the server's log");

  private final List<Consumer<RocksTransaction>> scripts = new ArrayList<>();
  private final List<String> signals = new ArrayList<>();
  private int level = 1;
  private Consumer<RocksTransaction> afterTimer = _ -> {};

  private final RocksService service =
      RocksService.withoutSafeguards()
          .command(
              RUN,
              (number, tx) -> {
                scripts.get(number.intValue()).accept(tx);
                return number;
              })
          .timers(
              TIMERS,
              (key, tx) -> {
                tx.merge(NOTES, "fired", key, String::concat);
                afterTimer.accept(tx);
              });

  @Test
  void undoesTheCommandButNotEarlierCommandsOrTimers() throws Exception {
    var machine = service.inMemory();

    List<Reply> replies =
        run(
            machine,
            0,
            tx -> {
              tx.put(NOTES, "a", "kept");
              TIMERS.put(tx, "due", 0);
              TIMERS.put(tx, "later", 9);
            },
            tx -> {
              tx.put(NOTES, "a", "undone");
              tx.signal("undone");
              TIMERS.remove(tx, "later");
              throw new Rejection("no");
            },
            tx -> tx.put(NOTES, "b", "kept"));

    assertThat(replies).containsExactly(RUN.reply(0L), RUN.rejection("no"), RUN.reply(2L));
    assertThat(notes(machine))
        .containsExactly(Map.entry("a", "kept"), Map.entry("b", "kept"), Map.entry("fired", "due"));
    assertThat(signals).isEmpty();
    assertThat(((TimedStateMachine<?, ?>) machine).nextDeadline()).hasValue(9);
  }

  @Test
  void hasFixedBytesThatNoReplyCodecMistakesForAValue() {
    Codec<Reply> codec = Reply.codec(List.of(RUN));
    byte[] bytes = codec.encode(RUN.rejection("no"));

    assertThat(HexFormat.of().formatHex(bytes)).isEqualTo("ff4243520372756e6e6f");
    assertThat(codec.decode(ByteBuffer.wrap(bytes)).rejection()).hasValue("no");
    assertThat(RUN.reply(1L).rejection()).isEmpty();
    assertThatThrownBy(() -> RUN.replies().decode(ByteBuffer.wrap(bytes)))
        .isInstanceOf(IllegalArgumentException.class);
    assertThatThrownBy(() -> RUN.rejection("no").value(RUN)).hasMessageContaining("rejected: no");
  }

  @Test
  void cutsTheReasonBetweenCharacters() {
    assertThat(RUN.rejection("\uD83C" + "🎁".repeat(300)).rejection())
        .hasValue("?" + "🎁".repeat(255));
  }

  @Test
  void otherExceptionHaltsByDefault() {
    RuntimeException bug = new IllegalStateException();

    assertThatThrownBy(() -> run(service.inMemory(), 0, throwing(bug))).isSameAs(bug);
  }

  @Test
  void optionRejectsOtherExceptionsWithAFixedReasonAndReportsThem() throws Exception {
    var machine = service.rejectingExceptions().config(RocksConfig.defaults()).inMemory();
    var bug = throwing(new IllegalStateException("a bug"));
    List<Reply> replies = new ArrayList<>();

    List<String> log =
        Scripts.logOf(() -> {
          replies.addAll(run(machine, 0, throwing(new Rejection("no")), bug, bug));
          return run(machine, MINUTE, bug);
        });

    assertThat(replies).containsExactly(RUN.rejection("no"), UNEXPECTED, UNEXPECTED);
    assertThat(machine.databaseMetrics()).containsEntry("handler.exceptions", 3L);
    assertThat(log).hasSize(2);
    assertThat(log.get(0))
        .contains("WARN", "command 'run'", "application level", "index=2", "a bug");
    assertThat(log.get(1)).contains("more=1");
  }

  @Test
  void onlyThePropertyRejectsCheckedExceptions() throws Exception {
    var machine = service.rejectingExceptions().inMemory();
    IOException checked = new IOException("malformed input");
    assertThatThrownBy(() -> run(machine, 0, throwing(checked))).isSameAs(checked);

    System.setProperty(RejectionPolicy.PROPERTY, "kotlin");
    try {
      machine.attachGroup(GroupId.of("kotlin"));
    } finally {
      System.clearProperty(RejectionPolicy.PROPERTY);
    }
    run(machine, 0, tx -> TIMERS.put(tx, "hold", 5));
    afterTimer = throwing(checked);

    assertThat(run(machine, 7, writing("a", 200).andThen(afterTimer))).containsExactly(UNEXPECTED);
    assertThat(notes(machine)).isEmpty();
    assertThat(machine.databaseMetrics()).containsEntry("handler.exceptions", 2L);
    for (Exception local : List.of(new StorageException("disk"), new InterruptedException())) {
      assertThatThrownBy(() -> run(machine, 7, throwing(local))).hasRootCause(local);
    }
  }

  static Stream<Throwable> localFailures() {
    return Stream.of(
        new StackOverflowError(), new StorageException("disk"), new InterruptedException());
  }

  @ParameterizedTest
  @MethodSource("localFailures")
  void failureThatOtherReplicasMayNotMeetHalts(Throwable local) {
    for (RuntimeException wrapper : List.of(new RuntimeException(), new Rejection("no"))) {
      wrapper.initCause(new RuntimeException(local));

      assertThatThrownBy(() -> run(service.rejectingExceptions().inMemory(), 0, throwing(wrapper)))
          .hasRootCause(local);
    }
  }

  @Test
  void storageErrorThatTheHandlerSwallowedHalts() {
    RuntimeException error = new UncheckedIOException(new StorageException("disk"));
    Engine.Reader failing =
        new Engine.Reader() {
          @Override
          public byte[] get(byte[] key) {
            throw error;
          }

          @Override
          public boolean readPage(KeySpan span, int limit, Deque<Map.Entry<byte[], byte[]>> page) {
            throw error;
          }
        };
    RocksTransaction tx = new RocksTransaction(failing, null, Map.of());
    assertThatThrownBy(() -> tx.get(NOTES, "a")).isSameAs(error);

    assertThatThrownBy(() ->
            new RejectionPolicy(RejectionPolicy.Rules.NONE)
                .rejectOrThrow(new Rejection("no"), "", "", tx))
        .isSameAs(error);
  }

  static Stream<Consumer<RocksTransaction>> undecodableReads() {
    return Stream.of(
        tx -> tx.get(MISREAD, "a"),
        tx -> tx.scan(MISREAD).forEach(_ -> {}),
        tx -> tx.keys(MISKEYED.range()).forEach(_ -> {}));
  }

  @ParameterizedTest(name = "{index}")
  @MethodSource("undecodableReads")
  void undecodableDataHaltsOnlyTheCommandThatReadItAndThrew(Consumer<RocksTransaction> read)
      throws Exception {
    var machine = service.rejectingExceptions().inMemory();
    Consumer<RocksTransaction> write = tx -> tx.put(NOTES, "a", "short");
    Consumer<RocksTransaction> swallow =
        tx -> assertThatThrownBy(() -> read.accept(tx)).isInstanceOf(RuntimeException.class);
    var reject = throwing(new Rejection("no"));

    assertThatThrownBy(() -> run(machine, 0, write, read))
        .hasMessageContaining("table 'notes' does not decode");
    assertThatThrownBy(() -> run(service.inMemory(), 0, write, read))
        .hasMessageContaining("table 'notes' does not decode");
    assertThat(run(machine, 0, write, swallow, reject))
        .endsWith(RUN.reply(1L), RUN.rejection("no"));
    assertThatThrownBy(() -> run(machine, 0, swallow.andThen(reject)))
        .hasMessageContaining("does not decode");
  }

  static Stream<RuntimeException> timerFailures() {
    return Stream.of(new Rejection("not yet"), new IllegalStateException());
  }

  @ParameterizedTest
  @MethodSource("timerFailures")
  void rejectedTimerFiresAgainAMinuteLater(RuntimeException thrown) throws Exception {
    var machine =
        (thrown instanceof Rejection ? service : service.rejectingExceptions()).inMemory();
    run(machine, 0, tx -> TIMERS.put(tx, "hold", 5));
    afterTimer = throwing(thrown);

    assertThat(run(machine, 7, tx -> tx.rollback())).containsExactly(RUN.reply(0L));
    assertThat(notes(machine)).isEmpty();
    assertThat(((TimedStateMachine<?, ?>) machine).nextDeadline()).hasValue(7 + MINUTE);

    afterTimer = _ -> {};
    run(machine, 7 + MINUTE, _ -> {});
    assertThat(notes(machine)).containsExactly(Map.entry("fired", "hold"));
  }

  @Test
  void timerThatKeepsBeingRejectedIsLoggedOnceAMinute() throws Exception {
    var machine = service.rejectingExceptions().inMemory();
    run(machine, 0, tx -> TIMERS.put(tx, "x", 5), tx -> TIMERS.put(tx, "y", 5));
    afterTimer = throwing(new Rejection("not yet"));

    for (long time : List.of(7L, 7 + MINUTE)) {
      assertThat(Scripts.logOf(() -> run(machine, time, _ -> {})))
          .singleElement()
          .asString()
          .contains("WARN", "a timer of timer table 'expiry'", "not yet");
    }
    assertThat(machine.databaseMetrics()).containsEntry("handler.exceptions", 0L);
  }

  @Test
  void failingTimersAreLoggedByKeyButThrottledByTable() throws Exception {
    var machine = service.rejectingExceptions().inMemory();
    run(machine, 0, tx -> TIMERS.put(tx, "x\n", 5), tx -> TIMERS.put(tx, "y", 5));
    afterTimer = throwing(new ArithmeticException());

    assertThat(Scripts.logOf(() -> run(machine, 7, _ -> {})))
        .singleElement()
        .asString()
        .contains("a timer of timer table 'expiry'", "ArithmeticException")
        .doesNotContain("'x", "\n");
  }

  @Test
  void keyThatCannotBePrintedDoesNotHaltAFailingTimer() {
    record Unprintable(long high, long low) {
      @Override
      public String toString() {
        throw new UnsupportedOperationException();
      }
    }
    TimerTable<Unprintable> timers =
        TimerTable.of(
            "odd",
            KeyCodec.pair(
                Unprintable::new,
                Unprintable::high,
                KeyCodec.int64(),
                Unprintable::low,
                KeyCodec.int64()));
    var machine =
        service
            .rejectingExceptions()
            .timers(timers, (_, tx) -> throwing(new ArithmeticException()).accept(tx))
            .inMemory();
    scripts.add(tx -> timers.put(tx, new Unprintable(1, 2), 5));
    machine.call(RUN, 0L);

    machine.letPass(Duration.ofSeconds(1));

    assertThat(machine.databaseMetrics()).containsEntry("handler.exceptions", 1L);
  }

  private static final Reply TOO_LARGE =
      RUN.rejection("the writes exceed maxWriteBytes=2000: split the work into several commands");

  /// Writes one row, with a key of one letter, that counts as exactly this many bytes.
  private static Consumer<RocksTransaction> writing(String key, int bytes) {
    return tx -> tx.put(NOTES, key, "x".repeat(bytes - 129 - "notes".length() - 1));
  }

  @Test
  void writeLimitCountsEachCommandAlikeInAnyBatch() throws Exception {
    var fits = writing("a", 2_000);
    var exceeds = writing("a", 2_001);
    var deletes = fits.andThen(tx -> tx.delete(NOTES, "b"));
    var retries =
        fits.andThen(fits).andThen(RocksTransaction::rollback).andThen(writing("c", 2_000));
    var batched = service.maxWriteBytes(2_000).inMemory();
    var single = service.maxWriteBytes(2_000).inMemory();

    assertThat(run(batched, 0, fits, exceeds, deletes, retries))
        .containsExactly(RUN.reply(0L), TOO_LARGE, TOO_LARGE, RUN.reply(3L));
    for (var script : List.of(fits, exceeds, deletes, retries)) {
      run(single, 0, script);
    }
    assertThat(notes(single)).hasSize(2).isEqualTo(notes(batched));
  }

  @Test
  void handlerCannotSwallowOrWrapTheWriteLimit() throws Exception {
    var machine = service.maxWriteBytes(2_000).inMemory();
    Consumer<RocksTransaction> swallow =
        tx -> {
          assertThatThrownBy(() -> writing("a", 3_000).accept(tx)).isInstanceOf(Rejection.class);
          assertThatThrownBy(tx::rollback).isInstanceOf(Rejection.class);
        };

    assertThat(
            run(
                machine,
                0,
                swallow,
                swallow.andThen(throwing(new IllegalStateException())),
                swallow.andThen(throwing(new Rejection("other")))))
        .containsExactly(TOO_LARGE, TOO_LARGE, TOO_LARGE);
    assertThat(notes(machine)).isEmpty();
  }

  @Test
  void eachLevelKeepsItsWriteLimit() throws Exception {
    var machine = service.maxWriteBytes(4, 3_000).maxWriteBytes(2, 2_000).inMemory();
    List<Reply> replies = new ArrayList<>();
    for (level = 1; level <= 4; level++) {
      replies.addAll(run(machine, 0, writing("a", 2_500)));
    }

    assertThat(replies).containsExactly(RUN.reply(0L), TOO_LARGE, TOO_LARGE, RUN.reply(0L));
    assertThat(machine.serviceDeclaration().impliedLevel()).isEqualTo(4);
    assertThatThrownBy(() -> service.maxWriteBytes(16)).hasMessageContaining("at least 1024");
    assertThatThrownBy(() -> service.maxWriteBytes(2_000).maxWriteBytes(3_000))
        .hasMessageContaining("new level");
  }

  @Test
  void timerAboveTheWriteLimitIsReportedAndRetried() throws Exception {
    var machine = service.maxWriteBytes(2_000).inMemory();
    run(machine, 0, tx -> TIMERS.put(tx, "hold", 5));
    afterTimer = writing("t", 2_000);

    assertThat(Scripts.logOf(() -> run(machine, 7, writing("a", 2_000))))
        .singleElement()
        .asString()
        .contains("timer table 'expiry'", "maxWriteBytes=2000");
    run(machine, 7 + MINUTE, _ -> {});

    assertThat(notes(machine)).extracting(Map.Entry::getKey).containsExactly("a");
    assertThat(machine.databaseMetrics()).containsEntry("handler.exceptions", 2L);
  }

  @Test
  void timersThatTogetherExceedTheWriteLimitSpreadOverCommands() throws Exception {
    var machine = service.maxWriteBytes(2_000).inMemory();
    run(machine, 0, tx -> TIMERS.put(tx, "x", 5), tx -> TIMERS.put(tx, "y", 5));
    afterTimer = writing("t", 1_800);

    run(machine, 7, _ -> {});
    assertThat(notes(machine)).contains(Map.entry("fired", "x"));
    run(machine, 7, _ -> {});
    assertThat(notes(machine)).contains(Map.entry("fired", "xy"));
  }

  @Test
  void writesNearTheSizeOfTheHeapAreLoggedWithoutALimit() throws Exception {
    byte[] shared = new byte[1 << 20];
    Table<Long, String> large = Table.of("large", KeyCodec.int64(), Codec.of(_ -> shared, _ -> ""));
    Consumer<RocksTransaction> script =
        tx -> {
          LongStream.range(0, Runtime.getRuntime().maxMemory() / shared.length / 2)
              .forEach(key -> tx.put(large, key, ""));
          tx.rollback();
        };

    assertThat(Scripts.logOf(() -> run(service.inMemory(), 0, script)))
        .singleElement()
        .asString()
        .contains("command 'run'", "quarter of the heap");
  }

  private static final RocksService FLAKY =
      RocksService.withoutSafeguards()
          .rejectingExceptions()
          .command(
              RUN,
              (serial, tx) -> {
                long count = tx.merge(MISREAD, "count", 1L, Long::sum);
                if (serial % 10 == 0) {
                  throw new IllegalStateException("a bug");
                }
                return count;
              });

  @SimTest(seeds = 2, firstSeed = 5, nodes = 3, clients = 2)
  void handlerThatThrowsForOneRequestInTenSurvivesRandomFaults(SimCluster cluster) {
    cluster.run(
        ServiceUnderTest.of(FLAKY::inMemory)
            .allowingHandlerExceptions()
            .recoveredBy(RocksStateMachine::afterCrash)
            .hashedBy(RocksStateMachine::stateHash)
            .asking((_, serial) -> RUN.command(serial))
            .explainedBy(
                0L,
                (count, command) -> command.request(RUN) % 10 == 0 ? count : count + 1,
                (count, command) ->
                    command.request(RUN) % 10 == 0 ? UNEXPECTED : RUN.reply(count)));
  }

  @SimTest(seeds = 2, firstSeed = 5, nodes = 3, clients = 2)
  void batchesThatEndEarlySurviveRandomFaults(SimCluster cluster) {
    RocksService counter =
        RocksService.withoutSafeguards()
            .command(
                RUN,
                (serial, tx) -> {
                  tx.keptBytes += (serial % 3) * (9 << 20); // Real writes would be too slow.
                  return tx.merge(MISREAD, "count", 1L, Long::sum);
                });
    cluster.run(
        ServiceUnderTest.of(counter::inMemory)
            .recoveredBy(RocksStateMachine::afterCrash)
            .hashedBy(RocksStateMachine::stateHash)
            .asking((_, serial) -> RUN.command(serial))
            .explainedBy(0L, (count, _) -> count + 1, (count, _) -> RUN.reply(count)));
  }

  @Test
  void simulatorFailsOnAnExceptionThatTheTestDidNotAllow() {
    var counter = SimulatedCluster.of(3).serve(ServiceUnderTest.of(FLAKY::inMemory));
    assertThat(counter.write(RUN, 1L)).isOne();

    assertThatThrownBy(() -> counter.write(RUN.command(10L)))
        .hasMessageContainingAll("a bug", "allowingHandlerExceptions()")
        .hasRootCauseInstanceOf(IllegalStateException.class);
  }

  @Test
  void simulatorCarriesATimersExceptionAfterACrash() {
    var cluster = SimulatedCluster.of(1);
    var served =
        cluster.serve(
            ServiceUnderTest.of(service.rejectingExceptions()::inMemory)
                .recoveredBy(RocksStateMachine::afterCrash));
    scripts.add(tx -> TIMERS.schedule(tx, "hold", Duration.ofSeconds(1)));
    afterTimer = throwing(new ArithmeticException("a bug"));
    served.write(RUN, 0L);
    cluster.restart(cluster.leader());

    assertThatThrownBy(() -> cluster.letPass(Duration.ofSeconds(10)))
        .hasMessageContaining("a timer of timer table 'expiry'")
        .hasRootCauseInstanceOf(ArithmeticException.class);
  }

  private static Consumer<RocksTransaction> throwing(Exception thrown) {
    return _ -> Scripts.throwUndeclared(thrown);
  }

  private static List<Map.Entry<String, String>> notes(RocksStateMachine<?, ?> machine) {
    return machine.inspect(view -> view.scan(NOTES).toList());
  }

  @SafeVarargs
  private List<Reply> run(
      RocksStateMachine<Command, Reply> machine, long time, Consumer<RocksTransaction>... batch)
      throws Exception {
    scripts.clear();
    for (Consumer<RocksTransaction> script : batch) {
      scripts.add(script);
    }
    List<Command> commands = LongStream.range(0, batch.length).mapToObj(RUN::command).toList();
    return Scripts.applyTyped(machine, time, level, commands, signals);
  }
}
