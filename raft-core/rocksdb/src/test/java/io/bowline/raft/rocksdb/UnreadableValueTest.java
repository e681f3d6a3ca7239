package io.bowline.raft.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.model.Codec;
import io.bowline.raft.model.CommandType;
import io.bowline.raft.testkit.ServiceUnderTest;
import io.bowline.raft.testkit.SimulatedCluster;
import java.nio.file.Path;
import java.time.DayOfWeek;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class UnreadableValueTest {
  /// Encodes any text, but decodes only numbers.
  private static final Codec<String> DIGITS =
      Codec.of(Codec.utf8()::encode, bytes -> Long.valueOf(Codec.utf8().decode(bytes)).toString());

  private static final Table<Long, String> CODES = Table.of("codes", KeyCodec.int64(), DIGITS);
  private static final Table<Long, String> NULLS =
      Table.of("nulls", KeyCodec.int64(), Codec.of(Codec.utf8()::encode, _ -> null));
  private static final CommandType<String, String> STORE =
      CommandType.of("store", Codec.utf8(), Codec.utf8());

  @Test
  void simulatorFailsAtTheWriteEvenIfTheHandlerCatchesTheError() {
    RocksService service = RocksService.of(CODES).command(STORE, UnreadableValueTest::store);
    var codes = SimulatedCluster.of(1).serve(ServiceUnderTest.of(service::inMemory));
    assertThat(codes.write(STORE, "12")).isEqualTo("stored");

    assertThatThrownBy(() -> codes.write(STORE, "twelve"))
        .hasStackTraceContaining("table 'codes' cannot decode a value that it has just encoded");
  }

  @Test
  void keyThatItsMappingCannotReadFailsAtTheWrite() {
    KeyCodec<DayOfWeek> days =
        KeyCodec.utf8().map(DayOfWeek::valueOf, day -> day.name().toLowerCase(Locale.ROOT));
    Table<DayOfWeek, String> plans = Table.of("plans", days, Codec.utf8());
    var machine =
        RocksService.of(plans)
            .command(STORE, (plan, tx) -> tx.merge(plans, DayOfWeek.MONDAY, plan, String::concat))
            .inMemory();

    assertThatThrownBy(() -> machine.call(STORE, "swim"))
        .hasStackTraceContaining("table 'plans' cannot decode a key that it has just encoded");
  }

  @Test
  void stringThatAHandlerCutsWithinASurrogatePairFailsAtTheWrite() {
    record Name(String text) {}
    Table<Name, String> names =
        Table.of("names", KeyCodec.utf8().map(Name::new, Name::text), Codec.utf8());
    RocksService cuttingKeys =
        RocksService.of(names)
            .command(
                STORE,
                (text, tx) ->
                    tx.merge(names, new Name(text.substring(0, 4)), text, String::concat));
    RocksService cuttingValues =
        RocksService.of(names)
            .command(
                STORE,
                (text, tx) ->
                    tx.merge(names, new Name(text), text.substring(0, 4), String::concat));
    var simulated = SimulatedCluster.of(1).serve(ServiceUnderTest.of(cuttingKeys::inMemory));
    assertThat(simulated.write(STORE, "an🎁")).isEqualTo("an🎁");

    assertThatThrownBy(() -> simulated.write(STORE, "ann🎁"))
        .hasStackTraceContaining("table 'names' cannot store a key: UTF-8 would turn half");
    assertThatThrownBy(() -> cuttingValues.inMemory().call(STORE, "ann🎁"))
        .hasStackTraceContaining("table 'names' cannot store a value: UTF-8 would turn half");
  }

  @Test
  void serviceWithoutDeclaredTablesOnlyWarnsOnceForEachTable() throws Exception {
    Table<Long, String> copies = Table.of("copies", KeyCodec.int64(), DIGITS);
    var machine =
        RocksService.withoutSafeguards()
            .command(
                STORE,
                (code, tx) -> {
                  tx.put(copies, tx.index(), code);
                  return store(code, tx);
                })
            .inMemory();
    List<String> replies = new ArrayList<>();

    List<String> log =
        Scripts.logOf(
            () -> replies.addAll(List.of(machine.call(STORE, "one"), machine.call(STORE, "two"))));

    assertThat(replies).containsExactly("stored", "stored");
    assertThat(log)
        .satisfiesExactly(
            line -> assertThat(line).startsWith("WARN table 'copies' cannot decode"),
            line -> assertThat(line).startsWith("WARN table 'codes' cannot decode"));
  }

  @Test
  void decodingNeverDecidesAWriteOnDisk(@TempDir Path directory) throws Exception {
    try (var machine =
        RocksService.of(CODES).command(STORE, UnreadableValueTest::store).open(directory)) {
      assertThat(Scripts.applyTyped(machine, 0, List.of(STORE.command("one")), List.of()))
          .containsExactly(STORE.reply("stored"));
    }
  }

  @Test
  void decoderThatReturnsNullFailsAtTheWrite() {
    var machine = RocksService.of(NULLS).command(STORE, UnreadableValueTest::replace).inMemory();

    assertThatThrownBy(() -> machine.call(STORE, "a"))
        .hasStackTraceContaining("table 'nulls' cannot decode a value that it has just encoded");
  }

  @Test
  void decoderThatReturnsNullRejectsTheReadInAnyBatch(@TempDir Path directory) throws Exception {
    var command = STORE.command("a");
    try (var machine =
        RocksService.of(NULLS).command(STORE, UnreadableValueTest::replace).open(directory)) {
      var sameBatch = Scripts.applyTyped(machine, 0, List.of(command, command), List.of()).get(1);
      machine.beginSync().call();
      var laterBatch = Scripts.applyTyped(machine, 0, List.of(command), List.of()).getFirst();

      assertThat(laterBatch.rejection()).isPresent();
      assertThat(sameBatch).isEqualTo(laterBatch);
    }
  }

  @Test
  void ownWriteThatDecodesAsNullIsAbsentAsInEarlierReleases(@TempDir Path directory)
      throws Exception {
    RocksService service =
        RocksService.of(NULLS)
            .command(
                STORE,
                (value, tx) -> {
                  tx.put(NULLS, 0L, value);
                  return tx.get(NULLS, 0L).orElse("absent");
                });
    try (var machine = service.open(directory)) {
      var reply = Scripts.applyTyped(machine, 0, List.of(STORE.command("a")), List.of()).getFirst();

      assertThat(reply.value(STORE)).isEqualTo("absent");
    }
  }

  private static String replace(String value, RocksTransaction tx) {
    String before = tx.get(NULLS, 0L).orElse("absent");
    tx.put(NULLS, 0L, value);
    return before;
  }

  private static String store(String code, RocksTransaction tx) {
    try {
      tx.put(CODES, tx.index(), code);
      return "stored";
    } catch (RuntimeException _) {
      return "failed";
    }
  }
}
