package io.bowline.raft.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.model.Codec;
import io.bowline.raft.model.Command;
import io.bowline.raft.model.CommandType;
import io.bowline.raft.model.QueryType;
import io.bowline.raft.model.Reply;
import io.bowline.raft.testkit.ServiceUnderTest;
import io.bowline.raft.testkit.SimulatedCluster;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class DeclaredTablesTest {
  private static final Table<String, String> BLOCKED = texts("blocked");
  private static final Table<Long, String> JOBS = Table.of("jobs", KeyCodec.int64(), Codec.utf8());
  private static final TimerTable<String> HOLDS = TimerTable.of("holds", KeyCodec.utf8());
  private static final CommandType<String, String> RUN =
      CommandType.of("run", Codec.utf8(), Codec.utf8());

  @TempDir Path directory;

  private Consumer<RocksTransaction> script = _ -> {};
  private final RocksService service =
      RocksService.withoutSafeguards()
          .command(
              RUN,
              (text, tx) -> {
                script.accept(tx);
                return text;
              });

  private static Table<String, String> texts(String name) {
    return Table.of(name, KeyCodec.utf8(), Codec.utf8());
  }

  @Test
  void refusesTwoTablesWithOneName() {
    assertThatThrownBy(() -> service.tables(BLOCKED, texts("blocked")))
        .hasMessageContaining("already has a table 'blocked'");
    assertThatThrownBy(() -> service.tables(BLOCKED).retiredTables("blocked"))
        .hasMessageContaining("already has a table 'blocked'");
    assertThatThrownBy(() -> service.retiredTimerTables("holds").timers(HOLDS, (_, _) -> {}))
        .hasMessageContaining("already has a timer table 'holds'");

    assertThat(
            service
                .tables(texts("holds"))
                .timerTables(HOLDS)
                .inMemory()
                .serviceDeclaration()
                .tables())
        .containsOnlyKeys("table 'holds'", "timer table 'holds'");
  }

  @Test
  void refusesEachStoredTableThatIsNeitherDeclaredNorRetired() throws Exception {
    List<String> names = List.of("a", "a-b", "a.b", "a0", "ab", "z");
    store(tx -> names.forEach(name -> tx.put(texts(name), "", "")));

    for (String omitted : names) {
      RocksService version =
          service.tables(
              names.stream()
                  .filter(name -> !name.equals(omitted))
                  .map(DeclaredTablesTest::texts)
                  .toArray(Table<?, ?>[]::new));
      assertThat(refusalOf(version))
          .contains("rows in table '" + omitted + "', which", "restore the old name")
          .doesNotContain("delete");
      assertThat(refusalOf(version.retiredTables(omitted))).isEmpty();
    }
  }

  @Test
  void serviceWithoutDeclaredTablesIsNotChecked() throws Exception {
    store(tx -> tx.put(BLOCKED, "ada", ""));

    assertThat(refusalOf(service.timers(HOLDS, (_, _) -> {}))).isEmpty();
  }

  @Test
  void refusesAnUndeclaredOrRetiredTimerTableOnlyWhileATimerIsPending() throws Exception {
    RocksService version = service.tables(texts("holds"));
    store(tx -> HOLDS.put(tx, "seat", 5));

    assertThat(refusalOf(version)).contains("timer table 'holds'");
    assertThat(refusalOf(version.retiredTimerTables("holds")))
        .contains("pending timer in timer table 'holds'", "Run the previous version")
        .doesNotContain("does not declare");
    assertThat(refusalOf(version.timerTables(HOLDS))).isEmpty();
    assertThat(refusalOf(version.timers(HOLDS, (_, _) -> {}))).isEmpty();

    store(tx -> HOLDS.remove(tx, "seat"));
    assertThat(refusalOf(version)).isEmpty();
  }

  @Test
  void retiredTableCanBeEmptiedAndThenForgotten() throws Exception {
    store(tx -> tx.put(BLOCKED, "ada", ""));
    try (var machine = service.tables(JOBS).retiredTables("blocked").open(directory)) {
      run(machine, tx -> tx.delete(BLOCKED, "ada"));
      assertThat(machine.tableProblem()).isEmpty();
    }

    assertThat(refusalOf(service.tables(JOBS))).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"short", "more than eight bytes"})
  void reportsRetypedKeysWithoutRefusing(String key) throws Exception {
    store(tx -> {
      tx.put(texts("jobs"), key, "");
      HOLDS.put(tx, key, 5);
    });

    try (var machine =
        service
            .tables(JOBS)
            .timerTables(TimerTable.of("holds", KeyCodec.int64()))
            .open(directory)) {
      assertThat(machine.checkStoredTables()).isEmpty();
      assertThat(machine.tableProblem().orElseThrow())
          .contains("cannot read timer table 'holds' and table 'jobs'");
    }
  }

  @Test
  void comparisonReportsABadValueInTheMiddleUntilItIsDeleted() throws Exception {
    Table<Long, Long> numbers = Table.of("jobs", KeyCodec.int64(), Codec.int64());
    store(tx -> {
      LongStream.range(0, 100).forEach(i -> tx.put(numbers, i, i));
      tx.put(JOBS, 50L, "x");
      HOLDS.put(tx, "seat", 5);
    });

    try (var machine = service.tables(numbers).timerTables(HOLDS).open(directory)) {
      assertThat(machine.checkStoredTables()).isEmpty();
      assertThat(machine.tableProblem()).isEmpty();
      try (var form = machine.canonicalForm()) {
        form.writeTo(OutputStream.nullOutputStream());
      }
      assertThat(machine.tableProblem().orElse("")).contains("cannot read table 'jobs'.");

      run(machine, tx -> tx.delete(numbers, 50L));
      assertThat(machine.tableProblem()).isEmpty();
    }
  }

  @ParameterizedTest
  @ValueSource(longs = {0, 99})
  void reportsABadValueAtEitherEndUntilItIsDeleted(long key) throws Exception {
    Table<Long, Long> numbers = Table.of("jobs", KeyCodec.int64(), Codec.int64());
    store(tx -> {
      LongStream.range(0, 100).forEach(i -> tx.put(numbers, i, i));
      tx.put(JOBS, key, "x");
    });

    try (var machine = service.tables(numbers).open(directory)) {
      assertThat(machine.checkStoredTables()).isEmpty();
      assertThat(machine.tableProblem().orElseThrow())
          .contains("table 'jobs'", "does not decode", "the version that wrote")
          .doesNotContain("roll it back");

      run(machine, tx -> tx.delete(numbers, key));
      assertThat(machine.tableProblem()).isEmpty();
    }
  }

  @Test
  void searchStopsAtManyDeletedKeysAndTriesTheOtherEnd() throws Exception {
    try (var machine = service.tables(BLOCKED).open(directory)) {
      run(machine, tx -> tx.put(JOBS, 0L, ""));
      run(machine, tx -> LongStream.range(1, 110_000).forEach(i -> tx.delete(JOBS, -i)));
      assertThat(machine.checkStoredTables().orElseThrow()).contains("table 'jobs'");

      run(machine, tx -> LongStream.range(1, 110_000).forEach(i -> tx.delete(JOBS, i)));
      assertThat(machine.checkStoredTables()).isEmpty();
      assertThat(Scripts.logOf(machine::checkStoredTables))
          .singleElement()
          .asString()
          .contains("was not checked");
    }
  }

  @Test
  void corruptBlockSkipsTheChecks() throws Exception {
    store(tx -> LongStream.range(0, 100).forEach(i -> tx.put(JOBS, i, "job " + i)));
    try (Stream<Path> files = Files.list(directory)) {
      Path table = files.filter(file -> file.toString().endsWith(".sst")).findAny().orElseThrow();
      byte[] bytes = Files.readAllBytes(table);
      bytes[20] ^= 1;
      Files.write(table, bytes);
    }

    assertThat(refusalOf(service.tables(BLOCKED))).isEmpty();
    try (var machine = service.tables(JOBS).open(directory)) {
      assertThat(machine.checkStoredTables()).isEmpty();
      assertThat(machine.tableProblem()).isEmpty();
    }
  }

  @Test
  void useOfAnUndeclaredTableFailsTheBatchInMemoryEvenIfItIsCaught() {
    var machine = service.tables(JOBS).rejectingExceptions().inMemory();
    List<Consumer<RocksTransaction>> uses =
        List.of(
            tx -> tx.get(BLOCKED, ""),
            tx -> tx.put(BLOCKED, "", ""),
            tx -> tx.delete(BLOCKED, ""),
            tx -> tx.scan(BLOCKED),
            tx -> tx.keys(BLOCKED.range()),
            tx -> HOLDS.put(tx, "", 5));

    for (Consumer<RocksTransaction> use : uses) {
      Consumer<RocksTransaction> catching =
          tx -> assertThatThrownBy(() -> use.accept(tx)).isInstanceOf(IllegalStateException.class);
      assertThatThrownBy(() -> run(machine, use)).hasMessageContaining("does not declare");
      assertThatThrownBy(() -> run(machine, catching)).hasMessageContaining("does not declare");
    }
  }

  @Test
  void queryOfAnUndeclaredTableFailsInMemory() {
    QueryType<String, String> get = QueryType.of("get", Codec.utf8(), Codec.utf8());
    RocksService version =
        service.tables(JOBS).lookup(get, (view, key) -> view.get(BLOCKED, key).orElse(""));
    var simulated = SimulatedCluster.of(1).serve(ServiceUnderTest.of(version::inMemory));

    assertThatThrownBy(() -> simulated.read(get, "ada"))
        .hasMessageContaining("uses table 'blocked'");
  }

  @Test
  void useOfAnUndeclaredTableProceedsOnDiskAndIsReported() throws Exception {
    try (var machine = service.tables(JOBS).open(directory)) {
      assertThat(machine.databaseMetrics()).containsEntry("undeclared.tables", 0L);
      run(machine, tx -> tx.put(BLOCKED, "ada", "fraud"));

      assertThat(machine.<Optional<String>>inspect(view -> view.get(BLOCKED, "ada")))
          .hasValue("fraud");
      assertThat(machine.tableProblem().orElseThrow()).contains("table 'blocked'", "next start");
      assertThat(machine.databaseMetrics()).containsEntry("undeclared.tables", 1L);
    }
  }

  private void store(Consumer<RocksTransaction> writes) throws Exception {
    try (var machine = service.open(directory)) {
      run(machine, writes);
    }
  }

  private String refusalOf(RocksService version) throws IOException {
    try (var machine = version.open(directory)) {
      return machine.checkStoredTables().orElse("");
    }
  }

  private void run(RocksStateMachine<Command, Reply> machine, Consumer<RocksTransaction> handler)
      throws Exception {
    script = handler;
    Scripts.applyTyped(machine, 0, List.of(RUN.command("")), new ArrayList<>());
  }
}
