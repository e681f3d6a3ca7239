package io.bowline.raft.examples.recipes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.model.Codec;
import io.bowline.raft.model.CommandType;
import io.bowline.raft.model.Rejection;
import io.bowline.raft.rocksdb.RocksService;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// Checks that the recipes follow the production checklist, because users copy them.
class RecipeSafetyTest {
  static Stream<Named<RocksService>> recipes() {
    return Stream.of(
        Named.of("Bank", Bank.BANK),
        Named.of("Bookings", Bookings.SERVICE),
        Named.of("FileTree", new FileTree().service()),
        Named.of("KeyValueStore", new KeyValueStore().service()),
        Named.of("Ledger", new Ledger().service()),
        Named.of("Locks", new Locks().service()),
        Named.of("MessageQueue", new MessageQueue().service()),
        Named.of("Scheduler", new Scheduler().service()));
  }

  @ParameterizedTest
  @MethodSource("recipes")
  void refusesADatabaseWithARenamedTable(RocksService recipe) throws Exception {
    var earlier = Notes.SERVICE.inMemory();
    earlier.call(Notes.SAVE, new Notes.Save("1", "ada", "text"));
    var snapshot = new ByteArrayOutputStream();
    try (var view = earlier.snapshot()) {
      view.writeTo(snapshot);
    }
    var state = recipe.inMemory();

    state.restore(new ByteArrayInputStream(snapshot.toByteArray()));

    assertThat(state.checkStoredTables()).get().asString().contains("rows in table 'notes'");
  }

  @ParameterizedTest
  @MethodSource("recipes")
  void handlerThatThrowsFailsOnlyItsCommand(RocksService recipe) {
    var divide = CommandType.of("divide", Codec.int64(), Codec.int64());
    var state = recipe.command(divide, (divisor, _) -> 60 / divisor).inMemory();

    assertThatThrownBy(() -> state.call(divide, 0L)).isInstanceOf(Rejection.class);
  }

  @Test
  void moveOfAHugeDirectoryFailsAndMovesNothing() {
    var fill = CommandType.of("fill", Codec.utf8(), Codec.bool());
    var files =
        new FileTree()
            .service()
            .command(
                fill,
                (prefix, tx) -> {
                  for (int file = 0; file < 10_000; file++) {
                    tx.put(FileTree.BLOBS, prefix + file, "b".repeat(200));
                  }
                  return true;
                })
            .inMemory();
    files.call(FileTree.MKDIR, new FileTree.Target("/big"));
    files.call(fill, "/big/" + "x".repeat(240));
    files.call(fill, "/big/" + "y".repeat(240));
    long before = files.stateHash();

    assertThatThrownBy(() -> files.call(FileTree.MOVE, new FileTree.Move("/big", "/moved")))
        .isInstanceOf(Rejection.class)
        .hasMessageContaining("split the work");

    assertThat(files.stateHash()).isEqualTo(before);
    assertThat(files.call(FileTree.MKDIR, new FileTree.Target("/moved"))).isEqualTo("ok");
  }
}
