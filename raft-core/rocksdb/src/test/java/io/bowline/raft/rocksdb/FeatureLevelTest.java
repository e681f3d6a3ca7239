package io.bowline.raft.rocksdb;

import static io.bowline.raft.rocksdb.Scripts.applyAtFeatureLevel;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.Codec;
import io.bowline.raft.model.CommandType;
import io.bowline.raft.runtime.date.GroupDate;
import io.bowline.raft.validation.LossyWrites;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Compares how a database on disk applies commands at feature levels 3 and 4.
class FeatureLevelTest {
  private static final String CUT = "ann\ud83d";
  private static final CommandType<Long, Boolean> RUN =
      CommandType.of("run", Codec.int64(), Codec.bool());
  private static final Table<String, String> NAMES =
      Table.of("names", KeyCodec.utf8(), Codec.utf8());

  /// Its codec reports every value, as a JSON codec reports a comparator.
  private static final Table<Long, Long> BIDS =
      Table.of(
          "bids",
          KeyCodec.int64(),
          Codec.of(
              bid -> {
                LossyWrites.report("it has a comparator");
                return Codec.int64().encode(bid);
              },
              Codec.int64()::decode));

  private static final List<Consumer<RocksTransaction>> LOSSY_WRITES =
      List.of(
          tx -> tx.put(NAMES, CUT, "value"),
          tx -> tx.put(NAMES, "key", CUT),
          tx -> tx.delete(NAMES, CUT),
          tx -> tx.put(BIDS, 1L, 101L));

  @TempDir Path directory;

  @Test
  void writeThatWouldReadBackChangedIsRejectedFromLevelFour() throws Exception {
    RocksService service =
        RocksService.withoutSafeguards()
            .command(
                RUN,
                (write, tx) -> {
                  LOSSY_WRITES.get(write.intValue()).accept(tx);
                  return true;
                });
    try (var state = service.open(directory)) {
      for (long write = 0; write < LOSSY_WRITES.size(); write++) {
        long before = state.stateHash();
        assertThat(applyAtFeatureLevel(state, 4, RUN.command(write)).rejection())
            .hasValueSatisfying(reason -> assertThat(reason).contains("cannot store a"));
        assertThat(state.stateHash()).isEqualTo(before);

        assertThat(applyAtFeatureLevel(state, 3, RUN.command(write)).rejection()).isEmpty();
        assertThat(state.stateHash()).isNotEqualTo(before);
      }
    }
  }

  @Test
  void commandThatNeedsTheDateIsRejectedBelowLevelFour() throws Exception {
    var state = Alarms.SERVICE.inMemory();
    for (var command : List.of(Alarms.NOW.command(true), Alarms.SET.command(5L))) {
      assertThat(applyAtFeatureLevel(state, 3, command).rejection())
          .contains(GroupDate.LEVEL_TOO_LOW);
    }
  }

  @Test
  void serviceWithoutDatesAppliesACorrectionAlikeAndOpensAfterwards() throws Exception {
    var newer = Alarms.SERVICE.inMemory();
    try (var older = Alarms.WITHOUT_DATES.open(directory)) {
      for (var state : List.of(older, newer)) {
        applyAtFeatureLevel(state, 4, GroupDate.correction(7).toCommand());
      }

      assertThat(older.stateHash()).isEqualTo(newer.stateHash()).isNotZero();
      assertThat(older.checkStoredTables()).isEmpty();
      assertThat(older.tableProblem()).isEmpty();
    }
  }
}
